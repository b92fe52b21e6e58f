//! Generates the `about.json` of a *live program*, the simulator behind a lab's interactive
//! diagrams. It lists the puzzles, and the bugs that a reader can switch on.
//!
//! Each puzzle is a TOML file. `Puzzle` in `tests/live/src/protocol.rs` describes its fields.

use crate::live_program::Program;
use lab_base::error::Error;
use lab_core::build::schemata;
use lab_core::workbook::manifest::{self, Lab};
use lab_core::workbook::{Workbook, bugs, checksums};
use lab_source::skeleton::{self, Sources};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};

/// The string fields that every kind of puzzle has.
const STRING_FIELDS: [&str; 7] = [
    "title",
    "goal",
    "hint",
    "ending",
    "lesson",
    "scene",
    "invariant",
];
/// The numeric fields, and what to multiply them by. Times are in milliseconds in the file, and in
/// microseconds in the program.
const NUMBER_FIELDS: [(&str, u64); 3] = [("seed", 1), ("start", 1_000), ("until", 1_000)];
const LIST_FIELDS: [&str; 2] = ["before", "solution"];

/// Returns the reference solution with its bugs built in, and the lab's `about.json`. A bug is only
/// included if it changes nothing but function bodies.
pub fn read(workbook: &Workbook, lab: &Lab) -> Result<(Sources, Value), Error> {
    let graded = workbook.graded_folder(&lab.name);
    let reference = skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
    // In a handout, the bugs' pages don't have their diffs.
    let bugs = if lab_base::root::is_handed_out(&workbook.root) {
        Vec::new()
    } else {
        bugs::read_bugs(&graded, lab)?
    };

    let mut copies = Vec::new();
    let mut bug_list = Vec::new();
    for bug in bugs {
        let mut copy = reference.clone();
        bug.patch
            .apply(&mut copy)
            .map_err(|err| invalid(&bug.file, err))?;
        if schemata::differs_only_in_bodies(&reference, &copy) {
            copies.push(copy);
            let name = bug.name.as_ref().unwrap_or(&bug.id);
            bug_list.push(json!({ "id": bug.id, "name": name, "title": bug.title }));
        }
    }

    let files = puzzle_files(&workbook.proofs(&lab.name, "puzzles"))?;
    let puzzles = files
        .iter()
        .map(|file| read_lab_puzzle(&workbook.root, file))
        .collect::<Result<Vec<_>, _>>()?;
    let about = json!({ "lab": lab.name, "bugs": bug_list, "puzzles": puzzles });
    Ok((schemata::switchable(&reference, &copies), about))
}

/// Returns the `about.json` for the toy systems in `package`.
pub fn read_toys(package: &Path) -> Result<Value, Error> {
    let files = puzzle_files(&[package.join("puzzles")])?;
    let puzzles = files
        .iter()
        .map(|file| read_puzzle(file, &[], &["cure"]))
        .collect::<Result<Vec<_>, _>>()?;
    Ok(json!({ "lab": Program::Toys.name(), "bugs": [], "puzzles": puzzles }))
}

fn puzzle_files(dirs: &[PathBuf]) -> Result<Vec<PathBuf>, Error> {
    let mut files = checksums::files_below(dirs)?;
    files.retain(|file| file.extension().is_some_and(|ext| ext == "toml"));
    files.sort();
    Ok(files)
}

/// Validates a puzzle and converts it to JSON. `required` and `optional` are the string fields that
/// this kind of puzzle has in addition to [`STRING_FIELDS`].
fn read_puzzle(file: &Path, required: &[&str], optional: &[&str]) -> Result<Value, Error> {
    let mut fields: serde_json::Map<String, Value> = manifest::read_toml(file)?;
    fields.entry("before").or_insert(json!([]));
    // This is optional in an instructor's puzzle. The browser tests require it in ours.
    fields.entry("ending").or_insert(json!(""));
    let mut string_fields = [&STRING_FIELDS, required].concat();
    string_fields.extend(optional.iter().filter(|field| fields.contains_key(**field)));

    let mut puzzle = json!({ "id": file.file_stem().map(|stem| stem.to_string_lossy()) });
    // Moves a field from `fields` to `puzzle`, so whatever is left at the end is unknown.
    let mut take = |field: &str, kind: &str, convert: &dyn Fn(Value) -> Option<Value>| {
        let value = fields.remove(field).and_then(convert);
        puzzle[field] = value.ok_or_else(|| invalid(file, format!("`{field}` must be {kind}")))?;
        Ok::<(), Error>(())
    };
    for field in string_fields {
        take(field, "a string", &|value| {
            Some(value.as_str()?.trim().into())
        })?;
    }
    for (field, factor) in NUMBER_FIELDS {
        take(field, "a whole number", &|value| {
            let number = u32::try_from(value.as_u64()?).ok()?;
            Some((u64::from(number) * factor).into())
        })?;
    }
    for field in LIST_FIELDS {
        take(field, "a list of strings", &|value| {
            let is_valid = value.as_array()?.iter().all(Value::is_string);
            is_valid.then_some(value)
        })?;
    }

    if let Some(field) = fields.keys().next() {
        return Err(invalid(file, format!("a puzzle has no field `{field}`")));
    }
    Ok(puzzle)
}

fn read_lab_puzzle(root: &Path, file: &Path) -> Result<Value, Error> {
    let puzzle = read_puzzle(file, &["bug"], &["recorded"])?;
    if let Some(name) = puzzle["recorded"].as_str() {
        let trace = format!("book/src/assets/traces/{name}.json");
        if !root.join(&trace).is_file() {
            return Err(invalid(
                file,
                format!("`recorded` names {trace}, which does not exist"),
            ));
        }
    }
    Ok(puzzle)
}

fn invalid(file: &Path, message: String) -> Error {
    Error::Manifest {
        file: file.to_path_buf(),
        line: 1,
        message,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_puzzle_of_release_0_4_needs_no_ending() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let text = "title = 'T'\ngoal = 'G'\nhint = 'H'\nlesson = 'L'\nscene = 'S'\n\
            invariant = 'I'\nseed = 1\nstart = 0\nuntil = 9\nsolution = []\n";
        std::fs::write(&file, text).unwrap();
        assert_eq!(read_puzzle(file.path(), &[], &[]).unwrap()["ending"], "");
    }
}
