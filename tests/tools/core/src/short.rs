//! The short course, which uses the same labs but fills in our code for all except a few tasks.
//!
//! The tasks that we fill in are called *lent*, and the rest are the learner's *own*. [`FILE`]
//! lists the course's steps, each of which is a stage plus the tasks that the learner writes in it.
//!
//! [`lending`] puts our code into the learner's files, and takes it out again. A comment in each
//! lent function is the only state, so the course travels with the learner's code. [`view`] finds
//! those comments and hides the lent tasks from the workbook, which means that most commands don't
//! need to know about the short course.

pub mod lending;

use crate::source::learner_sources;
use crate::workbook::Workbook;
use crate::workbook::manifest::{self, Lab, Stage};
use lab::error::Error;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The file that defines the steps. Handouts don't include it.
pub const FILE: &str = "tests/graded/short-course.toml";

/// The book's page about the course. Handouts don't include it.
pub const PAGE: &str = "book/src/short-course.md";

/// The command that ends the short course, quoted for use in a message.
pub const LEAVE: &str = "`cargo lab short --leave`";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Course {
    step: Vec<Step>,
}

/// One stage as the short course presents it, meant to be done in one sitting.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub lab: String,
    pub stage: u32,
    /// The tasks that the learner writes.
    pub tasks: Vec<String>,
    /// By task, how to write the tempting version that the learner tries first, in Markdown.
    #[serde(default)]
    pub obvious: BTreeMap<String, String>,
    /// By test, why the tempting version fails. It continues the words "In the obvious version,".
    #[serde(default)]
    pub why: BTreeMap<String, String>,
    /// By task, the provided and lent code that a correct solution needs.
    #[serde(default)]
    pub given: BTreeMap<String, String>,
    /// Tests from later stages that this step also runs.
    #[serde(default)]
    pub borrows: BTreeMap<String, Borrowed>,
    /// The tests in the stage's own program that no `lab.toml` lists, and that only this step runs.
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

/// Reads the steps of the workbook at `root`. A handout has none.
pub fn steps(root: &Path) -> Result<Vec<Step>, Error> {
    let file = root.join(FILE);
    if file.is_file() {
        Ok(manifest::read_toml::<Course>(&file)?.step)
    } else {
        Ok(Vec::new())
    }
}

/// Parses the contents of [`FILE`].
pub fn parse(text: &str) -> Result<Vec<Step>, Error> {
    Ok(manifest::parse::<Course>(Path::new(FILE), text)?.step)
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

/// Returns the tasks that currently have our code in the learner's lab.
pub fn lent(workbook: &Workbook, lab: &Lab) -> BTreeSet<String> {
    lending::tasks(&learner_sources::texts(&workbook.lab_folder(&lab.name)))
}

/// Hides the lent tasks from `workbook`. If there are any, the learner is on the short course, and
/// this also loads [`Workbook::steps`].
pub fn view(mut workbook: Workbook) -> Result<Workbook, Error> {
    let texts = |lab: &Lab| learner_sources::texts(&workbook.lab_folder(&lab.name));
    let sources: Vec<_> = workbook.labs.iter().map(texts).collect();
    if sources.iter().all(|files| lending::tasks(files).is_empty()) {
        return Ok(workbook);
    }

    workbook.steps = steps(&workbook.root)?;
    for (lab, files) in workbook.labs.iter_mut().zip(&sources) {
        lab.hide_lent_tasks(files, &workbook.steps);
    }
    Ok(workbook)
}

/// Returns the stage of each short course step, in order. It's empty in the full course.
pub fn path(workbook: &Workbook) -> Vec<(&Lab, &Stage)> {
    let stage_of = |step: &Step| {
        let lab = workbook.labs.iter().find(|lab| lab.name == step.lab)?;
        Some((lab, lab.stage(step.stage)?))
    };
    workbook.steps.iter().filter_map(stage_of).collect()
}

/// Returns the short course step for `stage`, along with its 1-based number.
pub fn step<'w>(workbook: &'w Workbook, lab: &Lab, stage: &Stage) -> Option<(usize, &'w Step)> {
    (1..)
        .zip(&workbook.steps)
        .find(|(_, step)| step.is(lab, stage))
}
