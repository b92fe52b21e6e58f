//! The formats that graded tests and `cargo lab` share: a test's report, and the files of recorded
//! failures.
//!
//! Field names are part of the stored format, so don't rename them.

use serde::{Deserialize, Serialize};

/// How many seeds a swarm tries by default.
pub const DEFAULT_SEEDS: u64 = 200;

/// Under `cargo lab`, the prefix of each line that the test itself prints, as opposed to the code
/// under test.
pub const REMARK: &str = "[the test says] ";

/// The line that introduces a backtrace. Rust's own panic hook prints the same one.
pub const BACKTRACE: &str = "stack backtrace:";

/// How a graded test ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The test finished, and checked at least one thing.
    Passed,
    /// A check failed, an invariant was broken, or the runs proved nothing.
    Failed,
    /// The test reached an unfinished task.
    Todo,
    /// The code under test, or the test itself, panicked.
    Panicked,
    /// The test couldn't decide, for example because a budget ran out or it checked nothing. This
    /// isn't a pass.
    Unknown,
}

/// A graded test's report, which is written as one line of JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The version of this format.
    pub v: u32,
    /// The simulator's version, which determines what the seed means.
    pub kit: u32,
    /// A secret that proves the report came from the test, rather than from the code under test.
    pub nonce: String,
    /// The test's name.
    pub test: String,
    /// How it ended.
    pub outcome: Verdict,
    /// How many checks it made.
    pub checks: u64,
    /// The invariant that was broken, or that the test is about.
    pub invariant: String,
    /// The seed of the run that failed.
    pub seed: Option<u64>,
    /// The faults that remain after shrinking, in the format of `--keep`.
    pub kept: Vec<String>,
    /// How many faults the run had before it was shrunk, or 0 if that's unknown or doesn't apply.
    pub of: Option<u64>,
    /// What went wrong.
    pub message: String,
    /// `file:line` of the check that failed.
    pub location: Option<String>,
    /// The command that replays the failure.
    pub replay: Option<String>,
    /// How many seeds failed, if the test was counting failures instead of stopping at the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hits: Option<u64>,
    /// How many seeds ran, if the test was counting failures.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub runs: Option<u64>,
    /// How many runs a judge made. Passing them doesn't prove that the code is correct.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judged: Option<u64>,
    /// The number of events in the trace of a failed random run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<usize>,
    /// The solution's measured costs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub costs: Vec<Cost>,
    /// Whether the test's lab has rules for a referee.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_referee: bool,
    /// With `LAB_REFEREE`, the first time that each rule was broken, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
}

/// A handler call that broke one of its lab's rules.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Finding {
    /// Who did what, such as "S1 voted for S3 after it had voted for S2".
    pub deed: String,
    /// What the rule requires, such as "a server only votes once in each term".
    pub rule: String,
    /// The task that states the rule, on each route that has one.
    pub tasks: Vec<String>,
    /// The effect that the deed is about, if there is one.
    pub effect: Option<EffectOrigin>,
}

/// Where a node's code asked for an effect.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct EffectOrigin {
    /// What the node did there, such as "sent that".
    pub action: String,
    /// `file:line`.
    pub location: String,
}

impl std::fmt::Display for Finding {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}, but {}.", self.deed, self.rule)
    }
}

/// One measured cost of a solution. Lower is better.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Cost {
    /// What was measured, including the unit, such as `messages per operation`.
    pub name: String,
    /// The measured value.
    pub seen: f64,
    /// The highest value that passes.
    pub budget: f64,
    /// The names and values of our own designs, for comparison.
    pub designs: Vec<(String, f64)>,
}

impl Cost {
    /// Returns true if the solution is more than 5% cheaper than each of our designs. The margin
    /// allows for rounding in their figures.
    pub fn beats_all(&self) -> bool {
        let is_beaten = |(_, cost): &(String, f64)| self.seen < 0.95 * cost;
        !self.designs.is_empty() && self.designs.iter().all(is_beaten)
    }
}

/// A file of recorded failures. Ours is `regressions.json` next to the graded tests, and a
/// learner's is `.lab/regressions/<lab>.json`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Regressions {
    /// The version of the simulator that recorded them. In any other version, the same seed gives a
    /// different run.
    pub version: u32,
    /// The failures.
    pub entries: Vec<Regression>,
}

/// A run that once failed, or a path that a learner saved in `cargo lab explore`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Regression {
    /// The graded test's name, or the name of a saved path.
    pub test: String,
    /// The run's seed. A saved path doesn't use it.
    #[serde(default)]
    pub seed: u64,
    /// The faults to keep, in the format of `--keep`. `None` keeps all of the seed's faults.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keep: Option<String>,
    /// The invariant that was broken.
    #[serde(default)]
    pub invariant: String,
    /// The scene of a saved path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scene: Option<String>,
    /// The steps of a saved path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<Vec<String>>,
}
