//! Rewrites a handout's cargo manifests, so that the workspace builds without the excluded
//! packages.
//!
//! Where possible, a dependency on an excluded reference solution is redirected to the student's
//! lab. Otherwise the removal cascades. A package that requires a removed package is removed too.
//! If the dependency is optional, only the features and targets that need it are removed.

use super::{bench, profiles};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::workbook::generated::manifests::inherited_dependencies;
use lab_core::workbook::tables::read_table;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};
use toml::{Table, Value};
use toml_edit::{Array, DocumentMut, Item, value};

/// The members of the workspace.
pub struct Packages {
    /// Each member's manifest, by its directory relative to the workbook.
    manifests: BTreeMap<PathBuf, Table>,
}

const DEPENDENCIES: [&str; 3] = ["dependencies", "dev-dependencies", "build-dependencies"];
/// Each kind of target, with the key that controls whether cargo discovers it automatically.
const TARGETS: [(&str, &str); 4] = [
    ("test", "autotests"),
    ("example", "autoexamples"),
    ("bench", "autobenches"),
    ("bin", "autobins"),
];

fn members(root: &Path) -> Result<Vec<String>, Error> {
    let manifest = read_table(&root.join("Cargo.toml"))?;
    let members = manifest
        .get("workspace")
        .and_then(|workspace| workspace.get("members")?.as_array());
    Ok(members
        .into_iter()
        .flatten()
        .filter_map(Value::as_str)
        .flat_map(|member| expand_member(root, member))
        .collect())
}

/// Returns the package directories that a member such as `solutions/*` matches.
fn expand_member(root: &Path, member: &str) -> Vec<String> {
    let Some(parent) = member.strip_suffix("/*") else {
        return vec![member.to_string()];
    };
    let mut dirs: Vec<String> = fs::read_dir(root.join(parent))
        .into_iter()
        .flatten()
        .flatten()
        .filter(|entry| entry.path().join("Cargo.toml").is_file())
        .map(|entry| format!("{parent}/{}", entry.file_name().to_string_lossy()))
        .collect();
    dirs.sort();
    dirs
}

impl Packages {
    pub fn read(root: &Path) -> Result<Packages, Error> {
        let mut manifests = BTreeMap::new();
        for member in members(root)? {
            let manifest = read_table(&root.join(&member).join("Cargo.toml"))?;
            manifests.insert(PathBuf::from(member), manifest);
        }
        Ok(Packages { manifests })
    }

    pub fn dirs(&self) -> impl Iterator<Item = &PathBuf> {
        self.manifests.keys()
    }

    /// Returns the labs whose references `labs` depend on.
    pub fn references_of(&self, labs: &BTreeSet<String>) -> BTreeSet<String> {
        self.references_in(labs, "")
    }

    /// Returns the labs whose references the simulated worlds of `labs` depend on.
    pub fn references_of_worlds(&self, labs: &BTreeSet<String>) -> BTreeSet<String> {
        self.references_in(labs, "world")
    }

    /// Returns the references that `tests/graded/LAB/{package}` depends on, for each of `labs`.
    fn references_in(&self, labs: &BTreeSet<String>, package: &str) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for lab in labs {
            let dir = join_normalized(&Path::new("tests/graded").join(lab), package);
            let Some(manifest) = self.manifests.get(&dir) else {
                continue;
            };
            for path in path_dependencies(&dir, manifest) {
                if let Ok(other) = path.strip_prefix("solutions") {
                    found.insert(other.display().to_string());
                }
            }
        }
        found
    }

    /// Redirects each dependency on an excluded reference to the student's lab, which has the same
    /// library name. Skips a package that already depends on that lab, because cargo rejects
    /// duplicate dependencies.
    fn use_student_labs(&mut self, is_excluded: &dyn Fn(&Path) -> bool) {
        let names: BTreeMap<PathBuf, Value> = self
            .manifests
            .iter()
            .filter(|(dir, _)| !is_excluded(dir))
            .filter_map(|(dir, manifest)| {
                Some((dir.clone(), manifest.get("package")?.get("name")?.clone()))
            })
            .collect();

        for (dir, manifest) in &mut self.manifests {
            let existing = path_dependencies(dir, manifest);
            let replacement_for = |path: &str| {
                let reference = join_normalized(dir, path);
                let lab = Path::new("tests/graded").join(reference.strip_prefix("solutions").ok()?);
                let should_redirect =
                    is_excluded(&reference) && lab != *dir && !existing.contains(&lab);
                names.get(&lab).filter(|_| should_redirect).cloned()
            };

            for section in DEPENDENCIES {
                let dependencies = manifest.get_mut(section).and_then(Value::as_table_mut);
                for (_, dependency) in dependencies.into_iter().flatten() {
                    let path = dependency
                        .get("path")
                        .and_then(Value::as_str)
                        .unwrap_or_default()
                        .to_string();
                    if let Some(dependency) = dependency.as_table_mut()
                        && dependency.contains_key("package")
                        && let Some(package) = replacement_for(&path)
                    {
                        let path = path.replacen("solutions/", "tests/graded/", 1);
                        dependency.insert("package".into(), package);
                        dependency.insert("path".into(), path.into());
                    }
                }
            }
        }
    }

    /// Writes the manifests into the handout at `root`. `is_excluded` takes a package's directory.
    pub fn write(&mut self, root: &Path, is_excluded: &dyn Fn(&Path) -> bool) -> Result<(), Error> {
        if let Some(manifest) = self.manifests.get_mut(Path::new(bench::TABLES_PACKAGE)) {
            bench::measure_own_code(manifest, is_excluded);
        }
        self.use_student_labs(is_excluded);
        let removed = self.prune_all(is_excluded);

        for (dir, manifest) in &mut self.manifests {
            let path = root.join(dir).join("Cargo.toml");
            if removed.contains(dir) {
                // An excluded package was never copied, so the file may not exist.
                let _ = fs::remove_file(&path);
                continue;
            }
            // Drop the targets whose files are missing, such as the tests of a reference that's
            // only here for another lab.
            retain_targets(manifest, &|target| {
                let file = target.get("path").and_then(Value::as_str);
                file.is_none_or(|file| root.join(dir).join(file).is_file())
            });
            if read_table(&path)? != *manifest {
                fs::write(&path, manifest.to_string()).map_err(Error::file("write", &path))?;
            }
        }

        self.manifests.retain(|dir, _| !removed.contains(dir));
        self.write_workspace(root, &removed)
    }

    /// Prunes the manifests until no more packages drop out. Returns the directories of all removed
    /// packages.
    fn prune_all(&mut self, is_excluded: &dyn Fn(&Path) -> bool) -> BTreeSet<PathBuf> {
        let mut removed = BTreeSet::new();
        loop {
            let count_before = removed.len();
            for (dir, manifest) in &mut self.manifests {
                if is_excluded(dir) || !prune(dir, manifest, &removed) {
                    removed.insert(dir.clone());
                }
            }
            if removed.len() == count_before {
                return removed;
            }
        }
    }

    fn write_workspace(&self, root: &Path, removed: &BTreeSet<PathBuf>) -> Result<(), Error> {
        // We expand the globs, because cargo rejects one that matches a directory without a
        // manifest.
        let remaining = |member: &str| {
            let mut dirs = expand_member(root, member);
            dirs.retain(|dir| !removed.contains(Path::new(dir)));
            dirs
        };

        let path = root.join("Cargo.toml");
        let mut manifest = read_text(&path)?
            .parse()
            .map_err(|error| Error::Environment(format!("{}: {error}", path.display())))?;
        set_members(&mut manifest, &remaining);
        let used = self
            .manifests
            .values()
            .flat_map(inherited_dependencies)
            .collect();
        retain_dependencies(&mut manifest, &used);
        profiles::write_without_unused(root, manifest)
    }
}

/// Returns the directories of the packages that the package in `dir` depends on by path.
fn path_dependencies(dir: &Path, manifest: &Table) -> Vec<PathBuf> {
    DEPENDENCIES
        .iter()
        .filter_map(|section| manifest.get(*section)?.as_table())
        .flat_map(Table::values)
        .filter_map(|dependency| Some(join_normalized(dir, dependency.get("path")?.as_str()?)))
        .collect()
}

/// Joins two paths and resolves `..` without touching the disk: `a/b` and `../c` give `a/c`.
pub fn join_normalized(dir: &Path, path: &str) -> PathBuf {
    let mut joined = dir.to_path_buf();
    for part in Path::new(path).components() {
        match part {
            Component::ParentDir => {
                joined.pop();
            }
            Component::CurDir => {}
            part => joined.push(part),
        }
    }
    joined
}

/// Drops the `removed` packages from the manifest of `dir`. Returns false if the package can't do
/// without one of them, in which case the manifest may be partly edited.
fn prune(dir: &Path, manifest: &mut Table, removed: &BTreeSet<PathBuf>) -> bool {
    let mut dropped_dependencies = BTreeSet::new();
    for section in DEPENDENCIES {
        let Some(Value::Table(dependencies)) = manifest.get_mut(section) else {
            continue;
        };
        let mut to_drop = Vec::new();
        for (name, dependency) in dependencies.iter() {
            let path = dependency.get("path").and_then(Value::as_str);
            if path.is_some_and(|path| removed.contains(&join_normalized(dir, path))) {
                if dependency.get("optional").and_then(Value::as_bool) != Some(true) {
                    return false;
                }
                to_drop.push(name.clone());
            }
        }
        for name in to_drop {
            dependencies.remove(&name);
            dropped_dependencies.insert(name);
        }
    }

    if !dropped_dependencies.is_empty() {
        let features = remove_features(manifest, dropped_dependencies);
        remove_targets(manifest, &features);
    }
    true
}

/// Removes the features that need a dropped dependency, directly or not, and returns their names.
///
/// A default feature is replaced by its remaining parts instead. For example, if `all = ["a", "b"]`
/// loses `a`, then `default = ["all"]` becomes `["b"]`. Other features that enabled `all` survive,
/// and rely on the default.
fn remove_features(
    manifest: &mut Table,
    dropped_dependencies: BTreeSet<String>,
) -> BTreeSet<String> {
    let mut removed = BTreeSet::new();
    let Some(Value::Table(features)) = manifest.get_mut("features") else {
        return removed;
    };
    let defaults = features
        .get("default")
        .and_then(Value::as_array)
        .cloned()
        .unwrap_or_default();

    loop {
        let is_missing = |item: &Value| {
            // An item has the form `feature`, `dep:name`, `name/feature` or `name?/feature`.
            let item = item.as_str().unwrap_or_default();
            let name = item
                .strip_prefix("dep:")
                .unwrap_or(item)
                .split(['/', '?'])
                .next()
                .unwrap_or_default();
            removed.contains(item) || dropped_dependencies.contains(name)
        };
        let broken = features.iter().find(|(name, items)| {
            *name != "default"
                && items
                    .as_array()
                    .is_some_and(|items| items.iter().any(is_missing))
        });
        let Some(broken) = broken.map(|(name, _)| name.clone()) else {
            if let Some(Value::Array(items)) = features.get_mut("default") {
                items.retain(|item| !is_missing(item));
            }
            return removed;
        };

        if let Some(Value::Array(parts)) = features.remove(&broken) {
            replace_in_default(features, &broken, &parts);
        }
        if defaults.contains(&broken.as_str().into()) {
            for items in features
                .iter_mut()
                .filter_map(|(_, items)| items.as_array_mut())
            {
                items.retain(|item| item.as_str() != Some(&broken));
            }
        }
        removed.insert(broken);
    }
}

/// If `default` lists `feature`, replaces it with those of its `parts` that are features of this
/// package.
fn replace_in_default(features: &mut Table, feature: &str, parts: &[Value]) {
    if let Some(Value::Array(defaults)) = features.get_mut("default")
        && let Some(i) = defaults
            .iter()
            .position(|item| item.as_str() == Some(feature))
    {
        let replacements: Vec<Value> = parts
            .iter()
            .filter(|part| part.as_str().is_some_and(|part| !part.contains([':', '/'])))
            .filter(|part| !defaults.contains(part))
            .cloned()
            .collect();
        defaults.splice(i..=i, replacements);
    }
}

/// Removes the targets that require one of `features`.
fn remove_targets(manifest: &mut Table, features: &BTreeSet<String>) {
    retain_targets(manifest, &|target| {
        let required = target.get("required-features").and_then(Value::as_array);
        !required
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .any(|name| features.contains(name))
    });
}

fn retain_targets(manifest: &mut Table, is_kept: &dyn Fn(&Value) -> bool) {
    for (kind, auto_key) in TARGETS {
        let Some(Value::Array(targets)) = manifest.get_mut(kind) else {
            continue;
        };
        let count_before = targets.len();
        targets.retain(is_kept);
        let removed_any = targets.len() < count_before;
        // Otherwise cargo would discover the removed targets from their files.
        if removed_any && let Some(Value::Table(package)) = manifest.get_mut("package") {
            package.insert(auto_key.into(), Value::Boolean(false));
        }
    }
}

/// Replaces each member of the workspace with the directories that `remaining` returns for it.
fn set_members(manifest: &mut DocumentMut, remaining: &dyn Fn(&str) -> Vec<String>) {
    let workspace = &mut manifest["workspace"];
    for name in ["members", "default-members"] {
        if let Some(members) = workspace.get(name).and_then(Item::as_array) {
            let kept: Array = members
                .iter()
                .filter_map(|member| member.as_str())
                .flat_map(remaining)
                .collect();
            workspace[name] = value(kept);
        }
    }
    // The code still tests for the features that we removed, and the compiler would warn about
    // each.
    workspace["lints"]["rust"]["unexpected_cfgs"] = value("allow");
}

/// Removes the workspace's dependencies that no remaining package uses, because cargo would warn
/// about them at every command.
fn retain_dependencies(manifest: &mut DocumentMut, used: &BTreeSet<String>) {
    let dependencies = manifest["workspace"].get_mut("dependencies");
    if let Some(dependencies) = dependencies.and_then(Item::as_table_mut) {
        dependencies.retain(|name, _| used.contains(name));
    }
}

#[cfg(test)]
mod tests;
