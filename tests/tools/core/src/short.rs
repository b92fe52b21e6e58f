//! The short course: the same labs, in which we lend our code for all tasks but a few.
//!
//! | file | its job |
//! |---|---|
//! | `tests/graded/short-course.toml` | lists the steps. Each is a stage, with the tasks that the learner writes |
//! | `short/lending.rs` | puts our code into the learner's files, and takes it back |
//! | `workbook/manifest/for_short.rs` | takes our tasks out of a lab's stages, and gives each step its extra tests |
//! | this one | cuts the workbook down to the learner's tasks, so that most commands need not know the short course |
//!
//! A comment in each lent body is the only state, so the course travels with the learner's code.

pub mod lending;

use crate::source::learner_sources;
use crate::workbook::Workbook;
use crate::workbook::manifest::{self, Lab, Stage};
use lab::error::Error;
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// No handout has this file.
pub const FILE: &str = "tests/graded/short-course.toml";

/// The book's page about the course. No handout has it either.
pub const PAGE: &str = "book/src/short-course.md";

/// The command that ends the short course, as a message names it.
pub const LEAVE: &str = "`cargo lab short --leave`";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Course {
    step: Vec<Step>,
}

/// One sitting.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    pub lab: String,
    pub stage: u32,
    /// The tasks that the learner writes.
    pub tasks: Vec<String>,
    /// For a task, how to write the tempting version that the learner tries first. It's Markdown.
    #[serde(default)]
    pub obvious: BTreeMap<String, String>,
    /// For a test that an obvious version fails, the cause. It continues the words "In the obvious version,".
    #[serde(default)]
    pub why: BTreeMap<String, String>,
    /// For a task, the given and lent code that its correct version needs.
    #[serde(default)]
    pub given: BTreeMap<String, String>,
    /// The tests of later stages that the step runs too.
    #[serde(default)]
    pub borrows: BTreeMap<String, Borrowed>,
    /// The tests in the stage's own program that no `lab.toml` lists, and that only this step runs.
    #[serde(default)]
    pub extra: Vec<String>,
    /// The first and the second hint, where those of the stage speak of lent tasks.
    pub question: Option<String>,
    pub idea: Option<String>,
    /// The address in the book of a picture that runs the learner's functions.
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
    /// Follows the message of a failure. It explains the situation, and names the task.
    pub note: String,
}

impl Step {
    pub fn is(&self, lab: &Lab, stage: &Stage) -> bool {
        self.lab == lab.name && self.stage == stage.number()
    }
}

/// The steps of the workbook at `root`. A handout has none.
pub fn steps(root: &Path) -> Result<Vec<Step>, Error> {
    let file = root.join(FILE);
    if file.is_file() {
        Ok(manifest::read_toml::<Course>(&file)?.step)
    } else {
        Ok(Vec::new())
    }
}

/// The steps in the text of [`FILE`].
pub fn parse(text: &str) -> Result<Vec<Step>, Error> {
    Ok(manifest::parse::<Course>(Path::new(FILE), text)?.step)
}

/// The tasks that the learner writes in this lab. `None` if the course lends nothing there: it
/// leaves the lab out, takes only its first stage, whole, or the stages don't need each other.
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

/// The tasks that have our code in the learner's lab now.
pub fn lent(workbook: &Workbook, lab: &Lab) -> BTreeSet<String> {
    lending::tasks(&learner_sources::texts(&workbook.lab_folder(&lab.name)))
}

/// The workbook without the lent tasks. If it has any, the learner is on the short course, and the result has its steps.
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

/// The stages of the steps, in order. Empty in the full course.
pub fn path(workbook: &Workbook) -> Vec<(&Lab, &Stage)> {
    let stage_of = |step: &Step| {
        let lab = workbook.labs.iter().find(|lab| lab.name == step.lab)?;
        Some((lab, lab.stage(step.stage)?))
    };
    workbook.steps.iter().filter_map(stage_of).collect()
}

/// The step of this stage, and its number from 1.
pub fn step<'w>(workbook: &'w Workbook, lab: &Lab, stage: &Stage) -> Option<(usize, &'w Step)> {
    (1..)
        .zip(&workbook.steps)
        .find(|(_, step)| step.is(lab, stage))
}
