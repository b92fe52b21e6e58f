//! Keeps track of submitted files that we don't compile.
//!
//! If such a file may hold part of the student's work, we raise a *doubt*, which leaves the grade
//! to the instructor. For example, a student might put their solution in `table.txt`, or in a
//! `src/table_final.rs` that no `mod` declares.

use super::order::Position;
use super::skeleton::{Skeleton, Work, is_same_text};
use super::tree;
use crate::text::listed;
use lab_source::rust_text;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The names of files and directories that hold a program other than the lab's library.
const PROGRAM_NAMES: [&str; 6] = [
    "main.rs", "build.rs", "mine.rs", "bin", "examples", "benches",
];

/// A submitted file or directory that we don't compile, whether or not we read it.
pub struct LeftOut {
    pub name: String,
    pub position: Position,
    pub kind: Kind,
}

pub enum Kind {
    /// Rust code that we can't place in the lab. The contents are `None` for a whole directory, or
    /// for a file that's too large to read.
    Source(Option<Vec<u8>>),
    /// A file that may be meant as this file of the lab, like `table.txt` for `src/table.rs`.
    InPlaceOf(PathBuf),
    /// Something that we didn't read, with the reason: an unreadable inner archive, a link, or a
    /// path that leads out of its archive.
    Unread(String),
}

impl LeftOut {
    /// Returns true if this file may have something that `work` lacks.
    pub fn may_add_to(&self, work: &Work, skeleton: &Skeleton) -> bool {
        match &self.kind {
            Kind::Source(Some(bytes)) => {
                let mut known = work.files.values().chain(skeleton.files.values());
                !known.any(|known| is_same_text(known, bytes))
            }
            Kind::InPlaceOf(path) => !skeleton.is_changed(work, path),
            Kind::Source(None) | Kind::Unread(_) => true,
        }
    }

    pub fn describe(&self) -> String {
        let reason = match &self.kind {
            Kind::Source(_) => "it is unclear where it belongs in the lab".to_string(),
            Kind::InPlaceOf(path) => format!("it may be meant to replace {}", path.display()),
            Kind::Unread(reason) => reason.clone(),
        };
        format!("{} ({reason})", self.name)
    }
}

/// Returns true if a Rust file looks like a separate program, such as a build script, and has too
/// few of the lab's functions to [pass for one of its files](Skeleton::may_be_work).
pub fn is_own_program(path: &[String], bytes: &[u8], skeleton: &Skeleton) -> bool {
    let is_program = path
        .iter()
        .any(|part| PROGRAM_NAMES.contains(&part.as_str()))
        || String::from_utf8_lossy(bytes).contains("fn main(");
    is_program && !skeleton.may_be_work(bytes)
}

/// Returns a doubt if `work` has Rust files in `src` that no other file declares. Separate programs
/// and duplicates of the lab's files don't count.
pub fn describe_undeclared(work: &Work, skeleton: &Skeleton) -> Option<String> {
    let declarations = Declarations::find(work);
    let is_left_out = |path: &Path, bytes: &[u8]| {
        let parts: Vec<String> = path
            .iter()
            .map(|part| part.to_string_lossy().into_owned())
            .collect();
        let is_copy_of = |lab_file: &PathBuf| {
            [&work.files, &skeleton.files]
                .iter()
                .filter_map(|files| files.get(lab_file))
                .any(|known| is_same_text(known, bytes))
        };
        parts.last().is_some_and(|name| tree::is_rust(name))
            && path.starts_with("src")
            && !skeleton.files.contains_key(path)
            && !declarations.cover(path)
            && !skeleton.files.keys().any(is_copy_of)
            && !is_own_program(&parts, bytes, skeleton)
    };

    let names: Vec<String> = work
        .files
        .iter()
        .filter(|(path, bytes)| is_left_out(path, bytes))
        .map(|(path, _)| path.display().to_string())
        .collect();
    if names.is_empty() {
        return None;
    }
    Some(format!(
        "left out, because no parent module declares it with `mod`: {}",
        listed(&names)
    ))
}

/// The ways in which a submission's Rust files refer to other files.
#[derive(Default)]
struct Declarations {
    /// For each `mod NAME;`, the [module](module_of) that has it, and the name.
    file_modules: BTreeSet<(PathBuf, String)>,
    /// For each `mod NAME {`, the module of the file that has it, and the name.
    inline_modules: BTreeSet<(PathBuf, String)>,
    /// The last part of each string, which may name a file for `#[path]` or `include!`, and the
    /// file that has the string.
    strings: BTreeSet<(String, PathBuf)>,
}

impl Declarations {
    fn find(work: &Work) -> Declarations {
        let mut found = Declarations::default();
        for (path, bytes) in &work.files {
            if path.extension() != Some(OsStr::new("rs")) {
                continue;
            }

            let text = String::from_utf8_lossy(bytes).replace('\u{feff}', "");
            let tokens = rust_text::words(&text);
            for window in tokens.windows(3) {
                let modules = match window {
                    ["mod", _, ";"] => &mut found.file_modules,
                    ["mod", _, "{"] => &mut found.inline_modules,
                    _ => continue,
                };
                modules.insert((module_of(path), window[1].to_string()));
            }

            let names = tokens.iter().filter_map(|token| {
                let (string, _) = token.rsplit_once('"')?;
                string.rsplit(['"', '/']).next()
            });
            let strings = names.map(|name| (name.to_string(), path.clone()));
            found.strings.extend(strings);
        }
        found
    }

    /// Returns true if another file declares `path` with `mod`, or names it in a string.
    fn cover(&self, path: &Path) -> bool {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let is_named = self
            .strings
            .range((name.to_string(), PathBuf::new())..)
            .take_while(|(string, _)| *string == name)
            .any(|(_, file)| file != path);
        is_named || (name.ends_with(".rs") && self.has_module(&module_of(path)))
    }

    /// Returns true if the file of an ancestor declares `module`. Any modules in between must be
    /// inline: for `src/a/b`, `lib.rs` needs `mod a {` and `mod b;`.
    fn has_module(&self, module: &Path) -> bool {
        module.ancestors().skip(1).any(|ancestor| {
            let key = |name: &OsStr| (ancestor.into(), name.to_string_lossy().into_owned());
            let mut names = module.strip_prefix(ancestor).unwrap_or(module).iter();
            let last = names.next_back();
            last.is_some_and(|last| self.file_modules.contains(&key(last)))
                && names.all(|name| self.inline_modules.contains(&key(name)))
        })
    }
}

/// Returns `src/a` for both `src/a.rs` and `src/a/mod.rs`, and `src` for `src/lib.rs`.
fn module_of(path: &Path) -> PathBuf {
    if path.ends_with("mod.rs") || path == Path::new("src/lib.rs") {
        path.parent().unwrap_or(path).to_path_buf()
    } else {
        path.with_extension("")
    }
}
