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

pub use crate::workbook::manifest::{Borrowed, LEAVE, Step, own_tasks};

use crate::source::learner_sources;
use crate::workbook::Workbook;
use crate::workbook::manifest::{self, Lab};
use lab_base::error::Error;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::path::Path;

/// The file that defines the steps. Handouts don't include it.
pub const FILE: &str = "tests/graded/short-course.toml";

/// The book's page about the course. Handouts don't include it.
pub const PAGE: &str = "book/src/short-course.md";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Course {
    step: Vec<Step>,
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

/// Returns the tasks that currently have our code in the learner's lab.
pub fn lent(workbook: &Workbook, lab: &Lab) -> BTreeSet<String> {
    lending::tasks(&learner_sources::texts(&workbook.lab_folder(&lab.name)))
}

/// Hides the lent tasks from `workbook`. If there are any, the learner is on the short course, and
/// this also loads [`Workbook::steps`].
pub fn view(workbook: Workbook) -> Result<Workbook, Error> {
    view_with(workbook, steps)
}

/// Like [`view`], but gets the steps from `read_steps`, which is given the workbook's root.
pub fn view_with(
    mut workbook: Workbook,
    read_steps: fn(&Path) -> Result<Vec<Step>, Error>,
) -> Result<Workbook, Error> {
    let texts = |lab: &Lab| learner_sources::texts(&workbook.lab_folder(&lab.name));
    let sources: Vec<_> = workbook.labs.iter().map(texts).collect();
    if sources.iter().all(|files| lending::tasks(files).is_empty()) {
        return Ok(workbook);
    }

    workbook.steps = read_steps(&workbook.root)?;
    for (lab, files) in workbook.labs.iter_mut().zip(&sources) {
        lab.hide_lent_tasks(lending::tasks(files), files, &workbook.steps);
    }
    Ok(workbook)
}
