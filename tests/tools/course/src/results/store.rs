//! The rules for replacing a stored result, which `grade` and `merge` share.
//!
//! A later run shouldn't lose a grade by accident. By default, graded work therefore isn't replaced
//! by a submission that's missing, empty or older. When a result does change, we copy the old one
//! to `history/STUDENT/N`, with its feedback and its sources.

use super::record::{self, Record, Status};
use super::{Course, sources};
use crate::submissions::{Sequence, Student};
use crate::text::print_escaped;
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::durable::{self, Claim};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

/// The note for a row whose submission went to another row, for example because the roster's groups
/// were corrected.
pub const REASSIGNED: &str = "the submission that was graded for this student now belongs to \
                              another row; use --student with --replace to confirm";

/// The changes that no summary has listed yet. They're in a file so that they survive an
/// interrupted run.
const CHANGES: &str = ".changes";

/// Returns where the results in `dir` keep a seed key that `grade` created.
pub fn key_file(dir: &Path, id: &str) -> PathBuf {
    dir.join(format!("seed-{id}.key"))
}

/// What this run found for one student.
pub struct Arrival {
    /// The labels of the student's uploads.
    pub uploads: Vec<String>,
    /// The sequence number of the latest upload.
    pub sequence: Sequence,
    /// Whether the uploads are missing, or have no work on the lab.
    pub is_nothing: bool,
}

pub struct Store<'a> {
    dir: &'a Path,
    /// The labels of all uploads that this run has accounted for.
    uploads: BTreeSet<String>,
    /// The [`Record::code`] of each result that was passed to [`Store::note_counted`] and has a
    /// grade.
    new_code: BTreeSet<String>,
    is_first_run: bool,
    _lock: Option<File>,
}

impl<'a> Store<'a> {
    /// Locks `dir`. `earlier` is what the caller read from it before that. Fails if another command
    /// has the lock, or has changed the list of students in the meantime.
    pub fn open(
        dir: &'a Path,
        earlier: Option<&Course>,
        uploads: BTreeSet<String>,
    ) -> Result<Store<'a>, Error> {
        fs::create_dir_all(dir).map_err(Error::file("create", dir))?;
        let busy = || {
            Error::Usage(format!(
                "another command is writing to {}: try again when it's done, or choose another \
                 directory with --out",
                dir.display()
            ))
        };
        let lock = match durable::claim(&dir.join(".lock")) {
            Claim::Mine(file) => Some(file),
            Claim::Unknown => None,
            Claim::Taken => return Err(busy()),
        };

        let current = Course::read_if_exists(dir)?;
        if current.as_ref().map(|course| &course.students) != earlier.map(|course| &course.students)
        {
            return Err(busy());
        }
        Ok(Store {
            is_first_run: earlier.is_none(),
            _lock: lock,
            ..Store::unlocked(dir, uploads)
        })
    }

    /// Creates a store for a dry run, which doesn't write anything.
    pub fn unlocked(dir: &'a Path, uploads: BTreeSet<String>) -> Store<'a> {
        Store {
            dir,
            uploads,
            new_code: BTreeSet::new(),
            is_first_run: false,
            _lock: None,
        }
    }

    /// Returns the reason to keep `stored`, or `None` if `new` should replace it.
    pub fn reason_to_keep(&self, stored: &Record, new: &Arrival) -> Option<&'static str> {
        if stored.status == Status::NothingHandedIn {
            let still_owns_uploads = !stored.uploads.is_empty() && !self.has_uploads_of(stored);
            return (still_owns_uploads && new.uploads.is_empty())
                .then_some("no submission in this run");
        }

        if new.uploads.is_empty() {
            // A row that was only waiting to learn who owns an upload can now be decided.
            let is_resolved = stored
                .waits_for
                .as_ref()
                .is_some_and(|label| self.uploads.contains(label));
            return (stored.has_work() || !is_resolved).then_some("no submission in this run");
        }

        // The instructor settles a doubt by deleting the upload that shouldn't count, even if it's
        // the newest.
        let is_settled = stored.needs_a_look()
            && new
                .uploads
                .iter()
                .all(|label| stored.uploads.contains(label));
        if new.is_nothing && stored.has_work() {
            Some(
                "the new submission contains no work; to count it, grade with --replace --student \
                 NAME",
            )
        } else if new.sequence.is_before(stored.sequence) && !is_settled {
            Some("this submission is older; to count it, grade with --replace --student NAME")
        } else {
            None
        }
    }

    /// Returns true if the work behind `stored` now belongs to another row.
    pub fn is_reassigned(&self, stored: &Record, new: &Arrival) -> bool {
        new.uploads.is_empty() && stored.has_work() && self.has_uploads_of(stored)
    }

    /// Returns true if this run has seen all the uploads behind `stored`.
    fn has_uploads_of(&self, stored: &Record) -> bool {
        !stored.uploads.is_empty()
            && stored
                .uploads
                .iter()
                .all(|label| self.uploads.contains(label))
    }

    /// Logs the change if the [outcome](Record::describe_outcome) differs, and archives `stored` if
    /// the outcome or the submission's inputs do. Also updates [`Record::had_work`]. The caller
    /// then writes `new`.
    pub fn prepare_to_replace(
        &mut self,
        stored: Option<&Record>,
        new: &mut Record,
    ) -> Result<(), Error> {
        new.had_work |= new.needs_a_look() && stored.is_some_and(Record::has_work);

        let before = stored.map_or("no result".into(), Record::describe_outcome);
        let has_changed = before != new.describe_outcome();
        if has_changed {
            self.log_change(&new.student, &before, &new.describe_outcome())?;
        }
        let has_new_inputs =
            stored.is_some_and(|old| old.inputs != new.inputs && !old.uploads.is_empty());
        if has_changed || has_new_inputs {
            self.archive(&new.student)?;
        }
        Ok(())
    }

    /// Remembers that this record's code now counts for a student, for [`Self::is_superseded`].
    pub fn note_counted(&mut self, record: &Record) {
        if !record.needs_a_look() {
            self.new_code.extend(record.code.clone());
        }
    }

    /// Returns true if `row`, which this run has no student for, was only a placeholder. Either its
    /// uploads now belong to other rows, or its sender was unknown and the same code has arrived
    /// under a student's name.
    pub fn is_superseded(&self, row: &Student, stored: &Record) -> bool {
        let is_renamed = stored
            .code
            .as_ref()
            .is_some_and(|code| self.new_code.contains(code));
        self.has_uploads_of(stored) || (row.identity.is_unmatched && is_renamed)
    }

    /// Moves a row from the class to the history.
    pub fn remove(&mut self, course: &mut Course, stored: &Record) -> Result<(), Error> {
        let student = &stored.student;
        self.archive(student)?;
        self.log_change(student, &stored.describe_outcome(), "no row")?;
        self.uploads.extend(stored.uploads.iter().cloned());
        course.identities.remove(student);
        course.students.retain(|name| name != student);

        sources::remove(&sources::dir(self.dir, student))?;
        let dir = record::dir(self.dir, student);
        fs::remove_dir_all(&dir).map_err(Error::file("remove", &dir))
    }

    pub(super) fn log_change(&self, student: &str, before: &str, after: &str) -> Result<(), Error> {
        if self.is_first_run {
            return Ok(());
        }
        let path = self.dir.join(CHANGES);
        let line = format!("changed: {student}: {before} -> {after}\n");
        File::options()
            .create(true)
            .append(true)
            .open(&path)
            .and_then(|mut file| file.write_all(line.as_bytes()))
            .map_err(Error::file("write", &path))
    }

    /// Returns true if `result` has graded work that a later run replaced: it's in the student's
    /// history, and differs from `stored`.
    pub fn has_replaced(&self, stored: &Record, result: &Record) -> bool {
        // The timings distinguish a result from a regrade of the same files.
        let fingerprint =
            |record: &Record| serde_json::json!([record.inputs, record.seconds, record.report]);
        let wanted = fingerprint(result);
        if !result.has_work() || fingerprint(stored) == wanted {
            return false;
        }

        let history = record::dir_in(&self.dir.join("history"), &stored.student);
        fs::read_dir(history)
            .into_iter()
            .flatten()
            .flatten()
            .flat_map(|entry| Record::read_in(&entry.path()))
            .any(|old| fingerprint(&old) == wanted)
    }

    fn archive(&self, student: &str) -> Result<(), Error> {
        let history = record::dir_in(&self.dir.join("history"), student);
        let mut number = 1;
        while history.join(number.to_string()).exists() {
            number += 1;
        }
        let to = history.join(number.to_string());

        copy_files(&record::dir(self.dir, student), &to)?;
        copy_files(&record::private_dir(self.dir, student), &to.join("private"))?;
        copy_files(&sources::dir(self.dir, student), &to.join("sources"))
    }

    /// Prints whose points or status have changed since the last summary, and clears that list.
    pub fn print_changes(&self) -> Result<(), Error> {
        let path = self.dir.join(CHANGES);
        if path.exists() {
            let changes = fs::read(&path).map_err(Error::file("read", &path))?;
            print_escaped(&String::from_utf8_lossy(&changes));
        } else if !self.is_first_run {
            style::put("no points have changed\n");
        }
        record::remove_if_exists(&path)
    }
}

pub fn is_same_dir(a: &Path, b: &Path) -> bool {
    matches!((fs::canonicalize(a), fs::canonicalize(b)), (Ok(a), Ok(b)) if a == b)
}

/// Copies the files in `from`, but not its subdirectories. Does nothing if `from` doesn't exist.
pub fn copy_files(from: &Path, to: &Path) -> Result<(), Error> {
    if is_same_dir(from, to) || !from.try_exists().map_err(Error::file("read", from))? {
        return Ok(());
    }
    fs::create_dir_all(to).map_err(Error::file("create", to))?;
    for entry in fs::read_dir(from).map_err(Error::file("read", from))? {
        let path = entry.map_err(Error::file("read", from))?.path();
        if path.is_file() {
            let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
            let copy = to.join(path.file_name().unwrap_or_default());
            fs::write(&copy, bytes).map_err(Error::file("write", &copy))?;
        }
    }
    Ok(())
}
