//! Checks that the files generated from `lab.toml` and the reference's `Cargo.toml` are up to date:
//! the manifests, the lists of stages, the READMEs and the book's table of contents.

use crate::output::report;
use lab_base::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::generated::{self, contents, lock_file};
use lab_core::workbook::manifest::Lab;

/// Runs `cargo lab check generated`.
pub fn check_all(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    let mut ok = true;
    for lab in &workbook.labs {
        ok &= check(workbook, lab, write)?;
    }
    Ok(ok)
}

/// Checks one lab's generated files. With `write`, regenerates the stale ones and passes.
pub fn check(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let root = &workbook.root;
    let name = &lab.name;
    let mut files = generated::for_lab(workbook, lab)?;
    files.push(contents::generate(workbook)?);
    files.retain(|file| !generated::is_current(root, file));
    if write {
        for file in &files {
            generated::write(root, file)?;
        }
    }

    let mut stale: Vec<String> = files.into_iter().map(|(path, _)| path).collect();
    if lock_file::is_missing(workbook, name) {
        stale.push(format!("labs/{name}/Cargo.lock"));
        if write {
            lock_file::write(workbook, name)?;
        }
    }

    let paths = stale.join(", ");
    let message = match (stale.is_empty(), write) {
        (true, _) => format!("{name}: manifests, README and contents match lab.toml"),
        (false, true) => format!("{name}: wrote {paths}"),
        (false, false) => format!(
            "{name}: out of date: {paths}. Edit lab.toml or solutions/{name}/Cargo.toml instead, \
             and run `cargo lab check generated --write`"
        ),
    };
    Ok(report(stale.is_empty() || write, "generated", &message))
}
