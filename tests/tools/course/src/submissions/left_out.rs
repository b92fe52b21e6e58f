//! What was handed in and is not compiled. If it may hold a part of the student's work, the row needs a look.

use super::copies::LabCopy;
use super::listed;
use super::order::Position;
use super::skeleton::{Skeleton, Work, is_same_text};
use super::tree;
use lab::rust_text;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// A file outside of all copies, or one that was not read.
pub struct LeftOut {
    pub name: String,
    pub position: Position,
    pub kind: Kind,
}

pub enum Kind {
    /// Rust code whose place in the lab is not known, with its content if that was read.
    Source(Option<Vec<u8>>),
    /// A file that may be meant as this file of the lab, as `table.txt` may be meant as `src/table.rs`.
    InPlaceOf(PathBuf),
    /// An archive or a link, with the reason.
    Unread(String),
}

impl LeftOut {
    /// Whether `copy` is a complete try that was handed in after this file.
    pub fn is_replaced_by(&self, copy: &LabCopy) -> bool {
        let is_whole = copy.work.as_ref().is_ok_and(|work| !work.is_partial());
        is_whole && copy.position.is_after(&self.position)
    }

    /// Whether `work` may lack something because the file is left out.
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

/// Whether a Rust file is a program of the student's own, such as a build script, which has none of the lab's code.
pub fn is_own_program(path: &[String], bytes: &[u8], skeleton: &Skeleton) -> bool {
    let names = [
        "main.rs", "build.rs", "mine.rs", "bin", "examples", "benches",
    ];
    let is_program = path.iter().any(|part| names.contains(&part.as_str()))
        || String::from_utf8_lossy(bytes).contains("fn main(");
    is_program && !skeleton.may_be_work(bytes)
}

/// Why the row needs a look if `work` has Rust files that the compiler would not read, such as `src/vouchers_final.rs`.
pub fn undeclared(work: &Work, skeleton: &Skeleton) -> Option<String> {
    let is_left_out = |(path, bytes): &(&PathBuf, &Vec<u8>)| {
        let parts = Vec::from_iter(path.iter().map(|part| part.to_string_lossy().into_owned()));
        let is_copy = |known: &PathBuf| {
            let both = work.files.get(known).into_iter();
            let mut both = both.chain(skeleton.files.get(known));
            both.any(|known| is_same_text(known, bytes))
        };
        parts.last().is_some_and(|name| tree::is_rust(name))
            && path.starts_with("src")
            && !skeleton.files.contains_key(*path)
            && !is_declared(work, path)
            && !skeleton.files.keys().any(is_copy)
            && !is_own_program(&parts, bytes, skeleton)
    };
    let files = work.files.iter().filter(is_left_out);
    let names = Vec::from_iter(files.map(|(path, _)| path.display().to_string()));
    let reason = "left out, because no parent module declares it with `mod`";
    (!names.is_empty()).then(|| format!("{reason}: {}", listed(&names)))
}

/// Whether a module above `path` has a `mod` for it, or a string names the file, as in `#[path]` and `include!`.
fn is_declared(work: &Work, path: &Path) -> bool {
    let module = module_of(path);
    let file = path.file_name().unwrap_or_default().to_string_lossy();
    let others = work.files.iter().filter(|(other, _)| *other != path);
    let mut others = others.filter(|(other, _)| other.extension().is_some_and(|it| it == "rs"));
    others.any(|(other, bytes)| {
        let text = String::from_utf8_lossy(bytes).replace('\u{feff}', "");
        let tokens = rust_text::words(&text);
        let has = |name: &OsStr, end: &str| {
            let name = name.to_string_lossy();
            tokens.windows(3).any(|three| three == ["mod", &name, end])
        };
        // The modules between the two files are written inline.
        let is_above = module.strip_prefix(module_of(other)).is_ok_and(|below| {
            let mut names = below.iter();
            names.next_back().is_some_and(|last| has(last, ";")) && names.all(|name| has(name, "{"))
        });
        let quoted = [format!("\"{file}\""), format!("/{file}\"")];
        let is_named = |token: &&str| quoted.iter().any(|end| token.contains(end));
        (is_above && file.ends_with(".rs")) || tokens.iter().any(is_named)
    })
}

/// `src/a` for `src/a.rs` and `src/a/mod.rs`, and `src` for `src/lib.rs`.
fn module_of(path: &Path) -> PathBuf {
    match path.ends_with("mod.rs") || path == Path::new("src/lib.rs") {
        true => path.parent().unwrap_or(path).to_path_buf(),
        false => path.with_extension(""),
    }
}
