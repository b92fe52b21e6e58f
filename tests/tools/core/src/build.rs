//! Compiles a lab's tests with cargo, and interprets what the compiler reports.
//!
//! [`cargo::build_tests`] is the entry point. It runs the compiler through [`rustc_wrapper`], which
//! enforces our limits. To build a reference solution with bugs in it, see [`scratch`] and
//! [`schemata`].

mod built;
pub mod cargo;
pub mod crates;
pub mod diagnostics;
mod environment;
pub mod independent;
pub mod linker;
mod own_traits;
pub mod package;
pub mod paths;
mod probes;
pub mod rustc_wrapper;
pub mod schemata;
pub mod scratch;
mod substitute;

// The `lab` package builds in the same directory, so both have to follow the same rules.
pub use lab::{build_folder, freshness};
