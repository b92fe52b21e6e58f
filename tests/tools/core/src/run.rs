//! Runs graded tests, each in its own process, and decides their verdicts.
//!
//! Start with [`testing`], which builds and runs whole stages. It runs each test through
//! [`evidence`], and [`channel`] turns the outcome into a verdict.

pub mod channel;
pub mod evidence;
mod harness;
pub mod output;
pub mod regressions;
pub mod settings;
pub mod testing;
pub mod trace;
