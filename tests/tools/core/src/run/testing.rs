//! Builds a lab's stages and runs their tests, each in its own process.
//!
//! Choose whose code to test with [`package`], and pass the result to [`run_stages`]. To run the
//! same build more than once, call [`build`] and [`run_built`] separately.

mod endless;
mod graded;
mod packages;
mod referee;
mod stage;

pub use packages::{Side, package, proofs};
pub use stage::skip_stage;

use crate::build::cargo::{self, Built, Package};
use crate::build::lab_copy::ALL_STAGES_TARGET;
use crate::build::paths;
use crate::exec::capture;
use crate::exec::process::End;
use crate::limits::Limits;
use crate::protocol::Record;
use crate::run::evidence::{Evidence, TestProcess};
use crate::run::regressions::found_a_bug;
pub use crate::run::settings::{Filter, Referee, Settings};
use crate::run::{channel, trace};
use crate::workbook::manifest::{Kind, Lab, Stage, Test};
use crate::workbook::points::Points;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_base::error::Error;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// Builds the stages and runs them in order, calling `on_result` as each one finishes.
pub fn run_stages(
    package: &Package,
    lab: &Lab,
    stages: &[&Stage],
    settings: &Settings,
    cancel: &AtomicBool,
    on_result: impl FnMut(&StageResult),
) -> Result<(Vec<StageResult>, Built), Error> {
    let built = build(package, stages, cancel)?;
    let results = if built.cancelled {
        Vec::new()
    } else {
        run_built(package, lab, stages, &built, settings, cancel, on_result)?
    };
    Ok((results, built))
}

/// Builds the test programs of the stages.
pub fn build(package: &Package, stages: &[&Stage], cancel: &AtomicBool) -> Result<Built, Error> {
    if !package.single_program {
        let targets: Vec<String> = stages.iter().map(|stage| stage.target()).collect();
        return cargo::build_tests(package, &targets, cancel);
    }

    // This one program has every stage, and in `cargo lab check` many copies of the lab too.
    let package = Package {
        compiler_limits: package.compiler_limits.times(10),
        ..package.clone()
    };
    build_together(&package, ALL_STAGES_TARGET, stages, cancel)
}

/// Builds `target`, which contains all the stages, and lists it as the program of each stage.
pub fn build_together(
    package: &Package,
    target: &str,
    stages: &[&Stage],
    cancel: &AtomicBool,
) -> Result<Built, Error> {
    let mut built = cargo::build_tests(package, &[target.to_string()], cancel)?;
    built.share_program(target, stages.iter().map(|stage| stage.target()));
    Ok(built)
}

/// Runs stages that are already built, calling `on_result` as each one finishes.
pub fn run_built(
    package: &Package,
    lab: &Lab,
    stages: &[&Stage],
    built: &Built,
    settings: &Settings,
    cancel: &AtomicBool,
    mut on_result: impl FnMut(&StageResult),
) -> Result<Vec<StageResult>, Error> {
    let mut results = Vec::new();
    for stage in stages {
        let runner = StageRunner {
            package,
            lab,
            settings,
            cancel,
        };
        let result = runner.run_stage(stage, built)?;
        on_result(&result);
        results.push(result);
    }
    Ok(results)
}

/// Builds the learner's own tests and runs the one called `name`. Returns `None` if there's no such
/// test.
pub fn run_own(
    package: &Package,
    lab: &Lab,
    name: &str,
    settings: &Settings,
) -> Result<Option<TestResult>, Error> {
    let no_cancel = AtomicBool::new(false);
    let built = cargo::build_tests(package, &["mine".to_string()], &no_cancel)?;
    let test = Test::own(name);
    let Some(program) = built.program("mine") else {
        let reason = built.first_error();
        return Ok(Some(blank_result(
            &test,
            Points::default(),
            Verdict::NotBuilt,
            reason,
        )));
    };
    if !test_names(program, &package.dir, &no_cancel)?.contains(name) {
        return Ok(None);
    }

    let runner = StageRunner {
        package,
        lab,
        settings,
        cancel: &no_cancel,
    };
    runner.run_ungraded(program, &test).map(Some)
}

/// Runs the unit tests in `program`, the library's test executable, except those with `#[ignore]`.
/// Stops after a timeout, because the other tests would probably hit the same endless loop.
pub fn run_unit_tests(
    package: &Package,
    lab: &Lab,
    program: &Path,
) -> Result<Vec<TestResult>, Error> {
    let cancel = &AtomicBool::new(false);
    let runner = StageRunner {
        package,
        lab,
        settings: &Settings {
            runs_in_package: true,
            ..Settings::default()
        },
        cancel,
    };

    let mut results = Vec::new();
    for name in unignored_test_names(program, &package.dir, cancel)? {
        let mut result = runner.run_ungraded(program, &Test::own(&name))?;
        // `cargo lab replay` can't find a library's unit tests.
        result.replay = None;
        let has_timed_out = result.verdict == Verdict::Timeout;
        results.push(result);
        if has_timed_out {
            break;
        }
    }
    Ok(results)
}

/// What the tests of one run share. The submodules add the methods that run a whole stage.
struct StageRunner<'a> {
    package: &'a Package,
    lab: &'a Lab,
    settings: &'a Settings,
    cancel: &'a AtomicBool,
}

impl StageRunner<'_> {
    /// Runs a test that no manifest lists. Its name is its full path in `program`.
    fn run_ungraded(&self, program: &Path, test: &Test) -> Result<TestResult, Error> {
        self.run_one(program, "", test, Points::default(), Evidence::own_verdict)
    }

    /// Runs `test` once, and awards `max` points if `judge` says that it passed. `module` is the
    /// prefix of its path in `program`, which is either empty or ends in `::`.
    fn run_one(
        &self,
        program: &Path,
        module: &str,
        test: &Test,
        max: Points,
        judge: fn(&Evidence) -> (Verdict, String),
    ) -> Result<TestResult, Error> {
        let mut limits = self.lab.limits();
        if self.settings.seeds.is_some() || self.settings.referee == Referee::Audits {
            limits = limits.for_many_seeds();
        }
        limits.cpu_seconds = self.settings.cpu_seconds.unwrap_or(limits.cpu_seconds);
        let process = TestProcess {
            program,
            package_dir: &self.package.dir,
            lab: &self.lab.name,
            path: &format!("{module}{}", test.function()),
            test: &test.name,
        };
        let evidence = process.run(&limits, self.cancel, |command| {
            if let Some(title) = &test.title {
                command.env("LAB_TITLE", title);
            }
            self.set_environment(command);
            if let Some(dir) = &self.settings.failures {
                command.env("LAB_FAILURE", trace::partial_failure_path(dir, &test.name));
            }
        })?;

        let (verdict, mut message) = judge(&evidence);
        if self.settings.locates_fault
            && test.kind != Kind::Unit
            && let Some(handler) = self.unfinished_handler(&process, &limits, verdict)?
        {
            message += &format!("\nThis handler never returned: {handler}");
        }
        if let Some(dir) = &self.settings.failures
            && verdict != Verdict::Passed
        {
            trace::keep_failure(dir, &test.name);
        }

        let mut result = blank_result(test, max, verdict, message);
        result.seconds = (evidence.process.seconds * 1000.0).round() / 1000.0;
        result.output = evidence.output();
        if verdict == Verdict::Passed {
            result.points = max;
        }
        if let Some(mut record) = evidence.record {
            let is_explained =
                record.has_referee && self.explains_failures() && found_a_bug(&result);
            let findings = std::mem::take(&mut record.findings);
            copy_record(record, &mut result);
            if is_explained && self.settings.detailed {
                result.findings = findings;
            } else if is_explained {
                result.findings = self.ask_referee(&process, &limits, &result)?;
            }
        } else if matches!(verdict, Verdict::Failed | Verdict::Panicked) {
            result.location = evidence.location().map(channel::sanitize_message);
        }
        self.adapt_to_hunt(&mut result);
        Ok(result)
    }

    /// In a hunt, makes the replay command name the hunt, and hides a location in a test's source.
    fn adapt_to_hunt(&self, result: &mut TestResult) {
        let Some(original) = &self.lab.original else {
            return;
        };
        let name = &self.lab.name;

        if let Some(command) = &mut result.replay {
            *command = command.replace(&format!("replay {original} "), &format!("replay {name} "));
        }
        result.location = result
            .location
            .take()
            .and_then(|location| paths::in_lab(&location, name));
    }

    fn set_environment(&self, command: &mut std::process::Command) {
        let settings = self.settings;
        self.package.select_copy(command);
        if settings.runs_in_package {
            let dir = &self.package.dir;
            command.current_dir(dir).env("CARGO_MANIFEST_DIR", dir);
        }
        if let Some(seeds) = settings.seeds {
            command.env("LAB_SEEDS", seeds.to_string());
        }
        if let Some(seed) = settings.seed {
            command.env("LAB_SEED", seed.to_string());
        }
        if let Some(keep) = &settings.keep {
            command.env("LAB_KEEP", keep);
        }
        if let Some(key) = &settings.seed_key {
            command.env("LAB_SEED_KEY", key);
        }
        settings.configure_trace(command);
        if let Some(bug) = &settings.bug {
            command.env("LAB_BUG", bug);
        }
        if let Some(schedule) = &settings.schedule {
            command.env("LAB_SCHEDULE", schedule);
        }
        if let Some(part) = settings.part {
            command.env("LAB_PART", part.to_string());
        }
        if let Some(ours) = &settings.ours {
            command.env("LAB_OURS", ours);
        }
        if settings.locates_fault {
            command.env("RUST_BACKTRACE", "1");
        }
        if settings.includes_ignored {
            command.arg("--include-ignored");
        }
        if settings.referee == Referee::Audits {
            command.env("LAB_REFEREE", "audit");
        } else if settings.detailed && self.explains_failures() {
            // A replay isn't graded, and its trace has to say which step broke the rule.
            command.env("LAB_REFEREE", "explain");
        }
        if settings.count {
            command.env("LAB_COUNT", "1");
        }
    }
}

/// Copies the details that a test reported into its result.
fn copy_record(record: Record, result: &mut TestResult) {
    result.sim_version = Some(record.kit);
    result.hits = record.hits.zip(record.runs);
    result.checks = record.checks;
    result.runs = record.judged;
    result.costs = record.costs;
    result.events = record.events;
    result.seed = record.seed;
    result.kept = record.kept;
    result.faults = record.of.filter(|faults| *faults > 0);
    result.location = record.location;
    result.replay = record.replay.as_deref().map(quote_keep_option);

    // A failure has the invariant's full name (`D-I2 Fencing`), and it may not be the invariant
    // that the test is about.
    if result.verdict != Verdict::Passed && !record.invariant.is_empty() {
        result.invariant = record.invariant;
    }
}

fn blank_result(test: &Test, max: Points, verdict: Verdict, message: String) -> TestResult {
    TestResult {
        title: test.title.clone(),
        is_extra: test.extra.is_some(),
        task_index: test.task_index,
        ..TestResult::blank(&test.name, &test.invariant, max, verdict, message)
    }
}

/// Asks a test program for the names of its tests.
pub fn test_names(
    program: &Path,
    dir: &Path,
    cancel: &AtomicBool,
) -> Result<BTreeSet<String>, Error> {
    list_tests(program, &[], dir, cancel)
}

/// Returns the names of the tests that a plain `cargo test` runs, which leaves out those with
/// `#[ignore]`.
pub fn unignored_test_names(
    program: &Path,
    dir: &Path,
    cancel: &AtomicBool,
) -> Result<BTreeSet<String>, Error> {
    let ignored = list_tests(program, &["--ignored"], dir, cancel)?;
    Ok(&test_names(program, dir, cancel)? - &ignored)
}

fn list_tests(
    program: &Path,
    filter: &[&str],
    dir: &Path,
    cancel: &AtomicBool,
) -> Result<BTreeSet<String>, Error> {
    let listing = capture::run(program, &Limits::default(), cancel, |command| {
        command
            .args(["--list", "--format", "terse"])
            .args(filter)
            .current_dir(dir);
    })?;
    if listing.end != End::Exited(0) && !cancel.load(Ordering::Relaxed) {
        return Err(Error::Environment(format!(
            "cannot list the tests of {}: {}; run it again",
            program.display(),
            listing.output.trim()
        )));
    }

    Ok(listing
        .output
        .lines()
        .filter_map(|line| line.strip_suffix(": test"))
        .map(str::to_string)
        .collect())
}

/// Quotes the value of `--keep` in a replay command. Faults look like `drop:1>2#3`, and a shell
/// would treat the `>` as a redirection.
fn quote_keep_option(replay: &str) -> String {
    match replay.split_once(" --keep ") {
        Some((before, keep)) if !keep.contains(['"', '\'', ' ']) => {
            format!("{before} --keep \"{keep}\"")
        }
        _ => replay.to_string(),
    }
}
