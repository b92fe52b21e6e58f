//! Merges the cargo manifests and lock files of two handouts, for [`crate::earlier_labs`]. A
//! *handout* is a release for students, with only some of the full workbook's packages, features
//! and dependencies.
//!
//! Where the two disagree, the new handout wins. The `path` arguments are only used in errors.

use lab_base::error::Error;
use lab_core::workbook::manifest::parse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use toml::{Table, Value};

pub const LOCK_FILE: &str = "Cargo.lock";

/// Recursively copies the keys and array items that only `old` has into `new`.
fn add_missing(new: &mut Value, old: &Value) {
    match (new, old) {
        (Value::Table(new), Value::Table(old)) => {
            for (key, value) in old {
                add_missing(new.entry(key).or_insert_with(|| value.clone()), value);
            }
        }
        (Value::Array(new), Value::Array(old)) => {
            for item in old {
                // Targets such as `[[test]]` are identified by their name, and anything else by its
                // value.
                let name = item.get("name").unwrap_or(item);
                let is_same = |other: &Value| other.get("name").unwrap_or(other) == name;
                if !new.iter().any(is_same) {
                    new.push(item.clone());
                }
            }
        }
        _ => {}
    }
}

fn to_toml(document: &Value) -> String {
    document
        .as_table()
        .map(Table::to_string)
        .unwrap_or_default()
}

/// Merges two manifests of a package, keeping the dependencies, features and targets of both.
pub fn merge_package(path: &Path, old: &str, new: &str) -> Result<String, Error> {
    let mut manifest = parse(path, new)?;
    add_missing(&mut manifest, &parse(path, old)?);
    Ok(to_toml(&manifest))
}

/// Merges two workspace manifests. From `old`, this only takes the profiles, the members that still
/// exist, and the dependencies that some member has `inherited`.
pub fn merge_workspace(
    path: &Path,
    old: &str,
    new: &str,
    member_exists: &dyn Fn(&str) -> bool,
    inherited: &BTreeSet<String>,
) -> Result<String, Error> {
    let mut old: Table = parse(path, old)?;
    old.retain(|key, _| key == "workspace" || key == "profile");
    if let Some(Value::Table(workspace)) = old.get_mut("workspace") {
        workspace.retain(|key, _| key == "members" || key == "dependencies");
        if let Some(Value::Array(members)) = workspace.get_mut("members") {
            members.retain(|member| member.as_str().is_some_and(member_exists));
        }
        if let Some(Value::Table(dependencies)) = workspace.get_mut("dependencies") {
            dependencies.retain(|name, _| inherited.contains(name));
        }
    }

    let mut manifest = parse(path, new)?;
    add_missing(&mut manifest, &Value::Table(old));
    Ok(to_toml(&manifest))
}

/// Merges two lock files, so that the kept labs stay on the same versions of their dependencies.
///
/// Cargo doesn't allow two compatible versions of a crate, such as 1.0.1 and 1.0.2, so in that case
/// we take the one from `new`.
pub fn merge_lock_file(path: &Path, old: &str, new: &str) -> Result<String, Error> {
    let mut lock: Table = parse(path, new)?;
    let mut merged = BTreeMap::new();
    for file in [&lock, &parse(path, old)?] {
        let packages = file.get("package").and_then(Value::as_array);
        add_packages(&mut merged, packages.map_or(&[], Vec::as_slice));
    }
    lock.insert(
        "package".into(),
        Value::Array(merged.into_values().collect()),
    );
    Ok(lock.to_string())
}

/// Adds one file's packages to `merged`, under their [`compatibility_key`]. A package that's
/// already there only gains dependencies.
fn add_packages(merged: &mut BTreeMap<String, Value>, packages: &[Value]) {
    // A lock file leaves out a dependency's version if it only has one. The other file may add a
    // second, so spell out the version that we chose.
    let mut ids = BTreeMap::new();
    for package in packages {
        let chosen = id(merged.get(&compatibility_key(package)).unwrap_or(package));
        ids.insert(field(package, "name").to_string(), chosen.clone());
        ids.insert(id(package), chosen);
    }

    for package in packages {
        let mut package = package.clone();
        let dependencies = package
            .get_mut("dependencies")
            .and_then(Value::as_array_mut);
        for dependency in dependencies.into_iter().flatten() {
            if let Some(id) = dependency.as_str().and_then(|name| ids.get(name)) {
                *dependency = id.clone().into();
            }
        }
        let entry = merged.entry(compatibility_key(&package));
        add_missing(entry.or_insert_with(|| package.clone()), &package);
    }
}

fn field<'a>(package: &'a Value, key: &str) -> &'a str {
    package.get(key).and_then(Value::as_str).unwrap_or_default()
}

/// Returns the name that a list of dependencies uses for `package`: `serde 1.0.2` for a downloaded
/// crate, and `node` for one of ours.
fn id(package: &Value) -> String {
    match package.get("source") {
        Some(_) => format!("{} {}", field(package, "name"), field(package, "version")),
        None => field(package, "name").to_string(),
    }
}

/// Returns what all compatible versions of `package` have in common, such as `serde 1` or
/// `rand 0.9`.
fn compatibility_key(package: &Value) -> String {
    let id = id(package);
    let Some((name, version)) = id.split_once(' ') else {
        return id;
    };
    let zeros = version.split('.').take_while(|part| *part == "0").count();
    let parts: Vec<&str> = version.split('.').take(zeros + 1).collect();
    format!("{name} {}", parts.join("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a lock file in which our package `lab` depends on each of `crates`.
    fn lock(lab: &str, crates: &[(&str, &str)]) -> String {
        let names: Vec<_> = crates.iter().map(|(name, _)| name).collect();
        let mut text = format!("[[package]]\nname = {lab:?}\ndependencies = {names:?}\n");
        for (name, version) in crates {
            text += &format!(
                "[[package]]\nname = {name:?}\nversion = {version:?}\nsource = \"registry\"\n"
            );
        }
        text
    }

    #[test]
    fn a_kept_lab_moves_to_the_new_version_of_a_crate_only_if_that_is_compatible() {
        let old = [("lz4", "0.1.5"), ("rand", "0.8.1"), ("serde", "1.0.1")];
        let new = [("rand", "0.9.0"), ("serde", "1.2.0")];
        let old = lock("kept", &old);
        let new = lock("due", &new);

        let merged =
            merge_lock_file(Path::new(LOCK_FILE), &old, &new).expect("both files are TOML");
        let merged: Table = merged.parse().expect("the result is TOML");
        let packages = merged["package"].as_array().expect("it has packages");
        assert_eq!(
            packages.iter().map(id).collect::<Vec<_>>(),
            [
                "due",
                "kept",
                "lz4 0.1.5",
                "rand 0.8.1",
                "rand 0.9.0",
                "serde 1.2.0"
            ]
        );
        assert_eq!(
            packages[1]["dependencies"],
            Value::from(vec!["lz4 0.1.5", "rand 0.8.1", "serde 1.2.0"])
        );
    }
}
