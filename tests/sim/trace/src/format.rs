//! The types that make up a trace.
//!
//! Field names are part of the stored format, so don't rename them.

use crate::facts::Facts;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The version of the format. A trace with any other version is rejected.
pub const VERSION: u32 = 1;

/// The record of one run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Trace {
    /// The format's [`VERSION`].
    pub v: u32,
    /// The name of the lab's directory, such as `lock`.
    pub lab: String,
    /// The heading above the diagram.
    pub title: String,
    /// The seed, or `None` for a scripted or explored run.
    pub seed: Option<u64>,
    /// The run's fault keys, in the format of `--keep`. They're only listed for a shrunk or a
    /// detailed run.
    pub kept: Vec<String>,
    /// The lanes, from top to bottom.
    pub nodes: Vec<Lane>,
    /// The first broken invariant, if any.
    pub violation: Option<Violation>,
    /// How many messages were omitted because they changed nothing, such as heartbeats.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub left_out: usize,
    /// How many events were omitted because they're far from the violation, or because the file
    /// would have been too large.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub folded: usize,
    /// The graded test's name. The book's traces have none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub test: String,
    /// Which of the test's scripts and swarms made this run, starting at 1.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub part: usize,
    /// For a path that was saved in the explorer, whether it ended at a step that wasn't possible.
    /// `test` is then the path's name. It's `None` for any other run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_path_stuck: Option<bool>,
    /// The run's faults, in the order they happened. Related ones are grouped, and a cut that lost
    /// no message is normally left out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
    /// The choices of a reader who took over the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen: Vec<Offer>,
    /// What that reader can choose next.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<Offer>,
    /// Information that `cargo lab` adds in a replay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<Replay>,
    /// What the events only describe in words. The book's traces have none.
    #[serde(default, skip_serializing_if = "Facts::is_empty")]
    pub facts: Facts,
    /// The events in the order they happened, so `t` never decreases.
    pub events: Vec<Event>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

fn is_false(flag: &bool) -> bool {
    !*flag
}

/// An action that's available to a reader who has taken over a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// What it applies to, such as `Give(4) from office 1 to office 2`.
    pub subject: String,
    /// The verb, such as `lose`.
    pub deed: String,
}

/// What `cargo lab` adds to the trace of a replay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// The test's stage, or `None` for a learner's own test.
    pub stage: Option<u32>,
    /// Questions that help the learner debug the broken invariant.
    pub questions: Vec<String>,
    /// The number of the fault that this replay leaves out.
    pub without: Option<usize>,
    /// The step after which the reader took over.
    pub from: Option<usize>,
    /// The numbers of the offers that the reader has chosen since.
    pub choices: Vec<usize>,
    /// Whether a reader can take over.
    pub can_take_over: bool,
    /// Whether the run can become a test in `tests/mine.rs`.
    pub can_keep: bool,
}

/// One fault of a random run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fault {
    /// Its key for `--keep`. A group of faults, such as a series of lost messages, has several,
    /// separated by commas.
    pub key: String,
    /// True time in microseconds.
    pub t: u64,
    /// A description, such as `office 2 crashes`.
    pub text: String,
    /// The IDs of the messages that it loses or delays, or of the copy that it makes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<u64>,
}

/// One node of the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lane {
    /// The node's address, by which events refer to it.
    pub id: u32,
    /// Its display name, such as `client A`.
    pub name: String,
    /// Its kind, such as `server`, `session` or `storage`.
    pub role: String,
}

/// A broken invariant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// True time in microseconds.
    pub t: u64,
    /// The invariant's label and name, such as `D-I2 Fencing`.
    pub invariant: String,
    /// One sentence that says what went wrong.
    pub message: String,
    /// The nodes that the message is about.
    pub nodes: Vec<u32>,
    /// The IDs of the calls that contradict each other, if the trace is detailed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<u64>,
    /// Whether it's about a budget or an overload, where a chart says more than individual events.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_about_load: bool,
    /// Whether it's about what `nodes[0]` believes about `nodes[1]`. If so, the last thing it
    /// learned about that node matters most.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_about_news: bool,
}

/// The kind of an [`Event`]. The names in each description are that event's fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// `n` sends message `id` with text `m` of class `c` to `to`.
    Send,
    /// `n` receives message `id`.
    Recv,
    /// The network loses message `id`, which `n` sent.
    Drop,
    /// The network duplicates message `of`, which `n` sent. The copy is message `id`.
    Dup,
    /// Timer `m` of `n` fires.
    Timer,
    /// `n` writes `m`, which isn't durable yet.
    Write,
    /// What `n` wrote to `m` is durable.
    Sync,
    /// `n` crashes, and may lose whatever wasn't durable.
    Crash,
    /// `n` starts or restarts.
    Up,
    /// `n` is paused.
    Pause,
    /// `n` resumes.
    Resume,
    /// The link from `n` to `to` is cut, in that direction.
    Part,
    /// The link from `n` to `to` carries messages again.
    Heal,
    /// The clock of `n` changes as described in `m`.
    Clock,
    /// `n` adds the note `m` to the trace, or the simulator adds one about `n`.
    Note,
    /// A client sends `n` the request `m`, as call `id`. In a detailed trace, `of` is the first try
    /// if this is a retry.
    Op,
    /// `n` answers operation `id` with `m`.
    Ret,
    /// The code of `n` prints the line `m`.
    Print,
    /// `n` sets its timer `m`. This kind and the following ones only appear in detailed traces.
    Set,
    /// `n` cancels its timer `m`.
    Unset,
    /// The crash of `n` has the consequence described in `m`.
    Loss,
    /// `n` restarts, and one of its files holds the saved value `m`.
    Found,
}

/// The role of a message in its protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Class {
    /// A request.
    Request,
    /// A reply to a request.
    Reply,
    /// A reply that rejects a request.
    Refusal,
    /// Information that the receiver didn't request.
    Gossip,
}

/// One event. Its [`Kind`] says which fields it uses, and the others are omitted from the JSON.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Event {
    /// What happened.
    pub k: Kind,
    /// True time in microseconds.
    pub t: u64,
    /// The node where it happened.
    pub n: u32,
    /// The ID of the message or the operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The ID of the original message or call that this event refers to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub of: Option<u64>,
    /// The receiver of a message, or the other end of a link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<u32>,
    /// A label or description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub m: String,
    /// The class of a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub c: Option<Class>,
    /// The fields of the node's `View` that changed. `null` means that a field no longer has a
    /// value.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub s: BTreeMap<String, Value>,
    /// The bands that are now open on the node's lane, if they changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub b: Option<Vec<Band>>,
    /// What a detailed trace adds. The simulator's own notes have this in any trace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub d: Option<Box<Detail>>,
}

/// The extra information about an event in a detailed trace. Strings that don't apply are empty.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Detail {
    /// The `file:line` of the code that requested this effect, relative to the workbook's root.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub at: String,
    /// The full `Debug` text of the message, operation, response or timer, if `m` is only a label.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub whole: String,
    /// The client's name for an `op`, or the file's name for a `write`, a `loss` or a `found`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Anything unusual about the event, such as `late`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub remark: String,
    /// For a handler's first event, the time on the node's own clock. For a `set`, the timer's
    /// duration. Both are in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<u64>,
    /// For an effect that waited for a sync or a pause, the time of the handler that requested it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked: Option<u64>,
    /// Whether a `write` came from `node::save`.
    #[serde(skip_serializing_if = "is_false")]
    pub is_save: bool,
    /// Whether a `write`'s handler returned without syncing the file afterward.
    #[serde(skip_serializing_if = "is_false")]
    pub is_unsynced: bool,
    /// The edits to the `Debug` text of the node's fields.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub splices: Vec<Splice>,
    /// The changes to the node's fields or, for a `write`, to the saved value.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<Change>,
    /// Whether a `note` is from the simulator, and starts a step the way a message or a timer does.
    #[serde(skip_serializing_if = "is_false")]
    pub begins: bool,
    /// Whether the lab picked this event to explain the failure. If it picks none, the debugger
    /// does.
    #[serde(skip_serializing_if = "is_false")]
    pub chosen: bool,
}

/// A text edit: the byte offset, the number of bytes to remove, and the text to insert.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Splice(pub usize, pub usize, pub String);

/// One difference between two versions of a value, in `Debug` syntax.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The part that changed, such as `trips[2082].phase`. It's empty for the entire value.
    pub path: String,
    /// The old value, or `None` if this part was added.
    pub was: Option<String>,
    /// The new value, or `None` if this part was removed.
    pub now: Option<String>,
}

/// A period that's highlighted on a lane, such as a lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Band {
    /// The label, such as `lease → A · token 33`.
    pub l: String,
    /// When it expires, in microseconds of true time.
    pub u: Option<u64>,
}

impl Event {
    /// Creates an event with only a kind, a time and a node.
    pub fn new(k: Kind, t: u64, n: u32) -> Self {
        Self {
            k,
            t,
            n,
            id: None,
            of: None,
            to: None,
            m: String::new(),
            c: None,
            s: BTreeMap::new(),
            b: None,
            d: None,
        }
    }

    /// Returns the event's details, after creating empty ones if necessary.
    pub fn detail(&mut self) -> &mut Detail {
        self.d.get_or_insert_default()
    }
}
