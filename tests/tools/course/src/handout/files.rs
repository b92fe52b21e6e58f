//! Tells the workbook's files from the other things that an instructor keeps among them.
//!
//! A file belongs to the workbook if the previous release had it, or if the workbook uses it: a
//! page links to it, a `mod` declares it, a string names it, or a tool finds it by its name. That
//! covers both our newer files and an instructor's own labs and pages, but not
//! `tests/course/class.csv`.
//!
//! We can't go by git or by the current list of checksums. A download between releases has neither,
//! and `git add` and `cargo lab check release --write` both pick up stray files.

use super::packages::{Packages, join_normalized};
use super::pages;
use lab_base::error::Error;
use lab_core::workbook::{LAB_PROOFS, PROOFS, Workbook, checksums};
use lab_pages::marks;
use lab_source::contents;
use lab_source::file_list::GENERATED;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// The files that the tools find by their names. `LAB` is any lab, and `*` is any file's stem.
const FOUND_BY_NAME: [&str; 24] = [
    "book/book.toml",
    "book/src/SUMMARY.md",
    "book/src/assets/traces/LAB/*.json",
    "labs/LAB/Cargo.lock",
    "labs/LAB/Cargo.toml",
    "labs/LAB/README.md",
    "solutions/LAB/Cargo.toml",
    "tests/exercises/toys/puzzles/*.toml",
    "tests/graded/LAB/bugs/*.md",
    "tests/graded/LAB/cargo-lab/Cargo.toml",
    "tests/graded/LAB/costs.toml",
    "tests/graded/LAB/figures.rs",
    "tests/graded/LAB/invariants.md",
    "tests/graded/LAB/invariants/*.md",
    "tests/graded/LAB/lab.toml",
    "tests/graded/LAB/live.rs",
    "tests/graded/LAB/mine.rs",
    "tests/graded/LAB/puzzle_scenes.rs",
    "tests/graded/LAB/regressions.json",
    "tests/graded/LAB/rustfmt.toml",
    "tests/graded/LAB/support.rs",
    "tests/graded/catalogue.toml",
    checksums::LAST_RELEASE,
    checksums::LIST,
];

/// The files that cargo finds next to a manifest.
const CARGO_TARGETS: [&str; 7] = [
    "build.rs",
    "src/lib.rs",
    "src/main.rs",
    "src/bin/*.rs",
    "benches/*.rs",
    "examples/*.rs",
    "tests/*.rs",
];

/// The book's scripts, styles and templates, which are often loaded by a computed name.
const THEME_EXTENSIONS: [&str; 3] = ["js", "css", "hbs"];

/// The contributors' guides, which describe our solutions.
const GUIDES: &str = "tests/docs";

/// Paths relative to the workbook.
pub struct Files {
    pub used: BTreeSet<PathBuf>,
    pub stray: BTreeSet<PathBuf>,
}

impl Files {
    /// Sorts the files in the workbook's directories. The [private](is_private) ones that we know
    /// about, such as hidden tests, are in neither set.
    pub fn find(workbook: &Workbook, packages: &Packages) -> Result<Files, Error> {
        let root = &workbook.root;
        let mut used = BTreeSet::new();
        let mut stray: BTreeSet<PathBuf> = candidates(root)?
            .iter()
            .map(|file| file.strip_prefix(root).unwrap_or(file).to_path_buf())
            .filter(|path| !is_private(workbook, path))
            .collect();

        let mut pending = starting_points(workbook, packages, &stray)?;
        while let Some(path) = pending.pop() {
            if path.file_stem().is_some_and(|stem| stem == "*") {
                let dir = path.with_file_name("");
                let matches = stray
                    .range(dir.clone()..)
                    .take_while(|file| file.starts_with(&dir))
                    .filter(|file| file.parent() == path.parent())
                    .filter(|file| file.extension() == path.extension());
                pending.extend(matches.cloned());
            } else if stray.remove(&path) {
                pending.extend(references(root, &path)?);
                used.insert(path);
            }
        }
        Ok(Files { used, stray })
    }
}

/// Returns true if no handout may have the file at `path`, even if a page includes it.
pub fn is_private(workbook: &Workbook, path: &Path) -> bool {
    let is_solution = |lab: &str| {
        let dirs = ["tests/graded", "solutions"].map(|parent| Path::new(parent).join(lab));
        // The instructor may have solved the lab in place.
        let is_work = path
            .strip_prefix(Path::new("labs").join(lab))
            .is_ok_and(|file| {
                file != Path::new("tests/mine.rs")
                    && !GENERATED.iter().any(|name| file == Path::new(name))
            });
        is_work
            || LAB_PROOFS
                .iter()
                .any(|name| dirs.iter().any(|dir| path.starts_with(dir.join(name))))
    };
    path.extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("key"))
        || path.starts_with(PROOFS)
        || path.starts_with(GUIDES)
        || contents::is_hidden_test(path)
        || workbook.labs.iter().any(|lab| is_solution(&lab.name))
}

/// Lists the files in the workbook's own directories. Anything else in its root, such as results
/// and submissions, belongs to the instructor.
fn candidates(root: &Path) -> Result<Vec<PathBuf>, Error> {
    let visible = contents::TOP_LEVEL
        .iter()
        .filter(|name| !name.starts_with('.'));
    let mut paths: Vec<PathBuf> = visible
        .chain(settings())
        .map(|name| root.join(name))
        .collect();
    paths.retain(|path| path.exists());

    let mut files = checksums::files_below(&paths)?;
    // Skip mdBook's output.
    files.retain(|file| !file.starts_with(root.join("book/book")));
    Ok(files)
}

/// The hidden files that a handout has.
fn settings() -> impl Iterator<Item = &'static &'static str> {
    [".cargo/config.toml", ".gitignore", contents::LABS_CONFIG]
        .iter()
        .chain(&contents::EDITOR_SETTINGS)
}

/// Returns the paths and patterns that count as used without another file's reference.
fn starting_points(
    workbook: &Workbook,
    packages: &Packages,
    files: &BTreeSet<PathBuf>,
) -> Result<Vec<PathBuf>, Error> {
    let released = checksums::read_list(&workbook.root.join(checksums::LAST_RELEASE))?;
    let mut paths: Vec<PathBuf> = released.into_keys().map(PathBuf::from).collect();
    paths.extend(
        contents::TOP_LEVEL
            .iter()
            .chain(settings())
            .map(PathBuf::from),
    );

    for lab in &workbook.labs {
        paths.extend(FOUND_BY_NAME.map(|pattern| pattern.replace("LAB", &lab.name).into()));
    }
    // The workspace takes any package in `solutions`, including a backup of a reference.
    let members = packages.dirs().filter(|dir| !dir.starts_with("solutions"));
    paths.extend(members.map(|dir| dir.join("Cargo.toml")));

    let is_theme = |file: &&PathBuf| {
        let extension = file.extension().unwrap_or_default();
        file.starts_with("book") && THEME_EXTENSIONS.iter().any(|theme| extension == *theme)
    };
    paths.extend(files.iter().filter(is_theme).cloned());
    Ok(paths)
}

/// Returns the paths and patterns that the file at `path` may refer to. Most of them don't exist.
fn references(root: &Path, path: &Path) -> Result<Vec<PathBuf>, Error> {
    let extension = path.extension().unwrap_or_default().to_string_lossy();
    if !["md", "rs", "toml", "js", "css", "html"].contains(&&*extension) {
        return Ok(Vec::new());
    }
    let file = root.join(path);
    let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
    let text = String::from_utf8_lossy(&bytes);

    if extension == "md" {
        // Students don't get an instructors' page, so they don't need what it links to.
        let is_handed_out = !marks::is_for_authors(&text);
        let mut found = pages::files_shown_by(path, &text);
        found.retain(|_| is_handed_out);
        return Ok(found);
    }

    let dir = path.parent().unwrap_or(path);
    let mut found = Vec::new();
    if extension == "rs" {
        found.extend(modules(path, &text));
    }
    for string in text.split(['"', '\'']) {
        if !string.contains([' ', '\n', '*']) {
            found.push(join_normalized(dir, string));
        }
    }

    if path.ends_with("Cargo.toml") {
        // A dependency is named by its directory.
        let manifests: Vec<PathBuf> = found.iter().map(|dir| dir.join("Cargo.toml")).collect();
        found.extend(manifests);
        found.extend(CARGO_TARGETS.map(|target| dir.join(target)));
    }
    Ok(found)
}

/// Returns the files in which the modules that `text` declares could be.
fn modules(path: &Path, text: &str) -> Vec<PathBuf> {
    let mut dirs = vec![path.with_file_name(""), path.with_extension("")];
    let mut files = Vec::new();
    for rest in text.split("mod ").skip(1) {
        let is_in_name = |c: char| c.is_alphanumeric() || c == '_';
        let (name, rest) = rest.split_at(rest.find(|c| !is_in_name(c)).unwrap_or(0));
        let nested: Vec<PathBuf> = dirs.iter().map(|dir| dir.join(name)).collect();
        if rest.starts_with(';') {
            files.extend(nested.iter().map(|dir| dir.with_extension("rs")));
            files.extend(nested.iter().map(|dir| dir.join("mod.rs")));
        } else if rest.starts_with(" {") {
            // The declarations that follow may be inside this module. We only go one level deep.
            dirs.extend(nested.into_iter().take(2));
        }
    }
    files
}
