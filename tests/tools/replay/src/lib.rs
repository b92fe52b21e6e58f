//! The replay page, which lets a learner step through a failed run in a browser.
//!
//! `lab_debugger` explains the run, [`page`] serves that explanation as JSON, and `page/replay.js`
//! draws it. Two servers host the page: the book's server does so for the labs, and `own_system`
//! (behind the `own-system` feature) does so for any crate whose tests use `sim`.

#![allow(missing_docs)] // Only the workbook's own tools use this crate's items.

pub mod http;
#[cfg(feature = "own-system")]
pub mod own_system;
pub mod page;

pub use lab_debugger::Trace;
