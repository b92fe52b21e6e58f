//! The rules that find the steps to look at. Each states facts of the run, and none knows a design.
//!
//! | rule | finds |
//! |---|---|
//! | [`restart`] | what a node had before its crash and not after it, the step that had set it, and its last writes |
//! | [`stale`] | the last late, copied, overtaken or outdated message that has changed its receiver |
//! | [`transfer`] | a node that receives another node's state, and keeps its own |
//! | [`named_key`] | the last changes of a key that a script's verdict names |
//! | [`value`] | where the answered value comes from, the vote or news that has let its node answer, and a rollback |
//! | [`lost`] | a lost message that never arrives, and what its sender does instead of repeating it |
//! | [`wait`] | where an operation or a value waits, and the message that was ignored |
//! | [`budget`] | the way of the slowest operation, or the most frequent messages |
//! | [`news`] | a node's last news of the node that it is wrong about |
//! | [`tasks`] | in async code, instead of the rules above: the calls before an answer or a write |
//! | [`livelock`] | also instead of them: a field that is set and undone again and again while an operation waits |
//! | [`verdict`] | the steps that it names, the answers that contradict each other, a request that causes no work, and their causes |
//!
//! The findings are ordered by their [`Rank`], and then by their rule. The first four steps open a report, and the wrong answer is
//! always among them. So is a step that has run the learner's task ([`own_step`]). The default replay shows as many as it has room for.

mod budget;
mod case;
mod finding;
mod livelock;
mod lost;
mod named_key;
mod news;
mod own_step;
mod restart;
mod stale;
mod tasks;
mod transfer;
mod value;
mod violation;
mod wait;

pub(crate) use finding::{Finding, MAX_POINTERS, shown_count};

use crate::focus::Focus;
use crate::run::Run;
use case::Case;
use finding::Rank;

type Rule = fn(&Case<'_>) -> Vec<Finding>;

/// The general rules. Among findings of equal rank, the one from the earlier rule wins, and within
/// a rule, the one that was returned first.
const RULES: &[Rule] = &[
    violation::named_steps,
    news::last_news,
    budget::over_budget,
    restart::lost_in_restart,
    violation::shortcut,
    transfer::kept_state,
    stale::stale_message,
    value::rollback,
    lost::lost_message,
    value::last_decision,
    wait::unanswered_operation,
    wait::missing_value,
    violation::responses,
    value::first_news,
    value::last_change,
];

/// What all rules find, the best first, with one finding for each step.
pub(crate) fn findings(run: &Run, focus: &Focus) -> Vec<Finding> {
    let Some(case) = Case::new(run, focus) else {
        return Vec::new();
    };
    let mut findings = apply_rules(&case);
    findings.extend(violation::history(&case));

    for finding in &mut findings {
        if finding.rank == Rank::Support && case.is_about_other_key(finding.step) {
            finding.rank = Rank::Context;
        }
    }
    findings.retain(|finding| {
        finding.note.is_some() || finding.is_decision || !run.is_idle_timer(finding.step)
    });

    findings.sort_by_key(|finding| finding.rank);
    let mut findings = merge_by_step(findings);

    violation::promote_wrong_response(&case, &mut findings);
    own_step::promote(&case, &mut findings);
    findings
}

/// Applies the general rules, unless the run has async code or a livelock. The general rules look
/// at fields and at ignored messages, which explain neither.
fn apply_rules(case: &Case<'_>) -> Vec<Finding> {
    let findings = tasks::tasks(case);
    if !findings.is_empty() {
        return findings;
    }
    if let Some(findings) = livelock::livelock(case) {
        return findings;
    }

    let mut findings = RULES.iter().flat_map(|rule| rule(case)).collect();
    named_key::prioritize(case, &mut findings);
    findings
}

/// Merges each finding into the first one for the same step.
fn merge_by_step(findings: Vec<Finding>) -> Vec<Finding> {
    let mut merged: Vec<Finding> = Vec::new();
    for finding in findings {
        match merged.iter_mut().find(|first| first.step == finding.step) {
            Some(first) => first.absorb(finding),
            None => merged.push(finding),
        }
    }
    merged
}
