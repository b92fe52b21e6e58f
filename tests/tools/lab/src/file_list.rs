//! The list of a workbook's files as they were delivered, in the format of `sha256sum`.
//!
//! A release, a handout, `lab new` and `update` each write one. A commit between two releases has none, because it would be stale.

use crate::archive::{self, File, Files};
use crate::sha256;
use std::collections::BTreeMap;

pub const LIST: &str = "tests/release.sha256";

/// The files in a lab's folder that are not the learner's work.
pub const GENERATED: [&str; 3] = ["Cargo.toml", "Cargo.lock", "README.md"];

/// Path → hash.
pub type Hashes = BTreeMap<String, String>;

/// Puts the list of these files among them.
pub fn add(files: &mut Files) {
    let list = File {
        bytes: text(&of(files)).into_bytes(),
        is_program: false,
    };
    files.insert(LIST.to_string(), list);
}

/// The hashes of all files but those in which a learner works.
pub fn of(files: &Files) -> Hashes {
    files
        .iter()
        .filter(|(path, _)| is_listed(path))
        .map(|(path, file)| (path.clone(), hash(&file.bytes)))
        .collect()
}

fn is_listed(path: &str) -> bool {
    match path.splitn(3, '/').collect::<Vec<_>>()[..] {
        ["labs", ".cargo" | "node" | "servers" | "services", _] => true,
        ["labs", _, path_in_lab] => GENERATED.contains(&path_in_lab),
        _ => path != LIST,
    }
}

pub fn text(hashes: &Hashes) -> String {
    hashes
        .iter()
        .map(|(path, hash)| format!("{hash}  {path}\n"))
        .collect()
}

/// A file's hash in the list. The line ends of a text do not count, because git may have converted them.
pub fn hash(bytes: &[u8]) -> String {
    sha256::hex(&archive::with_unix_line_ends(bytes))
}
