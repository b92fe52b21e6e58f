//! Builds the program for a command when it's first needed, and later finds it without cargo.
//!
//! The programs are built in the workbook's [`build_folder`], so they share serde and its macros
//! with the labs. Each has a stamp file, with a hash of the modification times and sizes of its
//! sources. As long as the stamp matches, we don't have to start cargo or take a lock.

use crate::commands::Program;
use crate::error::Error;
use crate::freshness::{self, Part};
use crate::{build_folder, cargo, machine};
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::AtomicBool;
use std::thread;

/// The build of one program.
pub struct Build {
    program: Program,
    /// The workbook that has the sources.
    workspace: PathBuf,
    /// The workbook that owns the build directory.
    root: PathBuf,
    /// The build directory.
    dir: PathBuf,
}

impl Build {
    pub fn new(program: Program, workspace: &Path, root: &Path) -> Build {
        Build {
            program,
            workspace: workspace.to_path_buf(),
            root: root.to_path_buf(),
            dir: match program {
                // A page of the book can start this build at any time, so keep it out of the tests'
                // way.
                Program::Site => build_folder::for_book(root),
                _ => build_folder::for_workbook(root),
            },
        }
    }

    fn package(&self) -> String {
        format!("lab-{}", self.program.dir())
    }

    /// Returns the path of the executable, unless it's missing or its sources have changed.
    pub fn cached_executable(&self) -> Option<PathBuf> {
        let stamp = fs::read_to_string(self.stamp_file()).ok()?;
        let (_hashes, path) = stamp.split_once('\n')?;
        let file = PathBuf::from(path);
        (stamp == stamp_text(self.sources_hash(), &file)).then_some(file)
    }

    /// Builds the program, and returns the path of its executable. See [`cargo::follow`] for
    /// `on_progress`.
    pub fn run(&self, on_progress: impl FnMut(&str)) -> Result<PathBuf, Error> {
        let _lock = build_folder::lock(&self.dir, &AtomicBool::new(false))?;
        // Another command may have built the program while we waited for the lock.
        if let Some(file) = self.cached_executable() {
            return Ok(file);
        }

        build_folder::claim(&build_folder::for_workbook(&self.root), &self.root);
        let sources_hash = self.sources_hash();
        let mut parts = self.parts();
        if self.program == Program::Learn {
            parts.push(Part::simulator(&self.workspace));
        }

        let manifest = self.workspace.join("Cargo.toml");
        freshness::before_build(&self.dir, &manifest, &parts)?.map_err(Error::Environment)?;
        let file = self.compile(on_progress)?;
        freshness::after_build(&self.dir, &parts)?;

        // If this fails, the next command only has to ask cargo again.
        let _ = fs::write(self.stamp_file(), stamp_text(sources_hash, &file));
        Ok(file)
    }

    fn cargo_command(&self) -> Command {
        let package = self.package();
        let mut command = cargo::command();
        command.args([
            "build",
            "--keep-going",
            "--message-format=json-render-diagnostics",
        ]);
        // Selecting `sim` gives the shared crates the features that the labs need, so a lab doesn't
        // have to compile them again.
        command.args(["--package", &package, "--package", "sim", "--bins"]);
        if self.program == Program::Learn {
            // The first test needs the simulator, so build it now on a core that would be idle.
            command.arg("--lib");
        }
        cargo::build_in(&mut command, &self.dir);
        cargo::with_progress(&mut command);
        command.current_dir(&self.workspace);
        command
    }

    fn compile(&self, on_progress: impl FnMut(&str)) -> Result<PathBuf, Error> {
        let mut command = self.cargo_command();
        command
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().map_err(|error| {
            let cargo = command.get_program().display();
            Error::Environment(format!(
                "cannot start {cargo} ({error}): install Rust from https://rustup.rs"
            ))
        })?;

        let stdout = child.stdout.take();
        let stderr = child.stderr.take();
        let stdout_reader = thread::spawn(move || {
            let mut text = String::new();
            stdout?.read_to_string(&mut text).ok().map(|_| text)
        });
        let log = stderr
            .map(|pipe| cargo::follow(pipe, on_progress))
            .unwrap_or_default();
        // Ignore the exit code, because the program is useful even if the simulator doesn't
        // compile.
        let _ = child.wait();
        let messages = stdout_reader.join().ok().flatten().unwrap_or_default();

        executable(&messages).ok_or_else(|| self.build_error(&log))
    }

    fn build_error(&self, log: &str) -> Error {
        let package = self.package();
        let log = log
            .lines()
            .filter(|line| !line.trim_start().starts_with("Compiling "))
            .collect::<Vec<_>>()
            .join("\n");
        let advice = machine::fault(&log, &self.dir)
            .map(|fault| format!("\nTo continue, {}, then try again.", fault.advice))
            .unwrap_or_default();
        Error::Environment(format!(
            "cannot build {package}, the program for this command. Cargo said:\n{log}{advice}"
        ))
    }

    /// Returns the workbook's packages that the program is compiled from.
    fn parts(&self) -> Vec<Part> {
        let part = |package: &str, dir: &str, extra_paths: &[&str]| {
            let mut paths = vec![self.workspace.join("tests/tools").join(dir)];
            paths.extend(extra_paths.iter().map(|file| self.workspace.join(file)));
            Part {
                name: package.to_string(),
                paths,
                packages: vec![package.to_string()],
                is_own_tests: false,
            }
        };

        let mut parts = vec![
            part("lab", "lab", &[]),
            part("lab-core", "core", &["tests/sim/trace/src"]),
            part(&self.package(), self.program.dir(), &[]),
        ];
        if self.program == Program::Check {
            parts.push(part("lab-learn", "learn", &[]));
        }
        if matches!(self.program, Program::Check | Program::Course) {
            parts.push(part("lab-pages", "pages", &[]));
        }
        if matches!(self.program, Program::Learn | Program::Check) {
            parts.push(part("lab-debugger", "debugger", &["tests/sim/trace/src"]));
        }
        parts
    }

    fn sources_hash(&self) -> u64 {
        let mut paths: Vec<PathBuf> = self
            .parts()
            .into_iter()
            .flat_map(|part| part.paths)
            .collect();
        paths.push(self.workspace.join("Cargo.toml"));
        freshness::metadata_hash(&paths)
    }

    fn stamp_file(&self) -> PathBuf {
        self.dir.join(self.package()).with_extension("stamp")
    }
}

/// Returns the contents of the stamp for the executable `file`. It covers the executable itself
/// too, because a build from another release may replace it.
fn stamp_text(sources_hash: u64, file: &Path) -> String {
    let file_hash = freshness::metadata_hash(&[file.to_path_buf()]);
    format!("{sources_hash:016x} {file_hash:016x}\n{}", file.display())
}

/// Returns the path of the first executable in cargo's JSON messages.
fn executable(messages: &str) -> Option<PathBuf> {
    let (_, rest) = messages.split_once(r#""executable":""#)?;
    let mut chars = rest.chars();
    let mut path = String::new();
    loop {
        match chars.next()? {
            '"' => return Some(path.into()),
            '\\' => path.push(chars.next()?),
            c => path.push(c),
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_path_from_cargo_may_have_quotes_and_backslashes() {
        let messages =
            r#"{"executable":null} {"executable":"C:\\my \"work\"\\größer.exe","fresh":true}"#;
        assert_eq!(
            super::executable(messages),
            Some(r#"C:\my "work"\größer.exe"#.into())
        );
        assert_eq!(super::executable(r#"{"executable":null}"#), None);
    }
}
