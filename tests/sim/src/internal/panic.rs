//! Reads a panic's message. `PanicHookInfo::payload_as_str` does that from Rust 1.91 on.

use std::any::Any;

/// The message in a panic's `payload`, unless it came from `panic_any` with another type.
pub fn message(payload: &(dyn Any + Send)) -> Option<&str> {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    formatted.or_else(|| payload.downcast_ref::<&str>().copied())
}
