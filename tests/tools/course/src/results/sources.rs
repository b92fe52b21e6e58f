//! Saves the graded source code for plagiarism checkers, and finds identical submissions.
//!
//! Each student's code goes in `sources/NAME`, next to our solutions, and the starter code in
//! `skeleton`. These directories are flat, because MOSS treats each directory as one program:
//! `src/table.rs` becomes `src+table.rs`.

use super::record::{self, Record};
use lab_base::error::Error;
use lab_core::source::learner_sources::Files;
use lab_core::workbook::checksums;
use lab_source::route::Route;
use lab_source::rust_text;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// Safely below the 255 bytes that most file systems allow.
const MAX_NAME_BYTES: usize = 200;

pub fn dir(results: &Path, student: &str) -> PathBuf {
    record::dir_in(&results.join("sources"), student)
}

/// No student's directory has parentheses in its name.
pub fn reference_dir(results: &Path, route: Route) -> PathBuf {
    results.join("sources").join(match route {
        Route::Guided => "(our-solution)",
        Route::Whole => "(our-solution-whole)",
    })
}

pub fn skeleton_dir(results: &Path) -> PathBuf {
    results.join("skeleton")
}

/// Returns the files that [`write()`] put in `dir`, sorted by name.
fn list_files(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(Error::file("read", dir))?,
    };

    let mut paths = Vec::new();
    for entry in entries {
        let entry = entry.map_err(Error::file("read", dir))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.contains('+') && name.ends_with(".rs") && entry.path().is_file() {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

/// Removes the files that we wrote, and `dir` itself if that leaves it empty.
pub fn remove(dir: &Path) -> Result<(), Error> {
    for path in list_files(dir)? {
        fs::remove_file(&path).map_err(Error::file("remove", &path))?;
    }
    match fs::remove_dir(dir) {
        Err(error)
            if ![ErrorKind::NotFound, ErrorKind::DirectoryNotEmpty].contains(&error.kind()) =>
        {
            Err(Error::file("remove", dir)(error))
        }
        _ => Ok(()),
    }
}

/// Replaces the sources in `dir` with the Rust files among `files`.
pub fn write(dir: &Path, files: &Files) -> Result<(), Error> {
    remove(dir)?;
    let is_rust = |path: &Path| path.extension().is_some_and(|extension| extension == "rs");
    for (path, bytes) in files.iter().filter(|(path, _)| is_rust(path)) {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        let dest = dir.join(flat_name(path));
        fs::write(&dest, bytes).map_err(Error::file("write", &dest))?;
    }
    Ok(())
}

/// Flattens `path` into a file name. Uses a hash if that name is very long, or has characters that
/// Windows forbids.
fn flat_name(path: &Path) -> String {
    let parts: Vec<_> = path.iter().map(|part| part.to_string_lossy()).collect();
    let name = parts.join("+");
    let is_forbidden = |c: char| c.is_control() || "\"*:<>?|\\".contains(c);
    if name.len() > MAX_NAME_BYTES || name.contains(is_forbidden) {
        format!("src+{}.rs", &checksums::hash_of(name.as_bytes())[..12])
    } else {
        name
    }
}

/// Returns the sets of students whose Rust code in `src` is identical, ignoring comments and
/// whitespace. A set is omitted if it's only one team that shares its uploads.
pub fn find_identical(results: &Path, records: &[Record]) -> Result<Vec<Vec<String>>, Error> {
    let mut by_code: BTreeMap<String, Vec<&Record>> = BTreeMap::new();
    for record in records {
        if let Some(hash) = super::migrate::code_of(results, record)? {
            by_code.entry(hash).or_default().push(record);
        }
    }

    let mut groups: Vec<Vec<String>> = by_code
        .into_values()
        .filter(|group| {
            group
                .iter()
                .any(|record| record.uploads != group[0].uploads)
        })
        .map(|group| group.iter().map(|record| record.student.clone()).collect())
        .collect();
    groups.sort();
    Ok(groups)
}

/// Hashes the tokens of the files that came from `src`. Returns `None` if there aren't any.
pub fn hash_of_code(dir: &Path) -> Result<Option<String>, Error> {
    let is_source = |name: &OsStr| name.to_string_lossy().starts_with("src+");
    let mut paths = list_files(dir)?;
    paths.retain(|path| path.file_name().is_some_and(is_source));

    let mut code = Vec::new();
    for path in paths {
        let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
        let text = String::from_utf8_lossy(&bytes).replace(['\r', '\u{feff}'], "");
        for token in rust_text::words(&text) {
            code.extend(token.as_bytes());
            code.push(b' ');
        }
    }
    Ok((!code.is_empty()).then(|| checksums::hash_of(&code)))
}
