//! Checks a lab's whole route, on which the learner starts from an empty file.

use crate::output::report;
use crate::text::{read_chapter, task_in_heading};
use lab_base::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::route::ownership::library;
use lab_source::route::{Route, block};
use lab_source::skeleton::{self, Sources};
use std::path::Path;

/// Returns the route's starter code and our solution, or nothing if the lab only has one route.
pub fn copies(workbook: &Workbook, lab: &Lab) -> Result<Vec<Sources>, Error> {
    if !lab.has_routes() {
        return Ok(Vec::new());
    }
    let reference = workbook.reference(&workbook.read_lab(&lab.name, Route::Whole)?)?;
    let starter = skeleton::derive_sources(&reference, &workbook.solution_folder(&lab.name))?;
    Ok(vec![starter, reference])
}

/// Checks that each task, test and file in the lab's `[stage.whole]` tables exists.
pub fn check_manifest(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    if !lab.has_routes() {
        return Ok(true);
    }
    let lab = &workbook.read_lab(&lab.name, Route::Whole)?;
    let reference = workbook.reference(lab)?;

    let mut problems = Vec::new();
    if block::find(library(&reference), Route::Whole).is_none() {
        problems.push("the reference's lib.rs has no block for the route".to_string());
    }
    for stage in &lab.stages {
        let chapter = read_chapter(workbook, lab, stage)?;
        for name in missing_names(stage, &chapter, &reference) {
            problems.push(format!("stage {} has no {name}", stage.number()));
        }
    }

    let message = if problems.is_empty() {
        "the whole route's tasks, tests and files exist".to_string()
    } else {
        format!("on the whole route, {}", problems.join("; "))
    };
    let name = &lab.name;
    Ok(report(
        problems.is_empty(),
        "routes",
        &format!("{name}: {message}"),
    ))
}

/// Describes each thing that `stage` names, but that doesn't exist.
fn missing_names(stage: &Stage, chapter: &str, reference: &Sources) -> Vec<String> {
    let mut missing = Vec::new();
    let headings: Vec<&str> = chapter.lines().filter_map(task_in_heading).collect();
    for task in &stage.tasks {
        if !headings.contains(&task.as_str()) {
            missing.push(format!("section for task {task}"));
        }
    }

    let solution = stage.whole.iter().flat_map(|whole| &whole.solution);
    for file in stage.files.iter().chain(solution) {
        if !reference.contains_key(Path::new(file)) {
            missing.push(format!("file {file}"));
        }
    }

    for (task, tests) in stage.whole.iter().flat_map(|whole| &whole.passes) {
        if !stage.tasks.contains(task) {
            missing.push(format!("task {task}"));
        }
        for name in tests {
            if !stage.tests().iter().any(|test| test.name == *name) {
                missing.push(format!("test {name}"));
            }
        }
    }
    missing
}
