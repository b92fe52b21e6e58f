//! Runs graded tests, each in its own process, and decides their verdicts.
//!
//! Start with [`testing`], which builds and runs whole stages. It runs each test through
//! [`evidence`], and [`channel`] turns the outcome into a verdict.

pub mod channel;
pub mod evidence;
pub mod guard;
pub mod launcher;
pub mod output;
pub mod process;
pub mod regressions;
pub mod sandbox;
pub mod settings;
pub mod temporary;
pub mod testing;
pub mod trace;
mod usage;
// The simulator compiles this same file.
#[path = "../../../sim/src/protocol.rs"]
pub mod protocol;
