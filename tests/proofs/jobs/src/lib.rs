//! `cargo jobs` runs the checks that `tests/proofs/jobs.toml` declares. `tests/docs/proofs.md` is its manual.
//!
//! [`table`] reads the jobs. [`changes`] says which jobs are about a change, and [`gate`] fills the
//! changed files into their steps. [`schedule`] starts jobs side by side, and [`run`] runs one, unless
//! it has already [passed](passes) at this commit or the [`machine`] lacks a program for it.

pub mod changes;
pub mod gate;
pub mod git;
pub mod machine;
mod packages;
pub mod passes;
pub mod run;
pub mod schedule;
pub mod table;

// The manifest says why we depend on it.
use same_features as _;
