//! Explains a verdict on what one node has said about another, such as "server 5 reports server 1 as dead".
//!
//! Gossip makes all steps look alike, so no other rule singles one out. What matters is when the first node last had news of the second.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::{Change, Kind};
use crate::run::Run;
use crate::subject::differing_items;
use crate::words::{address, format_millis, has_phrase};
use std::collections::BTreeSet;

/// The two nodes of a verdict that [is about news](crate::format::Violation::is_about_news).
#[derive(Clone, Copy)]
pub(crate) struct Claim {
    /// The node that has answered.
    observer: u32,
    /// The node that the answer is wrong about.
    pub(crate) about: u32,
}

impl Claim {
    pub(crate) fn new(run: &Run) -> Option<Claim> {
        let violation = run.violation()?;
        match violation.nodes[..] {
            [observer, about] if violation.is_about_news => Some(Claim { observer, about }),
            _ => None,
        }
    }
}

/// The observer's last changes of a field that names the other node, the news that it has ignored since, and their last restart.
pub(super) fn last_news(case: &Case<'_>) -> Vec<Finding> {
    let run = case.run;
    let Some(Claim { observer, about }) = Claim::new(run) else {
        return Vec::new();
    };
    let address = address(about);
    let names_node = |text: &str| has_phrase(text, &address);
    let is_news =
        |it: &&Change| names_node(&it.path) || differing_items(it).into_iter().any(names_node);
    let steps_of = |node| {
        case.backwards()
            .filter(move |step| run.node(*step) == Some(node))
    };
    let mut changes =
        steps_of(observer).filter_map(|step| Some((step, run.changes(step).iter().find(is_news)?)));
    let mut findings = Vec::new();
    let mut since = 0;
    if let Some((step, change)) = changes.next() {
        since = step;
        let time = format_millis(
            run.head(case.end)
                .time()
                .saturating_sub(run.head(step).time()),
        );
        let note = recent_receivers(run, step, about)
            .unwrap_or(format!("No such change follows for {time}"));
        findings.push(Lead.at(step).about(change).with_note(note));
    } else if let Some(start) = steps_of(observer).find(|step| case.is(*step, Kind::Up)) {
        let note = recent_receivers(run, start, about)
            .unwrap_or(format!("No later change mentions {}", run.name(about)));
        findings.push(Lead.at(start).with_note(note));
    }
    let is_down = |step: &usize| case.is(*step, Kind::Crash);
    findings.extend(
        steps_of(about)
            .next()
            .filter(is_down)
            .map(|step| Lead.at(step)),
    );
    let restart = |node| steps_of(node).find(|step| run.is_restart(*step));
    findings.extend(
        restart(about)
            .max(restart(observer))
            .map(|step| Lead.at(step)),
    );
    let brings_news = |step: &usize| {
        let (_, sender, label) = run.input(*step);
        case.is(*step, Kind::Recv) && (sender == about || names_node(label))
    };
    if let Some(step) = steps_of(observer)
        .take_while(|step| *step > since)
        .find(brings_news)
    {
        let note = format!("It changes nothing about {}", run.name(about));
        findings.push(Lead.at(step).with_note(note));
        findings.extend(run.cause(step).map(|send| Context.at(send)));
    }
    for (step, change) in changes.take(2) {
        let rank = if change.goes_back() { Lead } else { Support };
        findings.push(rank.at(step).about(change));
    }
    if may_hide_news(run, observer, since) {
        findings.iter_mut().for_each(|it| it.note = None);
    }
    findings
}

/// Whether the trace lacks the node's fields, or has cut off the list of changes of one of its later steps.
fn may_hide_news(run: &Run, node: u32, since: usize) -> bool {
    !run.nodes_with_fields.contains(&node)
        || (since + 1..run.length())
            .any(|step| run.node(step) == Some(node) && run.omits_changes(step))
}

/// A note that names the few nodes to which the step's node still sends in the second half of the rest of the run.
fn recent_receivers(run: &Run, step: usize, about: u32) -> Option<String> {
    const MAX_NAMES: usize = 3;
    const MIN_STEPS: usize = 100;
    let later =
        (step.midpoint(run.length())..run.length()).filter(|it| run.node(*it) == run.node(step));
    let sends = later.flat_map(|it| run.events_of_kind(it, Kind::Send));
    let receivers = BTreeSet::from_iter(sends.filter_map(|it| it.to));
    if receivers.len() > MAX_NAMES || receivers.contains(&about) || run.length() < step + MIN_STEPS
    {
        return None;
    }
    let names = Vec::from_iter(receivers.iter().map(|it| run.name(*it)));
    let whom = if names.is_empty() {
        "nothing".into()
    } else {
        format!("only to {}", names.join(", "))
    };
    Some(format!("In the end, it sends {whom}"))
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

    fn found(run: &Run) -> Vec<usize> {
        let focus = Focus::new(run, None);
        let findings = last_news(&Case::new(run, &focus).unwrap());
        findings.iter().map(|it| it.step).collect()
    }

    #[test]
    fn only_the_speakers_last_news_of_the_other_node_count() {
        let changes = [(1, 2), (1, 2), (1, 2), (1, 20), (3, 2)];
        let events = changes.map(|(node, about)| {
            let change = json!({"path": format!("heard[n{about}]"), "was": "1", "now": "2"});
            json!({"k": "timer", "t": 0, "n": node, "m": "Tick", "d": {"changes": [change]}})
        });
        assert_eq!(found(&run(&events, true)), [2, 1, 0]);
        assert!(found(&run(&events, false)).is_empty());
    }

    #[test]
    fn no_silence_is_claimed_after_changes_that_were_cut_off() {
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
    fn an_ignored_message_is_shown_with_the_entry_of_its_sender() {
        let events = [(1, 2), (2, 2), (3, 3)].map(|(id, from)| {
            [
                json!({"k": "timer", "t": 0, "n": from, "m": "Tick"}),
                json!({"k": "send", "t": 0, "n": from, "to": 1, "id": id, "m": "Beat"}),
                json!({"k": "recv", "t": 0, "n": 1, "id": id}),
            ]
        });
        let run = run(events.as_flattened(), true);
        assert_eq!(found(&run), [3, 2]);
        let subject = Focus::new(&run, None).subject;
        assert!(subject.may_be_in("n2: Beat") && !subject.may_be_in("n20: Beat"));
    }
}
