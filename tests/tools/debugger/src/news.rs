//! Explains a verdict on what one node has said about another, such as "server 5 reports server 1 as dead".
//!
//! Gossip makes all steps look alike, so no score singles one out. What matters is when the first node last had news of the second.

use crate::format::Kind;
use crate::run::Run;
use crate::subject::differing_items;
use crate::words::{address, has_phrase};
use std::collections::{BTreeSet, HashMap};

/// This number of the last changes of each field is shown.
const CHANGES_PER_FIELD: usize = 2;
/// No further change is looked for when this number of steps is found.
const ENOUGH_STEPS: usize = 16;

/// The two nodes of a verdict that [is about news](crate::format::Violation::is_about_news).
#[derive(Clone, Copy)]
pub(crate) struct Claim {
    /// The node that has answered.
    observer: u32,
    /// The node that the answer is wrong about.
    pub(crate) about: u32,
}

impl Claim {
    pub(crate) fn of(run: &Run) -> Option<Claim> {
        let violation = run.violation()?;
        match violation.nodes[..] {
            [observer, about] if violation.is_about_news => Some(Claim { observer, about }),
            _ => None,
        }
    }

    /// The observer's steps, the last one first.
    fn steps_backwards(self, run: &Run) -> impl Iterator<Item = usize> {
        run.all_steps()
            .rev()
            .filter(move |step| run.head(*step).node() == self.observer)
    }
}

/// The last steps in which the observer has changed a field that names the other node, or has received a message from it. With them
/// come the steps that sent the news. Returns `None` for any other verdict, and if there is no such step.
pub(crate) fn last_news(run: &Run) -> Option<BTreeSet<usize>> {
    let claim = Claim::of(run)?;
    let mut found = last_changes(run, claim);
    // News that the observer has ignored changes no field.
    for step in claim.steps_backwards(run) {
        if let Some(sending) = run.cause(step)
            && run.head(sending).node() == claim.about
        {
            found.extend([sending, step]);
            break;
        }
    }
    (!found.is_empty()).then_some(found)
}

fn last_changes(run: &Run, claim: Claim) -> BTreeSet<usize> {
    let address = address(claim.about);
    let names_node = |text: &str| has_phrase(text, &address);
    let mut found = BTreeSet::new();
    let mut changes_of_field: HashMap<&str, usize> = HashMap::new();
    for step in claim.steps_backwards(run) {
        let head = run.head(step);
        if head.kind() == Kind::Up {
            continue;
        }
        for change in head.changes() {
            if names_node(&change.path) || differing_items(change).into_iter().any(names_node) {
                let count = changes_of_field.entry(&change.path).or_default();
                *count += 1;
                if *count <= CHANGES_PER_FIELD {
                    found.insert(step);
                    found.extend(run.cause(step));
                }
            }
        }
        if found.len() >= ENOUGH_STEPS {
            break;
        }
    }
    found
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

    #[test]
    fn only_the_speakers_last_news_of_the_other_node_count() {
        let changes = [(1, 2), (1, 2), (1, 2), (1, 20), (3, 2)];
        let events = changes.map(|(node, about)| {
            let change = json!({"path": format!("heard[n{about}]"), "was": "1", "now": "2"});
            json!({"k": "timer", "t": 0, "n": node, "m": "Tick", "d": {"changes": [change]}})
        });
        assert_eq!(last_news(&run(&events, true)), Some([1, 2].into()));
        assert_eq!(last_news(&run(&events, false)), None);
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
        assert_eq!(last_news(&run), Some([2, 3].into()));
        let subject = Focus::of(&run, None).subject;
        assert!(subject.may_be_in("n2: Beat") && !subject.may_be_in("n20: Beat"));
    }
}
