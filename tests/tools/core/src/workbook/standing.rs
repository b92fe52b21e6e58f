//! Where the learner stands: the current stage, and the points so far.

use crate::report::learner_tests;
use crate::short;
use crate::workbook::Workbook;
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::points::Points;
use crate::workbook::progress::{Loaded, Progress};
use lab::error::Error;
use lab::notes;

pub fn stage_points(workbook: &Workbook, progress: &Progress, lab: &Lab, stage: &Stage) -> Points {
    progress.points(
        &lab.name,
        stage,
        &learner_tests::names(workbook, lab, stage),
    )
}

/// "3 of 44 stages done · 45/1000 points", over the labs that are there, and which of the done ones do not pass now.
pub fn totals(workbook: &Workbook, progress: &Progress) -> String {
    if !workbook.steps.is_empty() {
        return short_course_summary(workbook, progress);
    }

    let stages = || {
        workbook
            .labs
            .iter()
            .flat_map(|lab| lab.stages.iter().map(move |stage| (lab, stage)))
    };
    let done = stages()
        .filter(|(lab, stage)| progress.is_done(&lab.name, stage))
        .count();
    let earned: Points = stages()
        .map(|(lab, stage)| stage_points(workbook, progress, lab, stage))
        .sum();
    let max: Points = workbook.labs.iter().map(Lab::points).sum();

    let failing: Vec<String> = stages()
        .filter(|(lab, stage)| {
            progress.is_done(&lab.name, stage) && !progress.is_green(&lab.name, stage)
        })
        .map(|(lab, stage)| format!("{} {}", lab.name, stage.number()))
        .collect();
    let failing = if failing.is_empty() {
        String::new()
    } else {
        format!(" · failing: {}", failing.join(", "))
    };

    format!(
        "{done} of {} stages done · {}/{max} points{failing}",
        stages().count(),
        earned.in_hundredths()
    )
}

/// "short course, step 4 of 15". Away from the steps, and at the end, it counts those that are done.
fn short_course_summary(workbook: &Workbook, progress: &Progress) -> String {
    let steps = short::path(workbook);
    let total = workbook.steps.len();
    let is_done = |(lab, stage): &&(&Lab, &Stage)| progress.is_done(&lab.name, stage);
    let done = steps.iter().filter(is_done).count();
    let position = current(workbook, progress).ok();
    match position.and_then(|(lab, stage)| short::step(workbook, lab, stage)) {
        Some((number, _)) if done < total => format!("short course, step {number} of {total}"),
        _ => format!("short course, {done} of {total} steps done"),
    }
}

/// The lab that the book offers as a second way into the course, besides the first lab.
pub const SHOP: &str = "capstone";

/// The order of the labs before `lab.toml` stated it. A learner who began in this order, and never chose a stage, goes on in it.
const LEGACY_LAB_ORDER: [&str; 6] = [
    "hash-ring",
    "cache",
    "lock",
    "message-log",
    "two-phase-commit",
    "raft",
];

/// Where the learner stands; the first stage that is not done, if nothing was chosen.
pub fn current<'w>(
    workbook: &'w Workbook,
    progress: &Progress,
) -> Result<(&'w Lab, &'w Stage), Error> {
    let chosen = progress.current.as_ref().and_then(|id| {
        let lab = workbook.labs.iter().find(|lab| lab.name == id.lab)?;
        Some((lab, lab.stage(id.stage)?))
    });

    let mut labs: Vec<&Lab> = workbook.labs.iter().collect();
    if !progress.in_lab_order && !progress.labs.is_empty() {
        let position = |lab: &&Lab| LEGACY_LAB_ORDER.iter().position(|name| *name == lab.name);
        labs.sort_by_key(|lab| position(lab).unwrap_or(usize::MAX));
    }

    let stages = recommended_order(workbook, &labs);
    chosen
        .or_else(|| {
            stages
                .iter()
                .copied()
                .find(|(lab, stage)| !progress.is_done(&lab.name, stage))
        })
        .or_else(|| stages.last().copied())
        .ok_or_else(|| {
            Error::Environment(
                "no directory in tests/graded has a lab.toml: restore tests/graded".into(),
            )
        })
}

/// The stages of these labs in the recommended order. A stage with `before` waits for that lab, if it is one of the later labs.
/// On the short course, they are its steps.
fn recommended_order<'w>(workbook: &'w Workbook, labs: &[&'w Lab]) -> Vec<(&'w Lab, &'w Stage)> {
    if !workbook.steps.is_empty() {
        return short::path(workbook);
    }

    let position = |name: &String| labs.iter().position(|lab| lab.name == *name);
    let mut stages = Vec::new();
    for lab in labs {
        stages.extend(lab.stages.iter().map(|stage| (*lab, stage)));
    }
    stages.sort_by_key(|(lab, stage)| {
        position(&lab.name).max(stage.before.as_ref().and_then(position))
    });
    stages
}

/// The first stage after this one that is not done. From the end it starts over.
///
/// A finished challenge leads back to the end of the lab that has offered it. A stage with `before` that was finished early leads
/// to the end of its own lab, so that the learner skips no lab in between.
///
/// Someone who has only done the shop goes from its last stage to the first lab, because the labs
/// after the shop assume the ones before it.
pub fn following<'w>(
    workbook: &'w Workbook,
    progress: &Progress,
    lab: &Lab,
    stage: &Stage,
) -> Option<(&'w Lab, &'w Stage)> {
    let stages = recommended_order(workbook, &workbook.labs.iter().collect::<Vec<_>>());
    let is_unfinished = |(lab, stage): &&(&Lab, &Stage)| !progress.is_done(&lab.name, stage);
    let index = stages.iter().position(|(other_lab, other)| {
        other_lab.name == lab.name && other.number() == stage.number()
    });
    let Some(index) = index else {
        // The stage lies beside the short course.
        return stages.iter().find(is_unfinished).copied();
    };

    let ends_the_shop = lab.name == SHOP && lab.stage(stage.number() + 1).is_none();
    let mut elsewhere = stages.iter().filter(|(lab, _)| lab.name != SHOP);
    if ends_the_shop && elsewhere.all(|stage| is_unfinished(&stage)) {
        return stages.iter().find(is_unfinished).copied();
    }

    let last_index_of = |name: &String| {
        stages
            .iter()
            .rposition(|(other_lab, other)| other_lab.name == *name && other.before.is_none())
    };
    let is_early = stage.before.is_some() && stages[..index].last().filter(is_unfinished).is_some();
    let return_to = if !progress.is_done(&lab.name, stage) {
        None
    } else if is_early {
        last_index_of(&lab.name)
    } else {
        stage.after.as_ref().and_then(last_index_of)
    };

    let (earlier, later) = stages.split_at(return_to.unwrap_or(index) + 1);
    later.iter().chain(earlier).find(is_unfinished).copied()
}

/// The chapter of a stage.
pub fn page(lab: &Lab, stage: &Stage) -> String {
    format!("book/src/{}/{}-{}.md", lab.name, stage.number(), stage.slug)
}

/// The chapter of a stage, followed by the pages that continue it. Any of them can have tasks.
pub fn pages(lab: &Lab, stage: &Stage) -> Vec<String> {
    let further = stage
        .pages
        .iter()
        .map(|file| format!("book/src/{}/{file}", lab.name));
    [page(lab, stage)].into_iter().chain(further).collect()
}

/// The files that a stage asks to edit.
pub fn files(lab: &Lab, stage: &Stage) -> String {
    let files = if stage.own_files.is_empty() {
        &stage.files
    } else {
        &stage.own_files
    };
    let paths: Vec<String> = files
        .iter()
        .map(|file| format!("labs/{}/{file}", lab.name))
        .collect();
    paths.join(", ")
}

/// Loads the progress, and prints its warning if it has one.
pub fn load(workbook: &Workbook) -> Result<Progress, Error> {
    Ok(warn(Progress::load(workbook)?))
}

/// Prints the warning of a load, if it has one.
pub fn warn(loaded: Loaded) -> Progress {
    if let Some(warning) = loaded.warning {
        notes::say(&warning);
    }
    loaded.progress
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab::position::Position;
    use std::path::Path;

    /// The front door has no TOML parser, and must still name the same chapter as the window.
    #[test]
    fn the_front_door_finds_the_same_chapters() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let workbook = Workbook::at(root.clone()).unwrap();
        let (lab, stage) = current(&workbook, &Progress::fresh()).unwrap();
        assert_eq!(Position::first(&root).unwrap().chapter(), page(lab, stage));
        for lab in &workbook.labs {
            for stage in &lab.stages {
                let position = Position::of(&root, &lab.name, stage.number()).unwrap();
                assert_eq!(position.chapter(), page(lab, stage));
            }
        }
    }
}
