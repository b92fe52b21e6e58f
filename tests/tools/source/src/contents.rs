//! Decides which files make up a workbook, and reads them.

use lab_base::portable::slashed;
use lab_base::root::HANDED_OUT;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use walkdir::{DirEntry, WalkDir};

/// Files by their path, which is relative to the workbook's root and separated by `/`.
pub type Files = BTreeMap<String, File>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct File {
    pub bytes: Vec<u8>,
    /// Whether the file is executable. This only has an effect on Unix.
    pub is_executable: bool,
}

impl File {
    /// Writes the file to `path`, creating any missing parent directories.
    pub fn put(&self, path: &Path) -> io::Result<()> {
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir)?;
        }
        fs::write(path, &self.bytes)?;
        self.set_executable(path)
    }

    /// Sets the execute bits on `path` if this file is executable.
    #[cfg(unix)]
    pub fn set_executable(&self, path: &Path) -> io::Result<()> {
        use std::os::unix::fs::PermissionsExt;
        if !self.is_executable {
            return Ok(());
        }

        let mut permissions = fs::metadata(path)?.permissions();
        // Copy each read bit to the matching execute bit.
        permissions.set_mode(permissions.mode() | (permissions.mode() & 0o444) >> 2);
        fs::set_permissions(path, permissions)
    }

    #[cfg(not(unix))]
    pub fn set_executable(&self, _: &Path) -> io::Result<()> {
        Ok(())
    }
}

/// Replaces each `\r\n` with `\n`, unless `bytes` look like a binary file.
pub fn with_unix_line_ends(bytes: &[u8]) -> Cow<'_, [u8]> {
    match std::str::from_utf8(bytes) {
        Ok(text) if text.contains('\r') && !text.contains('\0') => {
            Cow::Owned(text.replace("\r\n", "\n").into_bytes())
        }
        _ => Cow::Borrowed(bytes),
    }
}

/// The entries in a workbook's root directory, apart from the [`EDITOR_SETTINGS`]. Anything else
/// there, including `.github`, belongs to the user.
pub const TOP_LEVEL: [&str; 13] = [
    ".cargo",
    ".ci",
    // Only releases up to 0.6 have this file, and `update` has to recognize it as ours.
    ".clippy.toml",
    ".gitignore",
    "Cargo.lock",
    "Cargo.toml",
    "LICENSE",
    "README.md",
    "book",
    "labs",
    PIN,
    "solutions",
    "tests",
];

/// The file that tells rustup which Rust to use. A handout comes with one, but in any other
/// workbook it belongs to the user.
pub const PIN: &str = "rust-toolchain.toml";

/// Rustup's older name for [`PIN`], which wins if both files exist.
pub const LEGACY_PIN: &str = "rust-toolchain";

/// Settings for the editor and for git. A workbook comes with these, but the user may replace them.
pub const EDITOR_SETTINGS: [&str; 4] = [
    ".devcontainer/devcontainer.json",
    ".gitattributes",
    ".ignore",
    ".vscode/settings.json",
];

/// Cargo's settings for the labs. It needs its own entry, because we skip hidden files and
/// directories inside the [`TOP_LEVEL`] ones.
pub const LABS_CONFIG: &str = "labs/.cargo/config.toml";

/// Directories that build and test tools leave behind.
const TOOL_DIRS: [&str; 4] = [
    "target",
    "node_modules",
    "__pycache__",
    "proptest-regressions",
];

/// Reads the files of the workbook at `root`. Leaves out an instructor's hidden tests, and the
/// [`PIN`] unless this is a handout.
pub fn of_folder(root: &Path) -> io::Result<Files> {
    let mut files = read_paths(
        root,
        &[&TOP_LEVEL[..], &EDITOR_SETTINGS, &[LABS_CONFIG]].concat(),
    )?;
    files.retain(|path, _| !is_hidden_test(Path::new(path)));
    if !files.contains_key(HANDED_OUT) {
        files.remove(PIN);
    }
    Ok(files)
}

/// Returns true if [`of_folder`] would include a file with this path. The [`PIN`] always counts,
/// because earlier releases came with one.
pub fn is_workbook_file(path: &str) -> bool {
    if path == LABS_CONFIG || EDITOR_SETTINGS.contains(&path) {
        return true;
    }

    let mut rest = path;
    while let Some((dir, name)) = rest.rsplit_once('/') {
        if is_left_behind(Path::new(dir), name) {
            return false;
        }
        rest = dir;
    }
    TOP_LEVEL.contains(&rest) && !is_hidden_test(Path::new(path))
}

/// Returns true if the relative `path` is in `tests/graded/LAB/hidden`, where an instructor keeps
/// tests that must never be released.
pub fn is_hidden_test(path: &Path) -> bool {
    path.starts_with("tests/graded") && path.iter().nth(3).is_some_and(|part| part == "hidden")
}

/// Recursively reads the files at `paths`, which are relative to `root`. Skips symlinks, missing
/// paths, and whatever tools have left behind in the directories.
pub fn read_paths(root: &Path, paths: &[&str]) -> io::Result<Files> {
    let mut files = Files::new();
    for name in paths {
        for path in files_below(&root.join(name))? {
            let relative = path.strip_prefix(root).unwrap_or(&path);
            // A name that isn't UTF-8 can't be one of our files.
            if relative.to_str().is_some() && path.is_file() && !path.is_symlink() {
                let add_path = |error: io::Error| {
                    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
                };
                files.insert(slashed(relative), read_file(&path).map_err(add_path)?);
            }
        }
    }
    Ok(files)
}

/// Lists what's at or under `path`, apart from directories and whatever tools have left behind.
/// A symlink is listed, not followed, and a `path` that doesn't exist has no files.
pub fn files_below(path: &Path) -> io::Result<Vec<PathBuf>> {
    if !path.exists() {
        return Ok(Vec::new());
    }
    let is_kept = |entry: &DirEntry| {
        let dir = entry.path().parent().unwrap_or(path);
        entry.depth() == 0 || !is_left_behind(dir, &entry.file_name().to_string_lossy())
    };

    let mut files = Vec::new();
    for entry in WalkDir::new(path).into_iter().filter_entry(is_kept) {
        let entry = entry?;
        // The walk does follow `path` itself.
        let is_dir = entry.file_type().is_dir() || (entry.depth() == 0 && path.is_dir());
        if !is_dir {
            files.push(entry.into_path());
        }
    }
    Ok(files)
}

/// Reads the contents and the executable bit of the file at `path`.
pub fn read_file(path: &Path) -> io::Result<File> {
    Ok(File {
        bytes: fs::read(path)?,
        is_executable: is_executable(&fs::metadata(path)?),
    })
}

/// Returns true if the entry `name` in `dir` is hidden, or was created by an editor or another
/// tool.
pub fn is_left_behind(dir: &Path, name: &str) -> bool {
    name.starts_with('.')
        || name.ends_with('~')
        || name.ends_with(".snap.new")
        || TOOL_DIRS.contains(&name)
        // `mdbook build book` writes `book/book`.
        || (name == "book" && dir.ends_with("book"))
        || (name == "Cargo.lock" && dir.ends_with("tests/patterns"))
        || (name == "Cargo.lock" && dir.ends_with("tests/proofs/comparisons"))
}

#[cfg(unix)]
fn is_executable(metadata: &fs::Metadata) -> bool {
    use std::os::unix::fs::PermissionsExt;
    metadata.permissions().mode() & 0o100 != 0
}

#[cfg(not(unix))]
fn is_executable(_: &fs::Metadata) -> bool {
    false
}
