//! Notices that files have changed, without reading them.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// What a folder or a file looks like from outside; any change of a file changes it.
pub type Stamp = (usize, u64, Option<SystemTime>);

pub fn below(mut open: Vec<PathBuf>) -> Stamp {
    let mut total = (0, 0, None);
    while let Some(path) = open.pop() {
        if let Ok(entries) = fs::read_dir(&path) {
            open.extend(entries.flatten().map(|entry| entry.path()));
        } else if !path
            .file_name()
            .is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
        {
            let (count, bytes, newest) = file(&path);
            total = (total.0 + count, total.1 + bytes, newest.max(total.2));
        }
    }
    total
}

pub fn file(path: &Path) -> Stamp {
    fs::metadata(path).map_or((0, 0, None), |about| {
        (1, about.len(), about.modified().ok())
    })
}
