//! Explains a failed run. `cargo lab replay` prints the explanation, and the replay page draws it.
//!
//! The simulator records a trace, and this crate is a pure function of that trace:
//!
//! | phase | files |
//! |---|---|
//! | read a [`TraceFile`] | `trace_file.rs`, `change.rs`, `outline.rs` |
//! | group its events into the steps of a [`Run`] | `run.rs` |
//! | work out what the failure is about, such as trip 2082 | `subject.rs`, `focus.rs` |
//! | describe a step, or a node's state | `describe.rs`, `state.rs`, `prior_state.rs`, `task.rs` |
//! | guess which steps explain the failure | `look.rs`, which says how to add a rule |
//! | list the best four in the [`Opening`], and pick more to replay | `opening.rs`, `choose.rs` |
//! | assemble the [`Story`] | `diagram.rs`, `chart.rs`, `story.rs` |
//! | format it for a terminal | `text.rs` |
//!
//! No phase imports from a later one, and they all share the text helpers in `words.rs`. Throughout
//! the crate, a `step` is an index that counts from 0. A step's `number` counts from 1, and is what
//! a reader sees.
//!
//! A learner's first test result has to wait for this crate and for the simulator. We only depend on
//! `sim-trace`, so that the two compile at the same time.
//!
//! # The wording that we depend on
//!
//! The debugger has no code for any particular lab. It reads what the simulator did from typed
//! fields and from [`Facts`], so the entries in a trace's list of faults can be reworded.
//! But it does parse the text below, and rewording that can change a report without any error.
//!
//! **A violation's message:**
//!
//! - numbers, quoted strings and IDs like `c3#1`, each with the word before it. A leading
//!   `trip 2082` is taken as the key that the failure is about (`subject.rs`);
//! - `NODE at 703.239 ms`, which identifies a step (`look/violation.rs`);
//! - the words `ms` and `s`, which mean that timing matters (`run/violation.rs`);
//! - the nodes' addresses (`look/case.rs`) and names (`text.rs`);
//! - words that are also map keys (`look/named_key.rs`), and quoted file names (`look/restart.rs`);
//! - hyphenated IDs like `ann-1`, and words from a service's keys (`look/tasks.rs`, `task.rs`).
//!
//! **An invariant's name:** prefixes like `D-I2` and `the kit: ` ([`name_of`]), the suffix
//! `no panic` (also in `opening/sentence.rs`), and the names `determinism` and `independent clones`
//! (`opening.rs`).
//!
//! **The `Debug` text of nodes, messages and operations:**
//!
//! - the syntax of `derive(Debug)`, including `Some`, `None` and capitalized variants;
//! - `n3` for an address, and the suffix `(own clock)` for a `LocalTime` (`words.rs`);
//! - `call#8` for an `OpId`, paths like `trips[7].legs[2..]`, and the path `…` for omitted changes
//!   (`change.rs`);
//! - fields named `term`, `current_term`, `epoch`, `view` or `number`, or ending in `request`, and
//!   numbers written as `t3` or `#3` (`prior_state.rs`);
//! - the wrappers `Peer`, `Msg` and `Message` (`words/terse.rs`), and `PhantomData` (`state.rs`).
//!
//! **Labels:**
//!
//! - the leading variant or the first two words, after any `if …` clause, which give a message's
//!   kind (`Run::label_kind`);
//! - separators such as ` · ` and ` + `, where a label can be shortened (`words/terse.rs`);
//! - `VERB KEY … (TASK)` for a call from async code (`task.rs`);
//! - the values in notes, printed lines, and the text of a crash, a pause or a loss, which count as
//!   mentions (`subject/content.rs`).
//!
//! **Source paths:** if a trace has no [`outline`], then `given`, `given.rs`, `tests/graded` and
//! `solutions/LAB` mark provided code (`run/authors.rs`). A location is shown from `src/` on
//! (`words.rs`).

mod change;
mod chart;
mod choose;
mod describe;
mod diagram;
mod focus;
mod look;
mod opening;
pub mod outline;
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
mod words;

pub use chart::{Chart, Series};
pub use describe::{Description, Line};
pub use diagram::{Arrow, Diagram, Stop};
pub use opening::{ListedFault, Opening, Pointer};
pub use run::{Run, name_of};
pub use sim_trace::TraceError;
pub use sim_trace::facts::{self, Facts};
pub use sim_trace::format::{self, Trace};
pub use state::{Field, NodeState, Status, states};
pub use story::{Parting, Row, Selection, Story, Verdict};
pub use text::{states_text, step_text};
pub use trace_file::TraceFile;
