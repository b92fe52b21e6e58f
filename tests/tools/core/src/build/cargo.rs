//! Runs cargo to build a package's test programs.
//!
//! A compile error isn't an `Err` here. It's part of the resulting [`Built`], so that the stages
//! that do compile can still be tested.

use crate::build::diagnostics::{self, Messages};
use crate::build::freshness;
use crate::build::{build_folder, crates, environment, independent, rustc_wrapper, substitute};
use crate::exec::temporary::{self, PinnedProgram};
use crate::exec::{launcher, process};
use lab::error::Error;
use lab::skeleton::Sources;
use lab::style;
use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

pub use super::built::Built;
pub use super::package::Package;
pub use lab::cargo::{build_in, command as cargo};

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
    let Some(dir) = &package.build_dir else {
        // This is our own code, such as the reference, which builds in cargo's default directory.
        return build(package, targets, None, cancel);
    };

    let outcome = with_lock(package, dir, cancel, || {
        let mut built = build(package, targets, None, cancel)?;

        // If all stages were one program, a skipped stage would look like one that's still to do.
        let can_skip_stages =
            !package.independent.is_empty() && !package.single_program && targets != [UNIT_TESTS];
        if can_skip_stages && !built.cancelled && !built.errors.is_empty() {
            let quiet = Package {
                quiet: true,
                ..package.clone()
            };
            built = independent::build_remaining(package, targets, built, |remaining, copy| {
                build(&quiet, remaining, Some(copy), cancel)
            })?;
        }

        built.pinned = built
            .programs
            .iter()
            .map(|(target, program)| (target.clone(), Arc::new(PinnedProgram::new(program))))
            .collect();
        Ok(built)
    })?;
    let (Ok(built) | Err(built)) = outcome;
    Ok(built)
}

/// Locks the build directory `dir`, tells cargo which sources have changed, and calls `build`.
///
/// If the build is canceled or the sources are rejected before that, `build` isn't called, and the
/// inner error holds a failed [`Built`].
pub fn with_lock<T>(
    package: &Package,
    dir: &Path,
    cancel: &AtomicBool,
    build: impl FnOnce() -> Result<T, Error>,
) -> Result<Result<T, Built>, Error> {
    let Some(_lock) = build_folder::lock(dir, cancel)? else {
        return Ok(Err(Built::cancelled()));
    };
    build_folder::claim(dir, &package.root);
    if let Err(reason) = freshness::before_build(dir, &package.workspace, &package.parts)? {
        return Ok(Err(Built::rejected(reason)));
    }

    let built = build()?;
    freshness::after_build(dir, &package.parts)?;
    Ok(Ok(built))
}

/// Runs cargo once. If there's a `copy`, it's compiled instead of the learner's sources.
fn build(
    package: &Package,
    targets: &[String],
    copy: Option<&Sources>,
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
    if let Some(dir) = &package.build_dir {
        build_in(&mut command, dir);
        substitute::substitute_sources(&mut command, package, dir, copy)?;
    }
    rustc_wrapper::install_wrapper(&mut command, Some(&package.compiler_limits));

    let mut built = run(&command, package.quiet, cancel)?;
    let is_missing = |target: &String| !built.programs.contains_key(target);
    if !built.cancelled && targets.iter().any(is_missing) {
        let runner_dir = build_folder::for_workbook(&package.root);
        let dir = package.build_dir.as_ref().unwrap_or(&runner_dir);
        environment::check(&built.errors, &built.output, dir, &package.compiler_limits)?;
        built.crates_hint = crates::hint(package, &built.errors)?;
    }
    Ok(built)
}

/// Adds the options that choose the package, its settings, and the features that `targets` need.
fn select_package(command: &mut Command, package: &Package, targets: &[String]) {
    command.arg("--manifest-path").arg(&package.workspace);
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

/// Returns a command that downloads any missing crates that the labs' tests need.
pub fn download_for_labs() -> Command {
    // `cargo fetch` can't select packages, and the whole workspace has ten times as many crates.
    let mut command = cargo();
    command.args(["tree", "--package", "*-lab"]);
    // While cargo waits to retry, it holds a lock that the learner's next build needs.
    command.env("CARGO_NET_RETRY", "0");
    command
}

/// Reads cargo's JSON messages, and returns the executables of one `kind` (`bin` or `test`) by
/// target name.
pub fn executables(pipe: impl Read, kind: &str) -> BTreeMap<String, PathBuf> {
    Messages::read(Some(pipe), true).programs(kind)
}

/// Runs a cargo command until it finishes or `cancel` is set, and collects its output.
fn run(command: &Command, quiet: bool, cancel: &AtomicBool) -> Result<Built, Error> {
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
            let messages = Messages::read(stdout, quiet);
            (messages, stderr.join().unwrap_or_default())
        })
    });
    let status = child
        .wait()
        .map_err(Error::file("wait for", Path::new("cargo")))?;

    // Cargo's summary belongs below the compiler's output.
    stderr.print_deferred(quiet);
    let cancelled = cancel.load(Ordering::Relaxed);
    if failed_to_start(status.code(), &messages, cancelled) {
        let stderr = stderr.text.trim();
        return Err(Error::Environment(format!(
            "{stderr}. Install Rust from https://rustup.rs, or run `cargo lab doctor`"
        )));
    }

    let mut programs = messages.programs("test");
    if let Some((_, program)) = messages.programs("lib").pop_first() {
        programs.insert(UNIT_TESTS.into(), program);
    }
    Ok(Built {
        programs,
        output: messages.output.clone() + &stderr.text,
        errors: messages.errors,
        cancelled,
        exit_status: status.to_string(),
        ..Built::default()
    })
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
