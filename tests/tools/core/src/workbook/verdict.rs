//! What became of a test, and of a stage: the shapes that the screen, the reports and the book share.

use crate::run::output::Output;
use crate::run::protocol::Cost;
use crate::workbook::hint_rules::rules;
use crate::workbook::points::Points;
use serde::{Deserialize, Serialize};

/// A test passes only on positive evidence; every other end has a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Passed,
    /// A check did not hold.
    Failed,
    /// The code under test is still `todo!()`.
    Todo,
    Panicked,
    /// The process exited with success before the test had ended.
    EarlyExit,
    /// A signal: abort, segmentation fault, stack overflow.
    Crashed,
    /// Wall time or processor time.
    Timeout,
    /// Memory or output.
    Resource,
    NotBuilt,
    /// The test ran and could not tell.
    Unknown,
}

impl Verdict {
    /// The word beside the colour.
    pub fn word(self) -> &'static str {
        match self {
            Verdict::Passed => "ok",
            Verdict::Failed => "FAILED",
            Verdict::Todo => "to do",
            Verdict::Panicked => "PANICKED",
            Verdict::EarlyExit => "EARLY EXIT",
            Verdict::Crashed => "CRASHED",
            Verdict::Timeout => "TIMEOUT",
            Verdict::Resource => "RESOURCE",
            Verdict::NotBuilt => "not built",
            Verdict::Unknown => "UNKNOWN",
        }
    }

    /// The name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Verdict::Passed => "passed",
            Verdict::Failed => "failed",
            Verdict::Todo => "todo",
            Verdict::Panicked => "panicked",
            Verdict::EarlyExit => "early_exit",
            Verdict::Crashed => "crashed",
            Verdict::Timeout => "timeout",
            Verdict::Resource => "resource",
            Verdict::NotBuilt => "not_built",
            Verdict::Unknown => "unknown",
        }
    }
}

/// One test, as `grade --format json` writes it. Readers ignore fields that they do not know.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TestResult {
    pub name: String,
    /// What a reader is shown in place of the name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub invariant: String,
    pub points: Points,
    pub max: Points,
    pub verdict: Verdict,
    /// Null for a scripted or explored test.
    pub seed: Option<u64>,
    pub replay: Option<String>,
    pub seconds: f64,
    pub message: String,
    #[serde(default)]
    pub checks: u64,
    #[serde(default)]
    pub kept: Vec<String>,
    #[serde(default)]
    pub faults: Option<u64>,
    #[serde(default)]
    pub location: Option<String>,
    /// Not run at all; the message says why.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub untried: bool,
    /// In how many runs a judge from outside has looked for a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs: Option<u64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub costs: Vec<Cost>,
    /// The length of the trace of a failed random run.
    #[serde(skip)]
    pub events: Option<usize>,
    /// What the code printed: for the terminal, never in a report.
    #[serde(skip)]
    pub output: Output,
    #[serde(skip)]
    pub hits: Option<(u64, u64)>,
    /// The version of the simulator that produced the seed.
    #[serde(skip)]
    pub kit: Option<u32>,
    /// Only for the terminal, and only of a stage's simplest failure.
    #[serde(skip)]
    pub explanation: Option<Explanation>,
}

/// What the debugger says about a failed run.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// The number of the message's lines before its operations and faults, which `context` replaces.
    pub verdict_lines: usize,
    /// The steps to look at, below their heading, in lines of at most 76 columns.
    pub look_at: String,
    /// The operations of the verdict and the faults, with their steps.
    pub context: String,
}

/// The phrases by which a message says that the machine may be the cause. They are text, because the reason why a compiler was stopped
/// reaches the runner only through cargo's output. A system that runs out of memory ends a process with signal 9.
pub mod machine {
    pub const BUSY: &str = "the machine was too busy";
    pub const KILLED: &str = "ended by signal 9 (killed)";
    pub const COMPILER_KILLED: &str = "the compiler was stopped: signal 9 ended it";
    pub const COMPILER_SLOW: &str = "the compiler was stopped: it was not done";
    /// In the place of a hidden test's message.
    pub const CONCEALED: &str = "the grader's machine may be the cause";

    pub(super) const PHRASES: [&str; 5] = [BUSY, KILLED, COMPILER_KILLED, COMPILER_SLOW, CONCEALED];
}

impl TestResult {
    /// As the screen lists it.
    pub fn shown(&self) -> String {
        self.title
            .as_deref()
            .map_or_else(|| self.name.clone(), as_name)
    }

    /// Whether the result is about the learner's own tests.
    pub fn is_own(&self) -> bool {
        self.name.starts_with("mine::")
    }

    /// Whether the test ran out of time on a machine that was overloaded.
    pub fn was_machine_busy(&self) -> bool {
        self.verdict == Verdict::Timeout && self.message.contains(machine::BUSY)
    }

    /// Whether the verdict may be the fault of the machine, and not of the code. A learner's own test that runs out of time is reported
    /// as failed, so any verdict but a pass counts.
    pub fn may_be_the_machine(&self) -> bool {
        let is_mentioned = |phrase: &&str| self.message.contains(phrase);
        self.verdict != Verdict::Passed && machine::PHRASES.iter().any(is_mentioned)
    }

    /// Whether both tests were not run for the same reason, so that the screen prints the reason once.
    pub fn skipped_for_same_reason(&self, other: &TestResult) -> bool {
        self.did_not_run() && other.did_not_run() && self.message == other.message
    }

    fn did_not_run(&self) -> bool {
        self.untried || self.verdict == Verdict::NotBuilt
    }

    /// The word beside the colour.
    pub fn word(&self) -> &'static str {
        if self.untried {
            "not tried"
        } else {
            self.verdict.word()
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StageResult {
    pub stage: u32,
    pub title: String,
    pub points: Points,
    pub max: Points,
    pub hints_used: u8,
    pub tests: Vec<TestResult>,
    /// The steps for stars, if all tests have passed. They affect no points and no exit code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stars: Vec<TestResult>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LabResult {
    pub lab: String,
    pub points: Points,
    pub max: Points,
    pub stages: Vec<StageResult>,
    /// The lines that read a real clock, each as `FILE:LINE`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub real_clocks: Vec<String>,
}

impl TestResult {
    /// A result with a verdict and without measurements.
    pub fn blank(
        name: &str,
        invariant: &str,
        max: Points,
        verdict: Verdict,
        message: String,
    ) -> TestResult {
        TestResult {
            name: name.to_string(),
            title: None,
            invariant: invariant.to_string(),
            points: Points::default(),
            max,
            verdict,
            seed: None,
            replay: None,
            seconds: 0.0,
            message,
            checks: 0,
            kept: Vec::new(),
            faults: None,
            location: None,
            untried: false,
            runs: None,
            costs: Vec::new(),
            events: None,
            output: Output::default(),
            hits: None,
            kit: None,
            explanation: None,
        }
    }
}

impl StageResult {
    /// The tests, then the steps for stars.
    pub fn all(&self) -> impl Iterator<Item = &TestResult> {
        self.tests.iter().chain(&self.stars)
    }

    pub fn is_green(&self) -> bool {
        self.tests
            .iter()
            .all(|test| test.verdict == Verdict::Passed)
    }

    /// Whether its costs can earn stars. A wrong solution can be cheap, so a run of the budget's test alone does not count either.
    pub fn earns_stars(&self) -> bool {
        self.is_green() && self.tests.len() > 1
    }

    pub fn count(&self, verdict: Verdict) -> usize {
        self.tests
            .iter()
            .filter(|test| test.verdict == verdict)
            .count()
    }
}

/// The share of a stage that its hints leave: H1 is free, H2 costs a tenth, H3 three tenths in all. Outside of a course,
/// and in a course that chooses so, all hints are free.
pub fn percent_after_hints(hints_used: u8) -> u64 {
    match hints_used {
        _ if rules().free => 100,
        0 | 1 => 100,
        2 => 90,
        _ => 70,
    }
}

/// A title in the form of a test's name, so that it can be typed into a command.
pub fn as_name(title: &str) -> String {
    let letters = title.replace('\'', "");
    let words: Vec<&str> = letters
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect();
    words.join("_").to_lowercase()
}
