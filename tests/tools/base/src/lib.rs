//! The code that the launcher, `lab`, shares with the programs that it starts: errors, terminal
//! output, the build directory, and what the first screen shows.
//!
//! A learner sees nothing until this crate has compiled, so it only uses `std`. Whatever the
//! launcher doesn't need belongs in `lab-source` or `lab-core`, which may have dependencies.

// Only the workbook's own tools use this library.
#![allow(missing_docs)]

pub mod browser;
pub mod build_folder;
pub mod built_from;
pub mod cargo;
pub mod chapter;
pub mod error;
pub mod fences;
pub mod html;
pub mod machine;
pub mod notes;
pub mod portable;
pub mod position;
pub mod programs;
pub mod root;
pub mod sources;
pub mod stamp;
pub mod style;
pub mod waiting_page;
pub mod wrap;
