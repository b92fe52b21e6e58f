//! Stores each stage's latest results in `.lab/results.json`, for the book's open pages to display.
//!
//! The results have the same shape as in a grading report. The file is only a copy, so we treat a
//! damaged one as missing. The lasting record is the [`Progress`].

use crate::workbook::Workbook;
use crate::workbook::durable;
use crate::workbook::hint_rules::rules;
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::points::Points;
use crate::workbook::progress::{Progress, StageId};
use crate::workbook::standing;
use crate::workbook::verdict::{LabResult, StageResult, TestResult, rename_tests};
use lab_base::error::Error;
use lab_base::notes;
use lab_source::route::Route;
use serde::{Deserialize, Serialize};
use std::fs;

const FILE: &str = "results.json";

#[derive(Serialize, Deserialize)]
struct Results {
    version: u32,
    /// The stage that the pages treat as current, which is usually the one that was tested last.
    current: StageId,
    /// The stages that are done, whatever their latest results say. Their hints are free.
    #[serde(default)]
    done: Vec<StageId>,
    /// Whether the hints of all stages are free.
    #[serde(default)]
    free_hints: bool,
    /// Whether the learner is on the short course.
    #[serde(default)]
    short: bool,
    points: Points,
    max: Points,
    labs: Vec<LabResult>,
}

/// Records `fresh` results in the learner's progress, and calls [`publish`] with them. Returns the
/// updated progress.
pub fn record(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    fresh: &[StageResult],
) -> Result<Progress, Error> {
    let version = workbook.version();
    let loaded = Progress::update(workbook, |progress| {
        for result in fresh {
            progress.record(lab, &version, result);
        }
    })?;
    if let Some(warning) = loaded.warning {
        notes::say(&warning);
    }
    publish(workbook, lab, stage, fresh, &loaded.progress)?;
    Ok(loaded.progress)
}

fn load(workbook: &Workbook) -> Option<Results> {
    let text = fs::read_to_string(workbook.own_folder().join(FILE)).ok()?;
    let mut results: Results = serde_json::from_str(&text).ok()?;
    rename_tests(&mut results.labs);
    Some(results)
}

/// Returns the latest result of a stage.
pub fn latest(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Option<StageResult> {
    let lab = load(workbook)?
        .labs
        .into_iter()
        .find(|result| result.lab == lab.name)?;
    lab.stages
        .into_iter()
        .find(|result| result.stage == stage.number())
}

/// Returns the file's current stage (see [`publish`]), which is usually the one that was tested
/// last.
pub fn last_tested(workbook: &Workbook) -> Option<(&Lab, &Stage)> {
    let StageId { lab, stage } = load(workbook)?.current;
    let lab = workbook.labs.iter().find(|other| other.name == lab)?;
    Some((lab, lab.stage(stage)?))
}

/// Merges `fresh` results into the file. `stage` becomes the current stage, unless it's `None`.
pub fn publish(
    workbook: &Workbook,
    lab: &Lab,
    stage: Option<&Stage>,
    fresh: &[StageResult],
    progress: &Progress,
) -> Result<(), Error> {
    let dir = workbook.own_folder();
    let _lock = durable::lock(&dir)?;
    let path = dir.join(FILE);

    let (previous, mut labs) = match load(workbook) {
        Some(old) => (Some(old.current), old.labs),
        None => (None, Vec::new()),
    };
    // After a switch of routes, a lab's results are about other code.
    let default_route = Route::default().to_string();
    let is_current = |result: &LabResult| {
        let route = result.route.as_ref().unwrap_or(&default_route);
        let mut labs = workbook.labs.iter();
        labs.any(|lab| lab.name == result.lab && lab.route.to_string() == *route)
    };
    labs.retain(is_current);
    if !labs.iter().any(|result| result.lab == lab.name) {
        labs.push(LabResult {
            lab: lab.name.clone(),
            route: lab.route_name(),
            points: Points::default(),
            max: lab.points(),
            stages: Vec::new(),
            real_clocks: Vec::new(),
        });
    }
    for result in labs.iter_mut().filter(|result| result.lab == lab.name) {
        merge(result, fresh);
        refresh(workbook, result, lab, progress);
    }

    let results = Results {
        version: 1,
        current: match (stage, previous) {
            (None, Some(previous)) => previous,
            (stage, _) => StageId {
                lab: lab.name.clone(),
                stage: stage.map_or(1, Stage::number),
            },
        },
        done: done_stages(workbook, progress),
        free_hints: rules().free,
        short: !workbook.steps.is_empty(),
        points: labs.iter().map(|lab| lab.points).sum(),
        max: workbook.labs.iter().map(Lab::points).sum(),
        labs,
    };
    let text = serde_json::to_string(&results)
        .map_err(|error| Error::Environment(format!("cannot write results: {error}")))?;
    durable::replace(&path, text.as_bytes())
}

/// Discards all results. Call this when the learner joins or leaves the short course, because the
/// results were for different code.
pub fn reset(
    workbook: &Workbook,
    lab: &Lab,
    stage: &Stage,
    progress: &Progress,
) -> Result<(), Error> {
    let path = workbook.own_folder().join(FILE);
    if path.exists() {
        fs::remove_file(&path).map_err(Error::file("remove", &path))?;
    }
    publish(workbook, lab, Some(stage), &[], progress)
}

fn done_stages(workbook: &Workbook, progress: &Progress) -> Vec<StageId> {
    let mut done = Vec::new();
    for lab in &workbook.labs {
        for stage in &lab.stages {
            if progress.is_done(&lab.name, stage) {
                done.push(StageId {
                    lab: lab.name.clone(),
                    stage: stage.number(),
                });
            }
        }
    }
    done
}

/// Reconstructs lost progress from the latest results.
pub fn rebuild_progress(workbook: &Workbook) -> Option<Progress> {
    let results = load(workbook)?;
    let version = workbook.version();

    let mut progress = Progress::fresh();
    progress.current = Some(results.current);
    for stored in &results.labs {
        let Some(lab) = workbook.labs.iter().find(|lab| lab.name == stored.lab) else {
            continue;
        };
        // A stage with lent tasks is worth no points, and must not gain any this way.
        for stage in stored
            .stages
            .iter()
            .filter(|stage| stage.max > Points::default())
        {
            progress.record(lab, &version, stage);
            progress.take_hint(&lab.name, stage.stage, stage.hints_used);
        }
    }
    Some(progress)
}

fn merge(stored: &mut LabResult, fresh: &[StageResult]) {
    for result in fresh {
        let existing = stored
            .stages
            .iter()
            .position(|other| other.stage == result.stage);
        match existing {
            Some(index) => merge_stage(&mut stored.stages[index], result),
            None => stored.stages.push(result.clone()),
        }
    }
}

/// Brings a lab's `stored` results in line with its current manifest and the learner's progress.
fn refresh(workbook: &Workbook, stored: &mut LabResult, lab: &Lab, progress: &Progress) {
    // A page has to know what the next hint costs, even in a stage that was never tested.
    for stage in &lab.stages {
        let number = stage.number();
        let is_known = stored.stages.iter().any(|other| other.stage == number);
        if !is_known && progress.stage(&lab.name, number).hints_used > 0 {
            stored.stages.push(StageResult {
                stage: number,
                title: stage.title.clone(),
                points: Points::default(),
                max: stage.points(),
                hints_used: 0,
                tests: Vec::new(),
                stars: Vec::new(),
            });
        }
    }

    stored
        .stages
        .retain(|other| lab.stage(other.stage).is_some());
    stored.stages.sort_by_key(|other| other.stage);
    for stage in &mut stored.stages {
        let Some(manifest) = lab.stage(stage.stage) else {
            continue;
        };
        let still_exists = |name: &str| manifest.tests().iter().any(|test| test.name == name);
        stage
            .tests
            .retain(|test| still_exists(&test.name) || test.is_own());
        stage.hints_used = progress.stage(&lab.name, stage.stage).hints_used;
        // Show the points of the best run, which may not be the latest.
        stage.points = standing::stage_points(workbook, progress, lab, manifest);
        stage.max = manifest.points();
    }

    stored.points = stored.stages.iter().map(|stage| stage.points).sum();
    stored.max = lab.points();
}

/// Replaces the results of the tests that ran, and keeps the others.
fn merge_stage(stored: &mut StageResult, fresh: &StageResult) {
    stored.title.clone_from(&fresh.title);
    if !stored.tests.is_empty() && fresh.tests.iter().all(TestResult::was_skipped) {
        return;
    }
    stored.stars.clone_from(&fresh.stars);
    for test in &fresh.tests {
        let is_same_test = |other: &&mut TestResult| other.name == test.name;
        match stored.tests.iter_mut().find(is_same_test) {
            Some(existing) => *existing = test.clone(),
            None => stored.tests.push(test.clone()),
        }
    }
}
