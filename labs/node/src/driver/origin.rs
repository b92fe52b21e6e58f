//! [`Origin`]: the line of code that has asked for an effect or a timer. Only the replay of a failure collects these.

use super::Env;
use crate::OpId;
use std::panic::Location;

/// What a handler has asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Deed {
    /// A message.
    Send,
    /// An answer to this operation.
    Ret(OpId),
    /// A change of a file.
    Write,
    /// A sync.
    Sync,
    /// The start or the end of a timer.
    Timer,
}

/// Where a handler has asked for something. The origins of one kind are in the order of their effects or timers.
#[derive(Clone, Debug)]
pub struct Origin {
    /// What it has asked for.
    pub deed: Deed,
    /// The call in the node's code.
    pub place: &'static Location<'static>,
    /// The value that [`crate::save`] or [`crate::append_record`] has written, in the notation of `Debug`.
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
