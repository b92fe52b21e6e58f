//! The files of a new workbook, for `new` and `update`.

use crate::archive::{self, File, Files};
use crate::error::Error;
use crate::file_list::{self, GENERATED};
use crate::root;
use crate::skeleton;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The environment variable in which an installed `lab` tells the updater where it has unpacked its release.
pub const UNPACKED: &str = "LAB_RELEASE";

/// The folder with the release of the installed `lab` that started this program, if one did.
pub fn unpacked() -> Option<PathBuf> {
    std::env::var_os(UNPACKED).map(PathBuf::from)
}

/// All files of a new workbook.
pub struct Release {
    pub files: Files,
    /// The labs, whose folders `labs/<lab>` belong to the learner.
    pub labs: BTreeSet<String>,
}

impl Release {
    /// The release of the installed `lab`, or else that of the clone in which `cargo lab` was started.
    pub fn here() -> Result<Release, Error> {
        let root = unpacked().map_or_else(root::find, Ok)?;
        Release::of(archive::of_folder(&root).map_err(Error::file("read", &root))?)
    }

    /// These files with untouched labs, and with their list.
    pub fn of(files: Files) -> Result<Release, Error> {
        let mut release = Release::without_list(files)?;
        file_list::add(&mut release.files);
        Ok(release)
    }

    /// Derives the labs from the references, because the user may have worked in the clone's labs.
    pub fn without_list(mut files: Files) -> Result<Release, Error> {
        let solved_lab = |path: &String| {
            let (lab, rest) = path.strip_prefix("solutions/")?.split_once('/')?;
            rest.starts_with("src/").then(|| lab.to_string())
        };
        // A course may have handed out a reference for another lab only.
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
        Ok(Release { files, labs })
    }

    /// Whether the path belongs to a lab's folder, and so to the learner.
    pub fn is_learners(&self, path: &str) -> bool {
        let lab = path
            .strip_prefix("labs/")
            .and_then(|rest| rest.split('/').next());
        lab.is_some_and(|lab| self.labs.contains(lab))
    }
}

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
