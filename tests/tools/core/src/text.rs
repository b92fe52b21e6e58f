//! Searches and edits source code as text. Nothing here touches the disk or needs a workbook.

pub mod diff;
pub mod edit;
pub mod function_path;
pub mod patch;
pub(crate) mod paths;
pub(crate) mod remarks;
pub mod spelling;
