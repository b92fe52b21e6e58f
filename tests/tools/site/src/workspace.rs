//! Generates the cargo workspace for the *live programs*, which run the book's interactive
//! diagrams.
//!
//! Each lab gets two packages:
//!
//! - `LAB/woven` is the reference solution, with its bugs behind a runtime switch.
//! - `LAB/program` has the lab's scenes as its library. The puzzles go into its binary, so that
//!   editing a puzzle doesn't recompile the scenes.

use crate::about;
use crate::live_program::{Program, TOYS};
use lab::build_folder::PROFILE;
use lab::error::Error;
use lab::skeleton::{self, Sources};
use lab_core::build::scratch::write_if_changed;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::tables::{make_paths_absolute, read_table};
use std::fs;
use std::path::Path;
use std::sync::LazyLock;
use toml::{Table, Value, toml};

/// Returns the name of the program's package and binary.
pub fn program_name(program: Program) -> String {
    format!("{}-live", program.name())
}

/// Writes the workspace for `programs` into `dir`. Sources and manifests that are already up to
/// date aren't touched.
pub fn write(workbook: &Workbook, programs: &[Program], dir: &Path) -> Result<(), Error> {
    for program in programs {
        let dir = dir.join(program.name());
        match program {
            Program::Reference(lab) => write_lab(workbook, lab, &dir)?,
            Program::Toys => write_toys(workbook, &dir)?,
        }
    }

    let members: Vec<String> = programs
        .iter()
        .map(|program| format!("{}/program", program.name()))
        .collect();
    write_root(workbook, members, Table::new(), dir)
}

/// Writes a workspace's manifest and lock file. `profiles` has the compiler settings for individual
/// packages.
pub fn write_root(
    workbook: &Workbook,
    members: Vec<String>,
    mut profiles: Table,
    dir: &Path,
) -> Result<(), Error> {
    let mut root = read_table(&workbook.root.join("Cargo.toml"))?;
    let mut workspace = take_table(&mut root, "workspace");
    let mut dependencies = take_table(&mut workspace, "dependencies");
    make_paths_absolute(&mut dependencies, &workbook.root);
    let package = take_table(&mut workspace, "package");

    let mut runner = take_table(&mut take_table(&mut root, "profile"), PROFILE);
    // Copy the `runner` profile's settings for the simulator's crates, so that the native programs
    // can reuse what was compiled for the book.
    let mut simulator_profiles = take_table(&mut runner, "package");
    simulator_profiles.retain(|name, settings| name != "*" && settings.get("debug").is_none());
    profiles.extend(simulator_profiles);

    // The dependencies and the package's fields are copied wholesale, so each program uses only
    // some of them.
    let lints = allow_unused_entries();
    // A run must be the same on both platforms, so both check for overflows, and neither has debug
    // assertions.
    let manifest = toml! {
        [workspace]
        resolver = "3"
        members = members
        package = package
        dependencies = dependencies
        lints = lints

        [profile.dev]
        opt-level = 1
        lto = "off"
        debug = false
        debug-assertions = false
        overflow-checks = true
        incremental = false

        [profile.runner]
        inherits = "dev"
        package = profiles
    };
    write_if_changed(&dir.join("Cargo.toml"), &manifest.to_string())?;

    // Use the workbook's versions of all dependencies. Cargo prunes the ones that we don't need.
    let lock = workbook.root.join("Cargo.lock");
    fs::copy(&lock, dir.join("Cargo.lock")).map_err(Error::file("copy", &lock))?;
    Ok(())
}

/// Returns a `[lints]` table that keeps cargo from warning about a manifest's unused entries.
fn allow_unused_entries() -> Table {
    // Before 1.100, cargo doesn't have these lints, and warns about their table instead.
    static HAS_LINTS: LazyLock<bool> =
        LazyLock::new(|| lab::cargo::minor_version().is_some_and(|minor| minor >= 100));
    if !*HAS_LINTS {
        return Table::new();
    }
    toml! {
        [cargo]
        unused_dependencies = "allow"
        unused_workspace_dependencies = "allow"
        unused_workspace_package_fields = "allow"
    }
}

fn write_lab(workbook: &Workbook, lab: &Lab, dir: &Path) -> Result<(), Error> {
    let (woven, about) = about::read(workbook, lab)?;
    let solution = workbook.solution_folder(&lab.name);
    let (library, mut dependencies) = read_library(lab, &solution)?;
    let name = format!("{}-woven", lab.name);
    let mut reference = package_manifest(&name, &library, dependencies.clone());
    // A bug may leave a variable or a dependency unused.
    let mut lints = allow_unused_entries();
    lints.extend(toml! { rust.warnings = "allow" });
    reference.insert("lints".into(), lints.into());
    write_package(&dir.join("woven"), &reference, &woven)?;

    dependencies.extend(scene_dependencies(workbook));
    dependencies.insert(name, toml! { path = "../woven" }.into());
    let scenes = workbook.graded_folder(&lab.name).join("live.rs");
    let plant = format!("{library}::planted::set");
    write_program(
        Program::Reference(lab),
        &scenes,
        dependencies,
        &about,
        &plant,
        dir,
    )
}

/// Returns the library name and the non-optional dependencies of the package in `dir`.
pub fn read_library(lab: &Lab, dir: &Path) -> Result<(String, Table), Error> {
    let mut manifest = read_table(&dir.join("Cargo.toml"))?;
    let library = take_table(&mut manifest, "lib").remove("name");
    let library = library
        .as_ref()
        .and_then(Value::as_str)
        .unwrap_or(&lab.name);

    let mut dependencies = take_table(&mut manifest, "dependencies");
    dependencies.retain(|_, dependency| dependency.get("optional").is_none());
    make_paths_absolute(&mut dependencies, dir);
    Ok((library.to_owned(), dependencies))
}

/// Returns the crates that scenes and figures can use in addition to the lab's own dependencies.
pub fn scene_dependencies(workbook: &Workbook) -> Table {
    let live = workbook.root.join("tests/live").display().to_string();
    toml! {
        live = { path = live }
        serde_json = { workspace = true }
        sim = { workspace = true }
    }
}

fn write_toys(workbook: &Workbook, dir: &Path) -> Result<(), Error> {
    let toys = workbook.root.join(TOYS);
    let mut dependencies = take_table(&mut read_table(&toys.join("Cargo.toml"))?, "dependencies");
    make_paths_absolute(&mut dependencies, &toys);
    let scenes = toys.join("src/lib.rs");
    let about = about::read_toys(&toys)?;
    // There are no bugs to switch on, so `drop` serves as a function that does nothing.
    write_program(Program::Toys, &scenes, dependencies, &about, "drop", dir)
}

/// Writes the package `program`. `scenes` is the root file of its library, and `plant` is the path
/// of the function that switches a bug on.
fn write_program(
    program: Program,
    scenes: &Path,
    dependencies: Table,
    about: &serde_json::Value,
    plant: &str,
    dir: &Path,
) -> Result<(), Error> {
    let crate_name = format!("{}_scenes", program.name().replace('-', "_"));
    let figures = if scenes.with_file_name("figures.rs").is_file() {
        format!("{crate_name}::figures::all")
    } else {
        "Vec::new".to_owned()
    };
    let main = format!(
        "live::program!(live::Lab {{\n    about: include_str!(\"about.json\"),\n    scenes: \
         {crate_name}::scenes,\n    figures: {figures},\n    plant: {plant},\n}});\n"
    );
    let sources = Sources::from([
        ("src/main.rs".into(), main),
        ("src/about.json".into(), about.to_string()),
    ]);

    let mut manifest = package_manifest(&program_name(program), &crate_name, dependencies);
    if let Some(Value::Table(library)) = manifest.get_mut("lib") {
        library.insert("path".into(), scenes.display().to_string().into());
    }
    write_package(&dir.join("program"), &manifest, &sources)
}

/// Returns a minimal manifest for a member of a generated workspace.
pub fn package_manifest(name: &str, library: &str, dependencies: Table) -> Table {
    toml! {
        package = { name = name, version = "0.0.0", edition = { workspace = true } }
        lib = { name = library }
        dependencies = dependencies
        lints = { workspace = true }
    }
}

pub fn write_package(dir: &Path, manifest: &Table, sources: &Sources) -> Result<(), Error> {
    skeleton::lay(dir, sources)?;
    write_if_changed(&dir.join("Cargo.toml"), &manifest.to_string())
}

/// Removes and returns the table `name`, or returns an empty one if it's missing.
pub fn take_table(table: &mut Table, name: &str) -> Table {
    match table.remove(name) {
        Some(Value::Table(inner)) => inner,
        _ => Table::new(),
    }
}
