//! Builds a lab's interactive diagrams (its scenes or its figures) against an instrumented copy of
//! the learner's code.
//!
//! The generated workspace has three packages:
//!
//! - The root package is the copy. Its test target [`TARGET`] is the program that we run.
//! - `scenes` has the lab's scenes or figures, and depends on the copy.
//! - `calls` keeps track of the function that's running. See [`functions`].

use super::functions::{self, Function};
use crate::workspace;
use lab_base::build_folder::{self, PROFILE};
use lab_base::error::Error;
use lab_core::build::cargo::{self, Package};
use lab_core::build::lab_copy::LearnerFiles;
use lab_core::build::package::Code;
use lab_core::build::pinned::PinnedProgram;
use lab_core::build::workspace::Workspace;
use lab_core::run::testing::{self, Side};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::tables::{read_table, set, table};
use lab_source::skeleton::Sources;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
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
    pub file: Arc<PinnedProgram>,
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
    files: &LearnerFiles,
) -> Result<Result<Program, String>, Error> {
    let mut functions = Vec::new();
    let mut edits = Vec::new();
    let dir = format!("labs/{}", lab.name);
    for (path, text) in &files.sources {
        if path.extension().is_some_and(|ext| ext == "rs") {
            edits.extend(functions::instrument(&dir, path, text, &mut functions));
        }
    }

    let name = format!("{}-your_{}", lab.name, content.stem());
    let mut workspace = without_code(workbook, lab, content, &name)?;
    workspace.add_sources(&dir, files.sources.clone(), &edits);
    workspace.add_files(&dir, files.others.clone());
    let package = Package {
        name,
        code: Code::Prepared(Arc::new(workspace)),
        // `cargo lab` builds the tests in a different directory, so they never wait for this
        // build's lock.
        build_dir: build_folder::for_book(&workbook.root),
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

/// Returns the workspace whose root package is called `name`, without the learner's files.
fn without_code(
    workbook: &Workbook,
    lab: &Lab,
    content: Content,
    name: &str,
) -> Result<Workspace, Error> {
    let graded = workbook.graded_folder(&lab.name);
    let scenes_name = format!("{name}-scenes");
    let (library, mut dependencies) = workspace::read_library(lab, &graded)?;
    let scene_dependencies = workspace::scene_dependencies(workbook);
    let mut workspace = workspace::empty(workbook)?;

    let calls = workbook.root.join("tests/live/src/yours/calls.rs");
    workspace.add_package("calls", library_manifest("lab_calls", &calls, Table::new()));

    let mut copy_dependencies = dependencies.clone();
    copy_dependencies.extend(toml! { lab_calls.path = "calls" });
    let mut manifest = workspace::package_manifest(name, &library, copy_dependencies);
    manifest.extend(toml! {
        lints = (table(&read_table(&graded.join("Cargo.toml"))?, "lints"))
        test = [{ name = TARGET, path = "program/main.rs", harness = false }]
        dev-dependencies.live = (scene_dependencies["live"].clone())
        dev-dependencies.scenes = { package = (scenes_name.as_str()), path = "scenes" }
    });
    set(
        &mut manifest,
        &["lib", "path"],
        format!("labs/{}/src/lib.rs", lab.name),
    );
    workspace.add_package("", manifest);
    let main = Sources::from([("main.rs".into(), render_main(lab, content))]);
    workspace.add_sources("program", main, &[]);

    let root = graded.join(content.stem()).with_extension("rs");
    dependencies.extend(scene_dependencies);
    dependencies.insert(name.into(), toml! { path = ".." }.into());
    workspace.add_package(
        "scenes",
        library_manifest(&scenes_name, &root, dependencies),
    );

    // Both packages are recompiled after every save, and a `debug_assert!` has to fail like it does
    // in the tests.
    for package in [name, &scenes_name] {
        let settings = toml! {
            incremental = true
            debug-assertions = true
        };
        set(
            &mut workspace.profiles,
            &[PROFILE, "package", package],
            settings,
        );
    }
    Ok(workspace)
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

/// Returns the manifest of a library whose `root` file is in the workbook.
fn library_manifest(name: &str, root: &Path, dependencies: Table) -> Table {
    let mut manifest = workspace::package_manifest(name, name, dependencies);
    manifest.extend(toml! { lib.path = (root.display().to_string()) });
    manifest
}
