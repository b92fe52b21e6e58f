//! Carries out a plan, and keeps a record from which it can be undone.
//!
//! Each record is a directory `.lab/backup/update/<time>`:
//!
//! - `before/` has the old version of each file that changes.
//! - `written/` has the new version of each file in `labs`. If such a file differs from both
//!   versions later, the learner has edited it.
//! - `files.txt` has each file's action, path and note, separated by tabs.
//! - `undo` marks a record of `--undo`.
//! - `complete` is written last. If it's missing, the update was interrupted. Once it's rolled
//!   back, `files.txt` is renamed to `rolled-back.txt`.
//!
//! A record is written as `partial`, and only gets its name just before the workbook is touched.
//! Each file is replaced atomically, so it always has either its old contents or its new ones.

use crate::plan::{Action, Plan, Step, is_missing};
use lab_base::error::Error;
use lab_base::portable;
use lab_base::portable::read_text;
use lab_core::source::backup;
use lab_core::workbook::durable;
use lab_source::contents::{self, File};
use std::fs;
use std::path::{Path, PathBuf};

pub struct Records {
    root: PathBuf,
    dir: PathBuf,
    /// Keeps two updates from running at the same time.
    _lock: fs::File,
}

const PARTIAL_DIR: &str = "partial";
const BEFORE_DIR: &str = "before";
const WRITTEN_DIR: &str = "written";
const LIST_FILE: &str = "files.txt";
const COMPLETE_FILE: &str = "complete";
const UNDO_FILE: &str = "undo";
const ROLLED_BACK_FILE: &str = "rolled-back.txt";

/// The command that made a record.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    Update,
    Undo,
}

impl Records {
    pub fn open(root: &Path) -> Result<Records, Error> {
        let dir = root.join(".lab/backup/update");
        let records = Records {
            root: root.to_path_buf(),
            _lock: durable::lock(&dir)?,
            dir,
        };
        records.remove_partial()?;
        Ok(records)
    }

    /// Returns the newest record's directory. One without a `files.txt` doesn't count, because its
    /// update either never touched the workbook or was rolled back.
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
        direction: Direction,
        plan: &Plan,
        finish: impl FnOnce() -> Result<(), Error>,
    ) -> Result<PathBuf, Error> {
        let record = self.create(|record| {
            self.back_up(plan, record)?;
            if direction == Direction::Undo {
                durable::replace(&record.join(UNDO_FILE), b"")?;
            }
            durable::replace(&record.join(LIST_FILE), format_list(plan).as_bytes())
        })?;

        self.carry_out(plan)?;
        finish()?;
        durable::replace(&record.join(COMPLETE_FILE), b"")?;
        Ok(record)
    }

    /// Restores the files that the interrupted `record` changed, except for the lab files that the
    /// learner has edited since. Returns the paths of those.
    ///
    /// `record` stays the newest one until this has finished, so it's safe to interrupt this too.
    pub fn roll_back(&self, record: &Path) -> Result<Vec<String>, Error> {
        // The interruption may have left a temporary file, or an empty directory for a new one.
        for path in changed_paths(record)? {
            self.remove(&durable::temp_path(&self.root.join(path)))?;
        }

        let mut plan = self.reverse(record)?;
        let edited = self.changed_since(record, &plan)?;
        plan.retain(|path, _| !edited.contains(path));
        // The learner may have edited a file outside their labs, too.
        self.create(|record| self.back_up(&plan, record))?;
        self.carry_out(&plan)?;

        let list = record.join(LIST_FILE);
        portable::rename(&list, &record.join(ROLLED_BACK_FILE))
            .map_err(Error::file("rename", &list))?;
        Ok(edited)
    }

    fn carry_out(&self, plan: &Plan) -> Result<(), Error> {
        // Remove files first, because one may be in the way of a new directory.
        for (path, _) in changes(plan).filter(|(_, step)| step.file.is_none()) {
            self.remove(&self.root.join(path))?;
        }
        for (path, step) in changes(plan) {
            if let Some(file) = &step.file {
                write(&self.root, path, file)?;
            }
        }
        Ok(())
    }

    /// Creates a record with the files that `fill` writes, and returns its directory. If that
    /// fails, as on a full disk, nothing is left behind.
    fn create(&self, fill: impl FnOnce(&Path) -> Result<(), Error>) -> Result<PathBuf, Error> {
        let partial = self.dir.join(PARTIAL_DIR);
        fs::create_dir(&partial).map_err(Error::file("create", &partial))?;
        let created = fill(&partial).and_then(|()| {
            // This only finds a free name, because Windows can't rename onto a directory.
            let record = backup::create_timestamped_dir(&self.dir)?;
            fs::remove_dir(&record)
                .and_then(|()| portable::rename(&partial, &record))
                .map_err(Error::file("create", &record))?;
            Ok(record)
        });
        let removed = self.remove_partial();
        created.and_then(|record| removed.map(|()| record))
    }

    fn remove_partial(&self) -> Result<(), Error> {
        let partial = self.dir.join(PARTIAL_DIR);
        match fs::remove_dir_all(&partial) {
            Err(error) if !is_missing(&error) => Err(Error::file("remove", &partial)(error)),
            _ => Ok(()),
        }
    }

    /// Writes `before` and `written` to the directory `record`.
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
        let mut plan = Plan::new();
        for path in changed_paths(record)? {
            let before = read(&record.join(BEFORE_DIR), &path)?;
            let now = read(&self.root, &path)?;
            if before == now {
                continue;
            }
            let step = match (before, now) {
                (None, _) => Step::remove(),
                (Some(before), None) => Step::add(before),
                (Some(before), Some(_)) => Step::replace(before),
            };
            plan.insert(path, step);
        }
        Ok(plan)
    }

    /// Returns the lab files that the learner has edited since the update in `record`. `plan` must
    /// come from [`Records::reverse`], which leaves out the files that still have their old
    /// contents.
    fn changed_since(&self, record: &Path, plan: &Plan) -> Result<Vec<String>, Error> {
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
    fn remove(&self, path: &Path) -> Result<(), Error> {
        if let Err(error) = fs::remove_file(path)
            && !is_missing(&error)
        {
            return Err(Error::file("remove", path)(error));
        }

        for dir in path.ancestors().skip(1).take_while(|dir| *dir != self.root) {
            if fs::remove_dir(dir).is_err() && dir.exists() {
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

pub fn direction(record: &Path) -> Direction {
    if record.join(UNDO_FILE).is_file() {
        Direction::Undo
    } else {
        Direction::Update
    }
}

/// Reads the paths in `files.txt`, except those of the files that were kept.
fn changed_paths(record: &Path) -> Result<Vec<String>, Error> {
    let list = record.join(LIST_FILE);
    let text = read_text(&list)?;
    let path_if_changed = |line: &str| {
        let mut fields = line.split('\t');
        let action = fields.next()?;
        let path = fields.next()?;
        (action != Action::Kept.as_str()).then(|| path.to_string())
    };
    Ok(text.lines().filter_map(path_if_changed).collect())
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
    match contents::read_file(&path) {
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
        // Renaming also keeps us from writing through a symlink or a hard link.
        let temp = durable::temp_path(&target);
        return file
            .put(&temp)
            .and_then(|()| portable::rename(&temp, &target))
            .map_err(Error::file("write", &target));
    }

    if let Some(dir) = target.parent() {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
    }
    durable::replace(&target, &file.bytes)?;
    file.set_executable(&target)
        .map_err(Error::file("change", &target))
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::exec::temporary::PrivateDir;

    #[test]
    fn a_backup_that_fails_leaves_nothing_behind() {
        let root = PrivateDir::new().unwrap();
        let root = root.join("workbook");
        let records = Records::open(&root).unwrap();
        let entries = || fs::read_dir(&records.dir).unwrap().count();
        let before = entries();

        // The second copy fails, because the first one is where its directory should be.
        let file = || File {
            bytes: b"new".into(),
            is_executable: false,
        };
        let plan = Plan::from(["labs/a", "labs/a/b"].map(|path| (path.into(), Step::add(file()))));
        assert!(records.apply(Direction::Update, &plan, || Ok(())).is_err());
        assert_eq!(entries(), before);
        assert!(!root.join("labs").exists());
    }
}
