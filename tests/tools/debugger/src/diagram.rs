//! [`Diagram`]: what the page draws between the steps of a story. A place in it is the number of a step.

use crate::format::{Event, Kind};
use crate::run::Run;
use serde::Serialize;
use std::collections::BTreeSet;

/// The arrows and the bands of the time diagram.
#[derive(Default, Serialize)]
pub struct Diagram {
    /// Each message whose receipt is shown, or which a shown step sends in vain.
    pub arrows: Vec<Arrow>,
    /// All crashes and pauses, shown or not.
    pub stops: Vec<Stop>,
}

/// One message.
#[derive(Serialize)]
pub struct Arrow {
    /// The sender and the receiver.
    pub nodes: (u32, u32),
    /// The step that sends it.
    pub sent: usize,
    /// The step that receives it; `None` if it is lost.
    pub received: Option<usize>,
    /// Its text without the values: `Cancel`.
    pub kind: String,
    /// Whether it is late, or a copy.
    pub is_unusual: bool,
}

/// A stretch in which a node handles nothing.
#[derive(Serialize)]
pub struct Stop {
    /// The node.
    pub node: u32,
    /// `crash` or `pause`.
    pub kind: Kind,
    /// The step at which it begins.
    pub from: usize,
    /// The step at which it ends, if any.
    pub to: Option<usize>,
}

impl Diagram {
    pub(crate) fn new(run: &Run, shown: &BTreeSet<usize>) -> Diagram {
        let events = shown.iter().flat_map(|step| run.events(*step));
        Diagram {
            arrows: events.filter_map(|event| arrow(run, event)).collect(),
            stops: stops(run),
        }
    }
}

/// A message is drawn for its receipt, or for its sending if it is lost.
fn arrow(run: &Run, event: &Event) -> Option<Arrow> {
    let message = run.message(event)?;
    if event.kind() == Kind::Send && !message.is_lost() {
        return None;
    }

    let sent = run.source(event);
    Some(Arrow {
        nodes: (sent.node(), sent.to.unwrap_or(sent.node())),
        sent: message.sent_in + 1,
        received: message.received_in.map(|step| step + 1),
        kind: run.label_kind(sent.label()),
        is_unusual: message.is_late_or_copy(),
    })
}

fn stops(run: &Run) -> Vec<Stop> {
    let mut stops: Vec<Stop> = Vec::new();
    for step in run.all_steps() {
        let node = run.head(step).node();
        let kind = run.kind(step);
        let begins_stop = matches!(kind, Kind::Crash | Kind::Pause);
        // A crash ends a pause.
        let ends_stop = begins_stop || matches!(kind, Kind::Up | Kind::Resume);

        if ends_stop && let Some(last) = stops.iter_mut().rfind(|stop| stop.node == node) {
            last.to.get_or_insert(step + 1);
        }
        if begins_stop {
            stops.push(Stop {
                node,
                kind,
                from: step + 1,
                to: None,
            });
        }
    }
    stops
}
