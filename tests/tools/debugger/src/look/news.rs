//! The rule for a node that's wrong about another node, as in "S1 reports S2 as dead".
//!
//! In a gossip protocol, all steps look alike, so the other rules can't single one out. What
//! matters is when the *observer* (S1) last learned something about the *target* (S2). For example,
//! if S1 received a `Beat` from S2 but didn't update any field about S2, this rule reports that
//! step with the note "It changes nothing about S2".

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::format::{Change, Kind};
use crate::run::{Claim, Run};
use crate::words::{address, format_millis, has_phrase};
use std::collections::BTreeSet;

/// How many of the observer's updates are reported in addition to its last one.
const MAX_EARLIER_UPDATES: usize = 2;

/// Reports the observer's last updates about the target, either node's last outage, and the last
/// *news* (a message from or about the target) that the observer ignored.
pub(super) fn last_news(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let Some(claim) = run.claim() else {
        return Vec::new();
    };
    let mut updates = case
        .backwards_on(claim.observer)
        .filter_map(|step| Some((step, change_about(run, step, claim.target)?)));
    let last_update = updates.next();
    let since = last_update.map_or(0, |(step, _)| step);

    let mut findings = Vec::new();
    findings.extend(start_of_silence(case, claim, last_update));
    findings.extend(outages(case, claim));
    findings.extend(ignored_news(case, claim, since));
    for (step, change) in updates.take(MAX_EARLIER_UPDATES) {
        let rank = if change.goes_back() { Lead } else { Support };
        findings.push(rank.at(step).about(change));
    }

    // The notes say that something didn't happen, which an incomplete trace can't prove.
    if may_hide_news(run, claim.observer, since) {
        for finding in &mut findings {
            finding.note = None;
        }
    }
    findings
}

/// Finds a change in `step` whose path or changed items mention `node`.
fn change_about(run: &Run, step: usize, node: u32) -> Option<&Change> {
    let address = address(node);
    let mentions_node = |text: &str| has_phrase(text, &address);
    run.changes(step).iter().find(|change| {
        mentions_node(&change.path) || change.differing_items().into_iter().any(mentions_node)
    })
}

/// Reports the observer's last update about the target or, if there was none, its last start.
fn start_of_silence(
    case: &Case<'_>,
    claim: Claim,
    last_update: Option<(usize, &Change)>,
) -> Option<Finding> {
    let run = case.run;
    let (finding, default_note) = if let Some((step, change)) = last_update {
        let silence = format_millis(run.time(case.end).saturating_sub(run.time(step)));
        let note = format!("No such change follows for {silence}");
        (Lead.at(step).about(change), note)
    } else {
        let start = case
            .backwards_on(claim.observer)
            .find(|&step| run.kind(step) == Kind::Up)?;
        let note = format!("No later change mentions {}", run.name(claim.target));
        (Lead.at(start), note)
    };

    let note = isolation_note(run, finding.step, claim.target).unwrap_or(default_note);
    Some(finding.with_note(note))
}

/// Reports the target's crash if it's still down, and the last restart of either node.
fn outages(case: &Case<'_>, claim: Claim) -> impl Iterator<Item = Finding> {
    let run = case.run;
    let crash = case
        .backwards_on(claim.target)
        .next()
        .filter(|&step| run.kind(step) == Kind::Crash);
    let last_restart = |node| case.backwards_on(node).find(|&step| run.is_restart(step));
    let restart = last_restart(claim.target).max(last_restart(claim.observer));
    crash.into_iter().chain(restart).map(|step| Lead.at(step))
}

/// Reports the last message from or about the target that the observer received after step `since`.
fn ignored_news(case: &Case<'_>, claim: Claim, since: usize) -> Vec<Finding> {
    let run = case.run;
    let delivery = case
        .backwards_on(claim.observer)
        .take_while(|&step| step > since)
        .filter(|&step| run.is_delivery(step))
        .find(|&step| {
            let input = run.input(step);
            input.sender == claim.target || has_phrase(input.label, &address(claim.target))
        });
    let Some(step) = delivery else {
        return Vec::new();
    };

    let note = format!("It changes nothing about {}", run.name(claim.target));
    let mut findings = vec![Lead.at(step).with_note(note)];
    findings.extend(run.cause(step).map(|sent| Context.at(sent)));
    findings
}

/// Returns true if `node` could have changed after step `since` without the trace showing it.
fn may_hide_news(run: &Run, node: u32, since: usize) -> bool {
    !run.nodes_with_fields.contains(&node)
        || (since + 1..run.length())
            .any(|step| run.node(step) == Some(node) && run.omits_changes(step))
}

/// Returns a note if the node of `step` ends up sending to only a few nodes, and not to `target`.
/// This looks at the second half of the steps after `step`.
fn isolation_note(run: &Run, step: usize, target: u32) -> Option<String> {
    const MAX_RECEIVERS: usize = 3;
    const MIN_REMAINING_STEPS: usize = 100;

    if run.length() < step + MIN_REMAINING_STEPS {
        return None;
    }
    let receivers: BTreeSet<u32> = (step.midpoint(run.length())..run.length())
        .filter(|&later| run.node(later) == run.node(step))
        .flat_map(|later| run.sends(later))
        .filter_map(|send| send.to)
        .collect();
    if receivers.len() > MAX_RECEIVERS || receivers.contains(&target) {
        return None;
    }

    let names: Vec<&str> = receivers.iter().map(|&node| run.name(node)).collect();
    Some(if names.is_empty() {
        "In the end, it sends nothing".into()
    } else {
        format!("In the end, it sends only to {}", names.join(", "))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TraceFile;
    use crate::focus::Focus;
    use serde_json::{Value, json};

    fn run(events: &[Value], is_about_news: bool) -> Run {
        let nodes = [1, 2, 3].map(|id| json!({"id": id, "name": format!("S{id}"), "role": ""}));
        let violation = json!({"t": 0, "invariant": "I", "message": "", "nodes": [1, 2],
            "is_about_news": is_about_news});
        let trace = json!({"v": 1, "lab": "", "title": "", "seed": 1, "kept": [],
            "nodes": nodes, "violation": violation, "events": events});
        Run::new(TraceFile::from_json(&trace.to_string()).unwrap())
    }

    fn found_steps(run: &Run) -> Vec<usize> {
        let focus = Focus::new(run, None);
        let findings = last_news(&Case::new(run, &focus).unwrap());
        findings.iter().map(|finding| finding.step).collect()
    }

    #[test]
    fn reports_only_the_observers_updates_about_the_target() {
        let changes = [(1, 2), (1, 2), (1, 2), (1, 20), (3, 2)];
        let events = changes.map(|(node, about)| {
            let change = json!({"path": format!("heard[n{about}]"), "was": "1", "now": "2"});
            json!({"k": "timer", "t": 0, "n": node, "m": "Tick", "d": {"changes": [change]}})
        });
        assert_eq!(found_steps(&run(&events, true)), [2, 1, 0]);
        assert!(found_steps(&run(&events, false)).is_empty());
    }

    #[test]
    fn omits_the_note_if_the_trace_left_out_later_changes() {
        for (later, has_note) in [("heard[n3]", true), ("…", false)] {
            let events = ["heard[n2]", later].map(|path| {
                let change = json!({"path": path, "now": "2"});
                let details = json!({"changes": [change], "splices": [[0, 0, ""]]});
                json!({"k": "timer", "t": 0, "n": 1, "m": "Tick", "d": details})
            });
            let run = run(&events, true);
            let focus = Focus::new(&run, None);
            let findings = last_news(&Case::new(&run, &focus).unwrap());
            assert_eq!(findings[0].note.is_some(), has_note);
        }
    }

    #[test]
    fn reports_the_last_ignored_message_from_the_target() {
        let events = [(1, 2), (2, 2), (3, 3)].map(|(id, from)| {
            [
                json!({"k": "timer", "t": 0, "n": from, "m": "Tick"}),
                json!({"k": "send", "t": 0, "n": from, "to": 1, "id": id, "m": "Beat"}),
                json!({"k": "recv", "t": 0, "n": 1, "id": id}),
            ]
        });
        let run = run(events.as_flattened(), true);
        assert_eq!(found_steps(&run), [3, 2]);
        let subject = Focus::new(&run, None).subject;
        assert!(subject.may_be_in("n2: Beat") && !subject.may_be_in("n20: Beat"));
    }
}
