//! `cargo lab reset`: the skeleton back, derived from the reference and never from git: learners commit their work.

use crate::args;
use lab::error::Error;
use lab::markers;
use lab::skeleton::{self, Sources};
use lab::style;
use lab_core::source::backup;
use lab_core::source::learner_sources::{self, Files};
use lab_core::workbook::Workbook;
use lab_core::workbook::generated::{self, lock_file};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::merge_base;
use std::fs;
use std::path::{Path, PathBuf};

pub fn reset(workbook: &Workbook, args: &args::Reset) -> Result<(), Error> {
    let name = args.lab.as_str();
    let lab = workbook.lab(name)?;
    if args.manifest {
        return restore_manifest(workbook, lab);
    }
    let mut skeletons = skeleton::derive(&workbook.solution_folder(name))?;
    let files = match &args.stage {
        None => learner_sources::files(&skeletons),
        Some(word) => {
            let stage = workbook.stage(lab, word)?;
            let folder = workbook.lab_folder(name);
            let reference = skeleton::read_sources(&workbook.solution_folder(name))?;
            let is_marked = |path: &PathBuf| reference.get(path).is_none_or(|t| markers::any(t));
            let mut files = whole_files(&folder, &skeletons, (lab, stage), is_marked)?;
            skeletons.retain(|path, _| !is_marked(path));
            files.extend(without_tasks(&folder, &skeletons, lab, stage)?);
            files
        }
    };
    let is_whole = args.stage.is_none();
    backup::replace(workbook, name, &files, is_whole)?;
    if is_whole {
        merge_base::forget(&workbook.root, name)?;
        if !workbook.lab_folder(name).join("Cargo.toml").exists() {
            restore_manifest(workbook, lab)?;
        }
    }
    let what = match &args.stage {
        None => format!("labs/{name}/src is the skeleton again"),
        Some(stage) => format!("the tasks of {name} {stage} are open again"),
    };
    let own_tests = match restore_own_tests(workbook, name)? {
        true => "tests/mine.rs was missing and is as it was in the beginning; points and hints",
        false => "tests/mine.rs, points and hints",
    };
    style::put(&format!("{what}; {own_tests} stay as they are\n"));
    Ok(())
}

/// Restores the files with which cargo works in the lab's folder, and leaves the code alone.
fn restore_manifest(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    let name = &lab.name;
    for file in generated::of_learner(workbook, lab)? {
        let path = workbook.root.join(&file.0);
        if path.is_file() && !generated::is_current(&workbook.root, &file) {
            let kept = backup::new_folder(&workbook.own_folder().join("backup").join(name))?;
            let kept = kept.join(path.file_name().unwrap_or_default());
            fs::copy(&path, &kept).map_err(Error::file("copy", &path))?;
            let shown = lab::portable::slashed(kept.strip_prefix(&workbook.root).unwrap_or(&kept));
            style::put(&format!("your version is kept in {shown}\n"));
        }
        generated::write(&workbook.root, &file)?;
    }
    lock_file::write(workbook, name)?;
    style::put(&format!(
        "Cargo.toml, Cargo.lock and README.md in labs/{name} are as they were in the beginning\n"
    ));
    Ok(())
}

/// Puts the file for the learner's own tests where none is; true if it did.
fn restore_own_tests(workbook: &Workbook, lab: &str) -> Result<bool, Error> {
    let first = workbook.graded_folder(lab).join("mine.rs");
    let own = workbook.lab_folder(lab).join("tests/mine.rs");
    if own.exists() || own.is_symlink() || !first.is_file() {
        return Ok(false);
    }
    let folder = own.with_file_name("");
    fs::create_dir_all(&folder).map_err(Error::file("create", &folder))?;
    fs::copy(&first, &own).map_err(Error::file("copy", &first))?;
    Ok(true)
}

/// The stage's files in which the learner writes whole items. No label says to which stage such an item belongs, so the whole file
/// goes back to the skeleton. A file that the skeleton lacks becomes empty, because a `mod` line may still name it.
fn whole_files(
    folder: &Path,
    skeletons: &Sources,
    (lab, stage): (&Lab, &Stage),
    is_marked: impl Fn(&PathBuf) -> bool,
) -> Result<Files, Error> {
    let mut files = Files::new();
    for path in stage.files.iter().map(PathBuf::from).filter(is_marked) {
        let skeleton = skeletons.get(&path);
        if skeleton.is_none() && !folder.join(&path).exists() {
            continue;
        }
        if lab.stages_of(&path).len() > 1 {
            return Err(Error::Usage(format!(
                "{0} {1} shares {2} with other stages, so it cannot be reset alone: `cargo lab reset {0}` resets the whole lab",
                lab.name,
                stage.number(),
                path.display()
            )));
        }
        files.insert(path, skeleton.cloned().unwrap_or_default().into_bytes());
    }
    Ok(files)
}

/// The learner's files that have tasks of the stage, with these tasks emptied.
fn without_tasks(
    folder: &Path,
    skeletons: &Sources,
    lab: &Lab,
    stage: &Stage,
) -> Result<Files, Error> {
    let whole = || {
        Error::Usage(format!(
            "not all tasks of {0} {1} are in your files any more (each stands below `/// **Task …**`): `cargo lab reset {0}` resets the whole lab",
            lab.name,
            stage.number()
        ))
    };
    let mut files = Files::new();
    for (path, skeleton) in skeletons {
        let wanted = labels(skeleton, stage);
        if wanted.is_empty() {
            continue;
        }
        let file = folder.join(path);
        if !learner_sources::is_own(folder, path) {
            return Err(whole());
        }
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let emptied = in_any_encoding(bytes, |text| {
            let tasks = skeleton::tasks(text).map_err(|(line, message)| Error::Manifest {
                file: file.clone(),
                line,
                message,
            })?;
            let of_stage = tasks.iter().filter(|task| wanted.contains(&task.label));
            match of_stage.count() == wanted.len() {
                true => Ok(skeleton::empty(text, &tasks, |task| {
                    wanted.contains(&task.label)
                })),
                false => Err(whole()),
            }
        })?;
        files.insert(path.clone(), emptied);
    }
    Ok(files)
}

/// Applies `change` to text in UTF-8 or in a one-byte encoding. The bytes that it does not change stay as they are.
fn in_any_encoding(
    bytes: Vec<u8>,
    change: impl FnOnce(&str) -> Result<String, Error>,
) -> Result<Vec<u8>, Error> {
    match String::from_utf8(bytes) {
        Ok(text) => change(&text).map(String::into_bytes),
        Err(other) => {
            let text: String = other.as_bytes().iter().copied().map(char::from).collect();
            let byte = |character| u8::try_from(u32::from(character)).unwrap_or(b'?');
            Ok(change(&text)?.chars().map(byte).collect())
        }
    }
}

/// The labels of the stage's tasks in a file: `3.1` belongs to stage 3.
fn labels(skeleton: &str, stage: &Stage) -> Vec<String> {
    let prefix = format!("{}.", stage.number());
    let tasks = skeleton::tasks(skeleton).unwrap_or_default();
    let own = tasks
        .into_iter()
        .filter(|task| task.label.starts_with(&prefix));
    own.map(|task| task.label).collect()
}
