//! Builds a lab's interactive diagrams (its scenes or its figures) against an instrumented copy of
//! the learner's code.
//!
//! The generated workspace has three packages:
//!
//! - `labs/LAB` is the copy. Its test target [`TARGET`] is the program that we run.
//! - `scenes` has the lab's scenes or figures, and depends on the copy.
//! - `calls` keeps track of the function that's running. See [`functions`].

use super::functions::{self, Function};
use crate::workspace;
use lab::build_folder;
use lab::error::Error;
use lab::skeleton::Sources;
use lab_core::build::cargo::{self, Package};
use lab_core::build::scratch::write_if_changed;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::tables::read_table;
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use toml::{Table, toml};

/// The program is a test target, so that it's built with the same limits and error messages as the
/// graded tests.
const TARGET: &str = "yours";

/// What a program can show. Figures are built separately, because scenes take longer to compile,
/// and may need types that only the reference has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Content {
    Scenes,
    Figures,
}

impl Content {
    /// Returns the name of its root file in `tests/graded/LAB`, without the extension.
    fn stem(self) -> &'static str {
        match self {
            Content::Scenes => "live",
            Content::Figures => "figures",
        }
    }
}

pub struct Program {
    pub file: PathBuf,
    functions: Vec<Function>,
}

impl Program {
    /// Looks up a function by the number that the program reported, which counts from 1.
    pub fn function(&self, number: &Value) -> Option<&Function> {
        self.functions
            .get(number.as_u64()?.checked_sub(1)? as usize)
    }
}

/// Builds the program. If the code doesn't compile, the inner result has the compiler's first
/// error.
pub fn build(
    workbook: &Workbook,
    lab: &Lab,
    content: Content,
    sources: &Sources,
) -> Result<Result<Program, String>, Error> {
    let mut functions = Vec::new();
    let mut copy = sources.clone();
    for (path, text) in &mut copy {
        if path.extension().is_some_and(|ext| ext == "rs") {
            let file = format!("labs/{}/{}", lab.name, path.display()).replace('\\', "/");
            *text = functions::instrument(&file, text, &mut functions);
        }
    }

    // `cargo lab` builds the tests in a different directory, so they never wait for this build's
    // lock.
    let build_dir = build_folder::for_book(&workbook.root);
    let dir = build_dir.join("yours").join(&lab.name).join(content.stem());
    let package = Package {
        name: write_workspace(workbook, lab, content, &copy, &dir)?,
        workspace: dir.join("Cargo.toml"),
        build_dir: Some(build_dir),
        // A changed file in the copy is always freshly written, so cargo can't miss the change.
        parts: Vec::new(),
        independent: Vec::new(),
        quiet: true,
        ..testing::package(workbook, lab, Side::Learner)
    };

    let mut built = cargo::build_tests(&package, &[TARGET.to_owned()], &AtomicBool::new(false))?;
    Ok(match built.programs.remove(TARGET) {
        Some(file) => Ok(Program { file, functions }),
        None => Err(built.first_error()),
    })
}

/// Writes the workspace, and returns the name of the copy's package.
fn write_workspace(
    workbook: &Workbook,
    lab: &Lab,
    content: Content,
    copy: &Sources,
    dir: &Path,
) -> Result<String, Error> {
    let graded = workbook.graded_folder(&lab.name);
    let name = format!("{}-your_{}", lab.name, content.stem());
    let scenes_name = format!("{name}-scenes");
    // With this path, compiler errors and panics point to the learner's own files.
    let member = format!("labs/{}", lab.name);
    let (library, mut dependencies) = workspace::read_library(lab, &graded)?;
    let scene_dependencies = workspace::scene_dependencies(workbook);

    let calls = workbook.root.join("tests/live/src/yours/calls.rs");
    write_library(&dir.join("calls"), "lab_calls", &calls, Table::new())?;

    let mut copy_dependencies = dependencies.clone();
    copy_dependencies.extend(toml! { lab_calls.path = "../../calls" });
    let mut manifest = workspace::package_manifest(&name, &library, copy_dependencies);
    let lints = workspace::take_table(&mut read_table(&graded.join("Cargo.toml"))?, "lints");
    manifest.extend(toml! {
        lints = lints
        test = [{ name = TARGET, path = "main.rs", harness = false }]
        dev-dependencies.live = (scene_dependencies["live"].clone())
        dev-dependencies.scenes = { package = (scenes_name.as_str()), path = "../../scenes" }
    });
    workspace::write_package(&dir.join(&member), &manifest, copy)?;

    let root = graded.join(content.stem()).with_extension("rs");
    dependencies.extend(scene_dependencies);
    dependencies.insert(
        name.clone(),
        toml! { path = (format!("../{member}")) }.into(),
    );
    write_library(&dir.join("scenes"), &scenes_name, &root, dependencies)?;

    write_if_changed(
        &dir.join(&member).join("main.rs"),
        &render_main(lab, content),
    )?;

    // Both packages are recompiled after every save, and a `debug_assert!` has to fail like it does
    // in the tests.
    let settings = toml! {
        incremental = true
        debug-assertions = true
    };
    let profiles = [name.clone(), scenes_name].map(|package| (package, settings.clone().into()));
    workspace::write_root(workbook, vec![member], profiles.into_iter().collect(), dir)?;
    Ok(name)
}

/// Returns the source of the program's `main.rs`. The learner's code has no bugs to switch on, so
/// `plant` does nothing.
fn render_main(lab: &Lab, content: Content) -> String {
    let about = json!({ "lab": lab.name, "bugs": [], "puzzles": [] }).to_string();
    let fields = match content {
        Content::Scenes => "scenes: scenes::scenes, figures: Vec::new",
        Content::Figures => "scenes: Vec::new, figures: scenes::all",
    };
    format!(
        "fn main() -> std::io::Result<()> {{\n    \
         let lab = live::Lab {{ about: {about:?}, plant: drop, {fields} }};\n    \
         live::yours::main(lab, lab_calls::running, lab_calls::watch)\n}}\n"
    )
}

/// Writes the manifest of a library whose `root` file is outside of `dir`.
fn write_library(dir: &Path, name: &str, root: &Path, dependencies: Table) -> Result<(), Error> {
    let mut manifest = workspace::package_manifest(name, name, dependencies);
    manifest.extend(toml! { lib.path = (root.display().to_string()) });
    fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    write_if_changed(&dir.join("Cargo.toml"), &manifest.to_string())
}
