//! Implements `cargo lab site`, which renders the book and adds a WebAssembly module for each lab's
//! interactive diagrams.

use crate::folder::SiteDir;
use crate::live_program::Program;
use crate::programs::{self, Platform};
use lab_base::error::Error;
use lab_base::{build_folder, root, style};
use lab_core::build::cargo;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use serde_json::{Map, Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Writes the site to `destination`. If `references` is set, the modules are built from that
/// workbook instead, such as the one that a handout (the students' copy) was made from.
pub fn write(
    workbook: &Workbook,
    destination: &Path,
    references: Option<&Path>,
) -> Result<(), Error> {
    let dir = SiteDir::check(destination, &workbook.root)?;
    let full_workbook = references
        .map(|path| root::named(path).and_then(Workbook::at))
        .transpose()?;
    let source = full_workbook.as_ref().unwrap_or(workbook);

    // A module contains the compiled reference solution, and every lab in a handout is an
    // assignment.
    let is_withheld = full_workbook.is_none() && root::is_handed_out(&workbook.root);
    let labs = if is_withheld {
        Vec::new()
    } else {
        runnable_labs(source, workbook)
    };
    if !labs.is_empty() {
        programs::require_wasm(&source.root)?;
    } else if let Some(references) = references {
        return Err(Error::Usage(format!(
            "{} has no reference solution that this book could run: pass the workbook that the \
             handout was made from",
            references.display()
        )));
    }

    let mut live_programs: Vec<Program> = labs.into_iter().map(Program::Reference).collect();
    if let Some(toys) = Program::toys(source) {
        // A handout's site doesn't require the WebAssembly target, because each toy has a static
        // diagram to fall back on.
        match programs::require_wasm(&source.root) {
            Ok(()) => live_programs.push(toys),
            Err(err) => eprintln!("warning: {err}"),
        }
    }

    let modules = if live_programs.is_empty() {
        Vec::new()
    } else {
        programs::build(source, &live_programs, Platform::Wasm)?
    };
    let rendered = render(&workbook.root)?;
    add_modules(&rendered.join("assets/live"), &live_programs, &modules)?;
    dir.replace_with(&rendered)?;

    print_summary(destination, &live_programs, is_withheld);
    Ok(())
}

/// Returns the labs whose live programs `source` can build, and that the `published` book has too.
fn runnable_labs<'s>(source: &'s Workbook, published: &Workbook) -> Vec<&'s Lab> {
    source
        .labs
        .iter()
        .filter(|lab| published.labs.iter().any(|other| other.name == lab.name))
        .filter(|lab| programs::unavailable_reason(source, lab).is_none())
        .collect()
}

fn print_summary(destination: &Path, live_programs: &[Program], is_withheld: bool) {
    let names: Vec<&str> = live_programs.iter().map(|program| program.name()).collect();
    let mut contents = if names.is_empty() {
        "recorded runs only".to_owned()
    } else {
        format!("interactive diagrams for {}", names.join(", "))
    };
    if is_withheld {
        contents += ". A lab's interactive diagram contains the compiled reference solution. To \
            publish those too, add --references with the directory of the full workbook";
    }
    style::put(&format!(
        "{} now contains the book, with {contents}.\nAny web server can serve it.\n",
        destination.display()
    ));
}

/// Renders the book into the build directory, and returns its path there.
fn render(root: &Path) -> Result<PathBuf, Error> {
    // A script that has already built `lab-book` passes its path in this variable.
    let program = match std::env::var_os("LAB_BOOK") {
        Some(program) => PathBuf::from(program),
        None => programs::compile(cargo::build_book(root), root)?
            .remove("lab-book")
            .unwrap_or_default(),
    };

    let out = build_folder::for_workbook(root).join("site");
    let status = Command::new(&program)
        .arg("build")
        .arg("--book")
        .arg(root.join("book"))
        .arg("--out")
        .arg(&out)
        .stdout(Stdio::null())
        .status()
        .map_err(Error::file("start", &program))?;
    if !status.success() {
        return Err(Error::Environment(
            "the book has errors; they are listed above".into(),
        ));
    }
    Ok(out)
}

/// Copies the modules into the rendered book, and lists them in `engines.json`, where the pages
/// look them up.
fn add_modules(dir: &Path, live_programs: &[Program], modules: &[PathBuf]) -> Result<(), Error> {
    fs::create_dir_all(dir.join("modules")).map_err(Error::file("create", dir))?;
    let mut engines = Map::new();
    for (program, module) in live_programs.iter().zip(modules) {
        let name = format!("modules/{}.wasm", program.name());
        fs::copy(module, dir.join(&name)).map_err(Error::file("copy", module))?;
        engines.insert(program.name().to_owned(), json!({ "module": name }));
    }

    let list = dir.join("engines.json");
    fs::write(&list, Value::Object(engines).to_string()).map_err(Error::file("write", &list))
}
