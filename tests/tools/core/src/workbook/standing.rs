//! Works out where the learner is in the course: their current stage, the next one, and their
//! points so far.

use crate::workbook::manifest::{Lab, Stage, Step};
use crate::workbook::points::Points;
use crate::workbook::progress::{Loaded, Progress};
use crate::workbook::{Workbook, bugs, unknown_route};
use lab_base::error::Error;
use lab_base::notes;
use lab_source::route::Route;

/// Returns the points earned in `stage`, including those from the learner's own tests.
pub fn stage_points(workbook: &Workbook, progress: &Progress, lab: &Lab, stage: &Stage) -> Points {
    progress.points(
        &lab.name,
        stage,
        &bugs::assigned_names(workbook, lab, stage),
    )
}

/// Returns a summary such as "3 of 44 stages done · 45/1000 points", followed by any finished
/// stages that are failing now. In a handout, only the assigned stages count. On the short course,
/// it reports steps instead.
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
    let assignments = &workbook.catalogue.assignments;
    let assigned = || stages().filter(|(lab, stage)| assignments.counts(&lab.name, stage.number()));
    let done = assigned()
        .filter(|(lab, stage)| progress.is_done(&lab.name, stage))
        .count();
    let earned: Points = assigned()
        .map(|(lab, stage)| stage_points(workbook, progress, lab, stage))
        .sum();
    let max: Points = assigned().map(|(_, stage)| stage.points()).sum();

    let failing: Vec<String> = stages()
        .filter(|(lab, stage)| progress.has_regressed(&lab.name, stage))
        .map(|(lab, stage)| format!("{} {}", lab.name, stage.number()))
        .collect();
    let failing = if failing.is_empty() {
        String::new()
    } else {
        format!(" · failing: {}", failing.join(", "))
    };

    format!(
        "{done} of {} stages done · {}/{max} points{failing}",
        assigned().count(),
        earned.in_hundredths()
    )
}

/// Returns "short course, step 4 of 15", followed by any other steps that were done but are failing
/// now. If the current stage isn't a step, or every step passes, it counts the passing steps.
fn short_course_summary(workbook: &Workbook, progress: &Progress) -> String {
    let steps = short_course_stages(workbook);
    let total = workbook.steps.len();
    let is_passing = |(lab, stage): &&(&Lab, &Stage)| progress.is_passing(&lab.name, stage);
    let passing = steps.iter().filter(is_passing).count();
    let current_step = current(workbook, progress)
        .ok()
        .and_then(|(lab, stage)| short_course_step(workbook, lab, stage))
        .map(|(number, _)| number);
    let summary = match current_step {
        Some(number) if passing < total => format!("short course, step {number} of {total}"),
        _ => format!("short course, {passing} of {total} steps done"),
    };

    let failing: Vec<String> = (1..)
        .zip(steps)
        .filter(|(number, (lab, stage))| {
            current_step != Some(*number) && progress.has_regressed(&lab.name, stage)
        })
        .map(|(number, _)| number.to_string())
        .collect();
    match failing.as_slice() {
        [] => summary,
        [number] => format!("{summary} · failing: step {number}"),
        numbers => format!("{summary} · failing: steps {}", numbers.join(", ")),
    }
}

/// Returns the stage of each short course step, in order. It's empty in the full course.
pub fn short_course_stages(workbook: &Workbook) -> Vec<(&Lab, &Stage)> {
    let stage_of = |step: &Step| {
        let lab = workbook.labs.iter().find(|lab| lab.name == step.lab)?;
        Some((lab, lab.stage(step.stage)?))
    };
    workbook.steps.iter().filter_map(stage_of).collect()
}

/// Returns the short course step for `stage`, along with its 1-based number.
pub fn short_course_step<'w>(
    workbook: &'w Workbook,
    lab: &Lab,
    stage: &Stage,
) -> Option<(usize, &'w Step)> {
    (1..)
        .zip(&workbook.steps)
        .find(|(_, step)| step.is(lab, stage))
}

/// The lab in which the learner builds a shop. The book offers it as a second way into the course,
/// besides the first lab.
pub const SHOP: &str = "capstone";

/// Returns the stage that the learner chose, or else the first unfinished one, or else the last.
pub fn current<'w>(
    workbook: &'w Workbook,
    progress: &Progress,
) -> Result<(&'w Lab, &'w Stage), Error> {
    if let Some(id) = &progress.current
        && workbook.undecided.contains(&id.lab)
    {
        return Err(unknown_route(&id.lab));
    }

    let chosen = progress.current.as_ref().and_then(|id| {
        let lab = workbook.labs.iter().find(|lab| lab.name == id.lab)?;
        Some((lab, lab.stage(id.stage)?))
    });

    let labs: Vec<&Lab> = workbook.labs.iter().collect();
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

/// Returns the stages of `labs` in the order that we recommend. A stage with [`Stage::before`] is
/// postponed until that lab, if it comes later. On the short course, this returns the steps.
fn recommended_order<'w>(workbook: &'w Workbook, labs: &[&'w Lab]) -> Vec<(&'w Lab, &'w Stage)> {
    if !workbook.steps.is_empty() {
        return short_course_stages(workbook);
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

/// Returns the next unfinished stage after this one, wrapping around at the end.
///
/// After a finished challenge, we continue from the end of the lab that offered it. After a
/// postponed stage that was finished early, we continue from the end of its own lab, so that the
/// learner doesn't skip the labs in between.
///
/// Someone who has only done the [`SHOP`] goes from its last stage to the first lab, because the
/// labs after the shop assume the ones before it.
///
/// The short course has two more rules. Its challenge is the finale, so finishing a step only leads
/// there if no earlier step is open. And once every step is done, this returns the first one that's
/// failing now, which means that `None` stands for a finished course.
pub fn following<'w>(
    workbook: &'w Workbook,
    progress: &Progress,
    lab: &Lab,
    stage: &Stage,
) -> Option<(&'w Lab, &'w Stage)> {
    let mut steps = short_course_stages(workbook).into_iter();
    let Some(next) = next_unfinished(workbook, progress, lab, stage) else {
        return steps.find(|(lab, stage)| progress.has_regressed(&lab.name, stage));
    };

    // Skipping an unfinished step has to go forward, or a learner who's stuck couldn't get past it.
    let (next_lab, _) = next;
    if next_lab.independent && progress.is_done(&lab.name, stage) {
        let first_open = steps.find(|(lab, stage)| !progress.is_done(&lab.name, stage));
        return first_open.or(Some(next));
    }
    Some(next)
}

/// Implements [`following`], apart from the short course's own rules.
fn next_unfinished<'w>(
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
        // The stage isn't part of the short course.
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
    let previous_is_unfinished = stages[..index]
        .last()
        .is_some_and(|previous| is_unfinished(&previous));
    let is_early = stage.before.is_some() && previous_is_unfinished;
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

/// Returns the path of a stage's chapter, or on the whole route, of its brief.
pub fn page(lab: &Lab, stage: &Stage) -> String {
    page_on(stage.route, lab, stage)
}

fn page_on(route: Route, lab: &Lab, stage: &Stage) -> String {
    let name = route.page(stage.number(), &stage.slug);
    format!("book/src/{}/{name}.md", lab.name)
}

/// Returns a stage's [`page`], followed by the rest of its chapter. Any of them can have tasks.
pub fn pages(lab: &Lab, stage: &Stage) -> Vec<String> {
    let mut pages = vec![page(lab, stage), page_on(Route::Guided, lab, stage)];
    pages.dedup();
    let path = |file| format!("book/src/{}/{file}", lab.name);
    pages.extend(stage.pages.iter().map(path));
    pages
}

/// Returns a comma-separated list of the files that the learner edits in a stage.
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

/// Unwraps loaded progress, and prints its warning if it has one.
pub fn warn(loaded: Loaded) -> Progress {
    if let Some(warning) = loaded.warning {
        notes::say(&warning);
    }
    loaded.progress
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_base::position::Position;
    use std::path::Path;

    /// The `lab` package has no TOML parser, but still has to find the same chapters as we do.
    #[test]
    fn the_lab_package_finds_the_same_chapters() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        let workbook = Workbook::at(root.clone()).unwrap();
        let (lab, stage) = current(&workbook, &Progress::fresh()).unwrap();
        assert_eq!(Position::first(&root).unwrap().chapter(), page(lab, stage));
        for lab in &workbook.labs {
            for stage in &lab.stages {
                let position = Position::find(&root, &lab.name, stage.number()).unwrap();
                assert_eq!(position.chapter(), page(lab, stage));
            }
        }
    }
}
