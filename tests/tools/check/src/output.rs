//! Prints the results of the checks, one per line:
//!
//! ```text
//! ok      points     lock: 90 points
//! FAILED  further    lock: not caught: D17
//! ```

use lab_base::style::{self, Color};
use lab_core::workbook::verdict::TestResult;

/// Prints the result of `check`. Returns `ok`, so that callers can write `ok &= report(…)`.
pub fn report(ok: bool, check: &str, message: &str) -> bool {
    let status = if ok {
        style::paint(Color::Green, "ok    ")
    } else {
        style::paint(Color::Red, "FAILED")
    };
    style::put(&format!("{status}  {check:<10} {message}\n"));
    ok
}

/// The result of one part of a check, for the caller to print.
pub struct Outcome {
    pub ok: bool,
    pub message: String,
}

impl Outcome {
    pub fn pass(message: String) -> Outcome {
        Outcome { ok: true, message }
    }

    pub fn fail(message: String) -> Outcome {
        Outcome { ok: false, message }
    }
}

/// Describes test results, as in "a: passed; b and 3 more: not_built error: …". Consecutive tests
/// that were skipped for the same reason are grouped.
pub fn summarize(tests: &[&TestResult]) -> String {
    let groups = tests
        .chunk_by(|a, b| a.skipped_for_same_reason(b))
        .map(|group| {
            let first = group[0];
            let others = match group.len() - 1 {
                0 => String::new(),
                more => format!(" and {more} more"),
            };
            let verdict = first.verdict.name();
            format!("{}{others}: {verdict} {}", first.name, first.message)
        });
    groups.collect::<Vec<_>>().join("; ")
}
