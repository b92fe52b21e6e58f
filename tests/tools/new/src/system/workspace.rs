//! Creates a new crate without breaking a cargo workspace that surrounds it.
//!
//! Cargo's rules for membership are intricate, so instead of reimplementing them, we write the
//! crate and ask cargo whether the enclosing manifests still load.

use crate::workbook;
use lab_base::error::Error;
use lab_base::{cargo, portable, root};
use lab_source::contents::Files;
use std::fs;
use std::path::{self, Path, PathBuf};

/// We append these two tables if the crate is its own workspace. Cargo ignores a member's profiles.
const PROFILE: &str = r#"
[profile.dev]
# These settings make the simulator several times faster.
opt-level = 1
lto = "off"
debug = "line-tables-only"
"#;
const WORKSPACE: &str = "\n[workspace]\nexclude = [\"vendor\"]\n";

/// Cargo's reason for failing to load the manifest in the directory `root`.
#[derive(PartialEq)]
struct LoadError {
    root: PathBuf,
    reason: String,
}

/// Creates the crate in `dir`, and returns a note for the user if there's anything to know.
///
/// The crate becomes a separate workspace if possible, and otherwise a member of the enclosing one.
/// If neither works, it's removed again.
pub fn create(dir: &Path, files: &Files) -> Result<Option<String>, Error> {
    let (existing, relative) = split_at_existing(dir)?;
    let error_before = first_load_error(&existing);
    workbook::create(dir, files, |_| ())?;
    let manifest = dir.join("Cargo.toml");
    let try_with = |tables: &str| {
        let text = [&files["Cargo.toml"].bytes, tables.as_bytes()].concat();
        fs::write(&manifest, text).map_err(Error::file("write", &manifest))?;
        Ok(first_load_error(&existing))
    };

    let Some(mut error) = try_with(&format!("{PROFILE}{WORKSPACE}"))? else {
        return Ok(None);
    };

    let outer_manifest = error.root.join("Cargo.toml").display().to_string();
    // A glob in `members` can also match a parent directory that we created for the crate.
    let created = existing.join(relative.iter().next().unwrap_or_default());
    let excluded = portable::slashed(created.trim_prefix(&error.root));
    let exclude =
        format!("add \"{excluded}\" to the `exclude` list under `[workspace]` in {outer_manifest}");
    if error_before.as_ref() == Some(&error) {
        return Ok(Some(format!(
            "Cargo couldn't load {outer_manifest}, even without the new crate. If its `members` \
             match the crate, {exclude}.\n"
        )));
    }

    // Never join a workbook, because that would add the crate's dependencies to its lock file.
    let advice = if root::is_workbook(&error.root) {
        "Choose a directory next to the workbook, such as ../my-system".to_string()
    } else if let Some(as_member) = try_with("")? {
        error = as_member;
        format!(
            "Choose another directory, or {exclude}, make sure that `members` doesn't list it, and \
             run this command again"
        )
    } else {
        return Ok(Some(format!(
            "The crate is a member of a workspace, so it shares that workspace's lock file and \
             profiles. For faster tests, add this to {outer_manifest}:\n{PROFILE}"
        )));
    };

    remove(&existing, &relative)?;
    Err(Error::Usage(format!(
        "the crate wasn't created, because it would break the workspace around it. {advice}.\n\
         Cargo says: {}",
        error.reason
    )))
}

/// Splits `dir` into the canonical path of its nearest existing ancestor, and the rest.
fn split_at_existing(dir: &Path) -> Result<(PathBuf, PathBuf), Error> {
    let absolute = path::absolute(dir).map_err(Error::file("create", dir))?;
    let existing = absolute
        .ancestors()
        .skip(1)
        .find(|ancestor| ancestor.is_dir())
        .unwrap_or(&absolute);
    let relative = absolute.iter().skip(existing.iter().count()).collect();
    let real = portable::canonicalize(existing).map_err(Error::file("open", existing))?;
    Ok((real, relative))
}

/// Removes the crate, and the parent directories that we created for it.
fn remove(existing: &Path, relative: &Path) -> Result<(), Error> {
    let dir = existing.join(relative);
    fs::remove_dir_all(&dir).map_err(Error::file("remove", &dir))?;
    for parent in dir.ancestors().skip(1).take_while(|path| *path != existing) {
        fs::remove_dir(parent).map_err(Error::file("remove", parent))?;
    }
    Ok(())
}

/// Asks cargo to load each manifest in `dir` and its ancestors, outermost first. This doesn't use
/// the network or write a lock file.
fn first_load_error(dir: &Path) -> Option<LoadError> {
    let roots: Vec<&Path> = dir
        .ancestors()
        .filter(|ancestor| ancestor.join("Cargo.toml").is_file())
        .collect();
    roots.into_iter().rev().find_map(|root| {
        let loaded = cargo::command()
            .args(["metadata", "--no-deps", "--offline", "--format-version=1"])
            .arg("--manifest-path")
            .arg(root.join("Cargo.toml"))
            .output();
        let reason = match loaded {
            Ok(output) if output.status.success() => return None,
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().to_string(),
            Err(error) => error.to_string(),
        };
        let root = root.to_path_buf();
        Some(LoadError { root, reason })
    })
}
