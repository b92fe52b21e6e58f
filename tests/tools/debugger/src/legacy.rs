//! Recovers [`Facts`] from the text of an old trace file that has none, such as one from release
//! 0.2.0.
//!
//! The phrases here have to match those old files, so don't update them when the simulator's
//! wording changes.

use crate::facts::{EventId, Facts, FaultImpact, Truncation};
use crate::format::{Fault, Kind, Lane, Trace};
use crate::words::has_phrase;

/// Recovers the faults' impacts and the truncations. The other facts keep their defaults.
pub(crate) fn facts_of(trace: &Trace) -> Facts {
    let impacts = trace
        .faults
        .iter()
        .map(|fault| parse_fault(fault, &trace.nodes));
    let truncations = (0..trace.events.len()).filter_map(|index| parse_truncation(trace, index));
    Facts {
        faults: impacts.collect(),
        truncations: truncations.collect(),
        ..Facts::default()
    }
}

/// Parses a description like `server 1, server 2 crash; all links are cut`.
fn parse_fault(fault: &Fault, nodes: &[Lane]) -> FaultImpact {
    let mut impact = FaultImpact {
        key: fault.key.clone(),
        time: fault.t,
        ..FaultImpact::default()
    };

    // A fault that targets a message quotes that message, which could contain any of these words.
    if fault.messages.is_empty() {
        impact.crashed = nodes_before(" crash", &fault.text, nodes);
        impact.paused = nodes_before(" paused", &fault.text, nodes);
        impact.cuts_links = has_phrase(&fault.text, "links");
    }
    impact
}

/// Returns the nodes named before `verb` in the first clause of `text` that has it.
fn nodes_before(verb: &str, text: &str, nodes: &[Lane]) -> Vec<u32> {
    let Some((names, _)) = text.split("; ").find_map(|clause| clause.rsplit_once(verb)) else {
        return Vec::new();
    };
    nodes
        .iter()
        .filter(|node| has_phrase(names, &node.name))
        .map(|node| node.id)
        .collect()
}

/// Parses the event at `index`, if it's a write like `the file log cut down to 16 bytes`.
fn parse_truncation(trace: &Trace, index: usize) -> Option<Truncation> {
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
