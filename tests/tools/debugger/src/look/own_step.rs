//! Makes sure that the steps to look at include one that has run the learner's task, if a rule has found any.

use super::{Case, Finding, Rank};
use crate::opening::{MAX_POINTERS, shown_count};

/// Moves up the last such step that's about the verdict. It's added to the list, or else replaces the weakest step.
pub(super) fn include(case: &Case<'_>, findings: &mut [Finding]) {
    let run = case.run;
    let shown = shown_count(findings).min(findings.len());
    if run.has_chosen_steps() || findings[..shown].iter().any(|it| run.runs_task(it.step)) {
        return;
    }
    let is_relevant =
        |step| run.runs_task(step) && case.makes_progress(step) && !case.is_about_other_key(step);
    let candidates = (shown..findings.len()).filter(|it| is_relevant(findings[*it].step));
    let best = candidates.max_by_key(|it| {
        (
            case.mentions_subject(findings[*it].step),
            findings[*it].step,
        )
    });
    let Some(best) = best else {
        return;
    };
    // The wrong answer stays on the list.
    let weakest = findings[..shown].iter().rposition(|it| it.step != case.end);
    let place = match weakest.filter(|_| shown == MAX_POINTERS) {
        Some(weakest) => {
            findings[weakest..shown].rotate_left(1);
            shown - 1
        }
        None => shown,
    };
    findings[place..=best].rotate_right(1);
    for finding in &mut findings[..=place] {
        finding.rank = finding.rank.min(Rank::Support);
    }
}
