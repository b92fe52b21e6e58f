//! The lab's starter code, as a baseline for submissions.
//!
//! Comparing a student's files with it tells us whether they belong to this lab, and whether the
//! student changed them. It also supplies the files that the student didn't submit.

use crate::text::folded;
use lab_base::error::Error;
use lab_core::source::learner_sources::{self, Files};
use lab_core::workbook::checksums;
use lab_core::workbook::checksums::skeletons::Skeletons;
use lab_core::workbook::{PROOFS, Workbook};
use lab_source::modules::{LIBRARY, as_mod_rs, is_within};
use lab_source::route::{Route, block, ownership};
use lab_source::rust_text;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The file in which students write their own tests.
pub const OWN_TESTS: &str = "tests/mine.rs";

/// The workbook's subdirectories of these are *provided*: they come from us, so we ignore them in a
/// submission. The exception is `labs/LAB`.
const TOP_DIRS: [&str; 4] = ["tests", "labs", "solutions", "book"];

/// Provided directories that a submission can have even if the grader's workbook doesn't: those of
/// release 0.1.0, those that handouts leave out, and the built book.
const EXTRA_PROVIDED_DIRS: [&str; 6] = [
    "tests/real",
    "tests/bench",
    "tests/scripts",
    "tests/live",
    PROOFS,
    "book/book",
];

pub struct Skeleton {
    pub lab: String,
    /// The starter files of both routes, by their path in `labs/LAB`.
    pub files: Files,
    /// Those of them that the class didn't get, because the other route is assigned.
    withheld: BTreeSet<PathBuf>,
    /// The files that only one route compiles.
    guided_files: BTreeSet<PathBuf>,
    pub whole_files: BTreeSet<PathBuf>,
    /// Our `lib.rs` with both routes, even if only one was handed out.
    full_library: String,
    handed_out_library: String,
    other_labs: Vec<String>,
    /// The workbook's directories in which we don't look for work on this lab, such as `tests/sim`.
    pub provided_dirs: BTreeSet<String>,
    /// The names of the functions in each file.
    functions: BTreeMap<PathBuf, BTreeSet<String>>,
    /// The hashes of the starter files of earlier releases.
    earlier_releases: Skeletons,
}

/// One copy of the lab, with any files that the student didn't submit taken from the skeleton.
pub struct Work {
    pub files: Files,
    /// The files that the student submitted as part of this copy.
    pub handed_in: BTreeSet<PathBuf>,
    /// Why the instructor has to check the result if this copy counts.
    pub doubts: Vec<String>,
}

impl Skeleton {
    /// Derives the starter code. If a `route` is assigned, its `lib.rs` only has that one.
    pub fn new(workbook: &Workbook, lab: &str, route: Option<Route>) -> Result<Skeleton, Error> {
        let sources = lab_source::skeleton::derive(&workbook.solution_folder(lab))?;
        let mut files = learner_sources::to_files(&sources);
        if let Some(route) = route {
            let handed_out = route.select_for_good(sources.clone());
            files.extend(learner_sources::to_files(&handed_out));
        }
        let starter_tests = workbook.graded_folder(lab).join("mine.rs");
        if starter_tests.is_file() {
            let bytes = fs::read(&starter_tests).map_err(Error::file("read", &starter_tests))?;
            files.insert(OWN_TESTS.into(), bytes);
        }

        let names = workbook.labs.iter().map(|other| other.name.clone());
        let functions = sources
            .iter()
            .map(|(path, text)| (path.clone(), function_names(text)));
        Ok(Skeleton {
            lab: lab.to_string(),
            handed_out_library: library(&files).into(),
            files,
            withheld: route.map_or_default(|route| route.other().own_files(&sources)),
            guided_files: Route::Guided.own_files(&sources),
            whole_files: Route::Whole.own_files(&sources),
            full_library: ownership::library(&sources).into(),
            other_labs: names.filter(|other| other != lab).collect(),
            provided_dirs: provided_dirs(&workbook.root, lab)?,
            functions: functions.collect(),
            earlier_releases: Skeletons::read(&workbook.root)?,
        })
    }

    /// Derives starter code that allows both routes, and has the `preferred` one on.
    pub fn with_both_routes(
        workbook: &Workbook,
        lab: &str,
        preferred: Option<Route>,
    ) -> Result<Skeleton, Error> {
        let mut skeleton = Skeleton::new(workbook, lab, preferred)?;
        skeleton.withheld.clear();
        if let Some(switched) = preferred.and_then(|route| route.switch_on(&skeleton.full_library))
        {
            skeleton.files.insert(LIBRARY.into(), switched.into_bytes());
        }
        Ok(skeleton)
    }

    /// Returns the starter files that the class got.
    pub fn handed_out(&self) -> Files {
        let mut files = self.files.clone();
        files.retain(|path, _| !self.withheld.contains(path));
        files
    }

    /// Returns true if students may take `route`.
    pub fn accepts(&self, route: Route) -> bool {
        let starter = library(&self.files);
        let has_block = |route: Route| route.switch_on(&starter).is_some();
        has_block(route) || (route == Route::Guided && !has_block(Route::Whole))
    }

    /// Returns the route that `work` is on, or `None` if we can't tell.
    fn route_of(&self, work: &Work) -> Option<Route> {
        Route::detect(&library(&work.files), &self.full_library)
    }

    /// Fails with a message for the instructor unless students may take the route of `work`.
    pub fn check_route(&self, work: &Work) -> Result<(), String> {
        let route = self
            .route_of(work)
            .ok_or("we can't tell from src/lib.rs which route this work takes")?;
        if self.accepts(route) {
            return Ok(());
        }
        Err(format!(
            "this work takes the {route} route, but the {} route is assigned",
            route.other()
        ))
    }

    /// Switches to the route that a student without a `lib.rs` worked on, if it's allowed. Adds a
    /// doubt if the work may be on the route that's off.
    fn settle_route(&self, work: &mut Work) {
        if work.is_partial()
            && let Some(route) = [Route::Whole, Route::Guided]
                .into_iter()
                .find(|route| self.has_work_on(*route, work))
            && let Some(switched) = route.switch_on(&library(&self.files))
        {
            work.files.insert(LIBRARY.into(), switched.into_bytes());
        }

        // The student's handout only had one route, so they didn't need to keep any sign of it.
        let submitted = library(&work.files);
        if self.route_of(work).is_none()
            && Route::candidates(&submitted, &self.full_library).is_empty()
            && let Some(route) = Route::detect(&submitted, &self.handed_out_library)
        {
            let marked = block::copy(&block::empty(route), &submitted, route);
            work.files.insert(LIBRARY.into(), marked.into_bytes());
        }

        let Some(taken) = self.route_of(work) else {
            return;
        };
        let other = taken.other();
        let is_certain = !work.is_partial() && self.has_work_on(taken, work);
        if !is_certain && self.has_work_on(other, work) {
            work.doubts.push(format!(
                "the {taken} route was graded, but there's work on the {other} route"
            ));
        }
    }

    fn has_work_on(&self, route: Route, work: &Work) -> bool {
        let files = match route {
            Route::Guided => &self.guided_files,
            Route::Whole => &self.whole_files,
        };
        let is_edited =
            |path: &PathBuf| work.handed_in.contains(path) && self.is_changed(work, path);
        files.iter().any(is_edited)
    }

    pub fn is_other_lab(&self, name: &str) -> bool {
        self.other_labs.iter().any(|lab| lab == name)
    }

    /// Returns true if `path` leads into a part of a workbook other than this lab, such as the
    /// tools, the solutions or another lab.
    pub fn is_provided(&self, path: &[String]) -> bool {
        path.windows(2).any(|pair| {
            TOP_DIRS.contains(&pair[0].as_str()) && self.provided_dirs.contains(&pair.join("/"))
        })
    }

    /// Returns true if the student's files define at least half of the functions that the skeleton
    /// has in the same modules. This distinguishes a renamed copy of the lab from other Rust code.
    pub fn resembles(&self, work: &Work) -> bool {
        let mut expected = 0;
        let mut found = 0;
        for path in &work.handed_in {
            if let Some(starter) = self.functions.get(path) {
                let defined: BTreeSet<String> = work
                    .files
                    .iter()
                    .filter(|(file, _)| work.handed_in.contains(*file) && is_within(file, path))
                    .flat_map(|(_, bytes)| function_names(&String::from_utf8_lossy(bytes)))
                    .collect();
                expected += starter.len();
                found += starter.intersection(&defined).count();
            }
        }
        found > 0 && 2 * found >= expected
    }

    /// Returns true if a file, whatever its name, defines at least half of the functions of one of
    /// the lab's files.
    pub fn may_be_work(&self, bytes: &[u8]) -> bool {
        let defined = function_names(&String::from_utf8_lossy(bytes));
        let mut starters = self.functions.values();
        starters.any(|starter| has_half_of(&defined, starter))
    }

    /// Returns true if a file defines at least half of the functions of the lab's file at `path`.
    pub fn may_be_file(&self, path: &Path, bytes: &[u8]) -> bool {
        let defined = function_names(&String::from_utf8_lossy(bytes));
        has_half_of(&defined, &self.functions[path])
    }

    /// Returns the file that a misnamed one may be meant as, such as `src/table.rs` for `Table.txt`
    /// or `table.rs.bak`. Only [`OWN_TESTS`] and the starter files with a `todo!` qualify.
    pub fn intended_file(&self, name: &str) -> Option<&PathBuf> {
        let name = name.to_lowercase();
        let (stem, extension) = name.split_once('.').unwrap_or((&name, ""));
        let document_extensions = ["", "txt", "rust", "rtf", "doc", "docx", "odt", "pdf"];
        if !extension.starts_with("rs") && !document_extensions.contains(&extension) {
            return None;
        }

        let is_meant = |(path, bytes): &(&PathBuf, &Vec<u8>)| {
            let lab_stem = path.file_stem().unwrap_or_default().to_string_lossy();
            folded(stem).starts_with(&folded(&lab_stem))
                && (path.ends_with(OWN_TESTS) || String::from_utf8_lossy(bytes).contains("todo!("))
        };
        self.files.iter().find(is_meant).map(|(path, _)| path)
    }

    /// Returns true if the student changed more than whitespace in this file. The starter file of
    /// an earlier release counts as unchanged.
    pub fn is_changed(&self, work: &Work, path: &Path) -> bool {
        let is_earlier = |bytes: &Vec<u8>| {
            let workbook_path = format!("labs/{}/{}", self.lab, path.display()).replace('\\', "/");
            self.earlier_releases
                .contains(&workbook_path, &checksums::hash_of(bytes))
        };
        let is_handed_out = |bytes: &Vec<u8>| {
            path == Path::new(LIBRARY) && is_same_text(bytes, self.handed_out_library.as_bytes())
        };
        !is_same_file(&work.files, &self.files, path)
            && !work
                .files
                .get(path)
                .is_some_and(|bytes| is_earlier(bytes) || is_handed_out(bytes))
    }

    /// Returns true if none of the Rust files [is changed](Self::is_changed).
    pub fn is_unchanged(&self, work: &Work) -> bool {
        work.files
            .keys()
            .filter(|path| is_compiled(path))
            .all(|path| !self.is_changed(work, path))
    }

    /// Returns the skeleton's files with this name. There can be several, as with `mod.rs`.
    pub fn files_named(&self, name: &str) -> Vec<&PathBuf> {
        self.files
            .keys()
            .filter(|path| path.ends_with(name))
            .collect()
    }

    /// Completes a student's `files` with those that were handed out.
    pub fn complete(&self, mut files: Files) -> Work {
        let handed_in: BTreeSet<PathBuf> = files.keys().cloned().collect();
        for (path, bytes) in &self.files {
            // The student may have turned `a.rs` into `a/mod.rs`, or the other way around.
            let alternative = if path.ends_with("mod.rs") {
                path.parent().unwrap_or(path).with_extension("rs")
            } else {
                as_mod_rs(path)
            };
            if !files.contains_key(&alternative) && !self.withheld.contains(path) {
                files.entry(path.clone()).or_insert_with(|| bytes.clone());
            }
        }

        let mut work = Work {
            files,
            handed_in,
            doubts: Vec::new(),
        };
        self.settle_route(&mut work);
        work
    }
}

impl Work {
    /// Returns true if the student only submitted individual files, which we assume if `lib.rs` is
    /// missing.
    pub fn is_partial(&self) -> bool {
        !self.handed_in.contains(Path::new(LIBRARY))
    }

    /// Returns true if `other` adds nothing to this copy. Either they have the same code, or
    /// `other` is partial and this copy has the same versions of its files.
    pub fn covers(&self, other: &Work) -> bool {
        let is_same = |path: &PathBuf| is_same_file(&self.files, &other.files, path);
        let paths = self.files.keys().chain(other.files.keys());
        if other.is_partial() {
            other.handed_in.iter().all(is_same)
        } else {
            paths.filter(|path| is_compiled(path)).all(is_same)
        }
    }
}

fn library(files: &Files) -> Cow<'_, str> {
    String::from_utf8_lossy(files.get(Path::new(LIBRARY)).map_or(&[], Vec::as_slice))
}

fn provided_dirs(root: &Path, lab: &str) -> Result<BTreeSet<String>, Error> {
    let mut dirs = BTreeSet::from(EXTRA_PROVIDED_DIRS.map(String::from));
    for top in TOP_DIRS {
        let dir = root.join(top);
        if !dir.is_dir() {
            continue;
        }
        for entry in fs::read_dir(&dir).map_err(Error::file("read", &dir))? {
            let entry = entry.map_err(Error::file("read", &dir))?;
            if entry.path().is_dir() {
                dirs.insert(format!("{top}/{}", entry.file_name().to_string_lossy()));
            }
        }
    }
    dirs.remove(&format!("labs/{lab}"));
    Ok(dirs)
}

fn is_compiled(path: &Path) -> bool {
    path.extension().is_some_and(|extension| extension == "rs")
}

fn is_same_file(a: &Files, b: &Files, path: &Path) -> bool {
    let both = a.get(path).zip(b.get(path));
    both.is_some_and(|(a, b)| is_same_text(a, b))
}

/// Compares two files, ignoring whitespace and a byte order mark, which an editor may have changed.
pub fn is_same_text(a: &[u8], b: &[u8]) -> bool {
    fn visible(text: &[u8]) -> impl Iterator<Item = &u8> {
        let text = text.strip_prefix(b"\xef\xbb\xbf").unwrap_or(text);
        text.iter().filter(|byte| !byte.is_ascii_whitespace())
    }
    a == b || visible(a).eq(visible(b))
}

fn has_half_of(defined: &BTreeSet<String>, starter: &BTreeSet<String>) -> bool {
    let found = starter.intersection(defined).count();
    found > 0 && 2 * found >= starter.len()
}

fn function_names(source: &str) -> BTreeSet<String> {
    rust_text::code_only(source)
        .split("fn ")
        .skip(1)
        .filter_map(|rest| rest.split(['(', '<']).next())
        .map(|name| name.trim().to_string())
        .collect()
}
