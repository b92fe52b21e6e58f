//! Recovers the facts of a file that has none, such as one that version 0.2.0 has stored.
//!
//! The phrases here are those of such files. They stay as they are when the simulator's words change.

use crate::facts::{EventId, Facts, FaultImpact, Truncation};
use crate::format::{Fault, Kind, Lane, Trace};
use crate::words::has_phrase;

pub(crate) fn facts_of(trace: &Trace) -> Facts {
    let impacts = trace.faults.iter().map(|fault| impact(fault, &trace.nodes));
    let truncations = (0..trace.events.len()).filter_map(|index| truncation(trace, index));
    Facts {
        faults: impacts.collect(),
        truncations: truncations.collect(),
        ..Facts::default()
    }
}

/// Reads a text such as `server 1, server 2 crash; all links are cut`.
fn impact(fault: &Fault, nodes: &[Lane]) -> FaultImpact {
    let mut impact = FaultImpact {
        key: fault.key.clone(),
        time: fault.t,
        ..FaultImpact::default()
    };
    // The text of a message can have any words.
    if fault.messages.is_empty() {
        impact.crashed = nodes_before(" crash", &fault.text, nodes);
        impact.paused = nodes_before(" paused", &fault.text, nodes);
        impact.cuts_links = has_phrase(&fault.text, "links");
    }
    impact
}

/// The nodes that a clause of the text names before this verb.
fn nodes_before(verb: &str, text: &str, nodes: &[Lane]) -> Vec<u32> {
    let Some((names, _)) = text.split("; ").find_map(|clause| clause.rsplit_once(verb)) else {
        return Vec::new();
    };
    let named = nodes.iter().filter(|node| has_phrase(names, &node.name));
    named.map(|node| node.id).collect()
}

/// Reads a write such as `the file log cut down to 16 bytes`.
fn truncation(trace: &Trace, index: usize) -> Option<Truncation> {
    let event = &trace.events[index];
    if event.kind() != Kind::Write {
        return None;
    }
    let text = event.label().strip_prefix("the file ")?;
    let (file, size) = text.split_once(" cut down to ")?;
    let (length, _unit) = size.split_once(' ')?;
    Some(Truncation {
        event: EventId::of(event, trace.events[..index].iter()),
        file: file.to_string(),
        length: length.parse().ok()?,
    })
}
