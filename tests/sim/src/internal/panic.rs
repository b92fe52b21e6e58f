//! A stand-in for `PanicHookInfo::payload_as_str`, which needs Rust 1.91.

use std::any::Any;

/// Returns the message in a panic's `payload`, or `None` if `panic_any` was called with something
/// other than a string.
pub fn message(payload: &(dyn Any + Send)) -> Option<&str> {
    let formatted = payload.downcast_ref::<String>().map(String::as_str);
    formatted.or_else(|| payload.downcast_ref::<&str>().copied())
}
