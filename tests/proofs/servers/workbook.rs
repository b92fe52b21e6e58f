//! A server only has a default data directory in a workbook, so its tests need one too.

use std::fs;
use std::path::Path;

/// Turns `dir` into a workbook, as far as a server can tell. That adds the subdirectory `tests`.
pub fn create(dir: &Path) {
    fs::create_dir_all(dir.join("tests/graded")).expect("a directory can be made");
    fs::write(dir.join("tests/graded/catalogue.toml"), "").expect("a file can be written");
}
