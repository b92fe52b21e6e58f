//! The format of a `[[step]]` in `tests/graded/short-course.toml`. See [`crate::short`] for how the
//! short course works.

use super::{Lab, Stage};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::{BTreeMap, BTreeSet};

/// One stage as the short course presents it, meant to be done in one sitting.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub lab: String,
    pub stage: u32,
    /// The tasks that the learner writes.
    pub tasks: Vec<String>,
    /// By task, how to write the "obvious version", in Markdown. That's the tempting but wrong
    /// solution that the learner tries first.
    #[serde(default)]
    pub obvious: BTreeMap<String, String>,
    /// By test, why that solution fails. It continues the words "In the obvious version,".
    #[serde(default)]
    pub why: BTreeMap<String, String>,
    /// The fingerprints of the failures that `why` describes. Any other failure of the same test
    /// comes from another bug. `cargo lab check short` prints them.
    #[serde(default)]
    pub fingerprints: BTreeSet<String>,
    /// By task, the existing code that a correct solution needs. It's either provided with the lab,
    /// or *lent*, which means that the short course filled it in.
    #[serde(default)]
    pub given: BTreeMap<String, String>,
    /// Tests from later stages that this step also runs.
    #[serde(default)]
    pub borrows: BTreeMap<String, Borrowed>,
    /// Further tests in the stage's own program that this step requires. Each is either one of the
    /// stage's stars, or a test that no `lab.toml` lists.
    #[serde(default)]
    pub extra: Vec<String>,
    /// Replaces the stage's first hint, if that mentions lent tasks.
    pub question: Option<String>,
    /// Replaces the stage's second hint.
    pub idea: Option<String>,
    /// The address in the book of an interactive diagram that runs the learner's functions.
    pub ending: Option<String>,
    /// The keys that only the book reads and checks.
    pub book: Option<IgnoredAny>,
}

/// How a step presents a test from a stage that its learner never sees.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Borrowed {
    /// What the test checks, in terms of the step's tasks.
    pub title: String,
    /// Text to append to a failure's message. It explains the situation and names the task.
    pub note: String,
}

impl Step {
    pub fn is(&self, lab: &Lab, stage: &Stage) -> bool {
        self.lab == lab.name && self.stage == stage.number()
    }
}

/// Returns the tasks that the learner writes in `lab`, or `None` if we don't lend any code there.
/// That happens if the course skips the lab, if it covers exactly the first stage, or if the stages
/// are independent.
pub fn own_tasks(steps: &[Step], lab: &Lab) -> Option<Vec<String>> {
    let own: Vec<String> = steps
        .iter()
        .filter(|step| step.lab == lab.name)
        .flat_map(|step| step.tasks.clone())
        .collect();
    let is_fully_covered = |stage: &Stage| stage.tasks == own && !stage.has_lent_tasks;
    let is_first_stage = lab.stage(1).is_some_and(is_fully_covered);
    (!own.is_empty() && !is_first_stage && !lab.independent).then_some(own)
}
