//! A scratch workspace for building modified copies of a lab's guided reference solution.
//!
//! Each lab gets one in `mutants/<lab>` under the runner's build directory, so it shares compiled
//! dependencies with the learner's code. From one bug to the next we only rewrite the files that
//! differ, and cargo only recompiles the lab's crate and its tests.

use crate::build::build_folder;
use crate::build::freshness::Part;
use crate::build::package::Package;
use crate::limits::Limits;
use crate::text::patch::Patch;
use crate::workbook::generated::lock_file::copy_lock;
use crate::workbook::tables::{make_paths_absolute, read_table, set};
use crate::workbook::{Workbook, durable};
use lab::error::Error;
use lab::route::{self, Route};
use lab::skeleton::{self, Sources};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use toml::Value;

/// One lab's scratch workspace. Call [`Scratch::write_sources`] before each build.
pub struct Scratch {
    workspace: PathBuf,
    /// The directory of the copied package.
    package_dir: PathBuf,
    build_dir: PathBuf,
    is_new: bool,
    name: String,
    lab: String,
    /// The root of the workbook.
    root: PathBuf,
    compiler_limits: Limits,
    /// The unmodified reference's directory, which the tests treat as their package's.
    solution_dir: PathBuf,
    sources: Sources,
    /// Keeps other processes out of all the scratch workspaces.
    _lock: File,
}

impl Scratch {
    /// Sets up the workspace for `lab`, with its graded tests and the learner's own tests (as the
    /// target `mine`). Blocks while another process is using a scratch workspace.
    pub fn open(workbook: &Workbook, lab: &str) -> Result<Scratch, Error> {
        let build_dir = build_folder::for_workbook(&workbook.root);
        let lock = durable::lock_for_long(&build_dir.join("mutants"))?;
        let solution = workbook.solution_folder(lab);
        let workspace = build_dir.join("mutants").join(lab);
        let scratch = Scratch {
            package_dir: workspace.join("solutions").join(lab),
            is_new: !workspace.join("Cargo.lock").is_file(),
            build_dir,
            name: format!("{lab}-solution"),
            lab: lab.to_string(),
            root: workbook.root.clone(),
            compiler_limits: workbook.lab(lab)?.compiler_limits(),
            sources: Route::Guided.select(skeleton::read_sources(&solution)?),
            solution_dir: solution.clone(),
            workspace,
            _lock: lock,
        };

        let dir = &scratch.package_dir;
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        let root_manifest = workspace_manifest(&workbook.root, lab)?;
        write_if_changed(&scratch.workspace.join("Cargo.toml"), &root_manifest)?;
        let own_tests = workbook.lab_folder(lab).join("tests/mine.rs");
        let manifest = package_manifest(&solution, &workbook.graded_folder(lab), &own_tests)?;
        write_if_changed(&scratch.package_dir.join("Cargo.toml"), &manifest)?;
        copy_lock(&workbook.root, &scratch.workspace)?;
        Ok(scratch)
    }

    /// Returns true if this will be the first build, which takes minutes on a busy machine.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    pub fn reference(&self) -> &Sources {
        &self.sources
    }

    /// Overlays `files` on the reference, so that another solution takes its place.
    pub fn with_files(mut self, files: Sources) -> Scratch {
        self.sources = route::overlay(&self.sources, files);
        self
    }

    /// Returns the reference with `patch` applied, or the reason why it doesn't apply.
    pub fn patched(&self, patch: &Patch) -> Result<Sources, String> {
        let mut sources = self.sources.clone();
        patch.apply(&mut sources).map(|()| sources)
    }

    /// Returns a directory for programs that the next build must not overwrite.
    pub fn programs_dir(&self) -> PathBuf {
        self.workspace.join("kept")
    }

    /// Writes `sources` to the workspace, and returns the package to build.
    pub fn write_sources(&self, sources: &Sources) -> Result<Package, Error> {
        skeleton::lay(&self.package_dir, sources)?;
        Ok(Package {
            name: self.name.clone(),
            root: self.root.clone(),
            compiler_limits: self.compiler_limits,
            dir: self.solution_dir.clone(),
            workspace: self.workspace.join("Cargo.toml"),
            build_dir: Some(self.build_dir.clone()),
            parts: Part::for_lab(&self.root, &self.lab, &self.name, &self.package_dir),
            single_program: true,
            quiet: true,
            planted: None,
            features: BTreeMap::new(),
            independent: Vec::new(),
            settings: Vec::new(),
        })
    }
}

/// Writes the file, unless it already has this content.
pub fn write_if_changed(path: &Path, text: &str) -> Result<(), Error> {
    if fs::read(path).is_ok_and(|old| old == text.as_bytes()) {
        return Ok(());
    }
    fs::write(path, text).map_err(Error::file("write", path))
}

/// Adapts the workbook's root manifest so that the copy is its only member.
fn workspace_manifest(root: &Path, lab: &str) -> Result<String, Error> {
    let mut table = read_table(&root.join("Cargo.toml"))?;
    if let Some(Value::Table(workspace)) = table.get_mut("workspace") {
        workspace.insert(
            "members".into(),
            Value::Array(vec![format!("solutions/{lab}").into()]),
        );
        workspace.remove("default-members");
        workspace.remove("exclude");
        make_paths_absolute(workspace, root);
    }

    // Nobody debugs a mutant, and linking takes most of its build time.
    set(&mut table, &["profile", build_folder::PROFILE, "debug"], 0);

    // A learner's code doesn't have the reference's assertions, so the tests have to catch each bug
    // without them. This also replaces `incremental = false`, because here the reference changes
    // from build to build.
    let package = format!("{lab}-solution");
    let key = ["profile", build_folder::PROFILE, "package", &package];
    set(&mut table, &key, toml::toml! { debug-assertions = false });
    Ok(table.to_string())
}

/// Adapts the solution's manifest so that it only builds the library and the tests.
fn package_manifest(solution: &Path, graded: &Path, own_tests: &Path) -> Result<String, Error> {
    let mut table = read_table(&solution.join("Cargo.toml"))?;

    // Only use the dev-dependencies of the graded tests. A learner's machine may not have any other
    // crates, or a network connection.
    if let Some(mut needed) = read_table(&graded.join("Cargo.toml"))?.remove("dev-dependencies") {
        if let Value::Table(needed) = &mut needed {
            make_paths_absolute(needed, graded);
        }
        table.insert("dev-dependencies".into(), needed);
    }

    for name in ["bin", "example", "bench"] {
        table.remove(name);
    }
    for name in ["autobins", "autoexamples", "autobenches", "autotests"] {
        set(&mut table, &["package", name], false);
    }
    for name in ["dependencies", "dev-dependencies", "build-dependencies"] {
        if let Some(Value::Table(dependencies)) = table.get_mut(name) {
            make_paths_absolute(dependencies, solution);
        }
    }

    let mut tests = match table.remove("test") {
        Some(Value::Array(tests)) => tests,
        _ => Vec::new(),
    };
    for test in &mut tests {
        if let Value::Table(test) = test {
            make_paths_absolute(test, solution);
        }
    }
    if own_tests.is_file() {
        let mut target = toml::toml! { name = "mine" };
        set(&mut target, &["path"], own_tests.display().to_string());
        tests.push(Value::Table(target));
    }
    table.insert("test".into(), Value::Array(tests));
    Ok(table.to_string())
}
