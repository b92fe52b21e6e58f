//! Rebuilds the lab from Rust files that aren't in a `src` directory, because the student zipped
//! the contents of `src` or uploaded the files individually.
//!
//! We place each file by its name. For example, `table (1).rs` and `table.rs.txt` both become
//! `src/table.rs`. A file that the skeleton doesn't have is placed relative to the nearest `lib.rs`
//! above it.

use super::archive::PathParts;
use super::order::split_counter;
use super::skeleton::{Skeleton, Work, is_same_text};
use super::tree::{self, SourceFile, Tree};
use super::{Sequence, Upload};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The directory of each copy, and its files or the reason why we can't use them.
type Copies = Vec<(PathParts, Result<Work, String>)>;

/// Returns a file's original name, which is `table.rs` for both `table-1.rs` and `table.rs.txt`.
pub fn base_name(name: &str) -> String {
    let name = name.strip_suffix(".txt").unwrap_or(name);
    match name.strip_suffix(".rs").and_then(split_counter) {
        Some((base, _)) => format!("{base}.rs"),
        None => name.to_string(),
    }
}

/// Returns the counter that was added to a file's name, like the 1 in `table-1.rs`.
pub fn counter(name: &str) -> Option<u64> {
    let name = name.strip_suffix(".txt").unwrap_or(name);
    let (_, counter) = split_counter(name.strip_suffix(".rs")?)?;
    Some(counter)
}

pub fn describe_conflict(a: &str, b: &str) -> String {
    format!("{a} and {b} differ, and it is unclear which is newer")
}

/// Reads individually uploaded files as if they were in one directory. `uploads` must be sorted by
/// [`Sequence`].
pub fn read_uploads(uploads: &[&Upload], skeleton: &Skeleton) -> Tree {
    let mut merged = Tree::default();
    for (i, upload) in uploads.iter().enumerate() {
        // In Canvas, a later file replaces an earlier one with the same name.
        let has_same_name =
            |later: &&Upload| base_name(&later.file_name) == base_name(&upload.file_name);
        if matches!(upload.sequence, Sequence::FileId(_))
            && uploads[i + 1..].iter().any(has_same_name)
        {
            continue;
        }

        let name = without_prefix(&upload.file_name, skeleton);
        let mut tree = tree::read(&upload.path, name, skeleton);
        merged.sources.append(&mut tree.sources);
        merged.unreadable.append(&mut tree.unreadable);
    }
    merged
}

/// Turns `ann_4711_table.rs` into `table.rs`, by finding the longest suffix that names one of the
/// lab's files.
fn without_prefix<'n>(name: &'n str, skeleton: &Skeleton) -> &'n str {
    let suffixes = name
        .match_indices(|c: char| !c.is_alphanumeric())
        .map(|(i, separator)| &name[i + separator.len()..]);
    std::iter::once(name)
        .chain(suffixes)
        .filter(|suffix| !suffix.is_empty())
        .find(|suffix| !skeleton.files_named(&base_name(suffix)).is_empty())
        .unwrap_or(name)
}

/// Returns a copy for each directory that has files of the lab, and the files that we couldn't
/// place.
pub fn copies<'f>(files: &[&'f SourceFile], skeleton: &Skeleton) -> (Copies, Vec<&'f SourceFile>) {
    let name = |file: &SourceFile| base_name(file.path.last().map_or("", String::as_str));
    let lib_dirs: Vec<&[String]> = files
        .iter()
        .filter(|file| name(file) == "lib.rs")
        .map(|file| parent(file))
        .collect();

    let mut placed: BTreeMap<&[String], Vec<(PathBuf, &SourceFile)>> = BTreeMap::new();
    let mut stray = Vec::new();
    for file in files {
        let lib_dir = lib_dirs
            .iter()
            .filter(|dir| file.path.starts_with(dir))
            .max_by_key(|dir| dir.len());
        let known = locate_on_whole_route(file, files, skeleton)
            .or_else(|| locate(parent(file), &name(file), skeleton));
        let (root, path) = match (lib_dir, known) {
            // A file of the lab goes back to its path in the skeleton, unless that's in a
            // subdirectory of `src` and another file is already there.
            (Some(root), Some((known_root, path))) if known_root == *root => {
                let is_at_path = |other: &&SourceFile| {
                    let relative = other.path.strip_prefix(*root).unwrap_or_default();
                    other.path != file.path && in_src(relative) == path
                };
                if files.iter().any(is_at_path) && path.parent() != Some(Path::new("src")) {
                    (*root, in_src(&file.path[root.len()..]))
                } else {
                    (*root, path)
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

    let copies = placed
        .into_iter()
        .map(|(root, files)| (root.to_vec(), assemble(files, skeleton)))
        .collect();
    (copies, stray)
}

fn parent(file: &SourceFile) -> &[String] {
    &file.path[..file.path.len() - 1]
}

fn in_src(path: &[String]) -> PathBuf {
    let path = Path::new("src").join(path.iter().collect::<PathBuf>());
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    path.with_file_name(base_name(&name))
}

/// Like [`locate`], for a file of the whole route. Those often have the same names as guided ones,
/// so we go by the directory `whole` next to a `whole.rs`, or else by the file's functions.
fn locate_on_whole_route<'f>(
    file: &'f SourceFile,
    files: &[&SourceFile],
    skeleton: &Skeleton,
) -> Option<(&'f [String], PathBuf)> {
    let is_in_module = |depth: &usize| {
        let module = [format!("{}.rs", file.path[*depth])];
        let path = [&file.path[..*depth], &module].concat();
        skeleton.whole_files.contains(&in_src(&module))
            && files.iter().any(|other| other.path == path)
    };
    if let Some(depth) = (0..parent(file).len()).rfind(is_in_module) {
        return Some((&file.path[..depth], in_src(&file.path[depth..])));
    }

    let name = base_name(file.path.last()?);
    let bytes = file.content.as_ref().ok()?;
    let is_meant = |path: &&PathBuf| path.ends_with(&name) && skeleton.may_be_file(path, bytes);
    let path = skeleton.whole_files.iter().find(is_meant)?;
    let dir = parent(file);
    let root = match dir.split_last() {
        Some((last, above)) if path.with_file_name("").ends_with(last) => above,
        _ => dir,
    };
    Some((root, path.clone()))
}

/// Finds the skeleton's file that best matches `dir/name`. Returns the root directory of the copy
/// and the file's path in the lab, or `None` if there's no single best match.
fn locate<'f>(
    dir: &'f [String],
    name: &str,
    skeleton: &Skeleton,
) -> Option<(&'f [String], PathBuf)> {
    // Counts the parent directories that a path has in common with `dir`, from the inside out.
    let common_dirs = |path: &Path| {
        let pairs = path.iter().rev().skip(1).zip(dir.iter().rev());
        pairs.take_while(|(a, b)| *a == b.as_str()).count()
    };
    let mut candidates = skeleton.files_named(name);
    let depth = candidates.iter().map(|path| common_dirs(path)).max()?;
    candidates.retain(|path| common_dirs(path) == depth);

    // Prefer a path that only adds `src` or `tests`. A bare `table.rs` is `src/table.rs`, and not
    // `src/a/table.rs`.
    let exact = candidates
        .iter()
        .find(|path| path.iter().count() == depth + 2);
    let path = exact.or(candidates.first().filter(|_| candidates.len() == 1))?;
    Some((&dir[..dir.len() - depth], (*path).clone()))
}

/// Builds a copy from files and their paths in the lab.
///
/// If two different files compete for a path, an edited one beats an unchanged one, and then the
/// higher counter wins. It's an error if the counters are equal, or if one is missing, because the
/// student may have renamed either file.
fn assemble(files: Vec<(PathBuf, &SourceFile)>, skeleton: &Skeleton) -> Result<Work, String> {
    let mut chosen: BTreeMap<PathBuf, (&str, Vec<u8>)> = BTreeMap::new();
    for (path, file) in files {
        let name = file.path.last().map_or("", String::as_str);
        let bytes = file.content.clone()?;
        let starter = skeleton.files.get(&path);
        let is_unchanged =
            |bytes: &[u8]| starter.is_some_and(|starter| is_same_text(starter, bytes));
        let replaces = match chosen.get(&path) {
            None => true,
            Some((_, old)) if is_same_text(old, &bytes) || is_unchanged(&bytes) => false,
            Some((_, old)) if is_unchanged(old) => true,
            Some((old, _)) => match (counter(old), counter(name)) {
                (Some(old), Some(new)) if old != new => new > old,
                _ => return Err(describe_conflict(old, name)),
            },
        };
        if replaces {
            chosen.insert(path, (name, bytes));
        }
    }

    let files = chosen.into_iter().map(|(path, (_, bytes))| (path, bytes));
    Ok(skeleton.complete(files.collect()))
}
