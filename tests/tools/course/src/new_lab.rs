//! `cargo lab course new-lab`: writes a small working lab for an instructor to turn into their own.
//!
//! The files come from this crate's `template` directory, with `{{lab}}`, `{{title}}` and
//! `{{library}}` filled in. The skeleton and the other generated files are then derived from them,
//! as for any lab.

use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::names::CHECKS;
use lab_core::workbook::generated::{self, contents, lock_file};
use lab_core::workbook::{Workbook, checksums};
use lab_source::skeleton;
use std::fs;
use std::path::PathBuf;

macro_rules! template {
    ($file:literal) => {
        include_str!(concat!("../template/", $file, ".txt"))
    };
}

/// Each `(parent, path, template)` is written to `{parent}/{lab}/{path}`.
const FILES: [(&str, &str, &str); 10] = [
    ("solutions", "Cargo.toml", template!("Cargo.toml")),
    ("solutions", "src/lib.rs", template!("lib.rs")),
    ("tests/graded", "lab.toml", template!("lab.toml")),
    ("tests/graded", "support/common.rs", template!("common.rs")),
    ("tests/graded", "s1_replica.rs", template!("s1_replica.rs")),
    ("tests/graded", "bugs/R1.md", template!("R1.md")),
    ("tests/graded", "mine.rs", template!("mine.rs")),
    ("labs", "tests/mine.rs", template!("mine.rs")),
    ("book/src", "README.md", template!("README.md")),
    ("book/src", "1-replica.md", template!("1-replica.md")),
];

pub fn command(workbook: &Workbook, name: &str) -> Result<(), Error> {
    validate_name(workbook, name)?;
    if checksums::is_handed_out(&workbook.root) {
        return Err(Error::Usage(
            "this workbook is a handout: add the lab to the workbook that has the reference \
             solutions"
                .into(),
        ));
    }

    if let Err(error) = write(workbook, name) {
        // Cargo can't load a workspace with half a lab in it.
        for dir in lab_dirs(workbook, name) {
            let _ = fs::remove_dir_all(dir);
        }
        return Err(error);
    }

    style::put(&format!(
        "wrote the lab `{name}`. You edit:
  solutions/{name}/src      the reference solution, which labs/{name} is generated from
  tests/graded/{name}       lab.toml, the tests and the bugs
  book/src/{name}           the chapters
After each change, run `cargo lab check {name} --write`. The guide is book/src/writing-a-lab.md.
"
    ));
    Ok(())
}

fn lab_dirs(workbook: &Workbook, name: &str) -> [PathBuf; 4] {
    let parents = ["solutions", "tests/graded", "labs", "book/src"];
    parents.map(|parent| workbook.root.join(parent).join(name))
}

/// Fails if `name` is malformed, already taken, or reserved.
fn validate_name(workbook: &Workbook, name: &str) -> Result<(), Error> {
    let is_word = |word: &str| {
        let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
        !word.is_empty() && word.bytes().all(is_allowed)
    };
    let begins_with_letter = name.starts_with(|first: char| first.is_ascii_lowercase());
    if !(begins_with_letter && name.split('-').all(is_word) && name.len() <= 32) {
        return Err(Error::Usage(format!(
            "`{}` isn't a valid lab name: use at most 32 lowercase letters, digits and single \
             hyphens, and start with a letter, as in `vector-clocks`",
            style::visible(name)
        )));
    }

    let is_reserved = CHECKS.contains(&name) || name == "target";
    let reason = match lab_dirs(workbook, name)
        .into_iter()
        .find(|dir| dir.exists())
    {
        Some(dir) => format!("{} already exists", dir.display()),
        None if is_reserved => format!("the workbook uses the name `{name}` itself"),
        None => return Ok(()),
    };
    Err(Error::Usage(format!("{reason}: choose another name")))
}

/// Returns a name for the new lab's library. It gets a suffix if another lab uses it, as the
/// capstone does with `dist_shop`.
fn library_name(workbook: &Workbook, name: &str) -> Result<String, Error> {
    // The prefix rules out keywords and names like `sim`.
    let library = format!("dist_{}", name.replace('-', "_"));
    for lab in &workbook.labs {
        let path = workbook.solution_folder(&lab.name).join("Cargo.toml");
        let manifest = read_text(&path)?;
        if manifest.contains(&format!("\"{library}\"")) {
            return Ok(library + "_lab");
        }
    }
    Ok(library)
}

fn write(workbook: &Workbook, name: &str) -> Result<(), Error> {
    let root = &workbook.root;
    let library = library_name(workbook, name)?;
    let title = name[..1].to_uppercase() + &name[1..].replace('-', " ");
    for (parent, path, template) in FILES {
        let text = template
            .replace("{{lab}}", name)
            .replace("{{title}}", &title)
            .replace("{{library}}", &library)
            .replace("\r\n", "\n");
        generated::write(root, &(format!("{parent}/{name}/{path}"), text))?;
    }

    let skeleton = skeleton::derive(&workbook.solution_folder(name))?;
    skeleton::lay(&workbook.lab_folder(name), &skeleton)?;

    // Reload the workbook, so that it has the new lab.
    let workbook = Workbook::at(root.clone())?;
    let contents = contents::generate(&workbook)?;
    for file in generated::for_lab(&workbook, workbook.lab(name)?)? {
        generated::write(root, &file)?;
    }
    lock_file::write(&workbook, name)?;
    generated::write(root, &contents)
}
