//! The results of tests, stages and labs, as shared by the terminal, the reports and the book.
//!
//! The serialized fields are the format of `cargo lab grade --format json` and `.lab/results.json`.

use crate::protocol::{Cost, EffectOrigin, Finding};
use crate::workbook::hint_rules::rules;
use crate::workbook::points::Points;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How a test ended. A graded test only passes if it reports that it checked something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Passed,
    /// A check failed.
    Failed,
    /// The code under test is still `todo!()`. Also used if the learner has no tests of their own
    /// yet, and for a stage that we don't grade because the short course filled it in.
    Todo,
    Panicked,
    /// The process exited before the test reported a result, or with an error after it passed.
    EarlyExit,
    /// A signal killed the process, as with an abort, a segmentation fault or a stack overflow.
    Crashed,
    /// It exceeded the limit on wall-clock time or CPU time.
    Timeout,
    /// It exceeded the limit on memory, output or file size.
    Resource,
    NotBuilt,
    /// The test was inconclusive or canceled, or only the instructor can grade it.
    Unknown,
}

impl Verdict {
    /// Returns the label to show in the terminal.
    pub fn label(self) -> &'static str {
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

    /// Returns the name to use in reports.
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

/// The result of one test. Readers of the JSON ignore fields that they don't know.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TestResult {
    pub name: String,
    /// How to spell the name on a screen, if it needs capitals or punctuation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    pub invariant: String,
    pub points: Points,
    pub max: Points,
    pub verdict: Verdict,
    /// The seed of the failing run. Scripted and explored tests don't have one.
    pub seed: Option<u64>,
    /// The command that replays the failure.
    pub replay: Option<String>,
    pub seconds: f64,
    pub message: String,
    #[serde(default)]
    pub checks: u64,
    /// The keys of the faults and operations that are left after shrinking, for `--keep`.
    #[serde(default)]
    pub kept: Vec<String>,
    /// How many faults the run had before it was shrunk.
    #[serde(default)]
    pub faults: Option<u64>,
    #[serde(default)]
    pub location: Option<String>,
    /// Whether the test didn't run, although it was built: the code breaks one of our rules, an
    /// earlier test timed out, or this is a bug and the learner's own tests fail on the reference
    /// solution.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub untried: bool,
    /// How many runs a black-box judge searched for a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub runs: Option<u64>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub costs: Vec<Cost>,
    /// The first rule that the failed run broke, if the lab's referee found one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broken_rule: Option<BrokenRule>,
    /// Everything that the referee found, even about tasks that the learner hasn't reached.
    #[serde(skip)]
    pub findings: Vec<Finding>,
    /// The length of the trace of a failed random run.
    #[serde(skip)]
    pub events: Option<usize>,
    /// What the process printed. It's only shown in the terminal.
    #[serde(skip)]
    pub output: Output,
    /// How many seeds failed and how many were tried, if the run counted them.
    #[serde(skip)]
    pub hits: Option<(u64, u64)>,
    /// The version of the simulator that produced the seed.
    #[serde(skip)]
    pub sim_version: Option<u32>,
    /// Only set for a stage's simplest failure.
    #[serde(skip)]
    pub explanation: Option<Explanation>,
    /// Whether it's one of the tests that a short course step adds once its stage's own tests pass.
    #[serde(skip)]
    pub is_extra: bool,
    /// On the whole route, the position in its stage of the task that makes the test pass.
    #[serde(skip)]
    pub task_index: usize,
    /// On the whole route, whether the learner may not have gotten to that task yet.
    #[serde(skip)]
    pub may_be_unwritten: bool,
}

/// A handler call that broke a rule from the lab's pages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokenRule {
    /// Who did what.
    pub deed: String,
    /// What the rule requires, as a clause that can follow "but".
    pub rule: String,
    /// The task that states the rule on the learner's route.
    pub task: String,
    /// Whether the learner may not have started that task yet. This is never true in grading.
    #[serde(skip)]
    pub may_be_unwritten: bool,
    /// Where the code asked for the effect in `deed`. The mistake may be elsewhere.
    pub effect: Option<EffectOrigin>,
    /// The step's number in the replay, if we've recorded one.
    #[serde(skip)]
    pub step: Option<usize>,
}

impl BrokenRule {
    pub fn sentence(&self) -> String {
        let sentence = format!("{}, but {}.", self.deed, self.rule);
        if self.may_be_unwritten {
            format!(
                "If you've started task {}, this may be why: {sentence}",
                self.task
            )
        } else {
            sentence
        }
    }

    /// Returns the sentences that say where to find the step, the effect and the rule.
    pub fn describe_places(&self) -> String {
        let mut text = self
            .step
            .map_or_default(|step| format!("That's step {step}. "));
        if let Some(EffectOrigin { action, location }) = &self.effect {
            let short = location
                .split_once("/src/")
                .map_or(&location[..], |(_, file)| file);
            text += &format!("It {action} at {short}. ");
        }
        text + &format!("Task {} states the rule.", self.task)
    }
}

/// The sentence, and the places on a second line.
impl fmt::Display for BrokenRule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}", self.sentence(), self.describe_places())
    }
}

/// The output of a test's process, without the lines from Rust's test harness.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// What the learner's code printed.
    pub printed: String,
    /// Details from the test itself, such as a chart, the explorer's schedule, or the values in an
    /// `assert_eq!`.
    pub remarks: String,
    /// The learner's functions in the last backtrace, innermost first, each with its file and line.
    pub frames: Vec<String>,
}

/// What the debugger says about a failed run.
#[derive(Clone, Debug)]
pub struct Explanation {
    /// How many lines of the message to keep. The rest list the operations and faults, which
    /// `context` replaces.
    pub verdict_lines: usize,
    /// The steps to look at, below their heading, in lines of at most 76 columns.
    pub look_at: String,
    /// The operations that the message mentions and the faults, each with its step.
    pub context: String,
}

/// Phrases that mark a message as possibly the machine's fault.
///
/// We match on text because the reason that a compiler was stopped only reaches the runner through
/// cargo's output. Signal 9 is included because a system that runs out of memory sends it.
pub mod machine {
    pub const BUSY: &str = "the machine was too busy";
    pub const KILLED: &str = "ended by signal 9 (killed)";
    pub const COMPILER_KILLED: &str = "the compiler was stopped: signal 9 ended it";
    pub const COMPILER_SLOW: &str = "the compiler was stopped: it was not done";
    /// Replaces the message of a hidden test.
    pub const CONCEALED: &str = "the grader's machine may be the cause";

    pub(super) const PHRASES: [&str; 5] = [BUSY, KILLED, COMPILER_KILLED, COMPILER_SLOW, CONCEALED];
}

impl TestResult {
    /// Returns true if running this failure again, to explain it, would keep the learner waiting. A
    /// test without a seed has to run from the start.
    pub fn is_slow_to_rerun(&self) -> bool {
        const MAX_SECONDS: f64 = 5.0;
        self.seed.is_none() && self.seconds > MAX_SECONDS
    }

    /// Returns the sentence that a screen shows for the test. Commands accept it in quotes.
    pub fn display_name(&self) -> String {
        match &self.title {
            Some(title) => title.clone(),
            None if self.is_own() => self.name.clone(),
            None => as_sentence(&self.name),
        }
    }

    /// Returns a label such as `fn an_ended_lease_is_absent`, if the title doesn't spell the name.
    /// That can happen in an instructor's lab, and for a test that the short course borrows.
    pub fn function_label(&self) -> Option<String> {
        let title = self.title.as_deref()?;
        (as_name(title) != self.name).then(|| format!("fn {}", self.name))
    }

    /// Returns true if this result is about the learner's own tests.
    pub fn is_own(&self) -> bool {
        Self::is_own_name(&self.name)
    }

    pub(super) fn is_own_name(name: &str) -> bool {
        name.starts_with("mine::")
    }

    /// Returns true if the test timed out on an overloaded machine.
    pub fn was_machine_busy(&self) -> bool {
        self.verdict == Verdict::Timeout && self.message.contains(machine::BUSY)
    }

    /// Returns true if the machine could be at fault, rather than the code. Any verdict but a pass
    /// qualifies, because a timeout in a learner's own test is reported as a failure.
    pub fn may_be_machine_fault(&self) -> bool {
        let is_mentioned = |phrase: &&str| self.message.contains(phrase);
        self.verdict != Verdict::Passed && machine::PHRASES.iter().any(is_mentioned)
    }

    /// Returns true if neither test ran and both give the same reason, which we then print once.
    pub fn skipped_for_same_reason(&self, other: &TestResult) -> bool {
        self.did_not_run() && other.did_not_run() && self.message == other.message
    }

    /// Returns true if we didn't start the test because an earlier one timed out. Unlike the other
    /// reasons for [`TestResult::untried`], that isn't a failure.
    pub fn was_skipped(&self) -> bool {
        self.untried && self.verdict == Verdict::Unknown
    }

    pub fn did_not_run(&self) -> bool {
        self.untried || self.verdict == Verdict::NotBuilt
    }

    /// Returns the label to show in the terminal.
    pub fn label(&self) -> &'static str {
        if self.untried {
            "not tried"
        } else {
            self.verdict.label()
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
    /// The star tests, if all the others passed. They don't affect points or the exit code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stars: Vec<TestResult>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LabResult {
    pub lab: String,
    /// `guided` or `whole`, if the lab has both routes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub route: Option<String>,
    pub points: Points,
    pub max: Points,
    pub stages: Vec<StageResult>,
    /// The lines that read a real clock, each as `FILE:LINE`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub real_clocks: Vec<String>,
}

impl TestResult {
    /// Creates a result with no points earned and no measurements.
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
            broken_rule: None,
            findings: Vec::new(),
            events: None,
            output: Output::default(),
            hits: None,
            sim_version: None,
            explanation: None,
            is_extra: false,
            task_index: 0,
            may_be_unwritten: false,
        }
    }
}

impl StageResult {
    /// Returns the regular tests, followed by the star tests.
    pub fn all(&self) -> impl Iterator<Item = &TestResult> {
        self.tests.iter().chain(&self.stars)
    }

    pub fn all_passed(&self) -> bool {
        self.tests
            .iter()
            .all(|test| test.verdict == Verdict::Passed)
    }

    /// Returns true if the run can earn stars, which takes at least two tests that all pass. An
    /// incorrect solution can be cheap, so it isn't enough to run only the budget's test.
    pub fn earns_stars(&self) -> bool {
        self.all_passed() && self.tests.len() > 1
    }

    pub fn count(&self, verdict: Verdict) -> usize {
        self.tests
            .iter()
            .filter(|test| test.verdict == verdict)
            .count()
    }
}

/// Returns the percentage of a stage's points that's left after using hints. Hints are free outside
/// a course, and in a course that chooses so.
pub fn percent_after_hints(hints_used: u8) -> u64 {
    if rules().free {
        return 100;
    }
    match hints_used {
        0 | 1 => 100,
        2 => 90,
        _ => 70,
    }
}

/// Migrates the tests' names in results that were stored by 0.7 or earlier.
pub fn rename_tests(labs: &mut [LabResult]) {
    for result in labs {
        for stage in &mut result.stages {
            for test in stage.tests.iter_mut().chain(&mut stage.stars) {
                test.name = sim_trace::renamed::current_name(&result.lab, &test.name);
            }
        }
    }
}

/// Converts a test's name to a sentence: `one_vote_in_a_term` becomes `One vote in a term`.
pub fn as_sentence(name: &str) -> String {
    let mut sentence = name.replace('_', " ");
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    sentence
}

/// Converts a title to snake case: `A client's lock` becomes `a_clients_lock`.
pub fn as_name(title: &str) -> String {
    let letters = title.replace('\'', "");
    let words: Vec<&str> = letters
        .split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect();
    words.join("_").to_lowercase()
}
