//! Assembles the files of a fresh workbook, for `lab new` and `lab update`.
//!
//! The files may come from a clone that someone has worked in, so each lab's code is replaced with
//! a skeleton derived from its reference solution.

use crate::contents::{self, File, Files};
use crate::file_list::{self, GENERATED};
use crate::skeleton;
use lab_base::error::Error;
use lab_base::programs::RELEASE_VAR;
use lab_base::root;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// Returns the directory in [`RELEASE_VAR`], if the program that started us set it.
pub fn unpacked() -> Option<PathBuf> {
    std::env::var_os(RELEASE_VAR).map(PathBuf::from)
}

/// The files of a fresh workbook.
pub struct Release {
    pub files: Files,
    /// The names of the labs. Their directories, `labs/<lab>`, belong to the learner.
    pub labs: BTreeSet<String>,
}

impl Release {
    /// Reads the release in the [`unpacked`] directory, or else the one in the current workbook.
    pub fn current() -> Result<Release, Error> {
        let root = unpacked().map_or_else(root::find, Ok)?;
        Release::new(contents::of_folder(&root).map_err(Error::file("read", &root))?)
    }

    /// Resets the labs in `files` to their skeletons, and adds the list of checksums.
    pub fn new(mut files: Files) -> Result<Release, Error> {
        let solved_lab = |path: &String| {
            let (lab, rest) = path.strip_prefix("solutions/")?.split_once('/')?;
            rest.starts_with("src/").then(|| lab.to_string())
        };
        // A handout may include a reference only because another lab needs it.
        let is_graded = |lab: &String| files.contains_key(&format!("tests/graded/{lab}/lab.toml"));
        let labs: BTreeSet<String> = files
            .keys()
            .filter_map(solved_lab)
            .filter(is_graded)
            .collect();

        for lab in &labs {
            let dir = format!("labs/{lab}/");
            let own_tests = format!("{dir}tests/mine.rs");
            let starter_tests = files
                .get(&format!("tests/graded/{lab}/mine.rs"))
                .or_else(|| files.get(&own_tests))
                .cloned();
            let skeleton = derive_skeleton(&files, lab)?;

            let is_generated = |relative: &str| GENERATED.contains(&relative);
            files.retain(|path, _| path.strip_prefix(&dir).is_none_or(is_generated));
            files.extend(starter_tests.map(|file| (own_tests, file)));
            files.extend(skeleton);
        }
        file_list::add(&mut files);
        Ok(Release { files, labs })
    }

    /// Returns true if `path` is in a lab's directory, which belongs to the learner.
    pub fn is_learners(&self, path: &str) -> bool {
        let lab = path
            .strip_prefix("labs/")
            .and_then(|rest| rest.split('/').next());
        lab.is_some_and(|lab| self.labs.contains(lab))
    }
}

/// Returns the contents of `labs/<lab>/src`, derived from the reference solution in `files`.
fn derive_skeleton(files: &Files, lab: &str) -> Result<Files, Error> {
    let reference = format!("solutions/{lab}/");
    let mut skeleton = Files::new();
    for (path, file) in files {
        let Some(relative) = path.strip_prefix(&reference) else {
            continue;
        };
        if !relative.starts_with("src/") {
            continue;
        }

        let mut file: File = file.clone();
        if let Ok(text) = std::str::from_utf8(&file.bytes) {
            let derived =
                skeleton::derive_file(text).map_err(|(line, message)| Error::Manifest {
                    file: path.into(),
                    line,
                    message,
                })?;
            let Some(derived) = derived else {
                continue;
            };
            file.bytes = derived.into_bytes();
        }
        skeleton.insert(format!("labs/{lab}/{relative}"), file);
    }
    Ok(skeleton)
}
