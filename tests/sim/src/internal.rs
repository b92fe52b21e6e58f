//! Items that only the workbook's own crates use.
//!
//! This module is exempt from the promise that public items stay. Anything in it may change or
//! disappear in the next release, so don't use it in your own code.

pub mod panic;
pub mod text;
