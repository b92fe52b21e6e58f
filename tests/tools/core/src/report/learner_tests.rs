//! Grades the tests that a learner writes in `tests/mine.rs`, for the stages that ask for them.
//!
//! First, the tests have to pass on the reference solution. Then we run them against each of the
//! stage's bugs. A bug counts as caught if one test fails every time, over several runs.

use crate::build::cargo::{self, Built, Package};
use crate::build::schemata::Copies;
use crate::build::scratch::Scratch;
use crate::limits::Limits;
use crate::report::screen;
use crate::run::evidence::TestProcess;
use crate::run::testing;
use crate::workbook::bugs::{self, Bug};
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::points::Points;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use crate::workbook::{Workbook, results};
use lab_base::error::Error;
use lab_base::style;
use std::cell::Cell;
use std::iter::once;
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Instant;

static NO_CANCEL: AtomicBool = AtomicBool::new(false);

/// Adds a test result for each assigned bug to the `results` of its stage.
pub fn grade(workbook: &Workbook, lab: &Lab, results: &mut [StageResult]) -> Result<(), Error> {
    if !workbook.has_reference(&lab.name) || bugs::are_withheld(workbook, lab)? {
        leave_to_the_instructor(lab, results);
        return Ok(());
    }

    let bugs = bugs::read_bugs(&workbook.graded_folder(&lab.name), lab)?;
    let graded = || results.iter().filter_map(|result| lab.stage(result.stage));
    let is_assigned = |bug: &&Bug| graded().any(|stage| bug.is_assigned_in(stage));
    let assigned: Vec<&Bug> = bugs.iter().filter(is_assigned).collect();
    if assigned.is_empty() {
        return Ok(());
    }

    let scratch = Scratch::open(workbook, &lab.name)?;
    let grader = Grader::new(workbook, lab, &scratch, &assigned)?;
    for stage in lab.stages.iter().filter(|stage| stage.own_tests) {
        let Some(result) = results
            .iter_mut()
            .find(|result| result.stage == stage.number())
        else {
            continue;
        };
        let stage_bugs: Vec<_> = assigned
            .iter()
            .enumerate()
            .filter(|(_, bug)| bug.is_assigned_in(stage))
            .collect();
        for ((index, bug), max) in stage_bugs.iter().zip(stage.bug_points(stage_bugs.len())) {
            let test = grader.grade_bug(bug, 1 + index, max)?;
            result.points = result.points + test.points;
            result.max = result.max + test.max;
            result.tests.push(test);
        }
    }
    Ok(())
}

/// Marks the points as unknown, because a handout has no buggy solutions to run the tests on.
fn leave_to_the_instructor(lab: &Lab, results: &mut [StageResult]) {
    let reason = "your instructor will grade your own tests, because this handout doesn't include \
                  the buggy solutions that they run against";
    for result in results {
        let stage = lab.stage(result.stage).filter(|stage| stage.own_tests);
        if let Some(max) = stage.map(Stage::own_points) {
            let name = "mine::reference";
            let test = TestResult::blank(name, "", max, Verdict::Unknown, reason.to_string());
            result.max = result.max + max;
            result.tests.push(test);
        }
    }
}

/// Runs the learner's tests against one bug at a time.
struct Grader<'a> {
    /// The reference at index 0, followed by one copy per bug. `None` if `mine.rs` is missing.
    copies: Option<Copies<'a>>,
    /// How the tests did on the unmodified reference.
    reference: Outcome,
    progress: ProgressPrinter,
}

/// Prints a line for each copy that we test, because together they take minutes.
struct ProgressPrinter {
    total: usize,
    done: Cell<usize>,
}

impl ProgressPrinter {
    /// Announces `subject`, calls `work`, and prints the outcome. The first step must be the
    /// reference.
    fn step(
        &self,
        subject: &str,
        work: impl FnOnce() -> Result<Outcome, Error>,
    ) -> Result<Outcome, Error> {
        let number = self.done.get() + 1;
        let is_reference = number == 1;
        self.done.set(number);
        let start = Instant::now();

        // Standard output is reserved for the report.
        let label = format!("  {number} of {}  your tests on {subject} … ", self.total);
        eprint!("{}", style::paint_error(style::Color::Dim, &label));

        let outcome = work();
        let summary = match &outcome {
            Ok(Outcome::AllPass { tests: 1 }) if is_reference => "1 test passes".to_string(),
            Ok(Outcome::AllPass { tests }) if is_reference => format!("{tests} tests pass"),
            Ok(Outcome::AllPass { .. }) => "not caught".to_string(),
            Ok(Outcome::Flaky { test, .. }) => format!("`{test}` is flaky"),
            Ok(Outcome::Fails { test, .. }) if is_reference => format!("`{test}` fails"),
            Ok(Outcome::Fails { test, .. }) => format!("`{test}` catches it"),
            Ok(Outcome::NotBuilt(_)) => "not built".to_string(),
            Err(_) => "stopped".to_string(),
        };
        eprintln!("{summary}, {:.1} s", start.elapsed().as_secs_f64());
        outcome
    }
}

/// Which code the learner's tests are running on.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Code {
    Reference,
    Buggy,
}

/// How the learner's tests did on one copy of the code.
enum Outcome {
    AllPass {
        tests: usize,
    },
    Fails {
        test: String,
        failure: Failure,
    },
    /// The test fails in some runs and passes in others.
    Flaky {
        test: String,
        failure: Failure,
    },
    NotBuilt(String),
}

struct Failure {
    verdict: Verdict,
    message: String,
    /// The file and line, relative to the workbook's root.
    location: Option<String>,
}

impl<'a> Grader<'a> {
    /// Prepares the copies, and runs the learner's tests on the reference.
    fn new(
        workbook: &Workbook,
        lab: &Lab,
        scratch: &'a Scratch,
        assigned: &[&Bug],
    ) -> Result<Grader<'a>, Error> {
        let progress = ProgressPrinter {
            total: 1 + assigned.len(),
            done: Cell::new(0),
        };

        let test_file = workbook.lab_folder(&lab.name).join("tests/mine.rs");
        let mut copies = None;
        let reference = if test_file.is_file() {
            let subject = if scratch.is_new() {
                "our solution (compiling the simulator first)"
            } else {
                "our solution"
            };
            progress.step(subject, || {
                let patched = assigned.iter().map(|bug| scratch.patched(&bug.patch));
                let sources = once(Ok(scratch.reference().clone())).chain(patched);
                let prepared = Copies::new(scratch, sources, Box::new(build))?;
                let outcome = run(prepared.program(0)?, Code::Reference);
                copies = Some(prepared);
                outcome
            })?
        } else {
            Outcome::NotBuilt(format!(
                "labs/{}/tests/mine.rs doesn't exist: create it and put your tests there",
                lab.name
            ))
        };

        Ok(Grader {
            copies,
            reference,
            progress,
        })
    }

    /// Returns the result for `bug`, whose code is at index `copy`. The bug is only tried if the
    /// tests pass on the reference.
    fn grade_bug(&self, bug: &Bug, copy: usize, max: Points) -> Result<TestResult, Error> {
        let (verdict, message) = match &self.reference {
            Outcome::NotBuilt(reason) => (Verdict::NotBuilt, reason.clone()),
            Outcome::Flaky { test, failure } => (
                Verdict::Failed,
                format!(
                    "your test `{test}` sometimes passes and sometimes fails on our solution. It \
                     must always give the same result for the same code. It failed with: {}",
                    failure.message
                ),
            ),
            Outcome::Fails { test, failure } => (
                Verdict::Failed,
                format!(
                    "your test `{test}` fails on our solution, which is correct: {}",
                    failure.message
                ),
            ),
            Outcome::AllPass { tests: 0 } => (
                Verdict::Todo,
                "this lab's tests/mine.rs has no tests yet".to_string(),
            ),
            Outcome::AllPass { .. } => self.try_bug(bug, copy)?,
        };

        let mut result = TestResult::blank(&bug.test_name(), &bug.invariant, max, verdict, message);
        if verdict == Verdict::Passed {
            result.points = max;
        }
        if let Outcome::Fails { failure, .. } | Outcome::Flaky { failure, .. } = &self.reference {
            result.untried = true;
            result.location.clone_from(&failure.location);
        }
        Ok(result)
    }

    fn try_bug(&self, bug: &Bug, copy: usize) -> Result<(Verdict, String), Error> {
        let Some(copies) = &self.copies else {
            return Ok((Verdict::Unknown, "not tried".to_string()));
        };
        let outcome = self
            .progress
            .step(&bug.id, || run(copies.program(copy)?, Code::Buggy))?;

        Ok(match outcome {
            Outcome::AllPass { .. } => (
                Verdict::Failed,
                format!(
                    "{} wasn't caught: your tests still pass with this bug. {}",
                    bug.id, bug.title
                ),
            ),
            Outcome::Fails { test, .. } => {
                (Verdict::Passed, format!("your test `{test}` catches it"))
            }
            Outcome::Flaky { test, .. } => (
                Verdict::Failed,
                format!(
                    "your test `{test}` only catches this bug in some runs, but it has to catch it \
                     every time"
                ),
            ),
            Outcome::NotBuilt(reason) => (Verdict::NotBuilt, reason),
        })
    }
}

fn build(package: &Package) -> Result<Built, Error> {
    cargo::build_tests(package, &["mine".to_string()], &NO_CANCEL)
}

/// Runs the tests of `program` until one of them decides the outcome.
fn run(program: Result<(Package, Built), String>, code: Code) -> Result<Outcome, Error> {
    let (package, built) = match program {
        Ok(program) => program,
        Err(reason) => return Ok(Outcome::NotBuilt(reason)),
    };
    let Some(program) = built.program("mine") else {
        return Ok(Outcome::NotBuilt(built.first_error()));
    };

    let names = testing::unignored_test_names(program, &package.dir, &NO_CANCEL)?;
    let mut flaky = None;
    for test in &names {
        let run_one = || run_one(&package, program, test, code);
        match repeat(test, code, run_one)? {
            Outcome::AllPass { .. } => {}
            // Another test may still catch the bug every time.
            outcome @ Outcome::Flaky { .. } if code == Code::Buggy => {
                flaky = flaky.or(Some(outcome))
            }
            outcome => return Ok(outcome),
        }
    }
    Ok(flaky.unwrap_or(Outcome::AllPass { tests: names.len() }))
}

/// Each test is repeated, so that luck doesn't decide the points.
const RUNS_PER_TEST: usize = 5;

/// Runs one test up to [`RUNS_PER_TEST`] times. On a bug, a single pass is enough to show that the
/// test doesn't catch it.
fn repeat(
    test: &str,
    code: Code,
    run_one: impl Fn() -> Result<Option<Failure>, Error>,
) -> Result<Outcome, Error> {
    let mut passed = false;
    let mut first_failure = None;
    for _ in 0..RUNS_PER_TEST {
        match run_one()? {
            None if code == Code::Buggy && first_failure.is_none() => break,
            None => passed = true,
            // A timeout uses up the whole time limit, so don't keep repeating it.
            Some(failure) if failure.verdict == Verdict::Timeout && first_failure.is_some() => {
                break;
            }
            Some(failure) => {
                first_failure.get_or_insert(failure);
            }
        }
        if passed && first_failure.is_some() {
            break;
        }
    }

    let test = test.to_string();
    Ok(match first_failure {
        None => Outcome::AllPass { tests: 1 },
        Some(failure) if passed => Outcome::Flaky { test, failure },
        Some(failure) => Outcome::Fails { test, failure },
    })
}

/// Runs a test once. Returns `None` if it passed, or if it was inconclusive on buggy code.
fn run_one(
    package: &Package,
    program: &Path,
    test: &str,
    code: Code,
) -> Result<Option<Failure>, Error> {
    let process = TestProcess {
        program,
        package_dir: &package.dir,
        lab: "mine",
        path: test,
        test,
    };
    let evidence = process.run(&Limits::default(), &NO_CANCEL, |command| {
        package.select_copy(command)
    })?;
    let (verdict, message) = evidence.own_verdict();

    let root = lab_base::portable::slashed(&package.root);
    let relative_to_root = |location: &str| {
        location
            .trim_start_matches(&root)
            .trim_start_matches('/')
            .to_string()
    };
    let failure = Failure {
        verdict,
        message,
        location: evidence.location().map(relative_to_root),
    };

    // A search that ran out of budget hasn't caught the bug.
    let is_inconclusive = code == Code::Buggy && verdict == Verdict::Unknown;
    Ok((verdict != Verdict::Passed && !is_inconclusive).then_some(failure))
}

/// Runs `cargo lab test LAB --mine`, and returns true if every bug was caught.
pub fn command(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let stages: Vec<&Stage> = lab.stages.iter().filter(|stage| stage.own_tests).collect();
    if stages.is_empty() {
        return Err(Error::Usage(format!(
            "the lab `{}` doesn't ask you to write your own tests",
            lab.name
        )));
    }

    let mut results: Vec<StageResult> = stages
        .iter()
        .map(|stage| StageResult {
            stars: Vec::new(),
            stage: stage.number(),
            title: stage.title.clone(),
            points: Points::default(),
            max: Points::default(),
            hints_used: 0,
            tests: Vec::new(),
        })
        .collect();
    grade(workbook, lab, &mut results)?;
    results::record(workbook, lab, None, &results)?;

    for result in &results {
        style::put(&screen::stage(&lab.name, result));
    }
    Ok(results.iter().all(StageResult::all_passed))
}
