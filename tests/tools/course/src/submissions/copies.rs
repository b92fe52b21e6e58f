//! Finds every copy of the lab in a student's uploads.

use super::left_out::{self, Kind, LeftOut};
use super::order::Position;
use super::skeleton::{OWN_TESTS, Skeleton, Work, is_same_text};
use super::tree::{self, SourceFile, Tree};
use super::{Sequence, Upload, listed, loose};
use lab_core::source::learner_sources::Files;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A place that holds the lab, or that may hold it and cannot be read.
pub struct LabCopy {
    /// Its path below the folder of the class.
    pub name: String,
    pub position: Position,
    /// The files, or why they cannot be read.
    pub work: Result<Work, String>,
    /// An unreadable archive inside an upload. It may have nothing to do with the lab.
    pub is_inner_archive: bool,
}

#[derive(Default)]
pub struct Found {
    pub copies: Vec<LabCopy>,
    pub left_out: Vec<LeftOut>,
    /// Archives and packages that hold something else than the lab.
    pub unrelated: Vec<String>,
    /// A few names of the submission's other files, which are not source code.
    pub others: Vec<String>,
}

pub fn find(uploads: &[Upload], skeleton: &Skeleton) -> Found {
    let mut found = Found::default();
    // Rust files that were uploaded one by one make one copy for each attempt.
    let mut attempts: BTreeMap<Sequence, Vec<&Upload>> = BTreeMap::new();
    for upload in uploads {
        if tree::is_rust(&upload.file_name) && !upload.path.is_dir() {
            let attempt = match upload.sequence {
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
        let mut together = Upload {
            label: labels.join(", "),
            file_name: String::new(),
            ..files[files.len() - 1].clone()
        };
        // Files of several attempts have no single place among the other uploads.
        if files.iter().any(|file| file.is_late != together.is_late) {
            together.sequence = Sequence::Unknown;
        }
        found.add(&together, loose::read_uploads(&files, skeleton), skeleton);
    }
    found.copies.sort_by(|a, b| a.name.cmp(&b.name));
    found
}

impl Found {
    fn add(&mut self, upload: &Upload, mut tree: Tree, skeleton: &Skeleton) {
        let name = |path: &[String]| {
            [std::slice::from_ref(&upload.label), path]
                .concat()
                .join("/")
        };
        let copy = |path: &[String], work, is_inner_archive| LabCopy {
            name: name(path),
            position: position(upload, path),
            work,
            is_inner_archive,
        };
        tree.sources.sort_by(|a, b| a.path.cmp(&b.path));
        let (packages, rest) = by_package(&tree.sources);
        let packages = packages.into_iter();
        let packages =
            packages.map(|(root, files)| (root.to_vec(), package_work(root, &files, skeleton)));
        let (flat, stray) = loose::copies(&rest, skeleton);
        let places = packages.chain(flat).map(|(root, work)| {
            let likeness = likeness(&root, &work, skeleton);
            (root, work, likeness)
        });
        let places: Vec<_> = places.collect();
        // Code that does not look like the lab is graded only if there is nothing better.
        let has_lab = places.iter().any(|place| place.2 >= Likeness::Likely);
        for (root, mut work, likeness) in places {
            if likeness >= Likeness::Likely || (likeness >= Likeness::FileName && !has_lab) {
                if let Ok(work) = &mut work {
                    let reason = format!("{} may not be the lab `{}`", name(&root), skeleton.lab);
                    work.doubts
                        .extend((likeness != Likeness::Certain).then_some(reason));
                    work.doubts.extend(left_out::undeclared(work, skeleton));
                }
                self.copies.push(copy(&root, work, false));
            } else if likeness == Likeness::Code {
                tree.left_out.push((root, Kind::Source(None)));
            } else {
                self.unrelated.push(name(&root));
                self.others.push(name(&root));
            }
        }
        for (path, reason) in tree.unreadable {
            self.copies.push(copy(&path, Err(reason), !path.is_empty()));
        }
        for file in stray {
            match &file.content {
                Ok(bytes) if left_out::is_own_program(&file.path, bytes, skeleton) => {
                    tree.others.push(file.path.clone())
                }
                content => tree
                    .left_out
                    .push((file.path.clone(), Kind::Source(content.clone().ok()))),
            }
        }
        tree.left_out.sort_by(|a, b| a.0.cmp(&b.0));
        self.left_out
            .extend(tree.left_out.into_iter().map(|(path, kind)| LeftOut {
                name: name(&path),
                position: position(upload, &path),
                kind,
            }));
        tree.without_code.sort();
        self.unrelated
            .extend(tree.without_code.iter().map(|path| name(path)));
        tree.others.sort();
        self.others
            .extend(tree.others.iter().map(|path| name(path)));
    }
}

fn position(upload: &Upload, path: &[String]) -> Position {
    let download = upload.label.rsplit_once('/').map_or("", |(dir, _)| dir);
    let outer = [download.to_string(), upload.file_name.clone()];
    Position {
        sequence: upload.sequence,
        is_late: upload.is_late,
        path: [&outer, path].concat(),
    }
}

/// How much a folder with Rust code looks like the lab.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likeness {
    None,
    /// It has a `lib.rs`, as any package has.
    FileName,
    /// One of its files has the name or the functions of one of the lab's.
    Code,
    /// It has the lab's name and none of its files, or the lab's functions among mostly other files.
    Likely,
    Certain,
}

fn likeness(root: &[String], work: &Result<Work, String>, skeleton: &Skeleton) -> Likeness {
    // The reason why it cannot be read makes the row need a look.
    let Ok(work) = work else {
        return Likeness::Certain;
    };
    let dir = root.last().map_or("", String::as_str);
    let (is_named, is_other) = (
        dir.eq_ignore_ascii_case(&skeleton.lab),
        skeleton.is_other_lab(dir),
    );
    let sources = work
        .handed_in
        .iter()
        .filter(|path| tree::is_rust(&path.to_string_lossy()));
    let (known, unknown): (Vec<_>, Vec<_>) =
        sources.partition(|path| skeleton.files.contains_key(*path));
    if is_named && !known.is_empty() {
        return Likeness::Certain;
    }
    let is_like = skeleton.resembles(work) || known == [Path::new(OWN_TESTS)] && unknown.is_empty();
    let has_code = |path: &PathBuf| skeleton.may_be_work(&work.files[path]);
    if is_like && !is_other && known.len() >= unknown.len() {
        Likeness::Certain
    } else if is_named || is_like {
        Likeness::Likely
    } else if is_other {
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

/// Groups files by their package, which is the folder above `src`. Also returns the Rust files outside of all packages.
fn by_package(sources: &[SourceFile]) -> (Packages<'_>, Vec<&SourceFile>) {
    let mut packages = Packages::new();
    let mut outside = Vec::new();
    for file in sources {
        let dirs = &file.path[..file.path.len() - 1];
        match dirs.iter().rposition(|dir| dir == "src") {
            Some(i) => packages.entry(&dirs[..i]).or_default().push(file),
            None => outside.push(file),
        }
    }
    let is_rust = |file: &&SourceFile| file.path.last().is_some_and(|name| tree::is_rust(name));
    packages.retain(|_, files| files.iter().any(is_rust));
    outside.retain(|file| {
        let is_target = |part: &String| ["tests", "benches", "examples"].contains(&part.as_str());
        let i = file.path.iter().rposition(is_target);
        let package = i.and_then(|i| packages.get_mut(&file.path[..i]));
        package.map(|files| files.push(file)).is_none()
    });
    (packages, outside)
}

/// The files of a package that are graded: `src` and the student's own tests.
fn package_work(root: &[String], all: &[&SourceFile], skeleton: &Skeleton) -> Result<Work, String> {
    let (mut files, mut tests) = (Files::new(), Vec::new());
    for file in all {
        let mut path: PathBuf = file.path[root.len()..].iter().collect();
        if path.to_string_lossy().ends_with(".rs.txt") {
            path.set_extension("");
        }
        if path.starts_with("src") || path == Path::new(OWN_TESTS) {
            let bytes = file.content.clone()?;
            // An archive can hold one path twice, and `table.rs.txt` may lie beside `table.rs`.
            if !is_same_text(
                files.entry(path.clone()).or_insert_with(|| bytes.clone()),
                &bytes,
            ) {
                return Err(format!(
                    "two files for {} differ, and it is unclear which is newer",
                    path.display()
                ));
            }
        } else if path.starts_with("tests") && may_be_own_tests(file) {
            tests.push(path.display().to_string());
        }
    }
    // The compiler would ignore `table (1).rs`, although it may be the later version of `table.rs`.
    for (path, bytes) in &files {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let (base, counter) = loose::base_name(&name);
        let original = path.with_file_name(&base);
        let is_same = |given: &Files| {
            given
                .get(&original)
                .is_some_and(|it| is_same_text(it, bytes))
        };
        let is_duplicate = counter.is_some() && skeleton.files.contains_key(&original);
        if is_duplicate && !is_same(&files) && !is_same(&skeleton.files) {
            return Err(loose::conflict(&base, &name));
        }
    }
    let mut work = skeleton.complete(files);
    let own = Path::new(OWN_TESTS);
    if skeleton.files.contains_key(own) {
        let is_written = skeleton.is_changed(&work, own);
        tests.retain(|name| !is_written || name.to_lowercase().contains("mine"));
        let reason = format!(
            "left out, because only {OWN_TESTS} counts: {}",
            listed(&tests)
        );
        work.doubts.extend((!tests.is_empty()).then_some(reason));
    }
    Ok(work)
}

/// Whether a file in `tests` has tests, and is not named like a stage's graded tests (`s1_table.rs`).
fn may_be_own_tests(file: &SourceFile) -> bool {
    let name = file.path.last().map_or("", String::as_str);
    let has_tests = |bytes: &Vec<u8>| String::from_utf8_lossy(bytes).contains("#[test]");
    !matches!(name.as_bytes(), [b's', b'0'..=b'9', b'_', ..])
        && file.content.as_ref().map_or(true, has_tests)
}
