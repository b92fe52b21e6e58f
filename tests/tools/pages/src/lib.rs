//! Analyzes the book's Markdown, for `cargo lab check` and for making handouts. None of a learner's
//! commands need this crate, so they never wait for it to compile.

#![allow(missing_docs)] // only the workbook's programs use these items

pub mod markdown;
pub mod marks;
pub mod quotes;
