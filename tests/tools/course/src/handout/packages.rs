//! Rewrites the manifests of a handout. A package, feature or target that needs a removed package is removed too.

use super::{bench, profiles, read_text};
use lab::error::Error;
use lab_core::source::scratch::read_table;
use lab_core::workbook::generated::manifests::inherited_dependencies;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Component, Path, PathBuf};
use toml::{Table, Value};
use toml_edit::{Array, DocumentMut, Item, value};

/// Package folder in the workbook → manifest.
pub struct Packages(BTreeMap<PathBuf, Table>);

const DEPENDENCIES: [&str; 3] = ["dependencies", "dev-dependencies", "build-dependencies"];
const TARGETS: [(&str, &str); 4] = [
    ("test", "autotests"),
    ("example", "autoexamples"),
    ("bench", "autobenches"),
    ("bin", "autobins"),
];

fn members(root: &Path) -> Result<Vec<String>, Error> {
    let table = read_table(&root.join("Cargo.toml"))?;
    let members = table
        .get("workspace")
        .and_then(|workspace| workspace.get("members"));
    let members = members.and_then(Value::as_array).into_iter().flatten();
    let members = members.filter_map(Value::as_str);
    Ok(members
        .flat_map(|member| expand_member(root, member))
        .collect())
}

/// The packages that a member such as `solutions/*` stands for.
fn expand_member(root: &Path, member: &str) -> Vec<String> {
    let Some(parent) = member.strip_suffix("/*") else {
        return vec![member.to_string()];
    };
    let entries = fs::read_dir(root.join(parent))
        .into_iter()
        .flatten()
        .flatten();
    let packages = entries.filter(|entry| entry.path().join("Cargo.toml").is_file());
    let mut dirs: Vec<String> = packages
        .map(|entry| format!("{parent}/{}", entry.file_name().to_string_lossy()))
        .collect();
    dirs.sort();
    dirs
}

impl Packages {
    pub fn read(root: &Path) -> Result<Packages, Error> {
        let mut all = BTreeMap::new();
        for member in members(root)? {
            let manifest = read_table(&root.join(&member).join("Cargo.toml"))?;
            all.insert(PathBuf::from(member), manifest);
        }
        Ok(Packages(all))
    }

    /// The labs whose reference is compiled into one of these labs.
    pub fn references_of(&self, labs: &BTreeSet<String>) -> BTreeSet<String> {
        self.references_in(labs, "")
    }

    /// The labs on whose references the simulated worlds of these labs run.
    pub fn references_of_worlds(&self, labs: &BTreeSet<String>) -> BTreeSet<String> {
        self.references_in(labs, "world")
    }

    /// `package` is a folder among the graded tests.
    fn references_in(&self, labs: &BTreeSet<String>, package: &str) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        for lab in labs {
            let dir = join_normalized(&Path::new("tests/graded").join(lab), package);
            let manifest = self.0.get(&dir);
            for path in manifest
                .into_iter()
                .flat_map(|table| path_dependencies(&dir, table))
            {
                if let Ok(other) = path.strip_prefix("solutions") {
                    found.insert(other.display().to_string());
                }
            }
        }
        found
    }

    /// Replaces each dependency on a removed reference with the student's lab, which has the same library name. A package that
    /// already depends on the lab just loses the reference, because cargo refuses the same dependency twice.
    fn use_student_labs(&mut self, gone: &dyn Fn(&Path) -> bool) {
        let labs = self.0.iter().filter(|(dir, _)| !gone(dir));
        let names: BTreeMap<PathBuf, Value> = labs
            .filter_map(|(dir, table)| {
                Some((dir.clone(), table.get("package")?.get("name")?.clone()))
            })
            .collect();
        for (dir, table) in &mut self.0 {
            let others = path_dependencies(dir, table);
            let own = |path: &str| {
                let lab = join_normalized(dir, path)
                    .strip_prefix("solutions")
                    .ok()?
                    .to_path_buf();
                let own = Path::new("tests/graded").join(&lab);
                let is_free = gone(&Path::new("solutions").join(lab))
                    && own != *dir
                    && !others.contains(&own);
                names.get(&own).filter(|_| is_free).cloned()
            };
            for name in DEPENDENCIES {
                let dependencies = table.get_mut(name).and_then(Value::as_table_mut);
                for (_, one) in dependencies.into_iter().flatten() {
                    let Some(one) = one.as_table_mut().filter(|one| one.contains_key("package"))
                    else {
                        continue;
                    };
                    let path = one
                        .get("path")
                        .and_then(Value::as_str)
                        .unwrap_or_default()
                        .to_string();
                    if let Some(package) = own(&path) {
                        one.insert("package".into(), package);
                        one.insert(
                            "path".into(),
                            path.replacen("solutions/", "tests/graded/", 1).into(),
                        );
                    }
                }
            }
        }
    }

    /// Writes the manifests into the copy at `root`, without the packages whose folder is `gone`.
    pub fn write(&mut self, root: &Path, gone: &dyn Fn(&Path) -> bool) -> Result<(), Error> {
        if let Some(manifest) = self.0.get_mut(Path::new(bench::TABLES_PACKAGE)) {
            bench::measure_own_code(manifest, gone);
        }
        self.use_student_labs(gone);
        let mut removed: BTreeSet<PathBuf> = BTreeSet::new();
        loop {
            let before = removed.len();
            for (dir, table) in &mut self.0 {
                if gone(dir) || !prune(dir, table, &removed) {
                    removed.insert(dir.clone());
                }
            }
            if removed.len() == before {
                break;
            }
        }
        for (dir, table) in &mut self.0 {
            let path = root.join(dir).join("Cargo.toml");
            if removed.contains(dir) {
                // Those that students do not get at all are not there.
                let _ = fs::remove_file(&path);
                continue;
            }
            // The graded tests of a lab whose reference is there for another lab.
            retain_targets(table, &|target| {
                let file = target.get("path").and_then(Value::as_str);
                file.is_none_or(|file| root.join(dir).join(file).is_file())
            });
            if read_table(&path)? != *table {
                fs::write(&path, table.to_string()).map_err(Error::file("write", &path))?;
            }
        }
        self.0.retain(|dir, _| !removed.contains(dir));
        // A handout has folders without a manifest, which cargo refuses behind a `*`.
        let left = |member: &str| {
            let mut dirs = expand_member(root, member);
            dirs.retain(|dir| !removed.contains(Path::new(dir)));
            dirs
        };
        let path = root.join("Cargo.toml");
        let mut manifest = read_text(&path)?
            .parse()
            .map_err(|reason| Error::Environment(format!("{}: {reason}", path.display())))?;
        set_members(&mut manifest, &left);
        let used = self.0.values().flat_map(inherited_dependencies).collect();
        retain_dependencies(&mut manifest, &used);
        profiles::write_without_unused(root, manifest)
    }
}

/// The folders of the packages that this one names.
fn path_dependencies(dir: &Path, table: &Table) -> Vec<PathBuf> {
    let tables = DEPENDENCIES
        .iter()
        .filter_map(|name| table.get(*name)?.as_table());
    let all = tables.flat_map(|table| table.values());
    all.filter_map(|one| Some(join_normalized(dir, one.get("path")?.as_str()?)))
        .collect()
}

/// `a/b` and `../c` are `a/c`.
pub fn join_normalized(dir: &Path, path: &str) -> PathBuf {
    let mut whole = dir.to_path_buf();
    for part in Path::new(path).components() {
        match part {
            Component::ParentDir => drop(whole.pop()),
            Component::CurDir => {}
            part => whole.push(part),
        }
    }
    whole
}

/// Takes the removed packages out of a manifest; returns false if the package cannot be built without them.
fn prune(dir: &Path, table: &mut Table, removed: &BTreeSet<PathBuf>) -> bool {
    let mut lost = BTreeSet::new();
    for name in DEPENDENCIES {
        let Some(Value::Table(dependencies)) = table.get_mut(name) else {
            continue;
        };
        let is_gone = |one: &Value| {
            let path = one.get("path").and_then(Value::as_str);
            path.is_some_and(|path| removed.contains(&join_normalized(dir, path)))
        };
        let gone = dependencies.iter().filter(|(_, one)| is_gone(one));
        let gone: Vec<(String, bool)> = gone
            .map(|(name, one)| {
                let optional = one.get("optional").and_then(Value::as_bool);
                (name.clone(), optional == Some(true))
            })
            .collect();
        if gone.iter().any(|(_, is_optional)| !is_optional) {
            return false;
        }
        for (name, _) in gone {
            dependencies.remove(&name);
            lost.insert(name);
        }
    }
    if !lost.is_empty() {
        let features = remove_features(table, lost);
        remove_targets(table, &features);
    }
    true
}

/// Removes the features that need a removed dependency, and returns their names. A removed default feature is replaced by its
/// remaining parts, which also stand in for it where another feature asks for it.
fn remove_features(table: &mut Table, lost: BTreeSet<String>) -> BTreeSet<String> {
    let mut removed = BTreeSet::new();
    let Some(Value::Table(features)) = table.get_mut("features") else {
        return removed;
    };
    let defaults = features.get("default").and_then(Value::as_array);
    let defaults = defaults.cloned().unwrap_or_default();
    loop {
        let needs = |item: &Value| {
            let item = item.as_str().unwrap_or_default();
            let name = item.strip_prefix("dep:").unwrap_or(item);
            let name = name.split(['/', '?']).next().unwrap_or_default();
            removed.contains(item) || lost.contains(name)
        };
        let broken = features.iter().find(|(name, items)| {
            *name != "default"
                && items
                    .as_array()
                    .is_some_and(|items| items.iter().any(needs))
        });
        let Some(broken) = broken.map(|(name, _)| name.clone()) else {
            if let Some(Value::Array(items)) = features.get_mut("default") {
                items.retain(|item| !needs(item));
            }
            return removed;
        };
        let parts = features.remove(&broken);
        if let Some(Value::Array(items)) = features.get_mut("default")
            && let Some(i) = items.iter().position(|item| item.as_str() == Some(&broken))
        {
            let parts = parts
                .as_ref()
                .and_then(Value::as_array)
                .into_iter()
                .flatten();
            let is_feature =
                |part: &&Value| part.as_str().is_some_and(|part| !part.contains([':', '/']));
            let new: Vec<Value> = parts
                .filter(is_feature)
                .filter(|part| !items.contains(part))
                .cloned()
                .collect();
            items.splice(i..=i, new);
        }
        if defaults.contains(&broken.as_str().into()) {
            let others = features.iter_mut().filter_map(|(_, it)| it.as_array_mut());
            others.for_each(|items| items.retain(|item| item.as_str() != Some(&broken)));
        }
        removed.insert(broken);
    }
}

/// Removes the targets that are built with one of these features only.
fn remove_targets(table: &mut Table, features: &BTreeSet<String>) {
    retain_targets(table, &|target| {
        let needed = target.get("required-features").and_then(Value::as_array);
        let mut needed = needed.into_iter().flatten().filter_map(Value::as_str);
        !needed.any(|name| features.contains(name))
    });
}

fn retain_targets(table: &mut Table, is_kept: &dyn Fn(&Value) -> bool) {
    for (kind, found) in TARGETS {
        let Some(Value::Array(targets)) = table.get_mut(kind) else {
            continue;
        };
        let before = targets.len();
        targets.retain(is_kept);
        let is_less = targets.len() < before;
        // Cargo would find their files again.
        if is_less && let Some(Value::Table(package)) = table.get_mut("package") {
            package.insert(found.into(), Value::Boolean(false));
        }
    }
}

/// Replaces each member of the workspace with what is `left` of it.
fn set_members(manifest: &mut DocumentMut, left: &dyn Fn(&str) -> Vec<String>) {
    let workspace = &mut manifest["workspace"];
    for name in ["members", "default-members"] {
        if let Some(members) = workspace.get(name).and_then(|it| it.as_array()) {
            let kept = Array::from_iter(members.iter().filter_map(|it| it.as_str()).flat_map(left));
            workspace[name] = value(kept);
        }
    }
    // The code still asks for features that went with a package, and the compiler would warn of each.
    workspace["lints"]["rust"]["unexpected_cfgs"] = value("allow");
}

/// Removes the workspace's dependencies that only a removed package used, because cargo would warn
/// about them at every command.
fn retain_dependencies(manifest: &mut DocumentMut, used: &BTreeSet<String>) {
    let dependencies = manifest["workspace"].get_mut("dependencies");
    if let Some(dependencies) = dependencies.and_then(Item::as_table_mut) {
        dependencies.retain(|name, _| used.contains(name));
    }
}

#[cfg(test)]
mod tests;
