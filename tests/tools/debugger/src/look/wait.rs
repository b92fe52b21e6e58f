//! For progress and budgets: follows one operation to where it waits.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;
use crate::words::{count, short_time};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// What the nodes repeat in vain at the end, the timer that has stopped, and the last thing that the operation has achieved.
pub(super) fn unanswered_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let open = operations.iter().find(|it| it.is_open(run));
    let Some(operation) = open.filter(|_| case.is_waiting) else {
        return Vec::new();
    };
    let asked = operation.first.asked_in;
    let mut findings = ignored_messages(case, asked);

    let sets_timer = |step| run.has(step, Kind::Set);
    let is_last_timer =
        |step: &usize| run.steps[*step].ends_timers && !case.after(*step).any(sets_timer);
    let stopped = case
        .backwards()
        .filter(is_last_timer)
        .find(|step| run.changes_state(*step) || run.node(*step) == run.node(case.end));
    findings.extend(stopped.map(|step| {
        let rank = if run.changes_state(step) {
            Lead
        } else {
            Support
        };
        rank.at(step).noting("has no timer from here on")
    }));

    let advances = |step: &usize| {
        let mut changes = run.changes(*step).iter();
        changes.any(|it| !it.is_about_calls() && !it.is_about_time())
    };
    // A change that is made again and again is no progress.
    let changes = groups(case, case.backwards().filter(advances));
    let last = changes
        .iter()
        .filter(|all| all.len() <= 2)
        .map(|all| all[0]);
    findings.extend(last.max().map(|step| Support.at(step)));
    findings.push(Support.at(operation.last.asked_in));
    findings.push(Support.at(asked));
    let retirement = case
        .backwards()
        .find(|it| case.is(*it, Kind::Crash) && run.is_retirement(*it));
    findings.extend(
        retirement
            .and_then(|it| case.before(it).find(advances))
            .map(|step| {
                Lead.at(step)
                    .noting("its last change before it is switched off")
            }),
    );
    findings
}

/// The last receipt of each of the messages that have been ignored since the step `asked`, with its sending.
fn ignored_messages(case: &Case<'_>, asked: usize) -> Vec<Finding> {
    let run = case.run;
    let since = || case.backwards().take_while(|step| *step >= asked);
    let mut findings = Vec::new();

    let ignored = groups(case, since().filter(|step| case.is_ignored(*step)));
    let mut ignored = Vec::from_iter(ignored.iter());
    // A chain of messages ends at one that gets no reply, above all if its kind has had replies.
    let kind = |step: usize| run.kind_of(run.input(step).2);
    let replying = case
        .backwards()
        .filter(|it| case.is(*it, Kind::Recv) && run.has(*it, Kind::Send));
    let replied = BTreeSet::from_iter(replying.map(kind));
    ignored.sort_by_cached_key(|all| {
        let is_end = !run.has(all[0], Kind::Send);
        Reverse((
            all.len() > 2,
            is_end && replied.contains(&kind(all[0])),
            case.names_id(all[0]),
            is_end,
            all.len(),
        ))
    });
    let mut seen = BTreeSet::new();
    ignored.retain(|all| seen.insert(kind(all[0])));
    for (all, rank) in ignored.into_iter().zip([Lead, Support, Context]) {
        let rank = if all.len() > 2 {
            rank
        } else {
            rank.max(Support)
        };
        findings.push(repeated(rank.at(all[0]), all.len()));
        findings.extend(
            run.cause(all[0])
                .map(|sending| rank.max(Support).at(sending)),
        );
    }
    findings
}

/// If the answering node has never stored a value of the verdict: where the value arose, the message with it that the node has
/// ignored, how a node with the value last reacted to the node, and the node's last timer.
pub(super) fn missing_value(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let Some(origin) = origin_of_missing_value(case) else {
        return Vec::new();
    };
    let mut holders = BTreeSet::from_iter(
        case.backwards()
            .filter(|it| stores_id(case, *it))
            .map(|it| run.node(it)),
    );
    let offered = case
        .before(case.end)
        .find(|it| case.is(*it, Kind::Recv) && case.names_id(*it));
    let is_asked = |step: &usize| {
        run.cause(*step)
            .is_some_and(|it| case.is(it, Kind::Timer) && run.node(it) == run.node(case.end))
    };
    let reactions = case
        .backwards()
        .take_while(|it| *it > origin)
        .filter(is_asked)
        .filter(|it| holders.remove(&run.node(*it)));
    let request = case
        .before(case.end)
        .take_while(|it| *it > origin)
        .find(|it| case.is(*it, Kind::Timer));
    [origin]
        .into_iter()
        .chain(offered)
        .chain(reactions.take(1))
        .chain(request)
        .map(|step| Lead.at(step))
        .collect()
}

fn origin_of_missing_value(case: &Case<'_>) -> Option<usize> {
    let origin = case.steps.iter().copied().find(|it| stores_id(case, *it))?;
    let mut own_steps = case.before(case.end).chain([case.end]);
    own_steps
        .all(|it| !stores_id(case, it))
        .then_some(origin)
        .filter(|_| !case.is_waiting && case.run.shows_state(case.end))
}

fn stores_id(case: &Case<'_>, step: usize) -> bool {
    case.names_id(step) && case.run.changes(step).iter().any(|it| case.has_id(it))
}

/// The first message that a waiting run has ignored and never taken in, although most messages of its kind change their receiver.
pub(super) fn dropped_message(case: &Case<'_>) -> Vec<Finding> {
    if !case.is_waiting {
        return Vec::new();
    }
    let mut by_kind: BTreeMap<String, Vec<Vec<usize>>> = BTreeMap::new();
    for same in groups(
        case,
        case.steps
            .iter()
            .copied()
            .filter(|it| case.is(*it, Kind::Recv)),
    ) {
        by_kind
            .entry(case.run.kind_of(case.run.input(same[0]).2))
            .or_default()
            .push(same);
    }
    let dropped = by_kind.values().filter_map(|all| {
        let never_taken = all
            .iter()
            .filter(|same| same.iter().all(|it| case.is_ignored(*it)));
        let steps = Vec::from_iter(never_taken.map(|same| same[0]));
        steps
            .iter()
            .min()
            .copied()
            .filter(|_| 2 * steps.len() < all.len())
    });
    let rank = |step| {
        if case.run.overtaker(step).is_some() {
            Lead
        } else {
            Support
        }
    };
    dropped.map(|step| rank(step).at(step)).collect()
}

/// A timer that a waiting node sets again and again, so that it never fires.
pub(super) fn postponed_timer(case: &Case<'_>) -> Vec<Finding> {
    const MANY: usize = 5;
    let run = case.run;
    if !case.is_waiting && origin_of_missing_value(case).is_none() {
        return Vec::new();
    }
    let mut starts: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for step in run
        .all_steps()
        .filter(|it| run.node(*it) == run.node(case.end))
    {
        for event in run.events(step) {
            match event.kind() {
                Kind::Set => starts.entry(event.label()).or_default().push(step),
                Kind::Timer | Kind::Unset => _ = starts.remove(event.label()),
                Kind::Up => starts.clear(),
                _ => {}
            }
        }
    }
    let postponed = starts.into_iter().filter(|(_, steps)| steps.len() >= MANY);
    let findings = postponed.map(|(timer, steps)| {
        let note = format!(
            "sets the timer {timer} again: {} times since #{}, and it has not fired",
            steps.len(),
            steps[0] + 1
        );
        Lead.at(steps[steps.len() - 1]).noting(note)
    });
    findings.collect()
}

/// Groups steps by their node and their input. Each group keeps the order of `steps`.
fn groups(case: &Case<'_>, steps: impl Iterator<Item = usize>) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for step in steps {
        groups.entry(case.run.input(step)).or_default().push(step);
    }
    groups.into_values().collect()
}

fn repeated(finding: Finding, times: usize) -> Finding {
    match times {
        1 => finding,
        _ => finding.noting(format!("the same {times} times")),
    }
}

/// The slowest operation, the timer that it has waited for, and the message that had come before and was ignored.
pub(super) fn slow_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let Some(operation) = operations
        .first()
        .filter(|_| run.file().facts.is_about_latency)
    else {
        return Vec::new();
    };
    let asked = operation.first.asked_in;
    let waited = |step: usize| {
        let time = short_time(run.head(step).time() - run.head(asked).time());
        Lead.at(step).noting(format!("{time} after #{}", asked + 1))
    };
    let causes = std::iter::successors(Some(case.end), |step| run.cause(*step));
    let chain: Vec<usize> = causes.take_while(|step| *step > asked).collect();
    let mut findings = vec![Lead.at(asked), waited(case.end)];
    let Some(&trigger) = chain.last() else {
        return findings;
    };
    findings.push(waited(trigger));
    let ignored = (asked..trigger).filter(|step| case.is_ignored(*step));
    let is_sent_again = |step| {
        chain
            .iter()
            .any(|later| run.input(*later) == run.input(step))
    };
    let best = ignored.min_by_key(|&step| (!is_sent_again(step), !case.names_id(step)));
    findings.extend(best.map(|step| Lead.at(step)));
    findings.extend(chain.iter().map(|step| Support.at(*step)));
    findings
}

/// For any other budget: one sending and one receipt of each of the two most frequent kinds of messages.
pub(super) fn most_frequent_message(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    if !run.is_about_load() || run.file().facts.is_about_latency {
        return Vec::new();
    }
    let mut by_kind: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for step in case.backwards().filter(|step| case.is(*step, Kind::Recv)) {
        let kind = run.kind_of(run.source(run.head(step)).label());
        by_kind.entry(kind).or_default().push(step);
    }
    let mut kinds = Vec::from_iter(by_kind.into_values());
    kinds.sort_by_key(Vec::len);
    let mut findings = Vec::new();
    for receipts in kinds.iter().rev().take(2) {
        let step = receipts[receipts.len() / 2];
        let idle = receipts.iter().filter(|it| case.is_ignored(**it)).count();
        let all = count(receipts.len(), "such message");
        findings.push(
            Lead.at(step)
                .noting(format!("{all}, of which {idle} change nothing")),
        );
        findings.extend(run.cause(step).map(|sending| Lead.at(sending)));
    }
    findings
}

/// The last sending of a message that a listed fault, or a script, has lost.
pub(super) fn lost_message(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let loses = |step: &usize| {
        let mut sent = run
            .events_of_kind(*step, Kind::Send)
            .filter_map(|it| run.message(it));
        sent.any(|message| message.is_lost())
    };
    let is_listed = |step: usize| !run.steps[step].faults.is_empty() || run.trace().seed.is_none();
    let sendings = case.backwards().filter(loses);
    let best = sendings.max_by_key(|&step| {
        (
            is_listed(step),
            case.names_id(step),
            run.changes_state(step),
            step,
        )
    });
    let finding = best.map(|step| {
        if is_listed(step) && (case.concerns(step) || run.trace().faults.len() <= 1) {
            Lead.at(step)
        } else {
            Support.at(step)
        }
    });
    Vec::from_iter(finding)
}
