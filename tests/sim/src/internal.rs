//! Items that only the workbook's own crates use.
//!
//! This module is exempt from the API promise, under which a released public item is never removed
//! or renamed. Anything here may change or disappear in the next release, so don't use it in your
//! own code.
//!
//! Put new items that only our tools need here. Anywhere else in this crate, the promise covers
//! them even if they're `#[doc(hidden)]`.

pub mod panic;
pub mod seed_key;
pub mod text;
