//! Reads the source files of one upload into memory, descending into directories and nested
//! archives.
//!
//! Uploads are untrusted, so there are limits on their size and nesting. Students may submit a
//! whole workbook, though, so we skip build output, provided code and unrelated files without
//! counting them toward those limits.

use super::archive::{self, PathParts, Visitor};
use super::decode_name;
use super::left_out::Kind;
use super::skeleton::Skeleton;
use std::fs::{self, File};
use std::io::{BufReader, Cursor, Read, Seek};
use std::path::{Path, PathBuf};

const MAX_FILE_BYTES: u64 = 4 << 20;
const MAX_SOURCE_BYTES: u64 = 64 << 20;
const MAX_SOURCE_FILES: usize = 50_000;
/// A nested archive is held in memory, so we limit both its size and the total for an upload.
const MAX_INNER_BYTES: u64 = 256 << 20;
const MAX_INNER_TOTAL_BYTES: u64 = 1 << 30;
const MAX_INNER_COUNT: usize = 1_000;
const MAX_NESTING: usize = 8;
/// How many unread files we remember for messages.
const MAX_OTHERS: usize = 100;

/// Directories that tools and operating systems create.
const GENERATED: [&str; 4] = ["target", "node_modules", "vendor", "__MACOSX"];

/// A source file. In its path, an archive counts as a directory.
#[derive(Clone)]
pub struct SourceFile {
    pub path: PathParts,
    /// The contents, or the reason why we didn't read them.
    pub content: Result<Vec<u8>, String>,
}

/// What we found in an upload. Paths are relative to the upload, whose own path is empty.
#[derive(Default)]
pub struct Tree {
    pub sources: Vec<SourceFile>,
    /// The inner archives that we couldn't read, or the upload itself, with the reason.
    pub unreadable: Vec<(PathParts, String)>,
    /// The files that we can't use, even though they may be part of the lab.
    pub left_out: Vec<(PathParts, Kind)>,
    /// Archives without source code.
    pub without_code: Vec<PathParts>,
    /// Some of the other files, for a message.
    pub others: Vec<PathParts>,
}

/// Returns true if any part of `path` is hidden, or is a [`GENERATED`] directory outside `src`.
pub fn is_generated(path: &[String]) -> bool {
    let mut outside_src = path.iter().take_while(|part| *part != "src");
    path.iter().any(|part| part.starts_with('.'))
        || outside_src.any(|part| GENERATED.contains(&part.as_str()))
}

/// Returns true for the name of a Rust file. Some course systems only accept those as
/// `table.rs.txt`.
pub fn is_rust(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.ends_with(".rs") || name.ends_with(".rs.txt")
}

/// An entry of a submitted directory.
pub struct Entry {
    pub on_disk: PathBuf,
    pub path: PathParts,
    pub kind: EntryKind,
}

/// The `Debug` text of this type goes into stored digests.
#[derive(Debug, PartialEq, Eq)]
pub enum EntryKind {
    File,
    /// One of the [provided directories](Skeleton::is_provided), which we don't enter.
    Kit,
    /// A link or a device. We don't follow it, because it could lead to the instructor's own files.
    Link,
}

/// Lists the files, links and provided directories under `root` that aren't generated, sorted by
/// path.
pub fn entries(root: &Path, skeleton: &Skeleton) -> Result<Vec<Entry>, String> {
    let mut entries = Vec::new();
    let mut pending = vec![(root.to_path_buf(), PathParts::new())];
    while let Some((dir, parts)) = pending.pop() {
        let unreadable = |error| {
            format!(
                "the directory {}/ cannot be read ({error})",
                parts.join("/")
            )
        };
        for entry in fs::read_dir(&dir).map_err(unreadable)? {
            let entry = entry.map_err(unreadable)?;
            let file_type = entry.file_type().map_err(unreadable)?;
            let name = decode_name(entry.file_name().as_encoded_bytes());
            let on_disk = entry.path();
            let path = [&parts[..], &[name]].concat();
            if is_generated(&path) {
                continue;
            }

            let kind = if skeleton.is_provided(&path) {
                EntryKind::Kit
            } else if file_type.is_dir() {
                pending.push((on_disk, path));
                continue;
            } else if file_type.is_file() {
                EntryKind::File
            } else {
                EntryKind::Link
            };
            entries.push(Entry {
                on_disk,
                path,
                kind,
            });
        }
    }
    entries.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(entries)
}

/// Reads the upload at `path`, treating it as if its name were `file_name`. Errors end up in
/// [`Tree::unreadable`].
pub fn read(path: &Path, file_name: &str, skeleton: &Skeleton) -> Tree {
    let mut reader = Reader {
        skeleton,
        tree: Tree::default(),
        prefix: Vec::new(),
        nesting: 0,
        source_bytes: 0,
        inner_bytes: 0,
        inner_count: 0,
    };

    let result = if path.is_dir() {
        reader.read_dir(path)
    } else if !path.is_file() {
        Err("it is neither a file nor a directory".to_string())
    } else if is_rust(file_name) {
        reader.read_file(path, vec![file_name.to_string()])
    } else {
        File::open(path)
            .map_err(|error| format!("it cannot be read ({error})"))
            .and_then(|file| reader.read_if_archive(file, file_name, Vec::new()))
    };
    if let Err(reason) = result {
        reader.tree.sources.clear();
        reader.tree.unreadable.push((Vec::new(), reason));
    }
    reader.tree
}

struct Reader<'a> {
    skeleton: &'a Skeleton,
    tree: Tree,
    /// The path of the archive that we're currently in.
    prefix: PathParts,
    nesting: usize,
    source_bytes: u64,
    inner_bytes: u64,
    inner_count: usize,
}

impl Reader<'_> {
    fn read_dir(&mut self, root: &Path) -> Result<(), String> {
        for entry in entries(root, self.skeleton)? {
            let mut path = entry.path;
            match entry.kind {
                EntryKind::Kit => self.note_unread("", path),
                EntryKind::Link => {
                    let name = path.pop().unwrap_or_default() + archive::LINK;
                    path.push(name.clone());
                    self.note_unread(&name, path);
                }
                EntryKind::File if self.wants(&path) => self.read_file(&entry.on_disk, path)?,
                EntryKind::File => {}
            }
        }
        Ok(())
    }

    fn read_file(&mut self, on_disk: &Path, path: PathParts) -> Result<(), String> {
        let unreadable = |error| format!("{} cannot be read ({error})", path.join("/"));
        let mut file = File::open(on_disk).map_err(unreadable)?;
        let size = file.metadata().map_err(unreadable)?.len();
        if is_source(&path) {
            return self.read_source(path, size, &mut file);
        }
        let name = path.last().cloned().unwrap_or_default();
        self.read_if_archive(file, &name, path)
    }

    /// Reads a file as an archive if its name or its first bytes say that it is one.
    fn read_if_archive(
        &mut self,
        mut file: File,
        name: &str,
        path: PathParts,
    ) -> Result<(), String> {
        let mut head = Vec::new();
        (&mut file)
            .take(archive::SIGNATURE_BYTES)
            .read_to_end(&mut head)
            .and_then(|_| file.rewind())
            .map_err(|error| format!("{name} cannot be read ({error})"))?;

        if archive::stem(name).is_some() || archive::has_signature(&head) {
            self.read_archive(BufReader::new(file), name, path);
        } else {
            self.note_unread(name, path);
        }
        Ok(())
    }

    /// Reads the files of an archive. If it turns out to be damaged or over a limit, we discard all
    /// of its sources.
    fn read_archive(&mut self, content: impl Read + Seek, name: &str, path: PathParts) {
        let problem_count = |tree: &Tree| tree.unreadable.len() + tree.left_out.len();
        let problems_before = problem_count(&self.tree);
        let sources_before = self.tree.sources.len();
        let bytes_before = self.source_bytes;

        let outer = std::mem::replace(&mut self.prefix, path);
        self.nesting += 1;
        let result = archive::visit(content, name, self);
        self.nesting -= 1;
        let path = std::mem::replace(&mut self.prefix, outer);

        if let Err(reason) = result {
            self.tree.sources.truncate(sources_before);
            self.source_bytes = bytes_before;
            self.tree.unreadable.push((path, reason));
        } else if self.tree.sources.len() == sources_before {
            if problem_count(&self.tree) == problems_before && archive::stem(name).is_some() {
                self.tree.without_code.push(path.clone());
            }
            if self.tree.others.is_empty() || self.skeleton.intended_file(name).is_some() {
                self.note_unread(name, path);
            }
        }
    }

    fn read_source(
        &mut self,
        path: PathParts,
        size: u64,
        content: &mut dyn Read,
    ) -> Result<(), String> {
        let name = path.last().map_or("", String::as_str);
        if let Some(intended) = self.skeleton.intended_file(name).filter(|_| !is_rust(name)) {
            self.tree
                .left_out
                .push((path.clone(), Kind::InPlaceOf(intended.clone())));
        }

        if size > MAX_FILE_BYTES {
            if is_rust(name) {
                let content = Err(format!("{name} is larger than 4 MiB"));
                self.tree.sources.push(SourceFile { path, content });
            }
            return Ok(());
        }
        self.source_bytes += size;
        if self.source_bytes > MAX_SOURCE_BYTES || self.tree.sources.len() >= MAX_SOURCE_FILES {
            return Err("it holds more than 64 MiB of source code or 50,000 source files".into());
        }

        let mut bytes = Vec::new();
        archive::copy(content, size, &mut bytes)?;
        let content = Ok(bytes);
        self.tree.sources.push(SourceFile { path, content });
        Ok(())
    }

    /// Records a file that we don't read, and flags it as left out if it may be part of the lab.
    /// `name` is separate because the upload's own path is empty.
    fn note_unread(&mut self, name: &str, path: PathParts) {
        if !self.skeleton.is_provided(&path) && self.tree.left_out.len() < MAX_OTHERS {
            self.note_if_left_out(name, path.clone());
        }
        if self.tree.others.len() < MAX_OTHERS {
            self.tree.others.push(path);
        }
    }

    fn note_if_left_out(&mut self, name: &str, mut path: PathParts) {
        if let Some((original, reason)) = archive::parse_placeholder(name) {
            path.pop();
            path.push(original.to_string());
            let is_lab_dir = ["src", "tests", "labs", &self.skeleton.lab].contains(&original);
            if is_source(&path) || is_lab_dir || archive::stem(original).is_some() {
                self.tree.left_out.push((path, Kind::Unread(reason.into())));
            }
        } else if let Some(intended) = self.skeleton.intended_file(name) {
            self.tree
                .left_out
                .push((path, Kind::InPlaceOf(intended.clone())));
        }
    }
}

/// Returns true for Rust files, and for anything in `src` but archives, because the code may
/// include it.
fn is_source(path: &[String]) -> bool {
    path.split_last().is_some_and(|(name, dirs)| {
        let is_in_src = dirs.iter().any(|dir| dir == "src");
        is_rust(name) || (is_in_src && archive::stem(name).is_none())
    })
}

impl Visitor for Reader<'_> {
    /// Accepts source files and possible archives. Also records the other files, unless they're
    /// generated.
    fn wants(&mut self, path: &[String]) -> bool {
        if is_generated(path) {
            return false;
        }
        let name = path.last().map_or("", String::as_str);
        let may_be_archive = || archive::stem(name).is_some() || !name.contains('.');
        let is_eligible =
            !self.skeleton.is_provided(path) && archive::parse_placeholder(name).is_none();
        let is_wanted = is_eligible && (is_source(path) || may_be_archive());
        if !is_wanted {
            self.note_unread(name, [&self.prefix, path].concat());
        }
        is_wanted
    }

    fn file(&mut self, path: PathParts, size: u64, content: &mut dyn Read) -> Result<(), String> {
        let full_path = [&self.prefix[..], &path].concat();
        if is_source(&path) {
            return self.read_source(full_path, size, content);
        }

        let head = archive::head(&mut *content);
        let name = path.last().map_or("", String::as_str);
        if archive::stem(name).is_none() && !archive::has_signature(&head) {
            self.note_unread(name, full_path);
        } else if size > MAX_INNER_BYTES || self.inner_bytes + size > MAX_INNER_TOTAL_BYTES {
            let reason = "nested archives are limited to 256 MiB each and 1 GiB in total";
            self.tree.unreadable.push((full_path, reason.into()));
        } else if self.nesting >= MAX_NESTING || self.inner_count >= MAX_INNER_COUNT {
            return Err(
                "it holds more than 1,000 archives, or archives nested more than 8 deep".into(),
            );
        } else {
            self.inner_bytes += size;
            self.inner_count += 1;
            let mut bytes = Vec::new();
            archive::copy(&mut head.as_slice().chain(content), size, &mut bytes)?;
            self.read_archive(Cursor::new(bytes), name, full_path);
        }
        Ok(())
    }
}
