//! Structured data about a run, for things that the trace itself only describes in prose.

use crate::format::{Event, Kind};
use crate::protocol::Finding;
use serde::{Deserialize, Serialize};

/// Typed facts about one run. A missing field gets its default, and an unknown one is ignored.
///
/// A fact never refers to an event by its index, because a lab that draws its own traces removes
/// events afterward.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Facts {
    /// The impact of each of the trace's faults.
    pub faults: Vec<FaultImpact>,
    /// The writes that crashes lost, in order. Only a detailed trace has these.
    pub damages: Vec<Damage>,
    /// The calls that reached a paused node, in order. Only a detailed trace has these.
    pub held_calls: Vec<HeldCall>,
    /// Whether the violation is an exceeded latency budget.
    pub is_about_latency: bool,
    /// Whether the end of the run is missing, because the file would have been too large.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_cut: bool,
    /// The writes that make a file shorter, in order.
    pub truncations: Vec<Truncation>,
    /// The crashes that are planned shutdowns rather than faults.
    pub retirements: Vec<EventId>,
    /// The keys that the run was given, if it replayed entire phases of a search. The trace itself
    /// has the keys of the equivalent schedule.
    pub phase_keys: Option<Vec<String>>,
    /// The `file:line` of each probe that a handler passed. `cargo lab` puts one at the start of
    /// each of the learner's functions. Only a detailed trace has these.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub probes: Vec<String>,
    /// For each handler that passed any probes, its first event and their indices in `probes`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub passed_probes: Vec<(Kind, EventId, Vec<usize>)>,
    /// What the referee found, each with the first event of its handler. Only a detailed trace has
    /// these, and `cargo lab` only keeps the one that it reports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<(Kind, EventId, Finding)>,
}

impl Facts {
    /// Returns true if there's nothing to store.
    pub fn is_empty(&self) -> bool {
        *self == Facts::default()
    }
}

/// What one fault did to nodes and links.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FaultImpact {
    /// The fault's key in the trace.
    pub key: String,
    /// The fault's true time in microseconds. The retries of an operation can have faults with the
    /// same key.
    pub time: u64,
    /// The IDs of the nodes that it crashed.
    pub crashed: Vec<u32>,
    /// The IDs of the nodes that it paused.
    pub paused: Vec<u32>,
    /// Whether it cut any links.
    pub cuts_links: bool,
    /// The IDs of the messages that were lost on these links.
    pub lost: Vec<u64>,
    /// The first event in which the fault is visible, if any. A lab that draws its own traces may
    /// have removed that event.
    pub event: Option<(Kind, EventId)>,
}

/// A write that truncates a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Truncation {
    /// The write in the trace.
    pub event: EventId,
    /// The name of the file.
    pub file: String,
    /// Its new length in bytes.
    pub length: u64,
}

/// What a crash did to the unsynced writes of one file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Damage {
    /// The crash's true time in microseconds.
    pub time: u64,
    /// The ID of the node.
    pub node: u32,
    /// The name of the file.
    pub file: String,
    /// How many of the file's latest writes were lost or torn.
    pub lost_writes: usize,
    /// Whether part of the first of those writes survived.
    pub is_torn: bool,
}

/// A call that's waiting for its node to resume. The trace has no event for it until the node
/// handles it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HeldCall {
    /// The true time of its arrival, in microseconds.
    pub time: u64,
    /// The ID of the node.
    pub node: u32,
    /// The ID of the call.
    pub id: u64,
    /// The ID of its operation's first call.
    pub first_try: u64,
    /// The label of the operation.
    pub label: String,
}

/// Identifies an event among those of its kind. It stays valid if events with a different node,
/// time or kind are removed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct EventId {
    /// True time in microseconds.
    pub time: u64,
    /// The ID of its node.
    pub node: u32,
    /// The number of earlier events of its kind, on this node and at this time.
    pub nth: usize,
}

impl EventId {
    /// Returns the ID of `event`, given the events before it in the order of the trace.
    pub fn of<'t>(event: &Event, earlier: impl DoubleEndedIterator<Item = &'t Event>) -> EventId {
        let nth = earlier
            .rev()
            .take_while(|other| other.t == event.t)
            .filter(|other| other.n == event.n && other.k == event.k)
            .count();
        EventId {
            time: event.t,
            node: event.n,
            nth,
        }
    }
}
