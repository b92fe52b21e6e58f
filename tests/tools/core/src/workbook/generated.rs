//! Generates the files that are derived from a lab's `lab.toml` and its solution's manifest.
//! `cargo lab check generated --write` writes them.
//!
//! The learner's code belongs to two packages. The one in `tests/graded/<lab>` is a member of the
//! workbook's workspace, and it's the only one that we grade. The one in `labs/<lab>` is for cargo
//! and the editor in that directory. It's a separate workspace, so a broken or submitted manifest
//! can't stop the runner or change a test result.

pub mod contents;
pub mod lock_file;
pub mod manifests;
pub mod programs;

use crate::workbook::manifest::{Lab, WHOLE_INTRODUCTION};
use crate::workbook::{Workbook, standing};
use lab_base::error::Error;
use lab_source::route::Route;
use std::fmt::Write;
use std::fs;
use std::path::Path;
use toml::Table;

/// A file's relative path and its contents.
pub type Generated = (String, String);

/// Generates all of a lab's files, except for its [`lock_file`] and its entries in the book's
/// [`contents`].
pub fn for_lab(workbook: &Workbook, lab: &Lab) -> Result<Vec<Generated>, Error> {
    let dir = workbook.graded_folder(&lab.name);
    let solution = read_table(&workbook.solution_folder(&lab.name).join("Cargo.toml"))?;
    let graded = manifests::Package::from_solution(lab, &dir, &solution);

    let path = |file: &str| format!("tests/graded/{}/{file}", lab.name);
    let mut files = vec![
        (path("Cargo.toml"), graded.for_grading()),
        (path("cargo-lab/Cargo.toml"), manifests::alias_target(lab)),
    ];
    let roots = programs::all(lab, &dir).into_iter();
    files.extend(roots.map(|(file, text)| (path(&file), text)));
    files.extend(learner_files(workbook, lab, &graded)?);
    Ok(files)
}

/// Generates the manifest and the README in `labs/<lab>`. This doesn't need the reference solution,
/// so a handout can restore them too.
pub fn for_learner(workbook: &Workbook, lab: &Lab) -> Result<[Generated; 2], Error> {
    let dir = workbook.graded_folder(&lab.name);
    let manifest = read_table(&dir.join("Cargo.toml"))?;
    let graded = manifests::Package::from_graded(lab, &dir, &manifest);
    learner_files(workbook, lab, &graded)
}

fn learner_files(
    workbook: &Workbook,
    lab: &Lab,
    graded: &manifests::Package<'_>,
) -> Result<[Generated; 2], Error> {
    let root = read_table(&workbook.root.join("Cargo.toml"))?;
    let path = |file: &str| format!("labs/{}/{file}", lab.name);
    Ok([
        (path("Cargo.toml"), graded.for_learner(&root)),
        (path("README.md"), readme(workbook, lab)),
    ])
}

/// Returns true if the file under `root` already has this text, ignoring line endings.
pub fn is_current(root: &Path, (path, text): &Generated) -> bool {
    fs::read_to_string(root.join(path))
        .is_ok_and(|existing| existing.replace("\r\n", "\n") == *text)
}

/// Writes the file under `root`. An up-to-date file isn't touched, so that cargo doesn't recompile.
pub fn write(root: &Path, file: &Generated) -> Result<(), Error> {
    if is_current(root, file) {
        return Ok(());
    }

    let (relative, text) = file;
    let path = root.join(relative);
    let dir = path.parent().unwrap_or(root);
    fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    super::durable::replace(&path, text.as_bytes())
}

fn read_table(path: &Path) -> Result<Table, Error> {
    super::manifest::read_toml(path)
}

fn readme(workbook: &Workbook, lab: &Lab) -> String {
    let name = &lab.name;
    let title = &lab.title;
    let mut text = format!("# [{title}](../../book/src/{name}/README.md)\n\n");
    for stage in contents::stages_in_order(&workbook.labs, lab) {
        let files: Vec<String> = stage.files.iter().map(|file| format!("`{file}`")).collect();
        let number = stage.number();
        let page = standing::page(lab, stage);
        let files = files.join(", ");
        // Challenges are listed out of order, and Markdown would renumber them.
        let bullet = match stage.after {
            Some(_) => "-".to_string(),
            None => format!("{number}."),
        };
        let _ = writeln!(text, "{bullet} [{}](../../{page}): {files}", stage.title);
    }

    let introduction = format!("book/src/{name}/{WHOLE_INTRODUCTION}");
    if lab.route == Route::Guided && workbook.root.join(&introduction).is_file() {
        let _ = writeln!(
            text,
            "\nThat's the guided route. On [the whole route](../../{introduction}), you start from \
             an empty file instead."
        );
    }

    let first_target = lab
        .stages
        .first()
        .map(|stage| stage.target())
        .unwrap_or_default();
    let has_own_tests = workbook.graded_folder(name).join("mine.rs").is_file()
        || lab.stages.iter().any(|stage| stage.own_tests);
    let own_tests = if has_own_tests {
        " Your own tests are in `tests/mine.rs`."
    } else {
        ""
    };
    let _ = write!(
        text,
        "
To switch to this lab, run `cargo lab goto {name}`. Then run `cargo lab`, which opens the chapter \
and tests your code whenever you save.
You can also use `cargo check`, `cargo test --test {first_target}` and your editor in this \
directory.{own_tests}
If `Cargo.toml` is broken or missing, run `cd ../..` and then `cargo lab reset {name} --manifest`. \
Grading never reads that file.
"
    );
    text
}
