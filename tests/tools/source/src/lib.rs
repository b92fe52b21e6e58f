//! Reads the workbook's files and the Rust in them, without compiling anything.
//!
//! [`contents`] says which files make up a workbook, [`skeleton`] derives a lab's starter code from
//! its solution, and [`bundle`] combines the two into a fresh workbook. This crate is separate from
//! `lab-core` so that an installed `lab` can do that without the test runner's dependencies.

// Only the workbook's own tools use this library.
#![allow(missing_docs)]

pub mod bundle;
pub mod contents;
pub mod file_list;
pub mod markers;
pub mod modules;
pub mod route;
pub mod rust_text;
pub mod skeleton;
