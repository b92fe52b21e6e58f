//! Tries to include at least one step under "Look at" that ran the learner's own code.
//!
//! For example, the learner's task is to advance a commit index, but the best findings are all
//! reads and writes that other code handled. If a weaker finding shows their code changing `commit`
//! from 1 to 2, it's moved up into the list.

use super::{Case, Finding, MAX_POINTERS, Rank, shown_count};

/// Moves the most relevant finding that ran the learner's task to the end of "Look at". Does
/// nothing if the list already has such a step, or if the lab picked the steps itself. `findings`
/// must be ordered best first.
pub(super) fn promote(case: &Case<'_>, findings: &mut [Finding]) {
    let run = case.run;
    let shown = &findings[..shown_count(findings)];
    if run.has_steps_chosen_by_lab()
        || shown
            .iter()
            .any(|finding| run.runs_learner_task(finding.step))
    {
        return;
    }

    let is_relevant = |step| {
        run.runs_learner_task(step) && case.makes_progress(step) && !case.is_about_other_key(step)
    };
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
    // Move the candidate into the slot, and shift the findings in between back by one.
    findings[slot..=index].rotate_right(1);

    // `shown_count` normally stops at the first `Context` finding, so raise those up to the slot.
    for finding in &mut findings[..=slot] {
        finding.rank = finding.rank.min(Rank::Support);
    }
}
