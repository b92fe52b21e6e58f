//! Looks for the faulty function without a version of ours to compare it with.
//!
//! We rerun tests, and ask the probes which of the learner's functions each one ran. A function can
//! run without being at fault, so this only settles the question if a failed test ran no other.
//!
//! It's tempting to also blame a function that only the failed tests ran. When we tried that, it
//! usually named a correct one, because a test that covers a rare case also runs rare functions.

use super::own_code::{Function, OwnCode};
use super::{Tested, rerun_settings};
use crate::opening::Replayer;
use lab_base::error::Error;
use lab_core::run::regressions;
use lab_core::run::testing::Settings;
use lab_core::workbook::verdict::TestResult;

/// Returns the function to look in, and a sentence with the evidence.
pub fn find<'c>(
    replayer: &Replayer<'_>,
    tested: &Tested<'_>,
    code: &'c OwnCode,
) -> Result<Option<(&'c Function, String)>, Error> {
    let mut failed = regressions::failures(tested.result);
    failed.retain(|test| regressions::found_a_bug(test));
    let rerun = replayer.run(&Settings {
        records_probes: true,
        ..rerun_settings(tested.settings, &failed)
    })?;

    let functions_of = |test: &TestResult| -> Vec<&'c Function> {
        let has_run = |function: &&Function| test.probes.iter().any(|at| function.contains(at));
        code.functions.iter().filter(has_run).collect()
    };
    Ok(regressions::failures(&rerun).into_iter().find_map(|test| {
        let [function] = functions_of(test)[..] else {
            return None;
        };
        let name = test.display_name();
        Some((
            function,
            format!("It's the only function of yours that \"{name}\" runs."),
        ))
    }))
}
