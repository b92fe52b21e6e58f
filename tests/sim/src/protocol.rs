//! What a graded test and the runner exchange: the line that a test reports, and the recorded failures that both keep.
//!
//! The simulator and the runner (`tests/tools/core`) both compile this file, so it uses serde and nothing else. The names
//! of the fields are those of stored files.

use serde::{Deserialize, Serialize};

/// How many seeds a swarm tries, unless another number is asked for.
pub const DEFAULT_SEEDS: u64 = 200;

/// Under the runner, this marks each line of output that comes from the test and not from the code under test.
pub const REMARK: &str = "[the test says] ";

/// The line of output that stands before a backtrace. Rust's own panic hook writes the same line.
pub const BACKTRACE: &str = "stack backtrace:";

/// How a graded test ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// It came to its end, and at least one thing was checked.
    Passed,
    /// A check did not hold, or an invariant was broken.
    Failed,
    /// A task is still to do.
    Todo,
    /// The code under test panicked.
    Panicked,
    /// A budget ran out before the answer was known. It does not pass.
    Unknown,
}

/// What a graded test reports: one line of JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Record {
    /// The version of this format.
    pub v: u32,
    /// The version of the simulator, for the seed.
    pub kit: u32,
    /// Proves that the test wrote it, and not the code under test.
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
    /// The faults that this run needs, as `--keep` takes them.
    pub kept: Vec<String>,
    /// How many faults the run had before it was shrunk.
    pub of: Option<u64>,
    /// What was seen.
    pub message: String,
    /// `file:line` of the check that failed.
    pub location: Option<String>,
    /// The command that shows the failure again.
    pub replay: Option<String>,
    /// How many seeds failed, if all were tried.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hits: Option<u64>,
    /// How many seeds were tried, if all were.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub runs: Option<u64>,
    /// In how many runs a judge from outside has looked for a failure. Finding none proves nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub judged: Option<u64>,
    /// The number of events in the trace of a failed random run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub events: Option<usize>,
    /// What the solution has cost.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub costs: Vec<Cost>,
}

/// One counted cost of a solution. Less is better.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Cost {
    /// What was counted, with its unit: `messages per operation`.
    pub name: String,
    /// The figure of the solution.
    pub seen: f64,
    /// The largest figure that passes.
    pub budget: f64,
    /// The names and the figures of the authors' designs.
    pub designs: Vec<(String, f64)>,
}

/// A file of recorded failures: `regressions.json` beside the graded tests, `.lab/regressions/<lab>.json` of a learner.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Regressions {
    /// The version of the simulator that recorded them. In another version a seed is another run.
    pub version: u32,
    /// The failures.
    pub entries: Vec<Regression>,
}

/// A run that once failed, or a path that a learner saved in `cargo lab explore`.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Regression {
    /// The graded test's name, or the name of a saved path.
    pub test: String,
    /// The seed. A path has none.
    #[serde(default)]
    pub seed: u64,
    /// The faults, as `--keep` takes them; absent: all that the seed has.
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
