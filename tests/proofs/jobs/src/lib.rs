//! `cargo jobs` runs the checks that `tests/proofs/jobs.toml` declares. `tests/proofs/docs/proofs.md` is its manual.
//!
//! [`table`] reads the jobs. [`changes`] says which jobs are about a change, and [`gate`] fills the
//! changed files into their steps. [`schedule`] starts jobs side by side, and [`run`] runs one, unless
//! [`passes`] has a pass that counts or [`machine`] lacks a program for it. A release counts the
//! passes from its [`candidate`] on, and [`history`] knows when the other jobs last passed.

pub mod candidate;
pub mod changes;
pub mod gate;
pub mod git;
pub mod history;
pub mod machine;
mod packages;
pub mod passes;
pub mod run;
pub mod schedule;
pub mod table;

// The manifest says why we depend on it.
use same_features as _;
