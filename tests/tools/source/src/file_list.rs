//! The checksums of a workbook's files as we delivered them, in the format of `sha256sum`.
//!
//! A release, a handout, `lab new` and `lab update` each write this list. Commits between releases
//! don't have one, because it would be out of date.

use crate::contents::{self, File, Files};
use std::collections::BTreeMap;

/// The list's path, relative to the workbook's root.
pub const LIST: &str = "tests/release.sha256";

/// The files in a lab's directory that we generate, as opposed to the learner's work.
pub const GENERATED: [&str; 3] = ["Cargo.toml", "Cargo.lock", "README.md"];

/// Maps a file's path to its [`hash`].
pub type Hashes = BTreeMap<String, String>;

/// Adds the [`LIST`] of `files` to them, replacing any older one.
pub fn add(files: &mut Files) {
    let list = File {
        bytes: text(&hashes(files)).into_bytes(),
        is_executable: false,
    };
    files.insert(LIST.to_string(), list);
}

/// Hashes every file except for the learner's work and the list itself.
pub fn hashes(files: &Files) -> Hashes {
    files
        .iter()
        .filter(|(path, _)| is_listed(path))
        .map(|(path, file)| (path.clone(), hash(&file.bytes)))
        .collect()
}

fn is_listed(path: &str) -> bool {
    match path.splitn(3, '/').collect::<Vec<_>>()[..] {
        // These directories in `labs` aren't labs, so all of their files are ours.
        ["labs", ".cargo" | "node" | "servers" | "services", _] => true,
        ["labs", _, path_in_lab] => GENERATED.contains(&path_in_lab),
        _ => path != LIST,
    }
}

/// Formats `hashes` as the contents of the [`LIST`].
pub fn text(hashes: &Hashes) -> String {
    hashes
        .iter()
        .map(|(path, hash)| format!("{hash}  {path}\n"))
        .collect()
}

/// Returns a file's SHA-256 in hex. A text file is hashed with Unix line endings, because git may
/// have converted them.
pub fn hash(bytes: &[u8]) -> String {
    sha256(&contents::with_unix_line_ends(bytes))
}

/// Returns the SHA-256 of `bytes` in hex.
pub fn sha256(bytes: &[u8]) -> String {
    hmac_sha256::Hash::hash(bytes)
        .iter()
        .map(|byte| format!("{byte:02x}"))
        .collect()
}
