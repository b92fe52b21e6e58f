//! Notices that files have changed, without reading them. `lab-replay` compiles this file too.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The path, length and modification time of each file.
pub type Stamp = BTreeSet<(PathBuf, u64, Option<SystemTime>)>;

/// Hidden files, and an editor's backups and automatic saves, do not count.
pub fn below(mut paths: Vec<PathBuf>) -> Stamp {
    let mut files = Stamp::new();
    // A link may lead back to a folder above it.
    let mut visited = BTreeSet::new();
    while let Some(path) = paths.pop() {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name.starts_with(['.', '#']) || name.ends_with('~') {
            continue;
        }

        if !path.is_dir() {
            files.extend(file(&path));
        } else if visited.insert(fs::canonicalize(&path).unwrap_or_default()) {
            let entries = fs::read_dir(&path).into_iter().flatten().flatten();
            paths.extend(entries.map(|entry| entry.path()));
        }
    }
    files
}

pub fn file(path: &Path) -> Stamp {
    match fs::metadata(path) {
        Ok(metadata) => Stamp::from([(path.into(), metadata.len(), metadata.modified().ok())]),
        Err(_) => Stamp::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_name_is_a_change_and_an_editors_file_is_not() {
        let dir = std::env::temp_dir().join(format!("stamp-{}", std::process::id()));
        fs::create_dir_all(&dir).unwrap();
        fs::write(dir.join("a.svg"), "a").unwrap();
        let before = below(vec![dir.clone()]);

        for name in ["#table.rs#", ".#table.rs", "table.rs~", ".table.rs.swp"] {
            fs::write(dir.join(name), "b").unwrap();
        }
        assert_eq!(below(vec![dir.clone()]), before);

        fs::rename(dir.join("a.svg"), dir.join("b.svg")).unwrap();
        assert_ne!(below(vec![dir.clone()]), before);
        fs::remove_dir_all(dir).unwrap();
    }
}
