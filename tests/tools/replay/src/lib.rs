//! The replay page. `lab_debugger` tells a run, `page.rs` answers the page's questions, and `page/replay.js` draws the story.
//!
//! The book's server shows it for the labs. With the feature `own-system`, `own_system.rs` shows it for any crate whose tests use `sim`.

#![allow(missing_docs)] // Only the workbook's own tools use this crate's items.

pub mod http;
#[cfg(feature = "own-system")]
pub mod own_system;
pub mod page;
#[path = "../../lab/src/stamp.rs"]
pub mod stamp;

pub use lab_debugger::Trace;
