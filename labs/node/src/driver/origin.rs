//! Records which line of a node's code asked for each effect, so that a replay can show it.
//!
//! The line comes from `#[track_caller]`, so every function between the node's code and
//! [`record_origin`] needs that attribute.

use super::Env;
use crate::OpId;
use std::panic::Location;

/// The kind of action that a handler asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Deed {
    /// Sending a message.
    Send,
    /// Responding to this operation.
    Ret(OpId),
    /// Changing a file.
    Write,
    /// Syncing a file.
    Sync,
    /// Setting or canceling a timer.
    Timer,
}

/// The source location of an effect or a timer change. Origins of the same kind are recorded in the
/// order that the code asked for them. An embedded node's response has one too, even if it never
/// becomes an effect.
#[derive(Clone, Debug)]
pub struct Origin {
    /// The kind of action.
    pub deed: Deed,
    /// The call in the node's code.
    pub place: &'static Location<'static>,
    /// The value that [`crate::save()`] or [`crate::append_record`] wrote, formatted like `Debug`
    /// output.
    pub value: Option<String>,
}

#[track_caller]
pub(crate) fn record_origin(env: &mut dyn Env, deed: Deed) {
    if let Some(origins) = env.origins() {
        origins.push(Origin {
            deed,
            place: Location::caller(),
            value: None,
        });
    }
}
