//! Chooses the steps of the default replay.
//!
//! The steps to look at, those with a listed fault and the verdict's answers are always shown. The other [findings](crate::look) follow
//! in their order, as long as there is room.

use crate::describe::Describer;
use crate::focus::Focus;
use crate::format::Kind;
use crate::look::Finding;
use crate::opening::MAX_POINTERS;
use crate::run::Run;
use crate::text::height;
use std::collections::BTreeSet;

/// The lines that the steps of a story aim at.
const LINES: usize = 50;
/// The same for a verdict on load, whose chart says more.
const LINES_BESIDE_CHART: usize = 40;
/// This number of findings is shown even if the faults have taken all room.
const MIN_FINDINGS: usize = 2 * MAX_POINTERS;
/// The number of the last steps that are shown because they print, and of a script's last faults, which are in no list.
const MAX_UNLISTED: usize = 6;

pub(crate) fn choose(
    describer: Describer<'_>,
    focus: &Focus,
    findings: &[Finding],
) -> BTreeSet<usize> {
    let run = describer.run;
    let mut chosen = always_shown(run, focus);
    let room = if run.is_about_load() {
        LINES_BESIDE_CHART
    } else {
        LINES
    };
    let mut used: usize = chosen
        .iter()
        .map(|step| height(&describer.step(*step)))
        .sum();
    for (nth, finding) in findings.iter().enumerate() {
        if used >= room && nth >= MIN_FINDINGS {
            break;
        }
        for step in run
            .crash_before(finding.step)
            .into_iter()
            .chain([finding.step])
        {
            if chosen.insert(step) {
                used += height(&describer.step(step));
            }
        }
    }
    chosen
}

fn always_shown(run: &Run, focus: &Focus) -> BTreeSet<usize> {
    let backwards = || run.all_steps().rev();
    let mut steps =
        BTreeSet::from_iter(backwards().filter(|step| !run.steps[*step].faults.is_empty()));
    for operation in focus.operations(run) {
        steps.extend([operation.first.asked_in, operation.last_step()]);
        let unhandled = run
            .unhandled_calls()
            .filter(|it| it.first_try == operation.first.first_try);
        steps.extend(unhandled.filter_map(|call| run.pause_of(call)));
    }
    steps.extend(
        backwards()
            .filter(|step| run.has(*step, Kind::Print))
            .take(MAX_UNLISTED),
    );
    if run.trace().seed.is_none() {
        let is_fault_or_start =
            |step: &usize| run.is_fault_or_start(*step) && run.head(*step).kind() != Kind::Up;
        steps.extend(backwards().filter(is_fault_or_start).take(MAX_UNLISTED));
    }
    steps
}
