//! Carries a learner's points over an update, until each stage is tested again.
//!
//! Call [`read`] before the workbook's files change, and pass its result to [`preserve`] afterward.

use crate::any_release::read_workbook;
use lab_base::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::points::Points;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::standing;
use lab_source::route::Route;
use std::collections::BTreeMap;
use std::path::Path;

/// A learner's results before the update, keyed by the route, the lab's name and the stage's number.
pub type Scores = BTreeMap<(Route, String, u32), Score>;

pub struct Score {
    /// The points before any deduction for hints.
    points: Points,
    is_done: bool,
}

/// Scores each stage with the tests that the workbook has now. Stages in which the learner hasn't
/// earned anything are left out.
pub fn read(root: &Path) -> Result<Scores, Error> {
    let mut scores = read_route(root, Route::Guided)?;
    scores.extend(read_route(root, Route::Whole)?);
    Ok(scores)
}

/// Reads the labs that have `route`, and adapts them to it.
fn labs_on(root: &Path, route: Route) -> Result<Workbook, Error> {
    let mut workbook = read_workbook(root)?;
    for lab in &mut workbook.labs {
        lab.take_route(route);
    }
    workbook.labs.retain(|lab| lab.route == route);
    Ok(workbook)
}

fn read_route(root: &Path, route: Route) -> Result<Scores, Error> {
    let workbook = labs_on(root, route)?;
    let mut progress = Progress::load(&workbook)?.progress;
    // This only changes our copy of the progress, which isn't saved.
    for stage in progress.labs.values_mut().flat_map(BTreeMap::values_mut) {
        stage.hints_used = 0;
    }

    let mut scores = Scores::new();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let points = standing::stage_points(&workbook, &progress, lab, stage);
            let is_done = progress.is_done(&lab.name, stage);
            if points > Points::default() {
                let key = (route, lab.name.clone(), stage.number());
                scores.insert(key, Score { points, is_done });
            }
        }
    }
    Ok(scores)
}

/// Stores `scores` in the learner's progress, for the stages that still exist.
pub fn preserve(root: &Path, scores: &Scores) -> Result<(), Error> {
    if scores.is_empty() {
        return Ok(());
    }

    for route in [Route::Guided, Route::Whole] {
        let workbook = labs_on(root, route)?;
        Progress::update(&workbook, |progress| {
            for lab in &workbook.labs {
                for stage in &lab.stages {
                    if let Some(score) = scores.get(&(route, lab.name.clone(), stage.number())) {
                        progress.keep(&lab.name, stage, score.points, score.is_done);
                    }
                }
            }
        })?;
    }
    Ok(())
}
