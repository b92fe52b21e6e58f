//! Builds the program for a command when it's first needed, and later finds it without cargo.
//!
//! We build it from a small generated workspace, because the labs are built that way too. Cargo can
//! then reuse the simulator for them, which it wouldn't do for a member of the workbook's workspace.
//!
//! Cargo writes a *dep-info* file next to each program that it builds, with the sources that went
//! into it. As long as none of those has changed, we don't have to start cargo or take a lock.

use lab_base::built_from::{self, BuiltFrom};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::programs::Program;
use lab_base::{build_folder, cargo, machine, portable, stamp};
use std::collections::BTreeSet;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::AtomicBool;
use std::thread;
use std::time::SystemTime;

/// The generated workspace in the build directory.
const WORKSPACE_DIR: &str = "programs";

/// The workbook's profiles, as a cargo config. In a manifest, cargo would warn about each package
/// that they name but that this program doesn't use.
const PROFILES_FILE: &str = "profiles.toml";

/// The sources of the simulator and of our crates that it uses. We list them ourselves, because
/// cargo 1.102 doesn't write a dep-info file for a library.
const SIMULATOR_SOURCES: [&str; 3] = ["tests/sim/src", "tests/sim/trace/src", "labs/node/src"];

/// The build of one program.
pub struct Build {
    program: Program,
    /// The workbook that has the sources.
    workspace: PathBuf,
    /// The workbook that owns the build directory.
    root: PathBuf,
    /// The build directory.
    dir: PathBuf,
    /// Where cargo starts. Rustup looks for a pinned version of Rust from there upward.
    pub current_dir: PathBuf,
}

impl Build {
    pub fn new(program: Program, workspace: &Path, root: &Path) -> Build {
        Build {
            program,
            workspace: workspace.to_path_buf(),
            root: root.to_path_buf(),
            current_dir: workspace.to_path_buf(),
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
        let note = fs::read_to_string(self.note_file()).ok()?;
        let file = PathBuf::from(note.lines().next()?);
        let is_current = note == self.describe(&file) && self.built_from().changed()?.is_empty();
        (is_current && file.is_file()).then_some(file)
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
        built_from::touch_missed(&self.dir)?;
        self.write_workspace()?;
        let start = SystemTime::now();
        let file = self.compile(on_progress)?;

        let note = self.note_file();
        fs::write(&note, self.describe(&file)).map_err(Error::file("write", &note))?;
        self.built_from().record(&self.sources(&file)?, start)?;
        Ok(file)
    }

    /// Writes a package that depends on the program and on the simulator. That gives their shared
    /// crates the features that the labs need, so a lab doesn't have to compile them again.
    fn write_workspace(&self) -> Result<(), Error> {
        let read = |name: &str| {
            let path = self.workspace.join(name);
            read_text(&path)
        };
        let path_to = |dir: &str| {
            let path = portable::slashed(&self.workspace.join(dir));
            path.replace('\\', "\\\\").replace('"', "\\\"")
        };
        let manifest = format!(
            "package = {{ name = \"programs\", edition = \"2024\" }}\n\
             lib.path = \"lib.rs\"\n\
             dependencies.{}.path = \"{}\"\n\
             dependencies.sim.path = \"{}\"\n\
             [workspace]\n",
            self.package(),
            path_to(&format!("tests/tools/{}", self.program.dir())),
            path_to("tests/sim"),
        );

        let dir = self.dir.join(WORKSPACE_DIR);
        fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
        for (name, text) in [
            ("Cargo.toml", manifest),
            ("Cargo.lock", read("Cargo.lock")?),
            ("lib.rs", String::new()),
            (PROFILES_FILE, profiles(&read("Cargo.toml")?)),
        ] {
            let path = dir.join(name);
            fs::write(&path, text).map_err(Error::file("write", &path))?;
        }
        Ok(())
    }

    fn cargo_command(&self) -> Command {
        let package = self.package();
        let mut command = cargo::command();
        command.args([
            "build",
            "--keep-going",
            "--message-format=json-render-diagnostics",
        ]);
        let dir = self.dir.join(WORKSPACE_DIR);
        command.arg("--manifest-path").arg(dir.join("Cargo.toml"));
        command.arg("--config").arg(dir.join(PROFILES_FILE));
        command.args(["--package", &package]);
        if self.program == Program::Learn {
            // The first test needs the simulator, so build it now on a core that would be idle.
            command.args(["--package", "sim"]);
        }
        cargo::build_in(&mut command, &self.dir);
        cargo::with_progress(&mut command);
        command.current_dir(&self.current_dir);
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

    /// Returns the files that `executable` and the simulator were built from, and their manifests.
    fn sources(&self, executable: &Path) -> Result<Vec<PathBuf>, Error> {
        let mut files = dependencies(&read_text(&executable.with_extension("d"))?);
        if self.program == Program::Learn {
            let dirs = SIMULATOR_SOURCES.map(|dir| self.workspace.join(dir));
            files.extend(stamp::below(dirs.into()).into_iter().map(|(path, ..)| path));
        }

        let manifests = files
            .iter()
            .flat_map(|file| file.ancestors())
            .filter(|dir| dir.starts_with(&self.workspace))
            .map(|dir| dir.join("Cargo.toml"))
            .filter(|manifest| manifest.is_file());
        let all: BTreeSet<PathBuf> = manifests
            .chain(files.clone())
            .chain([self.workspace.join("Cargo.lock")])
            .collect();
        Ok(all.into_iter().collect())
    }

    fn built_from(&self) -> BuiltFrom {
        BuiltFrom::new(&self.dir, &self.package())
    }

    /// Returns where `executable` is, and where its sources are. An installed `lab` builds its own
    /// updater under the same name.
    fn describe(&self, executable: &Path) -> String {
        format!("{}\n{}\n", executable.display(), self.workspace.display())
    }

    fn note_file(&self) -> PathBuf {
        self.dir.join(self.package()).with_extension("path")
    }
}

/// Returns the `[profile.…]` sections of a manifest.
fn profiles(manifest: &str) -> String {
    let mut sections = String::new();
    let mut is_in_profile = false;
    for line in manifest.split_inclusive('\n') {
        if line.starts_with('[') {
            is_in_profile = line.starts_with("[profile");
        }
        if is_in_profile {
            sections += line;
        }
    }
    sections
}

/// Returns the sources in dep-info files, whose lines look like `OUTPUT: a.rs my\ dir/b.rs`.
fn dependencies(dep_info: &str) -> Vec<PathBuf> {
    let protected = dep_info.replace("\\ ", "\0");
    protected
        .lines()
        .flat_map(|line| line.split(' ').skip(1))
        .map(|path| path.replace('\0', " ").into())
        .collect()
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
    use std::collections::BTreeSet;
    use std::path::Path;

    #[test]
    fn the_simulators_sources_cover_each_crate_of_ours_that_it_uses() {
        let output = lab_base::cargo::command()
            .args(["tree", "--package", "sim", "--edges", "normal,build"])
            .output()
            .unwrap();
        // A crate of ours is listed as `NAME VERSION (PATH)`.
        let used: BTreeSet<_> = String::from_utf8(output.stdout)
            .unwrap()
            .lines()
            .filter_map(|line| line.trim_end_matches(" (*)").split_once(" ("))
            .filter_map(|(_, rest)| Path::new(rest.strip_suffix(')')?).canonicalize().ok())
            .map(|package| package.join("src"))
            .collect();

        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let listed = super::SIMULATOR_SOURCES.map(|dir| root.join(dir).canonicalize().unwrap());
        assert_eq!(used, listed.into());
    }

    #[test]
    fn a_path_in_a_dep_info_file_may_have_spaces() {
        let files = super::dependencies("/my\\ work/lab: /my\\ work/a.rs /b.rs\n/other: /c.rs\n");
        assert_eq!(
            files,
            ["/my work/a.rs", "/b.rs", "/c.rs"].map(std::path::PathBuf::from)
        );
    }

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
