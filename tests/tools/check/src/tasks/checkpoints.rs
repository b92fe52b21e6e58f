//! Checks that a chapter's checkpoints are at most an evening apart, and that they give the right
//! number of passing tests.
//!
//! The line below the title has the total time, as in "1 hour to read, 2 hours 40 minutes to code".
//! A checkpoint's time counts from the previous checkpoint:
//!
//! ```text
//! > **Checkpoint** after about 90 minutes: 4 tests pass
//! ```
//!
//! A checkpoint before the first task marks the end of the reading, and doesn't mention tests.

use super::TaskResult;
use crate::text::task_in_heading;
use lab_core::workbook::manifest::Stage;

/// The longest stretch without a checkpoint, reading included.
const EVENING_MINUTES: f64 = 120.0;

const CHECKPOINT_PREFIX: &str = "> **Checkpoint** after ";

/// Returns a message for each problem in `chapter`, given the actual `results` of its tasks.
pub fn problems(chapter: &str, stage: &Stage, results: &[TaskResult<'_>]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut tasks = Vec::new();
    let mut stretches = Vec::new();
    for line in chapter.lines() {
        if let Some(task) = task_in_heading(line)
            && !tasks.contains(&task)
        {
            tasks.push(task);
        }
        let Some(checkpoint) = line.strip_prefix(CHECKPOINT_PREFIX) else {
            continue;
        };
        let (time, claim) = checkpoint.split_once(": ").unwrap_or_default();
        stretches.push(parse_minutes(time));
        if let Some(task) = tasks.last() {
            problems.extend(claim_problem(claim, task, results));
        }
    }

    if tasks != stage.tasks {
        problems.push(format!(
            "the chapter has the tasks {tasks:?}: give lab.toml the same order"
        ));
    }
    problems.extend(time_problem(chapter, stretches));
    problems
}

/// Checks the `claim` of the checkpoint that follows `task`, such as "4 tests pass".
fn claim_problem(claim: &str, task: &str, results: &[TaskResult<'_>]) -> Option<String> {
    let result = results
        .iter()
        .find(|result| result.task == task && result.passes_new_test);
    match result {
        Some(result) if claim.starts_with(&format!("{} test", result.passing)) => None,
        Some(result) => Some(format!(
            "the checkpoint after task {task} must give {} as the number of tests",
            result.passing
        )),
        None => Some(format!(
            "a checkpoint follows task {task}, which doesn't make any test pass: move it"
        )),
    }
}

/// Checks the length of each stretch of work. `stretches` has the minutes leading up to each
/// checkpoint, and whatever is left of the total is the final stretch.
fn time_problem(chapter: &str, mut stretches: Vec<f64>) -> Option<String> {
    let opening = chapter.split("\n## ").next().unwrap_or_default();
    let Some(times) = opening.split('·').find(|part| part.contains(" to code")) else {
        return Some("the chapter doesn't say how long it takes to read and to code".into());
    };

    stretches.push(parse_minutes(times) - stretches.iter().sum::<f64>());
    let fits_evening = |stretch: &f64| (1.0..=EVENING_MINUTES).contains(stretch);
    if stretches.iter().all(fits_evening) {
        return None;
    }
    Some(format!(
        "the checkpoints divide the stage into {stretches:.0?} minutes: each part must fit into \
         an evening of {EVENING_MINUTES}"
    ))
}

/// Adds up all the durations in `text`. For example, "1 hour to read, 40 minutes to code" is 100.
fn parse_minutes(text: &str) -> f64 {
    let words: Vec<&str> = text.split_whitespace().collect();
    words
        .array_windows()
        .map(|[number, unit]| match number.parse::<f64>() {
            Ok(hours) if unit.starts_with("hour") => hours * 60.0,
            Ok(minutes) if unit.starts_with("minute") => minutes,
            _ => 0.0,
        })
        .sum()
}
