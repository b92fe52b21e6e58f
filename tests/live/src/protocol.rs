//! What a page asks, and what it is told. Both are JSON, with the field names of these types.
//!
//! **Every question about a run contains the whole [`Run`] and a time.** The answer depends on nothing else. So playing is a question with
//! a later time, rewinding is a question with an earlier time, and several pictures can share one engine. The engine keeps
//! its newest worlds, so a question that continues one of them costs only the new events.
//!
//! Times are microseconds of true time. Only the text of a move and the file of a puzzle count in milliseconds.
//!
//! ```text
//! {"ask":"about"}
//! {"ask":"frame","run":{"scene":"five","seed":1,"bug":null,"moves":["400 crash 2"]},"at":900000}
//! {"ask":"act","run":{…},"at":900000,"action":"restart 2"}
//! {"ask":"figure","name":"ring","settings":{"part":"Ring","points":3,"joined":true}}
//! ```
//!
//! # How a page finds the engine
//!
//! The page reads `assets/live/engines.json`. In the book's sources it is `{}`. The book's server and `cargo lab site` replace
//! it, and list the labs that can run. For any other lab, the page shows the recorded run.
//!
//! - `{"lock":{"server":"/.lab/live/lock"}}`: POST the question there. The first answer waits for the compiler.
//! - `{"lock":{"yours":"/.lab/yours/lock"}}`: the same for the learner's code. An answer also has `printed`, the end of the code's
//!   output, and a failure of the code is a [`Problem`] of the kind `yours`. A GET gives a text that changes with each save.
//! - `{"lock":{"module":"modules/lock.wasm"}}`, relative to this file: WebAssembly. It imports nothing. Write the question's UTF-8
//!   bytes to `allocate(length)`, call `ask()`, and read `length()` bytes at `answer()`. If `ask()` traps, the answer is still
//!   there: it is the [`Problem`] of a panic. Then make a new instance, and ask for a time before [`Problem::at`].

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sim::internal::trace::{Band, Class, Kind, Trace};

/// All that decides a live run of a lab.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The name of one of the lab's scenes.
    pub scene: String,
    /// Decides the delays of messages, the nodes' random numbers and the requests of the scene's own clients.
    pub seed: u32,
    /// The id of the bug that is switched on: `D4`.
    #[serde(default)]
    pub bug: Option<String>,
    /// In the order of time. A move is a time in milliseconds and an action: `412.5 crash 2`. It happens after all events
    /// up to its time.
    ///
    /// | action | meaning |
    /// |---|---|
    /// | `crash N`, `restart N` | node N loses all that is not synced; it starts again |
    /// | `wipe N` | node N, which is down, starts with an empty disk |
    /// | `pause N`, `resume N` | node N handles nothing; it continues |
    /// | `stall N`, `unstall N` | the next sync of node N does not end; it ends |
    /// | `cut A B`, `heal A B` | the link between A and B loses all messages, in both directions; it works again |
    /// | `isolate N`, `rejoin N` | the same for all links of node N |
    /// | `drop A B K`, `copy A B K` | the network loses, or duplicates, a message from A to B |
    /// | `hold A B K`, `release A B K` | the message stops on its way; it continues |
    /// | `fire N K` | timer K of node N fires now |
    /// | `ask N NAME` | a client sends the scene's request NAME to node N |
    ///
    /// K counts the messages that are under way from A to B, or the timers of the node, from 0. A K of 0 is left out.
    #[serde(default)]
    pub moves: Vec<String>,
}

/// A question. The field `ask` names its kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask", rename_all = "lowercase")]
pub enum Question {
    /// The lab's scenes, bugs and puzzles.
    About,
    /// The run at a time. Later moves stay in the run, and have not happened yet.
    Frame(Moment),
    /// The run just after the next event or move that follows this time.
    Step(Moment),
    /// The run just after the last event or move that precedes this time.
    Back(Moment),
    /// Removes the moves after this time, and adds one. The new run is in [`Frame::run`].
    Act {
        /// The run, and the time of the new move.
        #[serde(flatten)]
        moment: Moment,
        /// An [`Offer::action`], or `cut A B` or `heal A B`.
        action: String,
    },
    /// The run up to a time, for the recorded player.
    Trace(Moment),
    /// The run and the time of a link. The answer is a frame.
    Open {
        /// A [`Frame::link`].
        link: String,
    },
    /// What a [`Figure`](crate::Figure) shows.
    Figure {
        /// The name of one of the lab's figures.
        name: String,
        /// The id of the bug that is switched on.
        #[serde(default)]
        bug: Option<String>,
        /// The value of each of the figure's controls, and the `part` if the figure has several.
        settings: Value,
    },
}

/// A time in a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moment {
    /// The run.
    pub run: Run,
    /// A whole number. A time after the run's end, or after a broken invariant, means that end.
    pub at: u64,
}

/// An answer: an object with one field, such as `{"frame":{…}}`.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Answer {
    /// To [`Question::About`].
    About(About),
    /// To most questions.
    Frame(Box<Frame>),
    /// To [`Question::Trace`].
    Diagram {
        /// The newest events of the run.
        trace: Box<Trace>,
        /// The same as the list that a `<trace-player>` contains.
        figure: String,
    },
    /// To [`Question::Figure`]. Each figure has its own fields.
    Figure(Value),
    /// To any question.
    Error(Problem),
}

/// Why a question has no other answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Problem {
    /// `question`: it is malformed, or its action is not possible now. `link`: the link is damaged, or this lab cannot play
    /// its run. `panic`: a node has panicked. Only from the server, `unavailable`: this workbook has no
    /// reference of the lab, or cannot build it.
    pub kind: &'static str,
    /// A sentence for the reader.
    pub message: String,
    /// The time of a panic.
    pub at: Option<u64>,
}

/// What a lab offers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct About {
    /// The lab's folder name.
    pub lab: String,
    /// The first scene is the picture of the lab's first page.
    #[serde(default)]
    pub scenes: Vec<SceneAbout>,
    /// The book's bugs that can be switched on.
    pub bugs: Vec<Bug>,
    /// In the order of their ids.
    pub puzzles: Vec<Puzzle>,
}

/// A scene, as a page needs to know it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SceneAbout {
    /// The scene's name, by which [`Run::scene`] selects it.
    pub name: String,
    /// What a reader sees above it.
    pub title: String,
    /// The seed to begin with.
    pub seed: u32,
    /// How much true time passes in a second at normal speed.
    pub pace: u64,
    /// What the drawing needs and no view shows, such as the keys of a ring; `null` in most scenes.
    pub facts: Value,
    /// The only kinds of actions that are possible, such as `drop`. If it is empty, no kind is excluded.
    pub only: Vec<String>,
    /// True if a reader can break an invariant although no bug is switched on.
    pub is_breakable: bool,
}

/// One of the book's bugs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bug {
    /// The bug's id in the book, such as `D4`.
    pub id: String,
    /// What the book calls it, such as `the late vote`.
    #[serde(default)]
    pub name: String,
    /// The bug's title, such as `Only the client checks its lease`.
    pub title: String,
}

/// A puzzle: the file `tests/graded/LAB/puzzles/ID.toml`, which has these fields except `id`. In the file, `start` and `until`
/// are whole milliseconds. All texts are plain text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Puzzle {
    /// The file's name without its ending.
    pub id: String,
    /// A few words.
    pub title: String,
    /// What the reader must achieve: `Make two clients write.`
    pub goal: String,
    /// Shown on request.
    pub hint: String,
    /// Shown when it is solved: what has happened to the system's user, in plain words. It fits every solution.
    pub ending: String,
    /// Shown with the same moves without the bug: what the right code does differently. A toy shows it when it is solved.
    pub lesson: String,
    /// The scene's name.
    pub scene: String,
    /// See [`Run::seed`].
    pub seed: u32,
    /// The bug that is switched on. It is empty for a toy, whose design is the mistake.
    #[serde(default)]
    pub bug: String,
    /// For a toy: another setting of its scene, in which the solution breaks nothing.
    pub cure: Option<String>,
    /// The puzzle is solved when this invariant is broken: an [`Invariant::name`].
    pub invariant: String,
    /// The moves up to `start`, which the reader cannot take back.
    #[serde(default)]
    pub before: Vec<String>,
    /// When the reader takes over.
    pub start: u64,
    /// The moves of "show me", from `start` on.
    pub solution: Vec<String>,
    /// The solution has broken the invariant by this time. The same moves without the bug are shown up to it.
    pub until: u64,
    /// The recorded run that stands in the puzzle's place: `lock/d4-bug`, below `book/src/assets/traces`. It is empty if a
    /// drawing stands there.
    #[serde(default)]
    pub recorded: String,
}

/// A run at one time.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Frame {
    /// The run so far. The page sends it back with its next question.
    pub run: Run,
    /// The run, with its later moves, and this time, as text that needs no escaping in an address.
    /// It begins with its version.
    pub link: String,
    /// The time of this frame.
    pub now: u64,
    /// The time at which the scene ends.
    pub end: u64,
    /// In the scene's order.
    pub nodes: Vec<NodeSeen>,
    /// The messages under way, and those that were just lost, oldest first.
    pub messages: Vec<Message>,
    /// The pairs of nodes whose link is cut, the smaller id first.
    pub cuts: Vec<(u32, u32)>,
    /// The newest requests of clients, oldest first.
    pub calls: Vec<CallSeen>,
    /// The invariants that are checked after every event.
    pub invariants: Vec<Invariant>,
    /// Set if an invariant is broken. The run ends there, and nothing is offered.
    pub broken: Option<Broken>,
    /// The newest events, oldest first.
    pub events: Vec<Happened>,
    /// The moves up to now that were not possible at their time, as can happen without the bug.
    pub skipped: Vec<String>,
    /// True only in the answer to [`Question::Open`], if the link's moves gave another run when it was shared.
    pub changed: bool,
}

/// Something that the reader can do now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Offer {
    /// For [`Question::Act`]. Its first word is its kind.
    pub action: String,
    /// The text of its button: `Crash`.
    pub label: String,
}

/// A node.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NodeSeen {
    /// Its address.
    pub id: u32,
    /// `client A`.
    pub name: String,
    /// `server`, `session`, `storage`.
    pub role: String,
    /// `up`, `down`, `paused`, or `syncing` while it waits for its stalled disk.
    pub state: &'static str,
    /// Its `View`. A node that is down or syncing has the last one that it showed.
    pub view: Value,
    /// What its own clock shows. The times in a view are on this clock, which restarts with the node.
    pub clock: u64,
    /// The stretches of time that it shows, such as leases.
    pub bands: Vec<Band>,
    /// Its pending timers.
    pub timers: Vec<TimerSeen>,
    /// Its faults, then its requests.
    pub offers: Vec<Offer>,
}

/// A pending timer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TimerSeen {
    /// What traces call it.
    pub text: String,
    /// When it was set.
    pub set: u64,
    /// When it fires.
    pub due: u64,
}

/// A message.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Message {
    /// Unique in the run, and the same as in its trace.
    pub id: u64,
    /// The sender.
    pub from: u32,
    /// The receiver.
    pub to: u32,
    /// What traces call it.
    pub text: String,
    /// `request`, `reply`, `refusal` or `gossip`.
    pub class: Class,
    /// True for a heartbeat or a similar message.
    pub dull: bool,
    /// `flying`, `held`, `waiting` at a paused receiver, or `lost`.
    pub state: &'static str,
    /// When it left. After a release, this is later by the time for which it was held.
    pub sent: u64,
    /// When it arrives, or would have arrived. It has come `(now - sent) / (arrives - sent)` of its way.
    pub arrives: u64,
    /// When it was held or lost. From then on it stands still. On a cut link it comes half of its way, so this can be ahead.
    pub stopped: Option<u64>,
    /// What the network can do to it.
    pub offers: Vec<Offer>,
}

/// A client's request with its newest answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct CallSeen {
    /// Unique in the run.
    pub id: u64,
    /// The node that was asked.
    pub node: u32,
    /// The request in words.
    pub text: String,
    /// True if a move has sent it, false if one of the scene's own clients has.
    pub by_reader: bool,
    /// When it was sent.
    pub asked: u64,
    /// The answer in words.
    pub answer: Option<String>,
    /// When the answer came.
    pub answered: Option<u64>,
    /// True if no answer will come, because the node crashed or the client gave up.
    pub gone: bool,
}

/// An invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Invariant {
    /// Its label and name: `D-I2 Fencing`.
    pub name: String,
    /// What it demands, in one sentence.
    pub words: String,
    /// True for the one in [`Frame::broken`].
    pub broken: bool,
}

/// A broken invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Broken {
    /// Its [`Invariant::name`].
    pub invariant: String,
    /// One sentence of what was seen.
    pub message: String,
    /// The nodes that the sentence names.
    pub nodes: Vec<u32>,
    /// The event that broke it, as a sentence.
    pub event: String,
}

/// An event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Happened {
    /// Its position among all events of the run.
    pub index: usize,
    /// Its time.
    pub t: u64,
    /// Its kind, as in a trace.
    pub kind: Kind,
    /// Where it happened.
    pub node: u32,
    /// True if it only concerns a dull message.
    pub dull: bool,
    /// The sentence that the recorded player has for it.
    pub text: String,
}
