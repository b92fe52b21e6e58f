//! The files that the simulator writes and the tools read.
//!
//! A run's trace is in [`format`](mod@format), with its typed [`facts`], and a test's report is in
//! [`protocol`]. The other modules keep the simulator's and the debugger's wording the same.
//!
//! This is a crate of its own so that the tools can compile while the simulator does.

pub mod duration;
mod event;
pub mod facts;
mod faults;
mod file;
pub mod format;
pub mod links;
pub mod parts;
pub mod protocol;
pub mod renamed;

pub use file::TraceError;
