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
use lab_base::build_folder::PROFILE;
use lab_base::error::Error;
use lab_core::build::workspace::Workspace;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::tables::{make_paths_absolute, read_table, table};
use lab_source::skeleton::Sources;
use std::path::Path;
use toml::{Table, Value, toml};

/// Returns the name of the program's package and binary.
pub fn program_name(program: Program) -> String {
    format!("{}-live", program.name())
}

/// Returns the workspace that has `programs`.
pub fn for_programs(workbook: &Workbook, programs: &[Program]) -> Result<Workspace, Error> {
    let mut workspace = empty(workbook)?;
    for program in programs {
        match program {
            Program::Reference(lab) => add_lab(workbook, lab, &mut workspace)?,
            Program::Toys => add_toys(workbook, &mut workspace)?,
        }
    }
    Ok(workspace)
}

/// Returns a workspace that has the diagrams' compiler settings, but no packages yet.
pub fn empty(workbook: &Workbook) -> Result<Workspace, Error> {
    let mut workspace = Workspace::new(&workbook.root)?;

    // Keep the `runner` profile's settings for the simulator's crates, so that the native programs
    // can reuse what was compiled for the book.
    let mut packages = table(&table(&workspace.profiles, PROFILE), "package");
    packages.retain(|name, settings| name != "*" && settings.get("debug").is_none());

    // A run must be the same on both platforms, so both check for overflows, and neither has debug
    // assertions.
    workspace.profiles = toml! {
        [dev]
        opt-level = 1
        lto = "off"
        debug = false
        debug-assertions = false
        overflow-checks = true
        incremental = false

        [runner]
        inherits = "dev"
        package = packages
    };
    Ok(workspace)
}

/// Returns a `[lints]` table that keeps cargo from warning about a manifest's unused dependencies.
fn allow_unused_entries() -> Table {
    toml! {
        [cargo]
        unused_dependencies = "allow"
    }
}

fn add_lab(workbook: &Workbook, lab: &Lab, workspace: &mut Workspace) -> Result<(), Error> {
    let (woven, about) = about::read(workbook, lab)?;
    let solution = workbook.solution_folder(&lab.name);
    let (library, mut dependencies) = read_library(lab, &solution)?;
    let name = format!("{}-woven", lab.name);
    let mut reference = package_manifest(&name, &library, dependencies.clone());
    // A bug may leave a variable or a dependency unused.
    let mut lints = allow_unused_entries();
    lints.extend(toml! { rust.warnings = "allow" });
    reference.insert("lints".into(), lints.into());
    let dir = format!("{}/woven", lab.name);
    workspace.add_package(&dir, reference);
    workspace.add_sources(&dir, woven, &[]);

    dependencies.extend(scene_dependencies(workbook));
    dependencies.insert(name, toml! { path = "../woven" }.into());
    let scenes = workbook.graded_folder(&lab.name).join("live.rs");
    let plant = format!("{library}::planted::set");
    add_program(
        Program::Reference(lab),
        &scenes,
        dependencies,
        &about,
        &plant,
        workspace,
    );
    Ok(())
}

/// Returns the library name and the non-optional dependencies of the package in `dir`.
pub fn read_library(lab: &Lab, dir: &Path) -> Result<(String, Table), Error> {
    let manifest = read_table(&dir.join("Cargo.toml"))?;
    let library = table(&manifest, "lib").remove("name");
    let library = library
        .as_ref()
        .and_then(Value::as_str)
        .unwrap_or(&lab.name);

    let mut dependencies = table(&manifest, "dependencies");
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

fn add_toys(workbook: &Workbook, workspace: &mut Workspace) -> Result<(), Error> {
    let toys = workbook.root.join(TOYS);
    let mut dependencies = table(&read_table(&toys.join("Cargo.toml"))?, "dependencies");
    make_paths_absolute(&mut dependencies, &toys);
    let scenes = toys.join("src/lib.rs");
    let about = about::read_toys(&toys)?;
    // There are no bugs to switch on, so `drop` serves as a function that does nothing.
    add_program(
        Program::Toys,
        &scenes,
        dependencies,
        &about,
        "drop",
        workspace,
    );
    Ok(())
}

/// Adds the package `program`. `scenes` is the root file of its library, and `plant` is the path
/// of the function that switches a bug on.
fn add_program(
    program: Program,
    scenes: &Path,
    dependencies: Table,
    about: &serde_json::Value,
    plant: &str,
    workspace: &mut Workspace,
) {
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
    let dir = format!("{}/program", program.name());
    workspace.add_package(&dir, manifest);
    workspace.add_sources(&dir, sources, &[]);
}

/// Returns a minimal manifest for a member of a generated workspace.
pub fn package_manifest(name: &str, library: &str, dependencies: Table) -> Table {
    toml! {
        package = { name = name, version = "0.0.0", edition = { workspace = true } }
        lib = { name = library }
        dependencies = dependencies
        lints = (allow_unused_entries())
    }
}
