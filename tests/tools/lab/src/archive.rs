//! Decides which files make up a workbook, and packs them into an archive or unpacks them.
//!
//! The build script packs the archive, and an installed `lab` unpacks it. The format is POSIX
//! `ustar`, so we can also read the output of `git archive`, and any `tar` can list ours.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::ops::Range;
use std::path::Path;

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

/// Marks a handout. It repeats `root::HANDED_OUT`, which the build script can't see.
const HANDED_OUT: &str = "solutions/README.md";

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
        if !is_included(dir, name) {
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
    let mut pending: Vec<String> = paths.iter().map(ToString::to_string).collect();
    while let Some(name) = pending.pop() {
        let path = root.join(&name);
        let add_path =
            |error: io::Error| io::Error::new(error.kind(), format!("{}: {error}", path.display()));
        let Ok(metadata) = fs::symlink_metadata(&path) else {
            continue;
        };

        if metadata.is_dir() {
            for entry in fs::read_dir(&path).map_err(add_path)? {
                let entry = entry.map_err(add_path)?.file_name();
                // A name that isn't UTF-8 can't be one of our files.
                if let Some(entry) = entry.to_str().filter(|entry| is_included(&name, entry)) {
                    pending.push(format!("{name}/{entry}"));
                }
            }
        } else if metadata.is_file() {
            files.insert(name, read_file(&path).map_err(add_path)?);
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

fn is_included(dir: &str, name: &str) -> bool {
    // `mdbook build book` writes `book/book`.
    let is_built = dir == "book" && name == "book";
    !is_built && !is_left_behind(Path::new(dir), name)
}

/// Returns true if the entry `name` in `dir` is hidden, or was created by an editor or another
/// tool.
pub fn is_left_behind(dir: &Path, name: &str) -> bool {
    name.starts_with('.')
        || name.ends_with('~')
        || name.ends_with(".snap.new")
        || TOOL_DIRS.contains(&name)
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

/// A header takes up one block, and a file's contents are padded to whole blocks.
const BLOCK_LEN: usize = 512;

// The fields of a header. Numbers are written in octal, and text is padded with zero bytes.
const NAME: Range<usize> = 0..100;
const MODE: Range<usize> = 100..108;
const UID: Range<usize> = 108..116;
const GID: Range<usize> = 116..124;
const SIZE: Range<usize> = 124..136;
const MTIME: Range<usize> = 136..148;
const CHECKSUM: Range<usize> = 148..156;
const TYPE_FLAG: Range<usize> = 156..157;
const MAGIC_AND_VERSION: Range<usize> = 257..265;
const PREFIX: Range<usize> = 345..500;

/// The [`TYPE_FLAG`] of a regular file.
const REGULAR_FILE: &str = "0";

/// Packs `files` into an archive. Fails if a path is too long for the format.
pub fn write(files: &Files) -> io::Result<Vec<u8>> {
    let mut archive = Vec::new();
    for (path, file) in files {
        archive.extend(header(path, file)?);
        archive.extend(&file.bytes);
        archive.resize(archive.len().next_multiple_of(BLOCK_LEN), 0);
    }
    // Two empty blocks end an archive.
    archive.resize(archive.len() + 2 * BLOCK_LEN, 0);
    Ok(archive)
}

fn header(path: &str, file: &File) -> io::Result<[u8; BLOCK_LEN]> {
    // A path that doesn't fit in `NAME` is split at a slash, and its start goes in `PREFIX`.
    let splits = path
        .match_indices('/')
        .map(|(slash, _)| (&path[..slash], &path[slash + 1..]));
    let (prefix, name) = std::iter::once(("", path))
        .chain(splits)
        .find(|(_, name)| name.len() <= NAME.len())
        .filter(|(prefix, _)| prefix.len() <= PREFIX.len())
        .ok_or_else(|| io::Error::other(format!("{path}: the path is too long for the archive")))?;
    let mode = if file.is_executable {
        "0000755"
    } else {
        "0000644"
    };

    let mut header = [0; BLOCK_LEN];
    let mut put = |field: Range<usize>, text: &str| {
        header[field.start..][..text.len()].copy_from_slice(text.as_bytes());
    };
    put(NAME, name);
    put(MODE, mode);
    put(UID, "0000000");
    put(GID, "0000000");
    put(SIZE, &format!("{:011o}", file.bytes.len()));
    put(MTIME, "00000000000");
    // The checksum is computed as if its own field held spaces.
    put(CHECKSUM, "        ");
    put(TYPE_FLAG, REGULAR_FILE);
    put(MAGIC_AND_VERSION, "ustar\x0000");
    put(PREFIX, prefix);

    let sum: u32 = header.iter().map(|byte| u32::from(*byte)).sum();
    header[CHECKSUM].copy_from_slice(format!("{sum:06o}\0 ").as_bytes());
    Ok(header)
}

/// Unpacks the files whose paths are `wanted`. Returns `None` if the archive is truncated or a
/// header doesn't parse. Checksums aren't verified.
pub fn read(mut archive: &[u8], wanted: impl Fn(&str) -> bool) -> Option<Files> {
    let mut files = Files::new();
    while let Some((header, rest)) = archive.split_first_chunk::<BLOCK_LEN>() {
        if header[0] == 0 {
            return Some(files);
        }

        let size = parse_octal(&header[SIZE])?;
        // Skip directories, and the entry in which `git archive` records the commit.
        if &header[TYPE_FLAG] == REGULAR_FILE.as_bytes() {
            let name = parse_text(&header[NAME])?;
            let path = match parse_text(&header[PREFIX])? {
                "" => name.to_string(),
                prefix => format!("{prefix}/{name}"),
            };
            if wanted(&path) {
                let bytes = rest.get(..size)?.to_vec();
                let is_executable = parse_octal(&header[MODE])? & 0o100 != 0;
                files.insert(
                    path,
                    File {
                        bytes,
                        is_executable,
                    },
                );
            }
        }
        archive = rest.get(size.next_multiple_of(BLOCK_LEN)..)?;
    }
    None
}

fn parse_text(field: &[u8]) -> Option<&str> {
    let end = field.iter().position(|byte| *byte == 0);
    std::str::from_utf8(&field[..end.unwrap_or(field.len())]).ok()
}

fn parse_octal(field: &[u8]) -> Option<usize> {
    usize::from_str_radix(parse_text(field)?.trim(), 8).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_round_trip_and_truncated_archives_are_rejected() {
        let file = |size: usize, is_executable| File {
            bytes: vec![7; size],
            is_executable,
        };
        let long = format!("{}/{}", "a".repeat(90), "b".repeat(90));
        let files = Files::from([
            ("empty".to_string(), file(0, false)),
            (
                "tests/proofs/scripts/run.sh".to_string(),
                file(BLOCK_LEN, true),
            ),
            (long, file(BLOCK_LEN + 1, false)),
        ]);

        let archive = write(&files).unwrap();
        assert_eq!(read(&archive, |_| true), Some(files.clone()));
        assert_eq!(
            read(&archive[..archive.len() - 2 * BLOCK_LEN], |_| true),
            None
        );
        assert_eq!(read(&archive[..BLOCK_LEN + 10], |_| true), None);

        let too_long = Files::from([("c".repeat(101), file(1, false))]);
        assert!(write(&too_long).is_err());
    }
}
