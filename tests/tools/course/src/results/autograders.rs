//! Exports a student's result for the autograder platforms, as `--report gradescope` and
//! `--report classroom50` ask for.
//!
//! - Gradescope: <https://gradescope-autograders.readthedocs.io/en/latest/specs/>
//! - Classroom 50: <https://github.com/foundation50/classroom50/wiki/Advanced-Autograding>

use super::feedback::{describe_verdict, score};
use super::record::{Record, Status};
use lab_core::workbook::points::Points;
use lab_core::workbook::verdict::as_name;
use lab_core::workbook::verdict::{TestResult, Verdict};
use serde_json::{Value, json};

/// Returns Gradescope's `results.json`, with an entry for each test.
pub fn render_gradescope(record: &Record) -> String {
    if record.needs_a_look() && record.report.is_none() {
        // The format requires a score, so we report 0 and explain that it isn't a grade.
        return json!({
            "score": 0,
            "extra_data": { "needs_a_look": true },
            "output": "This 0 is not your grade: this submission could not be graded \
                       automatically. Fix it and submit it again, or ask your instructor.",
            "output_format": "text",
            "stdout_visibility": "hidden",
            "tests": [{ "name": record.status.label(), "status": "failed", "output": record.note }],
        })
        .to_string();
    }

    let mut tests = Vec::new();
    for stage in record.stage_results() {
        for (number, test) in (1..).zip(&stage.tests) {
            tests.push(json!({
                "name": test.title.as_deref().map_or_else(|| test.name.clone(), as_name),
                "number": format!("{}.{number}", stage.stage),
                "score": test.points,
                "max_score": test.max,
                "status": if test.verdict == Verdict::Passed { "passed" } else { "failed" },
                "output": failure_text(test),
            }));
        }
    }

    let points = format!("{} of {} points", record.points, record.max);
    let summary = match record.status {
        Status::Graded if record.note.is_empty() => points,
        Status::Graded => format!("{points}\n{}", record.note),
        Status::NeedsALook => format!(
            "{points} for the code that was tested, which may not be your grade. Fix this and \
             submit again, or ask your instructor:\n{}",
            record.note
        ),
        status => format!("{}: {}", status.label(), record.note),
    };
    json!({
        "score": record.points,
        "execution_time": record.seconds,
        "extra_data": { "needs_a_look": record.needs_a_look() },
        "output": summary,
        // The default is HTML, which would swallow a type such as `Vec<u64>`.
        "output_format": "text",
        "stdout_visibility": "hidden",
        "tests": tests,
    })
    .to_string()
}

fn failure_text(test: &TestResult) -> String {
    if test.verdict == Verdict::Passed {
        return String::new();
    }

    let mut lines = vec![describe_verdict(test).to_string()];
    lines.extend(test.broken_rule.as_ref().map(ToString::to_string));
    lines.push(test.message.clone());
    lines.extend(test.replay.clone());
    lines.join("\n")
}

/// Returns Classroom 50's `result.json`. The platform only accepts whole points, so there's an
/// entry for each stage instead of each test.
pub fn render_classroom50(record: &Record) -> String {
    let round_down = |points: Points| score(points) as u64;
    let tests: Vec<Value> = record
        .stages
        .iter()
        .map(|stage| {
            json!({
                "test-name": format!("{} {}: {}", record.lab, stage.stage, stage.title),
                "passed": stage.points == stage.max,
                "score": round_down(stage.points),
                "max-score": round_down(stage.max),
            })
        })
        .collect();
    let sum = |name: &str| -> u64 { tests.iter().filter_map(|test| test[name].as_u64()).sum() };

    // The platform describes the submission in environment variables.
    let env_var = |name: &str| std::env::var(name).unwrap_or_default();
    let review = match env_var("REVIEW_URL") {
        review if review.is_empty() => env_var("COMMIT_URL"),
        review => review,
    };
    json!({
        "schema": "classroom50/result/v1",
        "classroom": env_var("CLASSROOM"),
        "assignment": env_var("ASSIGNMENT"),
        "submission": env_var("SUBMISSION_TAG"),
        "commit": env_var("COMMIT_URL"),
        "release": env_var("RELEASE_URL"),
        "review": review,
        "datetime": env_var("SUBMITTED_AT"),
        "score": sum("score"),
        "max-score": sum("max-score"),
        "tests": tests,
    })
    .to_string()
}
