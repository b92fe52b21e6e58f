//! Guesses which steps explain a failure. The best guesses become the report's "Look at" list.
//!
//! The guessing is done by *rules*. A rule is a function that searches a failed run (a [`Case`])
//! for one common kind of mistake, and returns a ranked [`Finding`] for each step that would show
//! it. Rules know nothing about the protocol, so they only state facts and never call a step wrong.
//!
//! | module | looks for |
//! |---|---|
//! | [`violation`] | the steps that the violation itself names, such as the wrong response |
//! | [`news`] | the last thing a node heard about the node that it's wrong about |
//! | [`budget`] | where the time or the messages went |
//! | [`restart`] | state that a node lost in a crash |
//! | [`transfer`] | a node that received another node's state but kept its own |
//! | [`stale`] | a late, duplicate or outdated message that a node acted on |
//! | [`value`] | where a wrong value came from, and what allowed the node to return it |
//! | [`lost`] | a lost message, and what its sender did instead of resending it |
//! | [`wait`] | where an operation or a value got stuck |
//! | [`named_key`] | the last changes to a key that the violation names |
//! | [`tasks`] | the service calls that led up to a response or a write in async code |
//! | [`livelock`] | a field that's set and undone over and over |
//!
//! [`own_code`] isn't a rule. It adds the step in which the faulty function first goes wrong, which
//! `cargo lab` finds by experiment. Before you add a rule for a bug in a lab with tasks, check
//! whether that already finds it.
//!
//! # Adding a rule
//!
//! 1. Write a failing test in this crate's `src/tests/rules.rs`. Its `Sketch` builds a run step by
//!    step and returns the "Look at" text. The last steps of a run tend to be listed anyway, so put
//!    unrelated steps after the interesting one, as the `stale_read` helper does. Also test a
//!    similar run that the rule should leave alone.
//! 2. Write the rule, with an example in its doc comment. [`Case`] knows how a step relates to the
//!    violation, and [`Run`] knows everything else about it. The step's sentence is generated for
//!    you, and the fields of [`Finding`] steer it. A note has to be true even if the guess is
//!    wrong.
//!
//!    ```ignore
//!    pub(super) fn last_pause(case: &Case<'_>) -> Vec<Finding> {
//!        let pause = case.backwards().find(|&step| case.run.kind(step) == Kind::Pause);
//!        pause.map(|step| Rank::Lead.at(step)).into_iter().collect()
//!    }
//!    ```
//!
//! 3. Choose each finding's [`Rank`]. Use `Lead` if the step probably shows the mistake, `Support`
//!    if it explains a lead or is common in correct runs too, and `Context` for background.
//! 4. Add the rule to [`RULES`], to the table above, and to `book/src/simulator.md`. "Look at" only
//!    has room for four steps, and earlier rules win ties, so put a narrow rule above the broad
//!    ones that also match its runs. [`RULES`] is skipped if [`tasks`] or [`livelock`] finds
//!    something, so for async code or a livelock, extend those modules instead.
//! 5. Run `cargo test -p lab-debugger`. The jobs `proofs-sim`, `released-runs` and `screens` (see
//!    `cargo jobs`) then check the reports of real simulated runs.
//!
//! # If a stored report changes
//!
//! A new finding often pushes out another one, so read the diff first. If the report got worse,
//! narrow the rule or lower its rank. If it got better, update the stored copy:
//!
//! - `released-runs` prints the path of the new `*.story.txt`, to copy over the fixture. Never
//!   change the stored traces (see `tests/proofs/sim/released/main.rs`).
//! - `screens` updates its snapshots if you run its test with `INSTA_UPDATE=always`.
//!
//! To measure a rule on many mistakes, see "How useful the reports are" in
//! `tests/docs/measurements.md`.

mod budget;
mod case;
mod finding;
mod livelock;
mod lost;
mod named_key;
mod news;
mod own_code;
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
    lost::lost_message,
    value::last_decision,
    wait::unanswered_operation,
    wait::missing_value,
    violation::responses,
    value::last_change,
];

/// Runs the rules and returns their findings, best first, with at most one for each step.
pub(crate) fn findings(run: &Run, focus: &Focus) -> Vec<Finding> {
    let Some(case) = Case::new(run, focus).filter(|_| !run.misses_its_failure()) else {
        return Vec::new();
    };
    let mut findings = apply_rules(&case);
    // Add background, so that the replay has something to show even if the rules found little.
    findings.extend(violation::history(&case));

    demote_other_keys(&case, &mut findings);
    drop_idle_timers(run, &mut findings);

    // The sort is stable, so the rules' order breaks ties. Merging then keeps a step's best rank.
    findings.sort_by_key(|finding| finding.rank);
    let mut findings = merge_by_step(findings);

    // Whatever the ranks say, try to list the wrong response and the learner's own code.
    violation::promote_wrong_response(&case, &mut findings);
    own_code::promote(&case, &mut findings);
    own_code::promote_named_nodes(&case, &mut findings);
    findings
}

/// Applies the general rules, unless the rule for async code or for a livelock finds something. The
/// general rules look at fields and at ignored messages, which explain neither.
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

/// Demotes supporting steps that handle, for example, `key: 6` when the failure is about `key: 5`,
/// so that they don't take up room under "Look at". Leads keep their rank.
fn demote_other_keys(case: &Case<'_>, findings: &mut [Finding]) {
    for finding in findings {
        if finding.rank == Rank::Support && case.is_about_other_key(finding.step) {
            finding.rank = Rank::Context;
        }
    }
}

/// Drops timers that fired without doing anything. A rule can keep one by adding a note or marking
/// it as a decision, because doing nothing can be the mistake, as with a missing resend.
fn drop_idle_timers(run: &Run, findings: &mut Vec<Finding>) {
    findings.retain(|finding| {
        finding.note.is_some() || finding.is_decision || !run.is_idle_timer(finding.step)
    });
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
