//! `.lab/backup/update/<time>`: what an update changes, as it was before. From it the update is taken back.
//!
//! `files.txt` says for each file what was done; it is written when all copies are there, and before the first file changes.
//! `complete` is written last: without it, the update was interrupted.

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
    /// One update at a time.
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

    /// The last record, and whether its update came to its end.
    pub fn last(&self) -> Result<Option<(PathBuf, bool)>, Error> {
        let entries = fs::read_dir(&self.dir).map_err(Error::file("read", &self.dir))?;
        let last = entries
            .flatten()
            .map(|entry| entry.path())
            .filter(|record| record.join(LIST_FILE).is_file())
            .max();
        Ok(last.map(|record| {
            let is_complete = record.join(COMPLETE_FILE).is_file();
            (record, is_complete)
        }))
    }

    /// Backs up what `plan` changes, changes it, and calls `finish`. Only then is the update marked complete. Returns the record's
    /// folder.
    pub fn apply(
        &self,
        plan: &Plan,
        finish: impl FnOnce() -> Result<(), Error>,
    ) -> Result<PathBuf, Error> {
        let record = backup::new_folder(&self.dir)?;
        let changed = || plan.iter().filter(|(_, step)| step.action != Action::Kept);
        for (path, step) in changed() {
            if let Some(file) = self.read(&self.root, path)? {
                write(&record.join(BEFORE_DIR), path, &file)?;
            }
            if let Some(file) = step.file.as_ref().filter(|_| is_lab_file(path)) {
                write(&record.join(WRITTEN_DIR), path, file)?;
            }
        }

        let list: String = plan
            .iter()
            .map(|(path, step)| {
                let note = step.note.as_deref().unwrap_or_default();
                let path = path.replace(char::is_control, "?");
                format!("{}\t{path}\t{note}\n", step.action.as_str())
            })
            .collect();
        durable::replace(&record.join(LIST_FILE), list.as_bytes())?;

        // A file may stand where a new folder is due.
        for (path, _) in changed().filter(|(_, step)| step.file.is_none()) {
            self.remove(path)?;
        }
        for (path, step) in changed() {
            if let Some(file) = &step.file {
                write(&self.root, path, file)?;
            }
        }

        finish()?;
        durable::replace(&record.join(COMPLETE_FILE), b"")?;
        Ok(record)
    }

    /// The plan that undoes the recorded update.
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

            let before = self.read(&record.join(BEFORE_DIR), path)?;
            let now = self.read(&self.root, path)?;
            let action = match (&before, &now) {
                (before, now) if before == now => continue,
                (None, _) => Action::Removed,
                (Some(_), None) => Action::Added,
                (Some(_), Some(_)) => Action::Replaced,
            };
            plan.insert(path.to_string(), Step::new(action, before));
        }
        Ok(plan)
    }

    /// The lab files in `plan` that are neither as they were before the recorded update nor as it wrote them.
    pub fn changed_since(&self, record: &Path, plan: &Plan) -> Result<Vec<String>, Error> {
        let mut changed = Vec::new();
        for path in plan.keys().filter(|path| is_lab_file(path)) {
            let bytes = |file: Option<File>| file.map(|file| file.bytes);
            let written = bytes(self.read(&record.join(WRITTEN_DIR), path)?);
            if bytes(self.read(&self.root, path)?) != written {
                changed.push(path.clone());
            }
        }
        Ok(changed)
    }

    fn read(&self, dir: &Path, path: &str) -> Result<Option<File>, Error> {
        let path = dir.join(path);
        match archive::file(&path) {
            Ok(file) => Ok(Some(file)),
            Err(error) if is_missing(&error) => Ok(None),
            Err(error) => Err(Error::file("read", &path)(error)),
        }
    }

    /// Removes the file, and the folders that become empty.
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

fn is_lab_file(path: &str) -> bool {
    path.starts_with("labs/")
}

/// Writes a file. Only the learner's files are synced, because the workbook has too many files to wait for each.
fn write(dir: &Path, path: &str, file: &File) -> Result<(), Error> {
    let target = dir.join(path);
    if !is_lab_file(path) {
        // A link's other end, and another name of the same file, stay as they are.
        let _ = fs::remove_file(&target);
        return file.put(&target).map_err(Error::file("write", &target));
    }

    if let Some(dir) = target.parent() {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    }
    durable::replace(&target, &file.bytes)?;
    file.allow_to_run(&target)
        .map_err(Error::file("change", &target))
}
