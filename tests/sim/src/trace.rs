//! The record of a run. The simulator writes it, the book's player draws it, and the debugger
//! explains it.
//!
//! A [`Trace`] is stored with [`Trace::to_json`], and [`figure()`] turns it into HTML for the book.
//! The list under a diagram and the player's captions both come from [`Narrator`], so they can't
//! disagree.
//!
//! `cargo lab replay` uses a [detailed](crate::Scenario::detailed) trace, which has every event
//! along with its [`Detail`]. `tests/tools/debugger` decides which of those a learner sees.
//! Anything else that tools need to know about the run is in its [`Facts`].

pub(crate) mod fields;
mod figure;
mod narrate;

pub(crate) use sim_trace::{duration, format, links, parts};

pub use fields::Fields;
pub use figure::{escape, figure};
pub use format::{
    Band, Change, Class, Detail, Event, Fault, Kind, Lane, Offer, Replay, Splice, Trace, VERSION,
    Violation,
};
pub(crate) use narrate::notes;
pub use narrate::{Narrator, ViewChange, clock_text, in_words, value_text};
pub use sim_trace::TraceError;
pub use sim_trace::facts::{Damage, EventId, Facts, FaultImpact, HeldCall, Truncation};

/// The placeholder for a message without a label in a fault's description. A lab that labels its
/// messages after the run replaces it.
pub const UNLABELLED_MESSAGE: &str = "a message";

/// Formats a source location the way [`Detail::at`] stores it.
pub fn line_of(location: &std::panic::Location<'_>) -> String {
    crate::panics::normalize_location(format!("{}:{}", location.file(), location.line()))
}

#[cfg(test)]
mod tests;
