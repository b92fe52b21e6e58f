//! Compiles a lab's tests with cargo, and interprets what the compiler reports.
//!
//! [`cargo::build_tests`] is the entry point. It never compiles a learner's files where they are.
//! Instead, [`workspace`] writes a copy with our [`edits`] into the build directory, and cargo builds
//! that like any other package. The compiler runs through [`rustc_wrapper`], which enforces our
//! limits. The tests then run from a [`pinned`] copy of each program. To build a reference solution
//! with bugs in it, see [`scratch`] and [`schemata`].

mod built;
pub mod cargo;
pub mod crates;
pub mod diagnostics;
pub mod edits;
mod environment;
pub mod independent;
pub mod lab_copy;
pub mod linker;
mod own_traits;
pub mod package;
pub mod paths;
pub mod pinned;
mod probes;
pub mod rustc_wrapper;
pub mod schemata;
pub mod scratch;
pub mod workspace;
