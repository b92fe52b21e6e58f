//! Which of the packages that `cargo test` tests are built from given files.

use crate::machine::Machine;
use lab_base::error::Error;
use serde::Deserialize;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Every package is built with these files.
const SHARED: [&str; 3] = ["Cargo.toml", "Cargo.lock", ".cargo/config.toml"];

/// What `cargo metadata` prints.
#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    workspace_default_members: Vec<String>,
    workspace_root: PathBuf,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    manifest_path: PathBuf,
    dependencies: Vec<Dependency>,
}

#[derive(Deserialize)]
struct Dependency {
    name: String,
}

/// The default members that have one of the files in their folder, or depend on a package that has.
pub fn to_test(machine: &Machine, files: &[&str]) -> Result<BTreeSet<String>, Error> {
    let metadata = Metadata::read(machine)
        .map_err(|why| Error::Environment(format!("`cargo metadata` failed: {}", why.trim())))?;
    let mut open: Vec<&Package> = metadata.packages.iter().collect();
    open.retain(|package| {
        files
            .iter()
            .any(|file| SHARED.contains(file) || package.has(&metadata.workspace_root.join(file)))
    });
    let mut reached = BTreeSet::new();
    while let Some(package) = open.pop() {
        if reached.insert(&package.id) {
            open.extend(metadata.packages.iter().filter(|it| it.depends_on(package)));
        }
    }
    reached.retain(|id| metadata.workspace_default_members.contains(id));
    let tested = metadata
        .packages
        .iter()
        .filter(|it| reached.contains(&it.id));
    Ok(tested.map(|package| package.name.clone()).collect())
}

impl Metadata {
    fn read(machine: &Machine) -> Result<Metadata, String> {
        let mut cargo = machine.command("cargo");
        cargo.args(["metadata", "--no-deps", "--format-version", "1"]);
        let output = cargo.output().map_err(|error| error.to_string())?;
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into());
        }
        serde_json::from_slice(&output.stdout).map_err(|error| error.to_string())
    }
}

impl Package {
    fn has(&self, file: &Path) -> bool {
        let folder = self.manifest_path.parent();
        folder.is_some_and(|folder| file.starts_with(folder))
    }

    fn depends_on(&self, other: &Package) -> bool {
        self.dependencies.iter().any(|it| it.name == other.name)
    }
}
