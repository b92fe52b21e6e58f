//! Carries out a plan, and keeps a record from which it can be undone.
//!
//! Each record is a directory `.lab/backup/update/<time>`:
//!
//! - `before/` has the old version of each file that changes.
//! - `written/` has the new version of each file in `labs`. If such a file differs from both
//!   versions later, the learner has edited it.
//! - `files.txt` has each file's action, path and note, separated by tabs. It's written after those
//!   copies, and before the workbook is touched.
//! - `complete` is written last. If it's missing, the update was interrupted.

use crate::plan::{Action, Plan, Step, is_missing};
use lab::archive::{self, File};
use lab::error::Error;
use lab_core::source::backup;
use lab_core::workbook::durable;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

pub struct Records {
    root: PathBuf,
    dir: PathBuf,
    /// Keeps two updates from running at the same time.
    _lock: fs::File,
}

const BEFORE_DIR: &str = "before";
const WRITTEN_DIR: &str = "written";
const LIST_FILE: &str = "files.txt";
const COMPLETE_FILE: &str = "complete";

impl Records {
    pub fn open(root: &Path) -> Result<Records, Error> {
        let dir = root.join(".lab/backup/update");
        Ok(Records {
            root: root.to_path_buf(),
            _lock: durable::lock(&dir)?,
            dir,
        })
    }

    /// Returns the newest record's directory. One without a `files.txt` doesn't count, because its
    /// update never touched the workbook.
    pub fn last(&self) -> Result<Option<PathBuf>, Error> {
        let entries = fs::read_dir(&self.dir).map_err(Error::file("read", &self.dir))?;
        let last = entries
            .flatten()
            .map(|entry| entry.path())
            .filter(|record| record.join(LIST_FILE).is_file())
            .max();
        Ok(last)
    }

    /// Backs up the files that `plan` changes, changes them, and calls `finish`. The update is only
    /// marked as complete if that succeeds. Returns the new record's directory.
    pub fn apply(
        &self,
        plan: &Plan,
        finish: impl FnOnce() -> Result<(), Error>,
    ) -> Result<PathBuf, Error> {
        let record = backup::create_timestamped_dir(&self.dir)?;
        self.back_up(plan, &record)?;
        durable::replace(&record.join(LIST_FILE), format_list(plan).as_bytes())?;

        // Remove files first, because one may be in the way of a new directory.
        for (path, _) in changes(plan).filter(|(_, step)| step.file.is_none()) {
            self.remove(path)?;
        }
        for (path, step) in changes(plan) {
            if let Some(file) = &step.file {
                write(&self.root, path, file)?;
            }
        }

        finish()?;
        durable::replace(&record.join(COMPLETE_FILE), b"")?;
        Ok(record)
    }

    /// Fills the record's `before` and `written` directories.
    fn back_up(&self, plan: &Plan, record: &Path) -> Result<(), Error> {
        for (path, step) in changes(plan) {
            if let Some(file) = read(&self.root, path)? {
                write(&record.join(BEFORE_DIR), path, &file)?;
            }
            if is_lab_file(path)
                && let Some(file) = &step.file
            {
                write(&record.join(WRITTEN_DIR), path, file)?;
            }
        }
        Ok(())
    }

    /// Returns a plan that undoes the update in `record`.
    pub fn reverse(&self, record: &Path) -> Result<Plan, Error> {
        let list = record.join(LIST_FILE);
        let text = fs::read_to_string(&list).map_err(Error::file("read", &list))?;

        let mut plan = Plan::new();
        for line in text.lines() {
            let mut fields = line.split('\t');
            let (Some(action), Some(path)) = (fields.next(), fields.next()) else {
                continue;
            };
            if action == Action::Kept.as_str() {
                continue;
            }

            let before = read(&record.join(BEFORE_DIR), path)?;
            let now = read(&self.root, path)?;
            if before == now {
                continue;
            }
            let step = match (before, now) {
                (None, _) => Step::remove(),
                (Some(before), None) => Step::add(before),
                (Some(before), Some(_)) => Step::replace(before),
            };
            plan.insert(path.to_string(), step);
        }
        Ok(plan)
    }

    /// Returns the lab files that the learner has edited since the update in `record`. `plan` must
    /// come from [`Records::reverse`], which leaves out the files that still have their old
    /// contents.
    pub fn changed_since(&self, record: &Path, plan: &Plan) -> Result<Vec<String>, Error> {
        let mut changed = Vec::new();
        for path in plan.keys().filter(|path| is_lab_file(path)) {
            let bytes = |file: Option<File>| file.map(|file| file.bytes);
            let written = bytes(read(&record.join(WRITTEN_DIR), path)?);
            if bytes(read(&self.root, path)?) != written {
                changed.push(path.clone());
            }
        }
        Ok(changed)
    }

    /// Removes a file, and any directories that this leaves empty.
    fn remove(&self, path: &str) -> Result<(), Error> {
        let path = self.root.join(path);
        if let Err(error) = fs::remove_file(&path)
            && error.kind() != ErrorKind::NotFound
        {
            return Err(Error::file("remove", &path)(error));
        }

        for dir in path.ancestors().skip(1).take_while(|dir| *dir != self.root) {
            if fs::remove_dir(dir).is_err() {
                break;
            }
        }
        Ok(())
    }
}

/// Returns false if the update in `record` was interrupted.
pub fn is_complete(record: &Path) -> bool {
    record.join(COMPLETE_FILE).is_file()
}

fn changes(plan: &Plan) -> impl Iterator<Item = (&String, &Step)> {
    plan.iter().filter(|(_, step)| step.action != Action::Kept)
}

/// Returns the contents of `files.txt`.
fn format_list(plan: &Plan) -> String {
    plan.iter()
        .map(|(path, step)| {
            let note = step.note.as_deref().unwrap_or_default();
            let path = path.replace(char::is_control, "?");
            format!("{}\t{path}\t{note}\n", step.action.as_str())
        })
        .collect()
}

fn is_lab_file(path: &str) -> bool {
    path.starts_with("labs/")
}

fn read(dir: &Path, path: &str) -> Result<Option<File>, Error> {
    let path = dir.join(path);
    match archive::read_file(&path) {
        Ok(file) => Ok(Some(file)),
        Err(error) if is_missing(&error) => Ok(None),
        Err(error) => Err(Error::file("read", &path)(error)),
    }
}

/// Writes a file. Only the files in `labs` are synced, because the workbook has too many to wait
/// for each one.
fn write(dir: &Path, path: &str, file: &File) -> Result<(), Error> {
    let target = dir.join(path);
    if !is_lab_file(path) {
        // Unlink it first, so that we don't write through a symlink or a hard link.
        let _ = fs::remove_file(&target);
        return file.put(&target).map_err(Error::file("write", &target));
    }

    if let Some(dir) = target.parent() {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    }
    durable::replace(&target, &file.bytes)?;
    file.set_executable(&target)
        .map_err(Error::file("change", &target))
}
