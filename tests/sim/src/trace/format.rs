//! The content of a trace.
//!
//! The simulator and the debugger (`tests/tools/debugger`) both compile this file, so it uses serde and nothing else. The names
//! of the fields are those of stored files.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The version of the format; a reader refuses another.
pub const VERSION: u32 = 1;

/// One run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Trace {
    /// [`VERSION`].
    pub v: u32,
    /// The lab's folder name, `lock`.
    pub lab: String,
    /// What a reader sees above the figure.
    pub title: String,
    /// The seed, `null` for a scripted or explored run.
    pub seed: Option<u64>,
    /// The faults that were left after shrinking, in the words that `--keep` takes.
    pub kept: Vec<String>,
    /// The lanes, from top to bottom.
    pub nodes: Vec<Lane>,
    /// The first broken invariant, if one was.
    pub violation: Option<Violation>,
    /// Messages that are not among the events: heartbeats that changed nothing.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub left_out: usize,
    /// Events that the lab has left out because they are far from the violation.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub folded: usize,
    /// The graded test's name. The book's traces have none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub test: String,
    /// Which of the test's scripts and swarms has made it, from 1.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub part: usize,
    /// The faults among `kept` that a reader can notice, in the order in which they struck.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Fault>,
    /// If a reader has taken over: what the reader has chosen.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub chosen: Vec<Offer>,
    /// If a reader has taken over: what can happen next.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub offers: Vec<Offer>,
    /// What the runner knows about a replay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<Replay>,
    /// In the order in which they happened; `t` never decreases.
    pub events: Vec<Event>,
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

fn is_false(flag: &bool) -> bool {
    !*flag
}

/// Something that a reader can let happen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    /// `Give(4) from office 1 to office 2`
    pub subject: String,
    /// `lose`
    pub deed: String,
}

/// What the runner adds to the trace of a replay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// The stage of the test; `None` for a learner's own test.
    pub stage: Option<u32>,
    /// What to ask yourself when this promise breaks.
    pub questions: Vec<String>,
    /// The number of the fault that is switched off.
    pub without: Option<usize>,
    /// The step after which the reader has taken over.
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
    /// Its name for `--keep`. A series of lost messages has several, with commas between them.
    pub key: String,
    /// True time in microseconds.
    pub t: u64,
    /// What happened: `office 2 crashes`.
    pub text: String,
    /// The ids of the messages that it loses or delays, or of the copy that it makes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub messages: Vec<u64>,
}

/// One node of the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lane {
    /// What events call it.
    pub id: u32,
    /// What a reader calls it: `client A`.
    pub name: String,
    /// What it is: `server`, `session`, `storage`.
    pub role: String,
}

/// A broken invariant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// True time in microseconds.
    pub t: u64,
    /// Its label and name: `D-I2 Fencing`.
    pub invariant: String,
    /// One sentence of what was seen.
    pub message: String,
    /// The nodes that it names.
    pub nodes: Vec<u32>,
    /// The ids of the calls that contradict each other, if the trace is detailed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<u64>,
    /// It is about a budget or an overload, so a chart says more than single events.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_about_load: bool,
    /// It is about what the first of `nodes` knows of the second, so the last news of that node says the most.
    #[serde(default, skip_serializing_if = "is_false")]
    pub is_about_news: bool,
}

/// What happened.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// `n` sends message `id` with text `m` of class `c` to `to`.
    Send,
    /// `n` receives message `id`.
    Recv,
    /// The network loses message `id` of the sender `n`.
    Drop,
    /// The network copies message `of` of the sender `n`; the copy is message `id`.
    Dup,
    /// Timer `m` of `n` fires.
    Timer,
    /// `n` writes `m`, which is not durable yet.
    Write,
    /// What `n` wrote to `m` is durable.
    Sync,
    /// `n` loses all that was not durable.
    Crash,
    /// `n` starts, the first time or again.
    Up,
    /// `n` handles nothing from here on.
    Pause,
    /// `n` resumes.
    Resume,
    /// The link from `n` to `to` is cut, in that direction.
    Part,
    /// The link from `n` to `to` carries messages again.
    Heal,
    /// The clock of `n` does what `m` says.
    Clock,
    /// The node's own remark `m`.
    Note,
    /// A caller asks `n` for `m`; the call is `id`. In a detailed trace, a retry has its first try in `of`.
    Op,
    /// `n` answers operation `id` with `m`.
    Ret,
    /// The code of `n` prints the line `m`.
    Print,
    /// `n` starts its timer `m`. This kind and the following ones are in detailed traces only.
    Set,
    /// `n` stops its timer `m`.
    Unset,
    /// The crash of `n` destroys what `m` says.
    Loss,
    /// `n` restarts, and one of its files holds the saved value `m`.
    Found,
}

/// The meaning of a message for its receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Class {
    /// A request.
    Request,
    /// A reply to a request.
    Reply,
    /// A reply that refuses a request.
    Refusal,
    /// Information that the receiver did not request.
    Gossip,
}

/// One event. Fields that a kind does not have are left out of the JSON.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Event {
    /// What happened.
    pub k: Kind,
    /// True time in microseconds.
    pub t: u64,
    /// The node where it happened.
    pub n: u32,
    /// The message or the operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<u64>,
    /// The message that this one is a copy of.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub of: Option<u64>,
    /// The other node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<u32>,
    /// A text for people.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub m: String,
    /// The class of a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub c: Option<Class>,
    /// The fields of the node's `View` that changed; `null` is a field that has no value now.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub s: BTreeMap<String, Value>,
    /// The bands that are open on the node's lane from here on, when that changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub b: Option<Vec<Band>>,
    /// What a detailed trace adds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub d: Option<Box<Detail>>,
}

/// What a detailed trace knows about an event. A text that an event does not have is empty.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Detail {
    /// `file:line` of the code that has asked for this, from the workbook's folder.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub at: String,
    /// The whole message, operation, answer or timer, if `m` is only a label.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub whole: String,
    /// The name of the client of an `op`, or of the file of a `write`, a `loss` or a `found`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// What is unusual about it: `the client has left`, `late`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub remark: String,
    /// Of the first event of a handler: what the node's own clock shows, in microseconds. Of a `set`: the timer's duration.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub time: Option<u64>,
    /// Of an effect that has waited for a sync or a pause: when an earlier handler has asked for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked: Option<u64>,
    /// Of a `write`: `node::save` has made it.
    #[serde(skip_serializing_if = "is_false")]
    pub is_save: bool,
    /// Of a `write`: its handler has asked for no sync of the file after it.
    #[serde(skip_serializing_if = "is_false")]
    pub is_unsynced: bool,
    /// How the text of the node's fields has changed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub splices: Vec<Splice>,
    /// The changes of the node's fields. Of a `write`: those of the saved value.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<Change>,
    /// Of a `note`: it is the simulator's own, and begins a step as a message or a timer does.
    #[serde(skip_serializing_if = "is_false")]
    pub begins: bool,
    /// The lab has chosen this event for the story of the failure. If it chooses none, the debugger chooses.
    #[serde(skip_serializing_if = "is_false")]
    pub chosen: bool,
}

/// From this byte of a text on, this number of bytes is replaced by this text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Splice(pub usize, pub usize, pub String);

/// One place in which two values differ. The values are in the notation of `Debug`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The place: `trips[2082].phase`. It is empty for the whole value.
    pub path: String,
    /// `None` if something was added.
    pub was: Option<String>,
    /// `None` if something was removed.
    pub now: Option<String>,
}

/// A stretch of time on a lane that means something to the lab, such as a lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Band {
    /// Its text: `lease → A · token 33`.
    pub l: String,
    /// When it expires, in microseconds of true time.
    pub u: Option<u64>,
}

impl Event {
    /// An event with nothing but its kind, time and node.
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

    /// Its details, which are empty at first.
    pub fn detail(&mut self) -> &mut Detail {
        self.d.get_or_insert_default()
    }
}
