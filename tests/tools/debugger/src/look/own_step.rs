//! Makes sure that the steps to look at include one that has run the learner's task, if a rule has found any.

use super::{Case, Finding, MAX_POINTERS, Rank, shown_count};

/// Moves the most relevant finding that ran the learner's task to the end of "Look at", unless the
/// list already has such a step. `findings` must be ordered best first.
pub(super) fn promote(case: &Case<'_>, findings: &mut [Finding]) {
    let run = case.run;
    let shown = &findings[..shown_count(findings)];
    if run.has_chosen_steps() || shown.iter().any(|finding| run.runs_task(finding.step)) {
        return;
    }

    let is_relevant =
        |step| run.runs_task(step) && case.makes_progress(step) && !case.is_about_other_key(step);
    let candidate = findings
        .iter()
        .enumerate()
        .skip(shown.len())
        .filter(|(_, finding)| is_relevant(finding.step))
        .max_by_key(|(_, finding)| (case.mentions_subject(finding.step), finding.step));
    let Some((index, _)) = candidate else {
        return;
    };

    // If the list is full, give up its weakest step, but never the wrong response.
    let mut slot = shown.len();
    if slot == MAX_POINTERS
        && let Some(weakest) = shown.iter().rposition(|finding| finding.step != case.end)
    {
        findings[weakest..slot].rotate_left(1);
        slot -= 1;
    }
    findings[slot..=index].rotate_right(1);

    // `shown_count` stops at the first `Context` finding.
    for finding in &mut findings[..=slot] {
        finding.rank = finding.rank.min(Rank::Support);
    }
}
