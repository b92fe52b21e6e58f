//! Reads, copies and overwrites a learner's `labs/<lab>/src`.
//!
//! Files are copied as bytes, whatever their encoding. Symlinks are copied as links (except for
//! links to files on Windows), and overwriting a linked file replaces the link. Hidden files belong
//! to editors and version control, so we leave them alone.

use crate::workbook::durable;
use lab_base::error::Error;
use lab_source::modules;
use lab_source::skeleton::{Sources, visible_entries};
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use walkdir::FileType;

/// File contents by path, relative to the package.
pub type Files = BTreeMap<PathBuf, Vec<u8>>;

/// Converts text sources to bytes.
pub fn to_files(sources: &Sources) -> Files {
    sources
        .iter()
        .map(|(path, text)| (path.clone(), text.clone().into_bytes()))
        .collect()
}

/// Lists what's under `src`, except for hidden files, with each directory before its contents.
fn entries(package: &Path) -> Result<Vec<(PathBuf, FileType)>, Error> {
    let entries = visible_entries(&package.join("src"))?;
    let in_src = |(path, kind)| (Path::new("src").join(path), kind);
    Ok(entries.into_iter().map(in_src).collect())
}

/// Returns the files that the compiler reads, for comparing and searching. Invalid UTF-8 is
/// replaced, and unreadable files are skipped.
pub fn texts(package: &Path) -> Sources {
    modules::compiled(with_unused_texts(package))
}

/// Like [`texts`], but with the files that no `mod` reaches. A search has to drop those first,
/// with [`modules::compiled`].
pub fn with_unused_texts(package: &Path) -> Sources {
    read(package)
        .unwrap_or_default()
        .into_iter()
        .filter_map(|(path, text)| Some((path, text.ok()?)))
        .collect()
}

/// Like [`texts`], but it's an error if one of those files is unreadable.
pub fn try_texts(package: &Path) -> Result<Sources, Error> {
    let mut sources = Sources::new();
    let mut errors = BTreeMap::new();
    for (path, text) in read(package)? {
        let text = text.unwrap_or_else(|error| {
            errors.insert(path.clone(), error);
            String::new()
        });
        sources.insert(path, text);
    }

    let sources = modules::compiled(sources);
    let error = sources.keys().find_map(|path| errors.remove(path));
    error.map_or(Ok(sources), Err)
}

/// Reads each file under `src`. The outer error is from listing them, and an inner one from
/// reading.
fn read(package: &Path) -> Result<BTreeMap<PathBuf, Result<String, Error>>, Error> {
    let mut texts = BTreeMap::new();
    for (path, _) in entries(package)? {
        let file = package.join(&path);
        if file.is_file() {
            let bytes = fs::read(&file).map_err(Error::file("read", &file));
            texts.insert(
                path,
                bytes.map(|bytes| String::from_utf8_lossy(&bytes).into()),
            );
        }
    }
    Ok(texts)
}

/// Copies the package's `src` to `to/src`. Returns false if there was nothing to copy.
pub fn copy(package: &Path, to: &Path) -> Result<bool, Error> {
    if !package.join("src").is_dir() {
        return Ok(false);
    }

    let entries = entries(package)?;
    for (path, kind) in &entries {
        let from = package.join(path);
        let to = to.join(path);
        if let Some(dir) = to.parent() {
            fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        }
        let copied = match kind {
            kind if kind.is_dir() => fs::create_dir_all(&to),
            kind if kind.is_symlink() => copy_link(&from, &to),
            kind if kind.is_file() => fs::copy(&from, &to).map(|_bytes| ()),
            // Pipes and sockets have no contents.
            _ => Ok(()),
        };
        copied.map_err(Error::file("copy", &from))?;
    }
    Ok(!entries.is_empty())
}

#[cfg(unix)]
fn copy_link(from: &Path, to: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(fs::read_link(from)?, to)
}

/// Creating a symlink takes a special privilege on Windows, so we copy a linked file instead.
#[cfg(not(unix))]
fn copy_link(from: &Path, to: &Path) -> io::Result<()> {
    if from.is_file() {
        fs::copy(from, to).map(|_bytes| ())
    } else {
        std::os::windows::fs::symlink_dir(fs::read_link(from)?, to)
    }
}

/// Writes `files` to the package. With `remove_others`, the other files in `src` are deleted,
/// except for hidden ones. Unchanged files aren't touched, so that cargo doesn't recompile them.
pub fn write(package: &Path, files: &Files, remove_others: bool) -> Result<(), Error> {
    write_and_remove(package, files, |_| remove_others)
}

/// Writes `files` to the package, and deletes the other entries of `src` that `should_remove`
/// selects. A directory is only deleted once it's empty.
pub fn write_and_remove(
    package: &Path,
    files: &Files,
    should_remove: impl Fn(&Path) -> bool,
) -> Result<(), Error> {
    ensure_real_dir(&package.join("src"))?;

    // Remove a directory's contents before the directory.
    for (path, kind) in entries(package)?.into_iter().rev() {
        if should_remove(&path) && !(kind.is_file() && files.contains_key(&path)) {
            remove(&package.join(path), kind)?;
        }
    }

    for (path, bytes) in files {
        let path = package.join(path);
        let is_file = fs::symlink_metadata(&path).is_ok_and(|old| old.is_file());
        if is_file && fs::read(&path).is_ok_and(|old| old == *bytes) {
            continue;
        }
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        }
        // This renames a new file into place, so it never writes through a symlink or hard link.
        durable::replace(&path, bytes)?;
    }
    Ok(())
}

/// Makes `src` a real directory. If it's a symlink, it's replaced with a copy of its target.
fn ensure_real_dir(src: &Path) -> Result<(), Error> {
    if !src.is_symlink() {
        return fs::create_dir_all(src).map_err(Error::file("create", src));
    }

    let staging = src.with_file_name(".src.new");
    match fs::remove_dir_all(&staging) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            return Err(Error::file("remove", &staging)(error));
        }
        _ => {}
    }

    let package = src.parent().unwrap_or(src);
    copy(package, &staging)?;
    let copied = staging.join("src");
    fs::create_dir_all(&copied).map_err(Error::file("create", &copied))?;

    remove_link(src).map_err(Error::file("remove", src))?;
    lab_base::portable::rename(&copied, src).map_err(Error::file("create", src))?;
    fs::remove_dir_all(&staging).map_err(Error::file("remove", &staging))
}

fn remove(path: &Path, kind: FileType) -> Result<(), Error> {
    let removed = match kind {
        kind if kind.is_dir() => fs::remove_dir(path),
        kind if kind.is_symlink() => remove_link(path),
        _ => fs::remove_file(path),
    };
    match removed {
        // The directory still has files that we keep, such as hidden ones.
        Err(error) if error.kind() == ErrorKind::DirectoryNotEmpty => Ok(()),
        removed => removed.map_err(Error::file("remove", path)),
    }
}

#[cfg(unix)]
fn remove_link(path: &Path) -> io::Result<()> {
    fs::remove_file(path)
}

#[cfg(not(unix))]
fn remove_link(path: &Path) -> io::Result<()> {
    fs::remove_dir(path).or_else(|_| fs::remove_file(path))
}
