//! Tells the story of a failed run. `cargo lab replay` prints it, and the replay page draws it.
//!
//! The simulator records everything and chooses nothing. This crate is a pure function of that record:
//!
//! | step | file |
//! |---|---|
//! | a [`TraceFile`] has the events and the facts | `trace_file.rs`, `event.rs`, `legacy.rs` |
//! | the events become the steps of a [`Run`]: one handler or one fault each | `run.rs` |
//! | the verdict says what the story is about: `trip 2082` | `focus.rs`, `subject.rs` |
//! | a few rules find the steps that concern it | `look.rs`, `change.rs`, `standing.rs`, `task.rs` |
//! | the best four are its [`Opening`], and further ones are chosen for the replay | `opening.rs`, `choose.rs` |
//! | each chosen step is put into words | `describe.rs`, `words.rs` |
//! | with the nodes' fields, a diagram and a chart, they are a [`Story`] | `story.rs`, `state.rs`, `diagram.rs`, `chart.rs` |
//! | the terminal's form of it | `text.rs` |
//!
//! In this crate, a `step` is an index from 0, and a step's `number` is what a reader sees, from 1.
//!
//! Architecture invariants:
//! - Nothing here knows a lab or a design. The values of a design are known only by their `Debug` text.
//! - What the simulator has done is read from typed fields and from [`Facts`], so its sentences can be reworded. Only `legacy.rs`
//!   reads sentences, in files that have no facts.
//! - A learner's first result waits for this crate. So it does not depend on the simulator, and compiles seven of its files instead.

#[path = "../../../sim/src/internal/text.rs"]
mod boundaries;
#[path = "../../../sim/src/trace/duration.rs"]
mod duration;
#[path = "../../../sim/src/trace/facts.rs"]
pub mod facts;
#[path = "../../../sim/src/trace/file.rs"]
mod file;
#[path = "../../../sim/src/trace/format.rs"]
pub mod format;
#[path = "../../../sim/src/trace/links.rs"]
mod links;
#[path = "../../../sim/src/trace/parts.rs"]
mod parts;

mod change;
mod chart;
mod choose;
mod describe;
mod diagram;
mod event;
mod focus;
mod legacy;
mod look;
mod opening;
mod prior_state;
mod run;
mod state;
mod story;
mod subject;
mod task;
#[cfg(test)]
mod tests;
mod text;
mod trace_file;
mod what_if;
mod words;

pub use chart::{Chart, Series};
pub use describe::{Description, Line};
pub use diagram::{Arrow, Diagram, Stop};
pub use facts::Facts;
pub use file::TraceError;
pub use format::Trace;
pub use opening::{ListedFault, Opening, Pointer};
pub use run::{Run, name_of};
pub use state::{Field, NodeState, Status, states};
pub use story::{Parting, Row, Selection, Story, Verdict};
pub use text::{states_text, step_text};
pub use trace_file::TraceFile;
