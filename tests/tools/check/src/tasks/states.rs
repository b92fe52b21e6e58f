//! Reconstructs the code that a learner has after each task, by starting from the reference
//! solution and undoing the tasks in reverse order.
//!
//! Undoing a task normally means giving its functions their bodies from the skeleton. A task that
//! changes other code needs a diff in the lab's `tasks.md` that undoes it, in the format of
//! [`wrong`].

use crate::wrong::{self, WrongSolution};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_source::skeleton::{self, Sources};

pub const FILE: &str = "tasks.md";

pub struct State<'l> {
    /// The task that was just solved, or "" in the initial state.
    pub last_task: &'l str,
    pub sources: Sources,
    pub change: Change,
}

/// The kind of code that solving a task replaces. If the task has several functions, the greatest
/// variant applies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Change {
    /// A body that starts with a `todo!`.
    Todo,
    /// Starter code that leads up to a `todo!`.
    Starter,
    /// Code that runs, and may fail a test.
    Other,
}

impl Change {
    /// Classifies a function's `body` in the skeleton, which starts with its `{`.
    fn from_body(body: &str) -> Change {
        match body.split_once("todo!") {
            Some((before, _)) if before.trim() == "{" => Change::Todo,
            Some(_) => Change::Starter,
            None => Change::Other,
        }
    }
}

/// Returns the state before the lab's first task, followed by the state after each task that
/// changes code.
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

/// Undoes the task `label` by giving each of its functions the body that it has in the skeleton.
fn with_skeleton_bodies(sources: &Sources, skeleton: &Sources, label: &str) -> (Sources, Change) {
    // The bodies come last to first, so that replacing one doesn't move the remaining ones.
    let bodies = |text: &str| {
        // If a file's tasks can't be parsed, `skeleton::derive` has already reported that.
        skeleton::tasks(text)
            .unwrap_or_default()
            .into_iter()
            .rev()
            .filter(|task| task.label == label)
            .map(|task| task.body)
            .map(|(start, end)| start..end)
    };

    let mut sources = sources.clone();
    let mut change = Change::Todo;
    for (path, text) in &mut sources {
        let Some(skeleton_text) = skeleton.get(path) else {
            continue;
        };
        for (solved, open) in bodies(text).zip(bodies(skeleton_text)) {
            let body = &skeleton_text[open];
            change = change.max(Change::from_body(body));
            text.replace_range(solved, body);
        }
    }
    (sources, change)
}
