//! The data for the replay page's time diagram: an arrow for each message, and a bar for each crash
//! or pause. Positions are step numbers, which count from 1. The page converts them to pixels.

use crate::format::{Event, Kind};
use crate::run::Run;
use crate::words::{UNNAMED_KIND, leading_words, with_names};
use serde::Serialize;
use std::collections::BTreeSet;

/// The limit for a label that includes values. Any longer, and it wouldn't fit between two nodes.
const MAX_LABEL_COLUMNS: usize = 12;

/// Everything that the diagram draws between steps.
#[derive(Default, Serialize)]
pub struct Diagram {
    /// The messages that a shown step receives, and the lost messages that a shown step sends.
    pub arrows: Vec<Arrow>,
    /// All crashes and pauses, including those in folded steps.
    pub stops: Vec<Stop>,
}

/// A message from one node to another.
#[derive(Serialize)]
pub struct Arrow {
    /// The IDs of the sender and the receiver.
    pub nodes: (u32, u32),
    /// The number of the step that sent it.
    pub sent: usize,
    /// The number of the step that received it, or `None` if it was lost.
    pub received: Option<usize>,
    /// Its label without any values, such as `Cancel`. If it starts with a value, this is its
    /// beginning instead.
    pub kind: String,
    /// True if it's late or a duplicate.
    pub is_unusual: bool,
}

/// A period during which a node is down or paused.
#[derive(Serialize)]
pub struct Stop {
    /// The node's ID.
    pub node: u32,
    /// Either [`Kind::Crash`] or [`Kind::Pause`].
    pub kind: Kind,
    /// The number of the step in which the node stopped.
    pub from: usize,
    /// The number of the step that ended this period, or `None` if it lasts for the rest of the
    /// run.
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

/// Returns the arrow for a delivery, or for the send of a lost message. Other sends get none, so
/// that a message isn't drawn twice.
fn arrow(run: &Run, event: &Event) -> Option<Arrow> {
    let message = run.message(event)?;
    if event.kind() == Kind::Send && !message.is_lost() {
        return None;
    }

    let sent = run.source(event);
    let mut kind = run.label_kind(sent.label());
    if kind == UNNAMED_KIND {
        let label = with_names(sent.label(), &run.trace().nodes);
        kind = leading_words(&label, MAX_LABEL_COLUMNS);
    }

    Some(Arrow {
        nodes: (sent.node(), sent.to.unwrap_or(sent.node())),
        sent: message.sent_in + 1,
        received: message.received_in.map(|step| step + 1),
        kind,
        is_unusual: message.is_late_or_copy(),
    })
}

fn stops(run: &Run) -> Vec<Stop> {
    let mut stops: Vec<Stop> = Vec::new();
    for step in run.all_steps() {
        let node = run.head(step).node();
        let kind = run.kind(step);
        let begins_stop = matches!(kind, Kind::Crash | Kind::Pause);
        // A paused node can crash, which ends one stop and begins another.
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
