//! Chooses the steps that a replay shows by default. The rest are folded away.
//!
//! The trace's listed faults, the violation's operations and the last steps that print are always
//! shown. The [findings](crate::look) are then added, best first, until the replay is long enough.

use crate::describe::Describer;
use crate::focus::Focus;
use crate::format::Kind;
use crate::look::{Finding, MAX_POINTERS};
use crate::run::Run;
use std::collections::BTreeSet;

/// We stop adding steps once they take up this many lines.
const TARGET_LINES: usize = 50;
/// A failure under load gets fewer lines, because its chart is more useful than its steps.
const TARGET_LINES_WITH_CHART: usize = 40;
/// This many findings are shown even if the faults have used up all the lines.
const MIN_FINDINGS: usize = 2 * MAX_POINTERS;
/// How many of the last steps that print, and of a script's last faults, are always shown.
const MAX_EXTRA_STEPS: usize = 6;

/// Returns the steps to show. `findings` must be ordered best first.
pub(crate) fn choose(
    describer: Describer<'_>,
    focus: &Focus,
    findings: &[Finding],
) -> BTreeSet<usize> {
    let run = describer.run;
    let target_lines = if run.is_about_load() {
        TARGET_LINES_WITH_CHART
    } else {
        TARGET_LINES
    };
    let height = |step| describer.step(step).height();

    let mut chosen = always_shown(run, focus);
    let mut lines: usize = chosen.iter().copied().map(height).sum();
    for (index, finding) in findings.iter().enumerate() {
        if lines >= target_lines && index >= MIN_FINDINGS {
            break;
        }

        // A restart is shown together with its crash.
        let crash = run.crash_before(finding.step);
        for step in crash.into_iter().chain([finding.step]) {
            if chosen.insert(step) {
                lines += height(step);
            }
        }
    }
    chosen
}

fn always_shown(run: &Run, focus: &Focus) -> BTreeSet<usize> {
    let mut steps: BTreeSet<usize> = run
        .all_steps()
        .filter(|&step| run.has_listed_fault(step))
        .collect();

    for operation in focus.operations(run) {
        steps.extend([operation.first.asked_in, operation.last_step()]);
        // A try that's still waiting at a paused node has no step, so show the pause.
        let unhandled = run
            .unhandled_calls()
            .filter(|call| call.first_try == operation.first.first_try);
        steps.extend(unhandled.filter_map(|call| run.pause_of(call)));
    }

    let prints = run.all_steps().filter(|&step| run.has(step, Kind::Print));
    steps.extend(prints.rev().take(MAX_EXTRA_STEPS));

    // The trace doesn't list a script's faults.
    if run.is_scripted() {
        let faults = run
            .all_steps()
            .filter(|&step| run.is_fault_or_start(step) && run.kind(step) != Kind::Up);
        steps.extend(faults.rev().take(MAX_EXTRA_STEPS));
    }
    steps
}
