//! What one run looked like: a record that the simulator writes, the book's player draws, and the debugger explains.
//!
//! The simulator fills a [`Trace`]; [`Trace::to_json`] is its file. The list under a figure of the book and the player's caption
//! both come from [`Narrator`], so that they cannot disagree. `figure` turns a trace into the list that a page includes.
//!
//! A [detailed](crate::Scenario::detailed) trace is for `cargo lab replay`. It has every event, each with a [`Detail`], and
//! `tests/tools/debugger` chooses what a learner reads of it. What a program must know beyond the events is in the [`Facts`].

pub(crate) mod duration;
mod facts;
pub(crate) mod fields;
mod figure;
mod file;
mod format;
#[expect(dead_code, reason = "the debugger uses the rest")]
pub(crate) mod links;
mod narrate;
mod parts;
mod text;

pub use facts::{Contrast, Damage, EventId, Facts, FaultImpact, HeldCall, Truncation};
pub use fields::Fields;
pub use figure::{escape, figure};
pub use file::TraceError;
pub use format::{
    Band, Change, Class, Detail, Event, Fault, Kind, Lane, Offer, Replay, Splice, Trace, VERSION,
    Violation,
};
pub(crate) use narrate::notes;
pub use narrate::{Narrator, ViewChange, clock_text, in_words, value_text};
#[expect(deprecated)]
pub use text::text;

/// What a fault's text calls a message without a label. A lab that labels its messages after the run replaces these words.
pub const UNLABELLED_MESSAGE: &str = "a message";

/// A place in the code as [`Detail::at`] has it.
pub fn line_of(location: &std::panic::Location<'_>) -> String {
    crate::panics::normalize_location(format!("{}:{}", location.file(), location.line()))
}

#[cfg(test)]
mod tests;
