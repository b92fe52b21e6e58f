//! The builder: writes a cargo workspace with copies of some sources, for cargo to build.
//!
//! Saves, hunts, mutants, diagrams and grading all go through here. A copy has the same path in the
//! workspace as its original has in the workbook, so the compiler's paths are the learner's own:
//!
//! ```text
//! lab-copies/lock-lab/Cargo.toml          derived from tests/graded/lock/Cargo.toml
//! lab-copies/lock-lab/labs/lock/src/      the learner's code, with our edits
//! lab-copies/lock-lab/tests/graded/lock/  the graded tests
//! ```
//!
//! We only write a file if its contents differ. Cargo therefore sees exactly the files that changed
//! as new, even if a learner restores a backup that has an old modification time.

use crate::build::edits::{self, Edit};
use crate::source::learner_sources::{Files, to_files};
use crate::workbook::generated::manifests::inherited_dependencies;
use crate::workbook::tables::{make_paths_absolute, read_table, set, table};
use lab_base::error::Error;
use lab_source::skeleton::Sources;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, UNIX_EPOCH};
use toml::{Table, Value};
use walkdir::WalkDir;

/// The profiles' settings for individual packages, as a cargo config. In the manifest, cargo would
/// warn about each package that they name but that this workspace doesn't use.
const OVERRIDES_FILE: &str = "overrides.toml";

/// The contents of a generated workspace.
#[derive(Clone, Debug)]
pub struct Workspace {
    /// The root of the workbook.
    root: PathBuf,
    /// The workbook's `[workspace]` table, which the packages inherit from.
    inherited: Table,
    /// Starts as the workbook's `[profile]` table, so that both can use the same compiled crates.
    pub profiles: Table,
    /// Each package's manifest, by its directory. The workspace's own directory is `""`.
    manifests: BTreeMap<PathBuf, Table>,
    /// The complete contents of some directories, none of which is inside another.
    trees: BTreeMap<PathBuf, Files>,
}

impl Workspace {
    /// Starts an empty workspace for code from the workbook at `root`.
    pub fn new(root: &Path) -> Result<Workspace, Error> {
        let manifest = read_table(&root.join("Cargo.toml"))?;
        Ok(Workspace {
            root: root.into(),
            inherited: table(&manifest, "workspace"),
            profiles: table(&manifest, "profile"),
            manifests: BTreeMap::new(),
            trees: BTreeMap::new(),
        })
    }

    /// Adds a package in `dir`. Cargo tells packages apart by their name and that directory, so
    /// workspaces that share a build directory need different names for different code.
    pub fn add_package(&mut self, dir: &str, manifest: Table) {
        self.manifests.insert(dir.into(), manifest);
    }

    /// Renames the package in the workspace's own directory.
    pub fn rename_package(&mut self, name: &str) {
        let manifest = self.manifests.entry(PathBuf::new()).or_default();
        set(manifest, &["package", "name"], name);
    }

    /// Adds `sources` below `dir`, with `edits` applied.
    pub fn add_sources(&mut self, dir: &str, sources: Sources, edits: &[Edit]) {
        self.add_files(dir, to_files(&edits::apply(sources, edits)));
    }

    /// Adds `files` below `dir`, replacing any that were added with the same path.
    pub fn add_files(&mut self, dir: &str, files: Files) {
        self.trees.entry(dir.into()).or_default().extend(files);
    }

    /// Writes the workspace to `dir`, and adds the options that make `cargo` build it. The caller
    /// has to hold the build directory's lock.
    pub fn write(&self, dir: &Path, cargo: &mut Command) -> Result<(), Error> {
        let mut files = Files::new();
        for (tree, contents) in &self.trees {
            files.extend(
                contents
                    .iter()
                    .map(|(path, bytes)| (dir.join(tree).join(path), bytes.clone())),
            );
        }
        for (package, manifest) in &self.manifests {
            files.insert(
                dir.join(package).join("Cargo.toml"),
                manifest.to_string().into(),
            );
        }
        let (manifest, overrides) = self.root_manifest_and_overrides();
        files.insert(dir.join("Cargo.toml"), manifest.to_string().into());
        files.insert(dir.join(OVERRIDES_FILE), overrides.to_string().into());

        // Use the workbook's version of each crate. Cargo drops the entries that we don't need.
        let lock = self.root.join("Cargo.lock");
        if lock.is_file() {
            let bytes = fs::read(&lock).map_err(Error::file("read", &lock))?;
            files.insert(dir.join("Cargo.lock"), bytes);
        }

        for tree in self.trees.keys().map(|tree| dir.join(tree)) {
            remove_others(&tree, &files).map_err(Error::file("clean", &tree))?;
        }
        for (path, bytes) in &files {
            write_if_changed(path, bytes).map_err(Error::file("write", path))?;
        }

        cargo.arg("--manifest-path").arg(dir.join("Cargo.toml"));
        cargo.arg("--config").arg(dir.join(OVERRIDES_FILE));
        Ok(())
    }

    fn root_manifest_and_overrides(&self) -> (Table, Table) {
        let mut profiles = self.profiles.clone();
        let mut overrides = Table::new();
        for (name, profile) in &mut profiles {
            if let Some(packages) = profile
                .as_table_mut()
                .and_then(|table| table.remove("package"))
            {
                set(&mut overrides, &["profile", name, "package"], packages);
            }
        }

        let mut manifest = self
            .manifests
            .get(Path::new(""))
            .cloned()
            .unwrap_or_default();
        set(&mut manifest, &["workspace"], self.workspace_table());
        set(&mut manifest, &["profile"], profiles);
        (manifest, overrides)
    }

    /// Returns the members, and what they inherit. Cargo would warn about any other entry.
    fn workspace_table(&self) -> Table {
        let manifests = || self.manifests.values();
        let used: BTreeSet<String> = manifests().flat_map(inherited_dependencies).collect();
        let mut dependencies = table(&self.inherited, "dependencies");
        dependencies.retain(|name, _| used.contains(name));
        make_paths_absolute(&mut dependencies, &self.root);

        let mut package = table(&self.inherited, "package");
        package.retain(|field, _| {
            manifests().any(|manifest| {
                table(manifest, "package")
                    .get(field)
                    .is_some_and(Value::is_table)
            })
        });

        let members: Vec<String> = self
            .manifests
            .keys()
            .map(|dir| dir.display().to_string())
            .filter(|dir| !dir.is_empty())
            .collect();
        toml::toml! {
            resolver = "3"
            members = members
            package = package
            dependencies = dependencies
        }
    }
}

/// Deletes everything below `dir` that isn't among `files` and doesn't lead to one of them.
fn remove_others(dir: &Path, files: &Files) -> io::Result<()> {
    if !dir.exists() {
        return Ok(());
    }
    for entry in WalkDir::new(dir).contents_first(true) {
        let entry = entry?;
        let path = entry.path();
        if !entry.file_type().is_dir() {
            if !files.contains_key(path) {
                fs::remove_file(path)?;
            }
        } else if fs::read_dir(path)?.next().is_none() {
            fs::remove_dir(path)?;
        }
    }
    Ok(())
}

fn write_if_changed(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if fs::read(path).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir)?;
    }
    fs::write(path, bytes)?;

    // Some file systems round times down to one or two seconds. Cargo would then miss a file that
    // we write right after the last build started.
    let time = fs::metadata(path)?.modified()?;
    if time
        .duration_since(UNIX_EPOCH)
        .is_ok_and(|since| since.subsec_nanos() == 0)
    {
        let file = File::options().append(true).open(path)?;
        file.set_modified(time + Duration::from_secs(2))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exec::temporary::PrivateDir;

    #[test]
    fn a_copy_ends_up_with_exactly_its_files_whatever_was_there() {
        let root = PrivateDir::new().unwrap();
        fs::write(root.join("Cargo.toml"), "[workspace]").unwrap();
        let copy = root.join("copy");
        let write = |files: &[(&str, &[u8])]| {
            let mut workspace = Workspace::new(&root.join("")).unwrap();
            let files = files
                .iter()
                .map(|(path, bytes)| (path.into(), bytes.to_vec()));
            workspace.add_files("lab", files.collect());
            workspace.write(&copy, &mut Command::new("cargo")).unwrap();
        };

        // A full disk has cut the first file off in the middle of a character.
        write(&[
            ("cut.rs", b"// \xe4\xb8"),
            ("same.rs", b"a"),
            ("data/old.rs", b""),
        ]);
        let same = File::options()
            .append(true)
            .open(copy.join("lab/same.rs"))
            .unwrap();
        same.set_modified(UNIX_EPOCH).unwrap();

        write(&[
            ("cut.rs", "// 中".as_bytes()),
            ("same.rs", b"a"),
            ("data", b"now a file"),
        ]);
        assert_eq!(
            fs::read_to_string(copy.join("lab/cut.rs")).unwrap(),
            "// 中"
        );
        assert_eq!(
            fs::read_to_string(copy.join("lab/data")).unwrap(),
            "now a file"
        );
        assert_eq!(same.metadata().unwrap().modified().unwrap(), UNIX_EPOCH);
    }
}
