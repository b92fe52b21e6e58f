//! The library behind `cargo lab`. It builds a lab, runs its tests, and stores the results. We call
//! the programs that share it *the runner*.
//!
//! A graded test only passes on positive evidence. It has to finish in its own process, stay within
//! its limits, and report its checks through a [`run::channel`] that printing can't reach. Every
//! other outcome has its own [`workbook::verdict::Verdict`].
//!
//! A process per test costs a few milliseconds, but it means that an exit, an abort or a hang only
//! affects one test. The learner's code still shares a process with its test, so this protects
//! against accidents and known tricks, not against hostile native code.
//!
//! A learner's first result has to wait for this crate to compile, so it must not depend on an
//! async runtime, on `syn`, or on a lab.
//!
//! # Layers
//!
//! Each module may only use the modules below it in this table, and a unit test checks that.
//! [`run::testing`] is a good place to start reading.
//!
//! | module | purpose |
//! |---|---|
//! | [`program`] | the shared `main` function |
//! | [`report`] | checks a learner's own tests, and formats results |
//! | [`run`] | runs tests and decides their verdicts |
//! | [`build`] | runs cargo and interprets the compiler's errors |
//! | [`exec`] | starts and supervises processes |
//! | [`names`] | finds the lab or stage that a user typed |
//! | [`short`] | cuts the labs down to the short course |
//! | [`hunt`] | turns a bug into a lab of its own |
//! | [`source`] | reads, replaces and backs up a lab's source files |
//! | [`workbook`] | the directory layout, the manifests, and the learner's progress |
//! | [`text`] | searches and patches source text |
//! | [`protocol`] | the formats that we share with the simulator |
//! | [`limits`] | limits on time, memory and output |
//! | [`console`] | portable access to the terminal |

// Only the runner's own programs use this library.
#![allow(missing_docs)]

pub mod build;
pub mod console;
pub mod exec;
pub mod hunt;
pub mod limits;
pub mod names;
pub mod program;
pub mod report;
pub mod run;
pub mod short;
pub mod source;
pub mod text;
pub mod workbook;

pub use sim_trace::protocol;

#[cfg(test)]
mod layer_tests;
