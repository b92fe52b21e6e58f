//! Detects changes to files without reading them: take a [`Stamp`] twice, and compare the two.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// The path, length and modification time of each file.
pub type Stamp = BTreeSet<(PathBuf, u64, Option<SystemTime>)>;

/// Returns the stamp of all files under `paths`. Skips hidden files, and editors' backups and
/// autosaves.
pub fn below(paths: Vec<PathBuf>) -> Stamp {
    walk(paths, |name| {
        name.starts_with(['.', '#']) || name.ends_with('~')
    })
}

/// Returns the stamp of every file under `dir`, including hidden ones.
pub fn all_below(dir: &Path) -> Stamp {
    walk(vec![dir.into()], |_| false)
}

fn walk(mut paths: Vec<PathBuf>, is_skipped: fn(&str) -> bool) -> Stamp {
    let mut files = Stamp::new();
    // Symlinks can form a cycle.
    let mut visited = BTreeSet::new();
    while let Some(path) = paths.pop() {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if is_skipped(&name) {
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

/// Returns the stamp of one file, which is empty if the file doesn't exist.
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
    fn detects_renames_and_ignores_editor_files() {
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
