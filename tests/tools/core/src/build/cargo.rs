//! Asks cargo for test programs. What the compiler says passes through untouched.

use crate::build::build_folder;
use crate::build::crates;
use crate::build::diagnostics::{self, CompileError, Messages};
use crate::build::freshness::{self, Part};
use crate::build::independent::{self, Module};
use crate::build::own_traits;
use crate::build::rustc_wrapper;
use crate::run::launcher::{self, Limits};
use crate::run::process::{self, PinnedProgram};
use crate::run::temporary;
pub use lab::cargo::{build_in, command as cargo};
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

/// Stands for the library's unit tests where a test target is expected. They are built without other targets.
pub const UNIT_TESTS: &str = "lib";

/// A cargo for the programs that link a learner's lab, such as its server. A half-finished lab has warnings, and must run even if the
/// user's settings deny them.
pub fn allowing_warnings() -> Command {
    let mut command = cargo();
    rustc_wrapper::install_wrapper(&mut command, None);
    command
}

/// A package whose tests can be built: the learner's, the reference, or a changed copy of it.
#[derive(Clone, Debug)]
pub struct Package {
    pub name: String,
    /// The workbook that it belongs to.
    pub root: PathBuf,
    /// Tests run here.
    pub folder: PathBuf,
    /// The workspace's manifest.
    pub workspace: PathBuf,
    /// The compiler's limits for one target of the package.
    pub compiler: Limits,
    /// The build folder, if it is the runner's own.
    pub target: Option<PathBuf>,
    /// The sources, whose content decides whether cargo compiles them again.
    pub parts: Vec<Part>,
    /// Whether all stages are one program, `stages`, with a module for each. A learner has one program per stage, so that a save
    /// builds only one. One program for all stages is faster when all are needed.
    pub together: bool,
    /// Whether the compiler's output is hidden.
    pub quiet: bool,
    /// The number of the changed copy to run, if the program contains several. See `schemata`.
    pub planted: Option<u32>,
    /// Test target → the features that it needs. A build of other targets has the default features.
    pub features: BTreeMap<String, Vec<String>>,
    /// The modules of the stages that count even if another stage does not compile. See `independent`.
    pub independent: Vec<Module>,
    /// Settings of cargo for this build, as `--config` takes them.
    pub settings: Vec<&'static str>,
}

impl Package {
    /// The name of the lab.
    pub fn lab(&self) -> &str {
        self.name
            .rsplit_once('-')
            .map_or(&self.name, |(lab, _)| lab)
    }

    /// Tells a test program which copy it is.
    pub fn set_copy(&self, command: &mut Command) {
        if let Some(number) = self.planted {
            command.env("LAB_PLANTED", number.to_string());
        }
    }
}

/// The result of a build.
#[derive(Clone, Default)]
pub struct Built {
    /// Test target → program. A target that did not compile is missing.
    pub programs: BTreeMap<String, PathBuf>,
    /// Links to the same programs, which the next build does not overwrite.
    pinned: BTreeMap<String, Arc<PinnedProgram>>,
    /// Everything the compiler said, without colours.
    pub said: String,
    pub(super) errors: Vec<CompileError>,
    /// The test target of each independent stage that does not compile → its error. The programs have the skeleton in its place.
    pub left_out: BTreeMap<String, String>,
    /// The hint about a crate that the lab does not have.
    pub(super) crates_hint: Option<String>,
    pub cancelled: bool,
    /// How cargo ended, in words.
    exit_status: String,
}

impl Built {
    /// The program that a build made of this target, if it did.
    pub fn program(&self, target: &str) -> Option<&Path> {
        match self.pinned.get(target) {
            Some(pinned) => Some(pinned.path()),
            None => self.programs.get(target).map(PathBuf::as_path),
        }
    }

    /// Why a test target is missing: the error of its independent stage, else the first error in its own file, else the first of all.
    pub fn error_of(&self, target: &str) -> String {
        let file = format!("{target}.rs:");
        let is_in_file = |error: &&CompileError| {
            error
                .location
                .as_ref()
                .is_some_and(|location| location.contains(&file))
        };
        let in_file = self
            .errors
            .iter()
            .find(is_in_file)
            .map(CompileError::describe);
        match self.left_out.get(target).cloned().or(in_file) {
            Some(error) => self.with_hint(error),
            None => self.first_error(),
        }
    }

    /// The compiler's first error and where it is, for a report. A second line may have a hint.
    pub fn first_error(&self) -> String {
        let Some(error) = self.errors.first() else {
            let last = self.said.lines().last().unwrap_or("nothing").trim();
            return format!(
                "cargo ended with {}. Its last line was: {last}",
                self.exit_status
            );
        };
        self.with_hint(error.describe())
    }

    /// The compiler's whole text for the error that `reason` names. `reason` comes from [`Built::error_of`].
    pub fn rendered_error(&self, reason: &str) -> Option<&str> {
        let error = self
            .errors
            .iter()
            .find(|error| reason.contains(&error.describe()))?;
        Some(&error.rendered)
    }

    fn with_hint(&self, error: String) -> String {
        match &self.crates_hint {
            Some(hint) => format!("{error}\n{hint}"),
            None => error,
        }
    }

    /// Everything the compiler said, and the hint about it.
    pub fn explained(&self) -> String {
        self.with_hint(self.said.clone())
    }

    /// Adds to what the compiler said, and prints it unless `quiet` is set.
    pub(super) fn append_output(&mut self, text: &str, quiet: bool) {
        if !quiet {
            eprint!("{text}");
        }
        self.said.push_str(text);
    }

    /// Each of the compiler's errors, and its place if it has one: `src/lib.rs:7:9`.
    pub fn errors(&self) -> impl Iterator<Item = (&str, Option<&str>)> {
        self.errors
            .iter()
            .map(|error| (error.summary.as_str(), error.location.as_deref()))
    }

    fn cancelled() -> Built {
        Built {
            cancelled: true,
            ..Built::default()
        }
    }

    /// Prints an error that we found before starting cargo, and returns it as a failed build.
    fn rejected(reason: String) -> Built {
        eprintln!("error: {reason}");
        Built {
            errors: vec![CompileError::from_runner(reason)],
            ..Built::default()
        }
    }
}

/// Builds the named test targets, and continues after a target that does not compile. Returns an error only if the machine is the
/// cause.
pub fn build_tests(
    package: &Package,
    targets: &[String],
    cancel: &AtomicBool,
) -> Result<Built, Error> {
    temporary::has_room(temporary::FOR_A_BUILD)?;
    let Some(dir) = &package.target else {
        // The reference: its files are written by who builds it.
        return build(package, targets, None, cancel);
    };

    with_lock(package, dir, cancel, || {
        let mut built = build(package, targets, None, cancel)?;

        // One program for all stages could not tell a stage that is left out from one that is to do.
        let can_skip_stages =
            !package.independent.is_empty() && !package.together && targets != [UNIT_TESTS];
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
    })
    .map(|done| done.unwrap_or_else(|not_tried| not_tried))
}

/// Calls `build` while it holds the lock of the runner's build folder, after telling cargo which sources have changed. The inner
/// error says why `build` was not called.
pub fn with_lock<T>(
    package: &Package,
    dir: &Path,
    cancel: &AtomicBool,
    build: impl FnOnce() -> Result<T, Error>,
) -> Result<Result<T, Built>, Error> {
    let Some(_lock) = build_folder::lock(dir, cancel)? else {
        return Ok(Err(Built::cancelled()));
    };
    build_folder::begin(dir, &package.root);
    if let Err(reason) = freshness::before(dir, &package.workspace, &package.parts)? {
        return Ok(Err(Built::rejected(reason)));
    }

    let built = build()?;
    freshness::after(dir, &package.parts)?;
    Ok(Ok(built))
}

/// Runs cargo once. With `copy`, these sources are compiled in the place of the learner's.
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
        // What `cargo test --no-run` builds; that one stops at the first target that does not compile.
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

    command.arg("--manifest-path").arg(&package.workspace);
    command.args(["--package", &package.name]);
    command.args(
        package
            .settings
            .iter()
            .flat_map(|setting| ["--config", setting]),
    );
    let features = targets
        .iter()
        .map(|target| package.features.get(target).cloned());
    if let Some(features) = features.collect::<Option<Vec<_>>>() {
        command.args(["--no-default-features", "--features"]);
        command.arg(features.concat().join(","));
    }

    if let Some(dir) = &package.target {
        build_in(&mut command, dir);
        own_traits::substitute_sources(&mut command, package, dir, copy)?;
    }
    rustc_wrapper::install_wrapper(&mut command, Some(&package.compiler));

    let mut built = run(&command, package.quiet, cancel)?;
    let is_missing = |target: &String| !built.programs.contains_key(target);
    if !built.cancelled && targets.iter().any(is_missing) {
        let runner_dir = build_folder::of(&package.root);
        let dir = package.target.as_ref().unwrap_or(&runner_dir);
        diagnostics::check_environment(&built.errors, &built.said, dir, &package.compiler)?;
        built.crates_hint = crates::hint(package, &built.errors)?;
    }
    Ok(built)
}

/// The command that builds the book's program.
pub fn build_book(root: &Path) -> Command {
    // The settings of the profile `book` under the name of the runner's profile, so that the live programs can use its crates.
    const SETTINGS: &str = "profile.runner.inherits='book'";
    let mut command = cargo();
    command.args(["build", "--package", "lab-book", "--config", SETTINGS]);
    build_in(&mut command, &build_folder::of_book(root));
    command
}

/// The command that downloads the crates that the labs' tests need, if any are missing.
pub fn download_for_labs() -> Command {
    // `cargo fetch` can't select packages, and the whole workspace has ten times as many crates.
    let mut command = cargo();
    command.args(["tree", "--package", "*-lab"]);
    // While cargo waits to retry, it holds a lock that the learner's next build needs.
    command.env("CARGO_NET_RETRY", "0");
    command
}

/// The programs of a kind (`bin`, `test`) of cargo's messages, by target.
pub fn executables(pipe: impl Read, kind: &str) -> BTreeMap<String, PathBuf> {
    Messages::read(Some(pipe), true).programs(kind)
}

fn run(command: &Command, quiet: bool, cancel: &AtomicBool) -> Result<Built, Error> {
    // A compiler whose result is no longer wanted would keep the next one out.
    let mut command = launcher::child(command)?;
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
    let (messages, stderr) = launcher::while_wanted(&mut child, cancel, || {
        thread::scope(|scope| {
            let stderr = scope.spawn(|| diagnostics::forward_stderr(stderr, quiet));
            let messages = Messages::read(stdout, quiet);
            (messages, stderr.join().unwrap_or_default())
        })
    });
    let status = child
        .wait()
        .map_err(Error::file("wait for", Path::new("cargo")))?;

    // Cargo's closing words stand below what the compiler said, as cargo would have them.
    stderr.print_deferred(quiet);
    if status.code() == Some(launcher::NOT_STARTED.into()) && messages.is_empty() {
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
        said: messages.output.clone() + &stderr.text,
        errors: messages.errors,
        cancelled: cancel.load(Ordering::Relaxed),
        exit_status: status.to_string(),
        ..Built::default()
    })
}
