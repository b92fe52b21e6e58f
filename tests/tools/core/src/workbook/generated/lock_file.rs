//! Generates `labs/<lab>/Cargo.lock`, which is the workbook's lock file without the crates that the
//! lab doesn't need.
//!
//! It's written for each release, and may be out of date in between. That's harmless, because
//! grading doesn't read it and cargo updates it when the manifest changes.

use crate::workbook::{Workbook, durable};
use lab_base::error::Error;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use toml::{Table, Value};

/// Returns true if the lab needs a lock file but doesn't have one.
pub fn is_missing(workbook: &Workbook, lab: &str) -> bool {
    !workbook.lab_folder(lab).join("Cargo.lock").is_file() && has_external_crates(&workbook.root)
}

/// Writes the lab's lock file. A workbook without external crates doesn't need one.
pub fn write(workbook: &Workbook, lab: &str) -> Result<(), Error> {
    if !has_external_crates(&workbook.root) {
        return Ok(());
    }

    let root_lock = workbook.root.join("Cargo.lock");
    let dir = workbook.lab_folder(lab);
    let contents = fs::read(&root_lock).map_err(Error::file("read", &root_lock))?;
    durable::replace(&dir.join("Cargo.lock"), &contents)?;
    resolve(&dir)
}

/// Has cargo adapt the lock file in `dir` to its workspace, offline and without upgrading anything.
pub fn resolve(dir: &Path) -> Result<(), Error> {
    let output = lab_base::cargo::command()
        .args(["update", "--workspace", "--offline", "--manifest-path"])
        .arg(dir.join("Cargo.toml"))
        .output()
        .map_err(Error::file("start", Path::new("cargo")))?;
    if output.status.success() {
        Ok(())
    } else {
        Err(Error::Environment(format!(
            "cargo cannot write {}: {}",
            dir.join("Cargo.lock").display(),
            String::from_utf8_lossy(&output.stderr).trim()
        )))
    }
}

fn has_external_crates(dir: &Path) -> bool {
    packages(dir)
        .iter()
        .any(|package| package.get("source").is_some())
}

/// Returns the names of the packages in the lock file in `dir`.
pub fn names(dir: &Path) -> BTreeSet<String> {
    let name = |package: &Value| Some(package.get("name")?.as_str()?.to_string());
    packages(dir).iter().filter_map(name).collect()
}

/// Returns the `[[package]]` entries, or nothing if the lock file is missing or invalid.
fn packages(dir: &Path) -> Vec<Value> {
    let text = fs::read_to_string(dir.join("Cargo.lock")).unwrap_or_default();
    let lock: Table = text.parse().unwrap_or_default();
    lock.get("package")
        .and_then(Value::as_array)
        .cloned()
        .unwrap_or_default()
}

/// Copies the workbook's lock file to `workspace` if it's newer, so that both use the same crate
/// versions. Cargo drops the entries that the workspace doesn't need.
pub(crate) fn copy_lock(root: &Path, workspace: &Path) -> Result<(), Error> {
    let from = root.join("Cargo.lock");
    let to = workspace.join("Cargo.lock");
    let is_newer = |a: &Path, b: &Path| {
        let time = |path: &Path| fs::metadata(path).and_then(|file| file.modified()).ok();
        time(a) > time(b)
    };
    if from.is_file() && is_newer(&from, &to) {
        fs::copy(&from, &to).map_err(Error::file("copy", &from))?;
    }
    Ok(())
}
