//! A learner's code after each task. It follows from the reference, from which the tasks are taken out, the last one first.
//!
//! A task's function gets the body that it has in the skeleton. A task that changes other code has a section in `tasks.md`
//! instead, in the format of [`wrong`].

use crate::text::read_text;
use crate::wrong::{self, WrongSolution};
use lab::error::Error;
use lab::skeleton::{self, Sources};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;

pub const FILE: &str = "tasks.md";

pub struct State<'l> {
    /// The latest task that is done. It is empty in the first state.
    pub last_task: &'l str,
    pub sources: Sources,
    pub change: Change,
}

/// What a task replaces.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// Bodies that are nothing but a `todo!`.
    Todo,
    /// Starter code that ends with a `todo!`.
    Starter,
    /// Code that runs, and may fail a test.
    Other,
}

/// The state before the lab's first task, and after each task that changes code.
pub fn derive<'l>(
    workbook: &Workbook,
    lab: &'l Lab,
    reference: &Sources,
) -> Result<Vec<State<'l>>, Error> {
    let diffs = read_diffs(workbook, lab)?;
    let skeleton = skeleton::derive(&workbook.solution_folder(&lab.name))?;

    let mut states = Vec::new();
    let mut sources = reference.clone();
    for stage in lab.stages.iter().rev() {
        for task in stage.tasks.iter().rev() {
            let task_error =
                |err: &str| Error::Usage(format!("{}, task {task} in {FILE}: {err}", lab.name));
            let (before, change) = match diffs.iter().find(|diff| diff.id == *task) {
                Some(diff) => (
                    diff.apply(&sources).map_err(|err| task_error(&err))?,
                    Change::Other,
                ),
                None => with_skeleton_bodies(&sources, &skeleton, task),
            };

            if before == sources {
                let asks_for_tests = stage.own_tests && stage.tasks.last() == Some(task);
                if asks_for_tests {
                    continue;
                }
                return Err(task_error(
                    "the task has no function of its own, so add a section that takes it out",
                ));
            }

            states.push(State {
                last_task: task,
                sources,
                change,
            });
            sources = before;
        }
    }

    states.push(State {
        last_task: "",
        sources,
        change: Change::Other,
    });
    states.reverse();
    Ok(states)
}

fn read_diffs(workbook: &Workbook, lab: &Lab) -> Result<Vec<WrongSolution>, Error> {
    let file = workbook.proofs_folder(&lab.name).join(FILE);
    if !file.is_file() {
        return Ok(Vec::new());
    }
    wrong::parse_file(&read_text(&file)?, &file)
}

/// `sources` with the skeleton's body in each function of the task.
fn with_skeleton_bodies(sources: &Sources, skeleton: &Sources, label: &str) -> (Sources, Change) {
    let bodies = |text: &str| {
        // `skeleton::derive` has reported a file whose tasks cannot be read.
        skeleton::tasks(text)
            .unwrap_or_default()
            .into_iter()
            .rev()
            .filter(|task| task.label == label)
            .map(|task| task.body.0..task.body.1)
    };

    let mut sources = sources.clone();
    let mut change = Change::Todo;
    for (path, text) in &mut sources {
        let Some(skeleton_text) = skeleton.get(path) else {
            continue;
        };
        for (solved, open) in bodies(text).zip(bodies(skeleton_text)) {
            let body = &skeleton_text[open];
            change = change.max(match body.split_once("todo!") {
                Some((before, _)) if before.trim() == "{" => Change::Todo,
                Some(_) => Change::Starter,
                None => Change::Other,
            });
            text.replace_range(solved, body);
        }
    }
    (sources, change)
}
