//! A test suite for a replicated job board: a checker, a workload and a choice of faults.

pub mod checker;
pub mod claims;
pub mod faults;
mod given;
pub mod workload;

pub use given::*;
