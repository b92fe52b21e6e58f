//! Compiles a lab: how cargo is started, where it builds, and what it reports.

pub mod cargo;
pub mod crates;
pub mod diagnostics;
pub mod independent;
pub mod linker;
pub mod own_traits;
pub mod paths;
pub mod rustc_wrapper;

// The front door builds in the same folder, by the same rules.
pub use lab::{build_folder, freshness};
