//! For progress: follows one operation to where it waits.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Kind;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// What the nodes repeat in vain at the end, the timer that has stopped, and the last thing that the operation has achieved.
pub(super) fn unanswered_operation(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let open = operations.iter().find(|it| it.is_open(run));
    let Some(operation) = open.filter(|_| case.is_waiting) else {
        return ignored_at_the_end(case);
    };
    let asked = operation.first.asked_in;
    let mut findings = switched_off(case);
    findings.extend(postponed_timer(case));

    let sets_timer = |step| run.has(step, Kind::Set) && !case.is_about_other_key(step);
    let is_last_timer =
        |step: &usize| run.steps[*step].ends_timers && !case.after(*step).any(sets_timer);
    let stopped = case
        .backwards()
        .filter(|step| is_last_timer(step) && !case.is_about_other_key(*step))
        .find(|step| run.changes_state(*step) || run.node(*step) == run.node(case.end));
    findings.extend(stopped.map(|step| {
        let rank = if run.changes_state(step) || run.is_restart(step) || case.mentions_subject(step)
        {
            Lead
        } else {
            Context
        };
        rank.at(step).with_note("It has no timer left")
    }));

    findings.extend(ignored_messages(case, asked));
    findings.extend(dropped_message(case));

    // A change that is made again and again is no progress.
    let changes = groups(case, case.backwards().filter(|it| case.makes_progress(*it)));
    let last = changes
        .iter()
        .filter(|all| all.len() <= 2)
        .map(|all| all[0]);
    findings.extend(last.max().map(|step| Support.at(step)));
    findings.push(Support.at(operation.last.asked_in));
    findings.push(Support.at(asked));
    findings
}

/// If a stuck run has no operation: the messages about the verdict's id that are ignored again and again.
fn ignored_at_the_end(case: &Case<'_>) -> Vec<Finding> {
    let is_wanted = |it: &usize| case.is_stuck_without_operation() && case.mentions_id(*it);
    let ignored = case
        .backwards()
        .filter(|it| is_wanted(it) && case.is_ignored(*it));
    let repeated = groups(case, ignored)
        .into_iter()
        .filter(|all| all.len() > 2);
    let finding = |all: Vec<usize>| Finding {
        times: all.len(),
        ..Lead.at(all[0])
    };
    repeated.take(2).map(finding).collect()
}

/// A node that is switched off while it holds the verdict's key, and the operation that has allowed it.
fn switched_off(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let holds_key = |step| {
        case.prior_state(step)
            .entries()
            .iter()
            .any(|it| it.value.ends_with(['}', ')']))
    };
    let is_it =
        |step: &usize| case.is(*step, Kind::Crash) && run.is_retirement(*step) && holds_key(*step);
    let Some(step) = case.backwards().find(is_it) else {
        return Vec::new();
    };
    let answer = (0..step).rfind(|it| run.has(*it, Kind::Ret));
    let mut findings = vec![Lead.at(step).mark_decision()];
    let responses = answer
        .into_iter()
        .flat_map(|it| run.events_of_kind(it, Kind::Ret));
    let request = responses
        .filter_map(|it| run.calls.get(&it.id?))
        .map(|it| it.asked_in)
        .next();
    findings.extend(request.into_iter().chain(answer).map(|it| Lead.at(it)));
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
    let kind = |step: usize| run.label_kind(run.input(step).2);
    let replying = case
        .backwards()
        .filter(|it| case.is(*it, Kind::Recv) && run.has(*it, Kind::Send));
    let replied = BTreeSet::from_iter(replying.map(kind));
    ignored.sort_by_cached_key(|all| {
        let is_end = !run.has(all[0], Kind::Send);
        Reverse((
            all.len() > 2,
            is_end && replied.contains(&kind(all[0])),
            case.mentions_id(all[0]),
            is_end,
            all.len(),
            all[0],
        ))
    });
    let mut seen = BTreeSet::new();
    ignored.retain(|all| {
        let is_new = seen.insert(kind(all[0]));
        seen.extend(run.cause(all[0]).map(kind));
        is_new
    });
    for (all, rank) in ignored.into_iter().zip([Lead, Support, Context]) {
        let rank = if all.len() > 2 && !case.is_about_other_key(all[0]) {
            rank
        } else {
            rank.max(Support)
        };
        let alike = all
            .iter()
            .filter(|it| run.first_output(**it) == run.first_output(all[0]));
        findings.push(Finding {
            times: alike.count(),
            ..rank.at(all[0])
        });
        findings.extend(run.cause(all[0]).map(|send| rank.max(Support).at(send)));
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
        .find(|it| case.is(*it, Kind::Recv) && case.mentions_id(*it));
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
    let steps = [origin]
        .into_iter()
        .chain(offered)
        .chain(reactions.take(1))
        .chain(request);
    let mut findings = postponed_timer(case);
    findings.extend(steps.map(|step| Lead.at(step)));
    findings
}

fn origin_of_missing_value(case: &Case<'_>) -> Option<usize> {
    let origin = case.steps.iter().copied().find(|it| stores_id(case, *it))?;
    let mut own_steps = case.before(case.end).chain([case.end]);
    own_steps
        .all(|it| !stores_id(case, it))
        .then_some(origin)
        .filter(|_| {
            !case.is_waiting && case.focus.subject.key().is_none() && case.run.has_fields(case.end)
        })
}

fn stores_id(case: &Case<'_>, step: usize) -> bool {
    case.mentions_id(step)
        && case
            .run
            .changes(step)
            .iter()
            .any(|it| case.has_id(it) && !it.is_about_calls())
}

/// The first message that a waiting run has ignored and never taken in, although most messages of its kind change their receiver.
fn dropped_message(case: &Case<'_>) -> Vec<Finding> {
    let mut by_kind: BTreeMap<String, Vec<Vec<usize>>> = BTreeMap::new();
    for same in groups(
        case,
        case.steps
            .iter()
            .copied()
            .filter(|it| case.is(*it, Kind::Recv)),
    ) {
        by_kind
            .entry(case.run.label_kind(case.run.input(same[0]).2))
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
fn postponed_timer(case: &Case<'_>) -> Vec<Finding> {
    const MANY: usize = 5;
    let run = case.run;
    let mut starts: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for step in run
        .all_steps()
        .filter(|it| run.node(*it) == run.node(case.end))
    {
        for event in run.events(step) {
            let timer = (event.label(), event.full_text());
            match event.kind() {
                Kind::Set => starts.entry(timer).or_default().push(step),
                Kind::Timer | Kind::Unset => _ = starts.remove(&timer),
                Kind::Up => starts.clear(),
                _ => {}
            }
        }
    }
    let postponed = starts.into_iter().filter(|(_, steps)| steps.len() >= MANY);
    let findings = postponed.map(|((timer, _), steps)| {
        let times = steps.len();
        let note = format!("Its timer {timer} is set {times} times, and never fires");
        Lead.at(steps[steps.len() - 1]).with_note(note)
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
