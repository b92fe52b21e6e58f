//! Runs cargo to build a package's test programs.
//!
//! A compile error isn't an `Err` here. It's part of the resulting [`Built`], so that the stages
//! that do compile can still be tested.

use crate::build::diagnostics::{self, Messages};
use crate::build::lab_copy::LearnerFiles;
use crate::build::package::Code;
use crate::build::pinned::PinnedProgram;
use crate::build::workspace::Workspace;
use crate::build::{crates, environment, independent, rustc_wrapper};
use crate::exec::{launcher, process, temporary};
use lab_base::built_from::{self, BuiltFrom};
use lab_base::error::Error;
use lab_base::style;
use lab_base::{build_folder, stamp};
use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::SystemTime;

pub use super::built::Built;
pub use super::package::Package;
pub use lab_base::cargo::{build_in, command as cargo};

/// A pseudo test target that selects the library's unit tests. It can't be combined with others.
pub const UNIT_TESTS: &str = "lib";

/// Returns a cargo command for a program that links a learner's lab, such as its server. A
/// half-finished lab has warnings, and has to run even if the user's settings deny them.
pub fn allowing_warnings() -> Command {
    let mut command = cargo();
    rustc_wrapper::install_wrapper(&mut command, None);
    command
}

/// Builds the test `targets`, and keeps going if one of them doesn't compile. An `Err` means that
/// something other than the code is at fault, such as the disk or a manifest.
pub fn build_tests(
    package: &Package,
    targets: &[String],
    cancel: &AtomicBool,
) -> Result<Built, Error> {
    temporary::check_free_space(temporary::MIN_FREE_BYTES_FOR_BUILD)?;
    let _lock = match package.code {
        Code::InPlace => None,
        _ => match build_folder::lock(&package.build_dir, cancel)? {
            None => return Ok(Built::cancelled()),
            lock => lock,
        },
    };

    match &package.code {
        Code::InPlace => build(package, None, targets, cancel),
        Code::Prepared(workspace) => build(package, Some(workspace), targets, cancel),
        Code::Learner(dir) => build_learners(package, dir, targets, cancel),
    }
}

/// Builds a copy of the learner's code in `dir`.
fn build_learners(
    package: &Package,
    dir: &str,
    targets: &[String],
    cancel: &AtomicBool,
) -> Result<Built, Error> {
    let files = match LearnerFiles::read(&package.root.join(dir)) {
        Ok(files) => files,
        Err(reason) => return Ok(Built::rejected(reason)),
    };
    let build_files = |package: &Package, files: &LearnerFiles, targets: &[String]| {
        // A class is graded with a single program, and nobody replays its runs.
        let workspace = files.workspace(package, dir, !package.single_program)?;
        let built = build(package, Some(&workspace), targets, cancel)?;
        if !built.is_spoiled_by_probe || built.cancelled {
            return Ok(built);
        }
        build(
            package,
            Some(&files.workspace(package, dir, false)?),
            targets,
            cancel,
        )
    };
    let built = build_files(package, &files, targets)?;

    // If all stages were one program, a skipped stage would look like one that's still to do.
    let can_skip_stages =
        !package.independent.is_empty() && !package.single_program && targets != [UNIT_TESTS];
    if !can_skip_stages || built.cancelled || built.errors.is_empty() {
        return Ok(built);
    }
    let quiet = Package {
        quiet: true,
        ..package.clone()
    };
    independent::build_remaining(package, targets, built, |remaining, sources| {
        let mut others = files.others.clone();
        // A source that isn't UTF-8 may have been replaced with the skeleton's.
        others.retain(|path, _| {
            path.extension().is_none_or(|extension| extension != "rs") || !path.starts_with("src")
        });
        build_files(
            &quiet,
            &LearnerFiles {
                sources: sources.clone(),
                others,
            },
            remaining,
        )
    })
}

/// Calls `build` for a program that uses the learner's files in `lab` where they are, such as an
/// exercise. Locks the build directory first, and makes sure that cargo notices every change.
pub fn with_lock<T>(
    root: &Path,
    lab: &str,
    build: impl FnOnce() -> Result<T, Error>,
) -> Result<T, Error> {
    let dir = build_folder::for_workbook(root);
    let _lock = build_folder::lock(&dir, &AtomicBool::new(false))?;
    build_folder::claim(&dir, root);
    built_from::touch_missed(&dir)?;

    let start = SystemTime::now();
    let built = build()?;
    let sources = files_below(vec![root.join("labs").join(lab).join("src")]);
    BuiltFrom::new(&dir, &format!("{lab}-exercise")).record(&sources, start)?;
    Ok(built)
}

fn files_below(dirs: Vec<PathBuf>) -> Vec<PathBuf> {
    stamp::below(dirs)
        .into_iter()
        .map(|(path, _, _)| path)
        .collect()
}

/// Runs cargo once, on `workspace` or else on the workbook itself.
fn build(
    package: &Package,
    workspace: Option<&Workspace>,
    targets: &[String],
    cancel: &AtomicBool,
) -> Result<Built, Error> {
    let mut command = cargo();
    if targets == [UNIT_TESTS] {
        command.args(["test", "--no-run", "--lib"]);
    } else {
        // `cargo test --no-run` builds the same programs, but stops at the first compile error.
        command.args(["build", "--keep-going"]);
        command.args(targets.iter().flat_map(|target| ["--test", target]));
    }

    let color = style::errors_in_color() && !package.quiet;
    if color {
        command.args([
            "--color=always",
            "--message-format=json-diagnostic-rendered-ansi",
        ]);
    } else {
        command.args(["--color=never", "--message-format=json"]);
    }

    select_package(&mut command, package, targets);
    if let Some(workspace) = workspace {
        build_folder::claim(&build_folder::for_workbook(&package.root), &package.root);
        built_from::touch_missed(&package.build_dir)?;
        workspace.write(&package.copy_dir(), &mut command)?;
        build_in(&mut command, &package.build_dir);
    } else {
        command
            .arg("--manifest-path")
            .arg(package.root.join("Cargo.toml"));
    }
    rustc_wrapper::install_wrapper(&mut command, Some(&package.compiler_limits));

    let start = SystemTime::now();
    let mut built = run(&command, package, cancel)?;
    if workspace.is_some() {
        let mut dependencies = std::mem::take(&mut built.local_libraries);
        dependencies.retain(|dir| !dir.starts_with(package.copy_dir()));
        BuiltFrom::new(&package.build_dir, &package.name)
            .record(&files_below(dependencies), start)?;
    }

    let is_missing = |target: &String| !built.programs.contains_key(target);
    if !built.cancelled && targets.iter().any(is_missing) {
        environment::check(
            &built.errors,
            &built.output,
            &package.build_dir,
            &package.compiler_limits,
        )?;
        built.crates_hint = crates::hint(package, &built.errors)?;
    }
    Ok(built)
}

/// Adds the options that choose the package, its settings, and the features that `targets` need.
fn select_package(command: &mut Command, package: &Package, targets: &[String]) {
    command.args(["--package", &package.name]);
    for setting in &package.settings {
        command.args(["--config", setting]);
    }

    let features = targets
        .iter()
        .map(|target| package.features.get(target).cloned());
    if let Some(features) = features.collect::<Option<Vec<_>>>() {
        command.args(["--no-default-features", "--features"]);
        command.arg(features.concat().join(","));
    }
}

/// Returns the command that builds the `lab-book` program.
pub fn build_book(root: &Path) -> Command {
    // Use the `book` profile's settings under the name of the runner's profile, so that the live
    // programs can reuse the compiled crates.
    const SETTINGS: &str = "profile.runner.inherits='book'";
    let mut command = cargo();
    command.args(["build", "--package", "lab-book", "--config", SETTINGS]);
    build_in(&mut command, &build_folder::for_book(root));
    command
}

/// Returns a command that downloads any missing crates that the labs' tests and `grade` need.
pub fn download_for_labs() -> Command {
    // `cargo fetch` can't select packages, and the whole workspace has ten times as many crates.
    let mut command = cargo();
    command.args(["tree", "--package", "*-lab", "--package", "lab-grade"]);
    // While cargo waits to retry, it holds a lock that the learner's next build needs.
    command.env("CARGO_NET_RETRY", "0");
    command
}

/// Reads cargo's JSON messages, and returns the executables of one `kind` (`bin` or `test`) by
/// target name.
pub fn executables(pipe: impl Read, kind: &str) -> BTreeMap<String, PathBuf> {
    Messages::read(Some(pipe), Path::new(""), true).programs(kind)
}

/// Runs a cargo command until it finishes or `cancel` is set, and collects its output.
fn run(command: &Command, package: &Package, cancel: &AtomicBool) -> Result<Built, Error> {
    let quiet = package.quiet;
    // Run it under a guard so that we can stop it. An obsolete build would block the next one.
    let mut command = launcher::guarded(command)?;
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    process::own_group(&mut command);
    let mut child = command
        .spawn()
        .map_err(Error::file("start", Path::new("cargo")))?;

    let stdout = child.stdout.take();
    let stderr = child.stderr.take();
    let (messages, stderr) = launcher::with_cancellation(&mut child, cancel, || {
        thread::scope(|scope| {
            let stderr = scope.spawn(|| diagnostics::forward_stderr(stderr, quiet));
            let messages = Messages::read(stdout, &package.root, quiet);
            (messages, stderr.join().unwrap_or_default())
        })
    });
    let status = child
        .wait()
        .map_err(Error::file("wait for", Path::new("cargo")))?;

    // Cargo's summary belongs below the compiler's output.
    stderr.print_deferred(quiet || messages.is_spoiled_by_probe);
    let cancelled = cancel.load(Ordering::Relaxed);
    if failed_to_start(status.code(), &messages, cancelled) {
        let stderr = stderr.text.trim();
        return Err(Error::Environment(format!(
            "{stderr}. Install Rust from https://rustup.rs, or run `cargo lab doctor`"
        )));
    }

    Ok(Built {
        programs: pin_programs(&messages, &package.build_dir)?,
        output: messages.output.clone() + &stderr.text,
        is_spoiled_by_probe: messages.is_spoiled_by_probe,
        local_libraries: messages.local_libraries,
        errors: messages.errors,
        cancelled,
        exit_status: status.to_string(),
        ..Built::default()
    })
}

/// Returns a copy of each test program that cargo reported, by target.
fn pin_programs(
    messages: &Messages,
    build_dir: &Path,
) -> Result<BTreeMap<String, Arc<PinnedProgram>>, Error> {
    let mut programs = messages.programs("test");
    if let Some((_, program)) = messages.programs("lib").pop_first() {
        programs.insert(UNIT_TESTS.into(), program);
    }

    programs
        .into_iter()
        .map(|(target, program)| Ok((target, Arc::new(PinnedProgram::new(&program, build_dir)?))))
        .collect()
}

/// Returns true if the guard couldn't start cargo. Its exit `code` isn't enough to tell, because it
/// uses the same one after it stops a canceled build.
fn failed_to_start(code: Option<i32>, messages: &Messages, cancelled: bool) -> bool {
    code == Some(launcher::NOT_STARTED.into()) && messages.is_empty() && !cancelled
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_canceled_build_is_not_mistaken_for_a_missing_cargo() {
        let code = Some(launcher::NOT_STARTED.into());
        assert!(failed_to_start(code, &Messages::default(), false));
        assert!(!failed_to_start(code, &Messages::default(), true));
    }
}
