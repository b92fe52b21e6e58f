//! What the runner's programs share: it builds a lab, runs its tests, and keeps the results.
//!
//! **Idea.** A test passes only on positive evidence. It must run to its end in its own process,
//! within its limits, and report the number of its checks over a channel that printing cannot reach
//! ([`run::channel`]). Every other outcome has a name ([`workbook::verdict`]).
//!
//! **Trade-offs.** A process per test costs milliseconds. In return, an exit, an abort or a hang
//! affects only one test. The learner's code shares a process with its test, so this guards against
//! accidents and known tricks, not against hostile native code.
//!
//! **Where to look.** [`run::testing`] builds and runs a stage. [`workbook`] reads `lab.toml` and
//! stores the progress, [`build`] starts cargo, [`run`] starts tests, [`source`] changes source
//! text, and [`report`] shows the results. [`names`] finds the lab or stage that a user has typed.
//! [`hunt`] makes a lab out of a bug, and [`short`] cuts the labs down to the short course.
//!
//! Architecture invariant: no async runtime, no syn, no dependency on a lab, because the first
//! result waits for this crate.

// Only the runner's own programs use this library.
#![allow(missing_docs)]

pub mod build;
pub mod console;
pub mod hunt;
pub mod names;
pub mod program;
pub mod report;
pub mod run;
pub mod short;
pub mod source;
pub mod workbook;
