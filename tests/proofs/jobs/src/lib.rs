//! `cargo jobs` runs the checks that `tests/proofs/jobs.toml` declares. `tests/proofs/docs/proofs.md` is its manual.
//!
//! [`table`] reads the jobs. [`inputs`] says which jobs a change affects. [`schedule`] starts them side by side, and [`run`] runs one
//! job, unless it has passed with the same inputs or [`machine`] lacks a program for it.

mod code;
pub mod git;
pub mod inputs;
pub mod machine;
pub mod run;
pub mod schedule;
pub mod table;
