//! Generates the code that a learner has at each point of a lab's steps in the short course, along
//! with what the tests should make of it.
//!
//! For a step whose only task is 1.2, the states are: 1.2 still open (unsolved), 1.2 in its obvious
//! version if it has one, 1.2 solved, and then one state for each known mistake. An *obvious
//! version* is a tempting but wrong solution that we ask the learner to try first.

use crate::further;
use crate::wrong::{self, WrongSolution};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::short::{self, Step};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_source::skeleton::{self, Sources};

/// The tasks' obvious versions, in the format of [`wrong`]. A section's ID is its task's number.
const OBVIOUS_FILE: &str = "obvious.md";

/// Mistakes in the steps' tasks, in the same format. The full course doesn't have to catch them in
/// that stage.
const MISTAKES_FILE: &str = "short.md";

pub struct State<'s> {
    pub step: &'s Step,
    pub expected: Expected<'s>,
    /// The code, or the reason that a diff didn't apply.
    pub sources: Result<Sources, String>,
}

pub enum Expected<'s> {
    /// This task and the later ones are open, so a test waits for it.
    ToDo(&'s str),
    /// This task has its obvious version, and the later ones are open.
    Failure(&'s str),
    /// Several tasks have their obvious versions. The previous state had only the last of them.
    DifferentFailure,
    /// This task still has its obvious version, but the step's later tasks are solved.
    LeftUnfixed(&'s str),
    /// All of the step's tasks are solved.
    Pass,
    /// The step is finished, but has the mistake with this name.
    Caught(String),
}

impl Expected<'_> {
    pub fn has_obvious_version(&self) -> bool {
        matches!(
            self,
            Self::Failure(_) | Self::DifferentFailure | Self::LeftUnfixed(_)
        )
    }
}

/// Returns the states of each step in turn. All of `steps` must belong to `lab`.
pub fn derive<'s>(
    workbook: &Workbook,
    lab: &Lab,
    steps: &'s [Step],
    reference: &Sources,
) -> Result<Vec<State<'s>>, Error> {
    let obvious = read(workbook, lab, OBVIOUS_FILE)?;
    let mistakes = read(workbook, lab, MISTAKES_FILE)?;
    // If we fill in nothing, later stages rewrite the step's functions, and their mistakes aren't
    // the step's.
    let further = match short::own_tasks(steps, lab) {
        Some(_) => further::read(workbook, lab)?,
        None => Vec::new(),
    };

    let tasks: Vec<String> = steps.iter().flat_map(|step| step.tasks.clone()).collect();
    let mut states = Vec::new();
    let mut open = &tasks[..];
    for step in steps {
        let mut add = |expected, sources| {
            states.push(State {
                step,
                expected,
                sources,
            })
        };

        let mut attempted = Vec::new();
        let obvious_count = step.obvious.len();
        for task in &step.tasks {
            add(Expected::ToDo(task), Ok(with_open_tasks(reference, open)));
            open = &open[1..];
            if !step.obvious.contains_key(task) {
                continue;
            }

            let attempt =
                |tasks: &[&String]| with_obvious(with_open_tasks(reference, open), &obvious, tasks);
            attempted.push(task);
            add(Expected::Failure(task), attempt(&[task]));
            if obvious_count > 1 && attempted.len() == obvious_count {
                add(Expected::DifferentFailure, attempt(&attempted));
            }
        }

        let finished = with_open_tasks(reference, open);
        let planted = mistakes.iter().filter(|wrong| wrong.stage == step.stage);
        let within_step = further
            .iter()
            .filter(|wrong| is_within_step(wrong, step, reference));
        for task in attempted {
            if step.tasks.last() != Some(task) {
                let sources = with_obvious(finished.clone(), &obvious, &[task]);
                add(Expected::LeftUnfixed(task), sources);
            }
        }
        add(Expected::Pass, Ok(finished.clone()));
        for wrong in planted.chain(within_step) {
            let name = format!("{} ({})", wrong.id, wrong.title);
            add(Expected::Caught(name), wrong.apply(&finished));
        }
    }
    Ok(states)
}

/// Reads the file `name` from the lab's proofs directory. A missing file counts as empty.
fn read(workbook: &Workbook, lab: &Lab, name: &str) -> Result<Vec<WrongSolution>, Error> {
    let file = workbook.proofs_folder(&lab.name).join(name);
    if !file.is_file() {
        return Ok(Vec::new());
    }
    wrong::parse_for_lab(&read_text(&file)?, &file, lab)
}

/// Applies the obvious version of each of `tasks`.
fn with_obvious(
    sources: Sources,
    versions: &[WrongSolution],
    tasks: &[&String],
) -> Result<Sources, String> {
    tasks.iter().try_fold(sources, |sources, task| {
        versions
            .iter()
            .find(|version| version.id == **task)
            .ok_or(format!("{OBVIOUS_FILE} has no section {task}"))?
            .apply(&sources)
    })
}

/// Returns true if the mistake only changes the step's own tasks. If it doesn't apply at all,
/// `check further` reports that.
fn is_within_step(wrong: &WrongSolution, step: &Step, reference: &Sources) -> bool {
    let outside_step = |sources: &Sources| with_open_tasks(sources, &step.tasks);
    wrong
        .apply(reference)
        .is_ok_and(|changed| outside_step(&changed) == outside_step(reference))
}

/// Returns `reference` without the solutions to the `open` tasks.
fn with_open_tasks(reference: &Sources, open: &[String]) -> Sources {
    let mut sources = reference.clone();
    for text in sources.values_mut() {
        // `check files` reports a file whose tasks cannot be read.
        let tasks = skeleton::tasks(text).unwrap_or_default();
        *text = skeleton::empty(text, &tasks, |task| open.contains(&task.label));
    }
    sources
}
