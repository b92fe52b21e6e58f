//! Finds every copy of the lab in a student's uploads.
//!
//! An upload can hold the lab at any depth and under any name, next to backups and unrelated code.
//! Each directory with a `src` is a candidate, and so is each set of [`loose`] files. We rate how
//! much a candidate [looks like the lab](Likeness). For example, `ann.zip` may yield the copies
//! `ann.zip/lock` and `ann.zip/old/lock`, while `ann.zip/raft` is unrelated.

use super::archive::PathParts;
use super::left_out::{self, Kind, LeftOut};
use super::order::Position;
use super::skeleton::{OWN_TESTS, Skeleton, Work, is_same_text};
use super::tree::{self, SourceFile, Tree};
use super::{Sequence, Upload, loose};
use crate::text::listed;
use lab_core::source::learner_sources::Files;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A copy of the lab, or something unreadable that may hold one.
pub struct LabCopy {
    /// The path relative to the submissions directory.
    pub name: String,
    pub position: Position,
    /// The files, or the reason why we can't use them.
    pub work: Result<Work, String>,
    /// Whether this is an unreadable archive inside an upload. It may have nothing to do with the
    /// lab.
    pub is_inner_archive: bool,
}

impl LabCopy {
    /// Returns true if this copy is complete and was submitted after `file`.
    pub fn replaces(&self, file: &LeftOut) -> bool {
        let is_complete = self.work.as_ref().is_ok_and(|work| !work.is_partial());
        is_complete && self.position.is_after(&file.position)
    }
}

#[derive(Default)]
pub struct Found {
    pub copies: Vec<LabCopy>,
    pub left_out: Vec<LeftOut>,
    /// The archives and packages that hold something other than the lab.
    pub unrelated: Vec<String>,
    /// The names of some of the remaining files, to list if we don't find any work.
    pub others: Vec<String>,
}

pub fn find(uploads: &[Upload], skeleton: &Skeleton) -> Found {
    let mut found = Found::default();
    // Rust files that were uploaded individually form one copy for each attempt.
    let mut attempts: BTreeMap<Sequence, Vec<&Upload>> = BTreeMap::new();
    for upload in uploads {
        if tree::is_rust(&upload.file_name) && !upload.path.is_dir() {
            let attempt = match upload.sequence {
                // File IDs don't say which files were uploaded together.
                Sequence::FileId(_) => Sequence::Unknown,
                other => other,
            };
            attempts.entry(attempt).or_default().push(upload);
        } else {
            let tree = tree::read(&upload.path, &upload.file_name, skeleton);
            found.add(upload, tree, skeleton);
        }
    }

    for mut files in attempts.into_values() {
        files.sort_by_key(|upload| upload.sequence);
        let labels: Vec<&str> = files.iter().map(|file| file.label.as_str()).collect();
        let mut combined = Upload {
            label: labels.join(", "),
            file_name: String::new(),
            ..files[files.len() - 1].clone()
        };
        // Files from several attempts can't be ordered as one upload.
        if files.iter().any(|file| file.is_late != combined.is_late) {
            combined.sequence = Sequence::Unknown;
        }
        found.add(&combined, loose::read_uploads(&files, skeleton), skeleton);
    }

    found.copies.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

impl Found {
    /// Sorts everything in one upload into our four lists.
    fn add(&mut self, upload: &Upload, mut tree: Tree, skeleton: &Skeleton) {
        tree.sources.sort_by(|a, b| a.path.cmp(&b.path));
        let (packages, loose_files) = by_package(&tree.sources);
        let (loose_copies, stray) = loose::copies(&loose_files, skeleton);
        let candidates: Vec<Candidate> = packages
            .into_iter()
            .map(|(root, files)| (root.to_vec(), package_work(root, &files, skeleton)))
            .chain(loose_copies)
            .map(|(root, work)| Candidate {
                likeness: likeness(&root, &work, skeleton),
                root,
                work,
            })
            .collect();

        // Code that doesn't look like the lab is only graded if there's nothing better.
        let has_lab = candidates
            .iter()
            .any(|candidate| candidate.likeness >= Likeness::Likely);
        let threshold = if has_lab {
            Likeness::Likely
        } else {
            Likeness::FileName
        };
        for candidate in candidates {
            if candidate.likeness >= threshold {
                self.copies.push(candidate.into_copy(upload, skeleton));
            } else if candidate.likeness == Likeness::Code {
                tree.left_out.push((candidate.root, Kind::Source(None)));
            } else {
                self.unrelated.push(full_name(upload, &candidate.root));
                self.others.push(full_name(upload, &candidate.root));
            }
        }

        for file in stray {
            let path = file.path.clone();
            match &file.content {
                Ok(bytes) if left_out::is_own_program(&path, bytes, skeleton) => {
                    tree.others.push(path)
                }
                content => tree
                    .left_out
                    .push((path, Kind::Source(content.clone().ok()))),
            }
        }
        self.add_leftovers(upload, tree);
    }

    /// Adds everything in `tree` except its sources.
    fn add_leftovers(&mut self, upload: &Upload, mut tree: Tree) {
        let name = |path: &PathParts| full_name(upload, path);
        for (path, reason) in tree.unreadable {
            self.copies.push(LabCopy {
                name: name(&path),
                position: position(upload, &path),
                work: Err(reason),
                is_inner_archive: !path.is_empty(),
            });
        }

        tree.left_out.sort_by(|(a, _), (b, _)| a.cmp(b));
        for (path, kind) in tree.left_out {
            self.left_out.push(LeftOut {
                name: name(&path),
                position: position(upload, &path),
                kind,
            });
        }

        tree.without_code.sort();
        self.unrelated.extend(tree.without_code.iter().map(name));
        tree.others.sort();
        self.others.extend(tree.others.iter().map(name));
    }
}

/// A directory with Rust code that may be the lab.
struct Candidate {
    root: PathParts,
    work: Result<Work, String>,
    likeness: Likeness,
}

impl Candidate {
    fn into_copy(mut self, upload: &Upload, skeleton: &Skeleton) -> LabCopy {
        let name = full_name(upload, &self.root);
        if let Ok(work) = &mut self.work {
            if self.likeness != Likeness::Certain {
                work.doubts
                    .push(format!("{name} may not be the lab `{}`", skeleton.lab));
            }
            work.doubts
                .extend(left_out::describe_undeclared(work, skeleton));
        }
        LabCopy {
            name,
            position: position(upload, &self.root),
            work: self.work,
            is_inner_archive: false,
        }
    }
}

fn full_name(upload: &Upload, path: &[String]) -> String {
    [std::slice::from_ref(&upload.label), path]
        .concat()
        .join("/")
}

fn position(upload: &Upload, path: &[String]) -> Position {
    let download = upload.label.rsplit_once('/').map_or("", |(dir, _)| dir);
    Position {
        sequence: upload.sequence,
        is_late: upload.is_late,
        download: download.to_string(),
        upload: upload.file_name.clone(),
        path: path.to_vec(),
    }
}

/// How much a candidate looks like the lab, from least to most.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    None,
    /// It has a `lib.rs`, like any library.
    FileName,
    /// It has another of the lab's file names, or a file that [resembles](Skeleton::may_be_work)
    /// one of the lab's.
    Code,
    /// It has the lab's name but none of its files. Or it has the lab's functions, but among mostly
    /// other files or under another lab's name.
    Likely,
    /// It has the lab's name and one of its files, or mostly the lab's files and functions.
    Certain,
}

fn likeness(root: &[String], work: &Result<Work, String>, skeleton: &Skeleton) -> Likeness {
    // We keep an unreadable candidate, so that the instructor sees its error if it would count.
    let Ok(work) = work else {
        return Likeness::Certain;
    };
    let dir = root.last().map_or("", String::as_str);
    let has_lab_name = dir.eq_ignore_ascii_case(&skeleton.lab);
    let is_other_lab = skeleton.is_other_lab(dir);
    let (known, unknown): (Vec<_>, Vec<_>) = work
        .handed_in
        .iter()
        .filter(|path| tree::is_rust(&path.to_string_lossy()))
        .partition(|path| skeleton.files.contains_key(*path));
    if has_lab_name && !known.is_empty() {
        return Likeness::Certain;
    }

    let has_only_own_tests = known == [Path::new(OWN_TESTS)] && unknown.is_empty();
    let resembles_lab = skeleton.resembles(work) || has_only_own_tests;
    let has_code = |path: &PathBuf| skeleton.may_be_work(&work.files[path]);
    if resembles_lab && !is_other_lab && known.len() >= unknown.len() {
        Likeness::Certain
    } else if has_lab_name || resembles_lab {
        Likeness::Likely
    } else if is_other_lab {
        Likeness::None
    } else if known.iter().any(|path| !path.ends_with("lib.rs"))
        || work.handed_in.iter().any(has_code)
    {
        Likeness::Code
    } else if known.is_empty() {
        Likeness::None
    } else {
        Likeness::FileName
    }
}

type Packages<'a> = BTreeMap<&'a [String], Vec<&'a SourceFile>>;

/// Groups files by their package, which is the directory above `src`. Also returns the Rust files
/// that aren't in any package.
fn by_package(sources: &[SourceFile]) -> (Packages<'_>, Vec<&SourceFile>) {
    let mut packages = Packages::new();
    let mut outside_src = Vec::new();
    for file in sources {
        let dirs = &file.path[..file.path.len() - 1];
        match dirs.iter().rposition(|dir| dir == "src") {
            Some(i) => packages.entry(&dirs[..i]).or_default().push(file),
            None => outside_src.push(file),
        }
    }

    let is_rust = |file: &&SourceFile| file.path.last().is_some_and(|name| tree::is_rust(name));
    packages.retain(|_, files| files.iter().any(is_rust));

    // Files in `tests` and the like belong to the package next to them, if there is one.
    let is_target_dir = |part: &String| ["tests", "benches", "examples"].contains(&part.as_str());
    let mut loose_files = Vec::new();
    for file in outside_src {
        if let Some(i) = file.path.iter().rposition(is_target_dir)
            && let Some(package) = packages.get_mut(&file.path[..i])
        {
            package.push(file);
        } else {
            loose_files.push(file);
        }
    }
    (packages, loose_files)
}

/// Collects the files of a package that we grade, which are `src` and the student's own tests.
/// Fails if one is unreadable or has conflicting versions.
fn package_work(
    root: &[String],
    sources: &[&SourceFile],
    skeleton: &Skeleton,
) -> Result<Work, String> {
    let mut files = Files::new();
    let mut ignored_tests = Vec::new();
    for file in sources {
        let mut path: PathBuf = file.path[root.len()..].iter().collect();
        if path.to_string_lossy().ends_with(".rs.txt") {
            path.set_extension("");
        }
        if path.starts_with("src") || path == Path::new(OWN_TESTS) {
            let bytes = file.content.clone()?;
            // An archive can have the same path twice, or both `table.rs` and `table.rs.txt`.
            let first = files.entry(path.clone()).or_insert_with(|| bytes.clone());
            if !is_same_text(first, &bytes) {
                return Err(format!(
                    "two files for {} differ, and it is unclear which is newer",
                    path.display()
                ));
            }
        } else if path.starts_with("tests") && may_be_own_tests(file) {
            ignored_tests.push(path.display().to_string());
        }
    }

    check_numbered_duplicates(&files, skeleton)?;
    let mut work = skeleton.complete(files);

    let own_tests = Path::new(OWN_TESTS);
    if skeleton.files.contains_key(own_tests) {
        if skeleton.is_changed(&work, own_tests) {
            ignored_tests.retain(|name| name.to_lowercase().contains("mine"));
        }
        if !ignored_tests.is_empty() {
            work.doubts.push(format!(
                "left out, because only {OWN_TESTS} counts: {}",
                listed(&ignored_tests)
            ));
        }
    }
    Ok(work)
}

/// Fails if a file such as `table (1).rs` differs from both the student's and the skeleton's
/// `table.rs`. The compiler would ignore it, even though it may be the newer version.
fn check_numbered_duplicates(files: &Files, skeleton: &Skeleton) -> Result<(), String> {
    for (path, bytes) in files {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let base = loose::base_name(&name);
        let original = path.with_file_name(&base);
        let matches_original_in = |files: &Files| {
            files
                .get(&original)
                .is_some_and(|original| is_same_text(original, bytes))
        };
        let is_duplicate =
            loose::counter(&name).is_some() && skeleton.files.contains_key(&original);
        if is_duplicate && !matches_original_in(files) && !matches_original_in(&skeleton.files) {
            return Err(loose::describe_conflict(&base, &name));
        }
    }

    Ok(())
}

/// Returns true if a file in `tests` may contain tests, and isn't named like a stage's graded tests
/// (`s1_table.rs`).
fn may_be_own_tests(file: &SourceFile) -> bool {
    let name = file.path.last().map_or("", String::as_str);
    let has_tests = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).contains("#[test]");
    !matches!(name.as_bytes(), [b's', b'0'..=b'9', b'_', ..])
        && file.content.as_ref().map_or(true, has_tests)
}
