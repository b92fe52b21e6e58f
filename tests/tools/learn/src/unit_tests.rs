//! Runs the unit tests that a learner has written in a lab's `src`, as part of
//! `cargo lab test --mine`. They don't earn points.

use crate::own_tests;
use lab_base::error::Error;
use lab_base::style;
use lab_core::build::cargo::{self, UNIT_TESTS};
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::testing::{self, Side};
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::verdict::Verdict;
use lab_source::rust_text;
use std::sync::atomic::AtomicBool;

/// Runs the tests and prints their results. Returns false if they don't compile, or if one fails
/// other than at a `todo!`. Skips the build if the lab has no unit tests.
pub fn run(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let sources = learner_sources::texts(&workbook.lab_folder(&lab.name));
    if !sources.values().any(|text| has_test_attribute(text)) {
        return Ok(true);
    }

    let package = testing::package(workbook, lab, Side::Learner);
    let built = cargo::build_tests(&package, &[UNIT_TESTS.into()], &AtomicBool::new(false))?;
    let Some(program) = built.program(UNIT_TESTS) else {
        let error = built.first_error();
        print_wrapped(&format!("  your unit tests don't compile: {error}\n\n"));
        return Ok(false);
    };

    print_wrapped(&format!(
        "  Your unit tests in labs/{}/src (not graded):\n",
        lab.name
    ));
    let mut passed = true;
    for result in testing::run_unit_tests(&package, lab, program)? {
        passed &= matches!(result.verdict, Verdict::Passed | Verdict::Todo);
        style::put(&screen::single_test(&result));
        if result.verdict == Verdict::Timeout {
            print_wrapped(own_tests::STOPPED_AFTER_TIMEOUT);
        }
    }
    style::put("\n");
    Ok(passed)
}

/// Returns true if an attribute contains the word `test`, as in `#[tokio::test]` or `#[cfg(test)]`.
fn has_test_attribute(source: &str) -> bool {
    let words = rust_text::words(source);
    let mut attributes = words.split(|word| *word == "#").skip(1);
    attributes.any(|rest| {
        rest.iter()
            .take_while(|word| **word != "]")
            .any(|word| *word == "test")
    })
}
