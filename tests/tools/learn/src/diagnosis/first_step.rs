//! Finds the step of the simplest failed run in which the faulty function first goes wrong, by
//! playing the same run with our version of it.

use super::Tested;
use super::search::Mix;
use super::stored::Stored;
use super::swaps::Program;
use crate::opening::{self, Replayer};
use lab_base::error::Error;
use lab_core::run::testing::Settings;
use lab_core::run::trace::failures_dir;
use lab_core::workbook::verdict::{StageResult, TestResult};
use lab_debugger::Run;

/// Adds the step to `stored`, and returns the stage's result with an explanation that starts there.
/// Returns `None` if no run was explained, or if we can't find the step.
pub fn find(
    replayer: &Replayer<'_>,
    tested: &Tested<'_>,
    program: &Program<'_>,
    faulty: &[usize],
    stored: &mut Stored,
) -> Result<Option<StageResult>, Error> {
    // If the referee has named a step, that one stays on the screen.
    let needs_step = |test: &&TestResult| test.explanation.is_some() && test.broken_rule.is_none();
    let Some(test) = tested.result.all().find(needs_step) else {
        return Ok(None);
    };
    let settings = opening::detailed_settings(
        test,
        &Settings {
            failures: Some(failures_dir(tested.workbook, &tested.lab.name)?),
            ..tested.settings.clone()
        },
    )?;

    let mut mix: Mix = program.candidates().into_iter().collect();
    mix.retain(|index| !faulty.contains(index));
    let with_ours = Settings {
        ours: Some(program.selection(&mix)),
        ..settings.clone()
    };
    let Some(mut theirs) = replayer.record(settings)? else {
        return Ok(None);
    };
    let Some(ours) = program.replayer().record(with_ours)? else {
        return Ok(None);
    };

    // The comparison has to know which function is at fault.
    stored.mark(&mut theirs);
    let run = theirs.clone();
    let compare = move || Run::new(run).first_wrong_step(&Run::new(ours));
    let Some(step) = opening::run_until_canceled(replayer.cancel, compare).flatten() else {
        return Ok(None);
    };
    stored.set_first_wrong_step(&theirs.trace, step);
    stored.mark(&mut theirs);

    let mut result = tested.result.clone();
    Ok(opening::run_until_canceled(replayer.cancel, move || {
        opening::explain(&mut result, &Run::new(theirs));
        result
    }))
}
