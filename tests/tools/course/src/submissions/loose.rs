//! Rust files outside of a folder `src`: the student has packed the content of `src`, or has uploaded the files one by one.

use super::archive::PathParts;
use super::order::split_counter;
use super::skeleton::{Skeleton, Work, is_same_text};
use super::tree::{self, SourceFile, Tree};
use super::{Sequence, Upload};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The copies that the files make, by their folder.
type Copies = Vec<(PathParts, Result<Work, String>)>;

/// `("table.rs", Some(1))` for `table-1.rs`, and `("table.rs", None)` for `table.rs` and `table.rs.txt`.
pub fn base_name(name: &str) -> (String, Option<u64>) {
    let name = name.strip_suffix(".txt").unwrap_or(name);
    match name.strip_suffix(".rs").and_then(split_counter) {
        Some((base, counter)) => (format!("{base}.rs"), Some(counter)),
        None => (name.to_string(), None),
    }
}

pub fn conflict(one: &str, other: &str) -> String {
    format!("{one} and {other} differ, and it is unclear which is newer")
}

/// Reads files that were uploaded one by one, as if they were in one folder. They are sorted by their [`Sequence`].
pub fn read_uploads(uploads: &[&Upload], skeleton: &Skeleton) -> Tree {
    let mut all = Tree::default();
    for (i, upload) in uploads.iter().enumerate() {
        // Canvas's later file replaces an earlier one of the same name.
        let is_same =
            |later: &&Upload| base_name(&later.file_name).0 == base_name(&upload.file_name).0;
        if matches!(upload.sequence, Sequence::FileId(_)) && uploads[i + 1..].iter().any(is_same) {
            continue;
        }
        let name = without_prefix(&upload.file_name, skeleton);
        let mut tree = tree::read(&upload.path, name, skeleton);
        all.sources.append(&mut tree.sources);
        all.unreadable.append(&mut tree.unreadable);
    }
    all
}

/// `table.rs` for `ann_4711_table.rs`: the longest end of `name` that is the name of one of the lab's files.
fn without_prefix<'n>(name: &'n str, skeleton: &Skeleton) -> &'n str {
    let separators = name.match_indices(|c: char| !c.is_alphanumeric());
    let ends = separators.map(|(i, separator)| &name[i + separator.len()..]);
    let mut ends = std::iter::once(name)
        .chain(ends)
        .filter(|end| !end.is_empty());
    let own = ends.find(|end| !skeleton.files_named(&base_name(end).0).is_empty());
    own.unwrap_or(name)
}

/// One copy for each folder that has files of the lab. Also returns the files that belong to no copy.
pub fn copies<'f>(files: &[&'f SourceFile], skeleton: &Skeleton) -> (Copies, Vec<&'f SourceFile>) {
    let name = |file: &SourceFile| base_name(file.path.last().map_or("", String::as_str)).0;
    let libraries = files.iter().filter(|file| name(file) == "lib.rs");
    let libraries: Vec<&[String]> = libraries.map(|file| parent(file)).collect();
    let mut placed: BTreeMap<&[String], Vec<(PathBuf, &SourceFile)>> = BTreeMap::new();
    let mut stray = Vec::new();
    for file in files {
        let around = libraries.iter().filter(|root| file.path.starts_with(root));
        let library = around.max_by_key(|root| root.len());
        let known = locate(parent(file), &name(file), skeleton);
        let (root, path) = match (library, known) {
            // A file of the lab goes back into its module's folder, unless another file is there.
            (Some(root), Some((known_root, path))) if known_root == *root => {
                let is_at_path = |other: &&SourceFile| {
                    let inside = other.path.strip_prefix(*root).unwrap_or_default();
                    other.path != file.path && in_src(inside) == path
                };
                match files.iter().any(is_at_path) && path.parent() != Some(Path::new("src")) {
                    true => (*root, in_src(&file.path[root.len()..])),
                    false => (*root, path),
                }
            }
            (_, Some(known)) => known,
            (Some(root), None) => (*root, in_src(&file.path[root.len()..])),
            (None, None) => {
                stray.push(*file);
                continue;
            }
        };
        placed.entry(root).or_default().push((path, file));
    }
    let copies = placed.into_iter();
    let copies = copies.map(|(root, files)| (root.to_vec(), assemble(files, skeleton)));
    (copies.collect(), stray)
}

fn parent(file: &SourceFile) -> &[String] {
    &file.path[..file.path.len() - 1]
}

fn in_src(path: &[String]) -> PathBuf {
    let path = Path::new("src").join(path.iter().collect::<PathBuf>());
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.with_file_name(base_name(&name).0)
}

/// The folder of the copy and the path in the lab, if the skeleton has exactly one best match for the file.
fn locate<'f>(
    dir: &'f [String],
    name: &str,
    skeleton: &Skeleton,
) -> Option<(&'f [String], PathBuf)> {
    let shared = |path: &Path| {
        let pairs = path.iter().rev().skip(1).zip(dir.iter().rev());
        pairs.take_while(|(a, b)| *a == b.as_str()).count()
    };
    let mut named = skeleton.files_named(name);
    let most = named.iter().map(|path| shared(path)).max()?;
    named.retain(|path| shared(path) == most);
    // Of `src/table.rs` and `src/a/table.rs`, a file without a folder is the first.
    let top = named.iter().find(|path| path.iter().count() == most + 2);
    let path = top.or(named.first().filter(|_| named.len() == 1))?;
    Some((&dir[..dir.len() - most], (*path).clone()))
}

/// Of two different files for one place, the one with the higher counter is the later one. A name without a counter says nothing,
/// because the student may have renamed either file.
fn assemble(files: Vec<(PathBuf, &SourceFile)>, skeleton: &Skeleton) -> Result<Work, String> {
    let mut chosen: BTreeMap<PathBuf, (&str, Vec<u8>)> = BTreeMap::new();
    for (path, file) in files {
        let name = file.path.last().map_or("", String::as_str);
        let bytes = file.content.clone()?;
        let given = skeleton.files.get(&path);
        let is_given = |bytes: &[u8]| given.is_some_and(|given| is_same_text(given, bytes));
        let replaces = match chosen.get(&path) {
            None => true,
            Some((_, old)) if is_same_text(old, &bytes) || is_given(&bytes) => false,
            Some((_, old)) if is_given(old) => true,
            Some((old, _)) => match (base_name(old).1, base_name(name).1) {
                (Some(old), Some(new)) if old != new => new > old,
                _ => return Err(conflict(old, name)),
            },
        };
        if replaces {
            chosen.insert(path, (name, bytes));
        }
    }
    let files = chosen.into_iter().map(|(path, (_, bytes))| (path, bytes));
    Ok(skeleton.complete(files.collect()))
}
