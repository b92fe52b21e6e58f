//! Compiles a lab's tests with cargo, and interprets what the compiler reports.
//!
//! [`cargo::build_tests`] is the entry point. It runs the compiler through [`rustc_wrapper`], which
//! enforces our limits. To build a reference solution with bugs in it, see [`scratch`] and
//! [`schemata`].

pub mod cargo;
pub mod crates;
pub mod diagnostics;
pub mod independent;
pub mod linker;
pub mod own_traits;
pub mod paths;
pub mod rustc_wrapper;

// The `lab` package builds in the same directory, so both have to follow the same rules.
pub use lab::{build_folder, freshness};
