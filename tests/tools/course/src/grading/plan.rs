//! Decides whether a student's row in the results keeps its stored record, for both real runs and
//! dry runs.
//!
//! Two hashes save us from grading the same work twice. The [stamp](Plan::stamp) covers the raw
//! uploads, so if it matches, we don't even unpack them. The [inputs](Plan::inputs) cover the files
//! that would be graded, so they still match if the same code was zipped again under the same name.
//! Both are stored in the record.

use crate::options::Grade;
use crate::results::record::Record;
use crate::results::store::{Arrival, REASSIGNED, Store};
use crate::results::{Course, sources};
use crate::submissions::Student;
use crate::submissions::selection::{self, Decision, Outcome, Selection};
use crate::submissions::skeleton::Skeleton;
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::checksums;
use lab_core::workbook::stage_set::StageSet;

pub struct Plan<'a> {
    pub options: &'a Grade,
    pub skeleton: &'a Skeleton,
    /// For the work that the instructor has accepted, which may be on the other route.
    pub with_both_routes: &'a Skeleton,
    pub stages: StageSet,
}

/// What to do with one row.
pub enum Step {
    /// The stored result is for the same uploads and conditions, so it counts as this run's.
    Reuse(Record),
    /// This run has nothing that may replace the stored result, for the given reason.
    Keep(Record, &'static str),
    /// Grade the selection and replace the stored result, if any. The caller can still reuse that
    /// result if its [`Plan::inputs`] match.
    Write {
        selection: Selection,
        arrival: Arrival,
        stored: Option<Record>,
    },
}

impl Plan<'_> {
    /// Decides what to do with the student's row, and updates [`Course::kept`] and
    /// [`Course::handed_in`] to match.
    pub fn decide(&self, course: &mut Course, store: &Store, student: &Student) -> Step {
        course.kept.remove(&student.name);
        let stored = match Record::read(&self.options.output.dir, &student.name) {
            Ok(old) if self.has_same_uploads(course, student, &old) => return Step::Reuse(old),
            stored => stored.ok(),
        };

        let decision = self.decision(student, stored.as_ref());
        let skeleton = self.skeleton_for(decision);
        let mut selection = selection::select(student, skeleton, self.options.tries);
        let latest = student.uploads.iter().map(|upload| upload.sequence).max();
        let arrival = Arrival {
            uploads: student
                .uploads
                .iter()
                .map(|upload| upload.label.clone())
                .collect(),
            sequence: latest.unwrap_or_default(),
            is_nothing: matches!(selection.outcome, Outcome::NoFiles | Outcome::Unchanged(_)),
        };

        let is_confirmed = self.options.replace || self.options.settle.is_some();
        let stored = match stored {
            Some(old) if !is_confirmed => {
                if store.is_reassigned(&old, &arrival) {
                    selection.doubt = Some(REASSIGNED.into());
                } else if let Some(reason) = store.reason_to_keep(&old, &arrival) {
                    course.kept.insert(student.name.clone());
                    return Step::Keep(old, reason);
                }
                Some(old)
            }
            other => other,
        };
        if let Some(decision) = decision {
            selection.settle(decision);
        }

        // Either the instructor confirmed that there's no submission, or it went to another row.
        let had_uploads = stored.as_ref().is_some_and(|old| !old.uploads.is_empty());
        if !student.has_uploads() && (is_confirmed || had_uploads) {
            course.handed_in.remove(&student.name);
        }
        Step::Write {
            selection,
            arrival,
            stored,
        }
    }

    /// Returns what the instructor has decided about these uploads, in this run or an earlier one.
    fn decision(&self, student: &Student, stored: Option<&Record>) -> Option<Decision> {
        let is_withdrawn = self.options.replace && !self.options.replaces_all();
        let is_same_question = |old: &&Record| {
            // An unmatched upload that arrived since then may be this student's work.
            let is_known = student.waits_for.is_none() || student.waits_for == old.waits_for;
            is_known && old.digest == Some(student.digest())
        };
        let earlier = stored.filter(is_same_question).filter(|_| !is_withdrawn);
        self.options.settle.or(earlier.and_then(|old| old.decision))
    }

    pub fn skeleton_for(&self, decision: Option<Decision>) -> &Skeleton {
        match decision {
            Some(Decision::Accept) => self.with_both_routes,
            Some(Decision::Zero) | None => self.skeleton,
        }
    }

    /// Fails if `--settle` names a row that has nothing to decide, or whose uploads this run lacks.
    /// `absent` holds the named rows that only earlier runs know about.
    pub fn check_settle(&self, class: &[Student], absent: &[Student]) -> Result<(), Error> {
        if self.options.settle.is_none() {
            return Ok(());
        }
        for student in class.iter().chain(absent) {
            let labels = student.uploads.iter().map(|upload| &upload.label);
            let is_absent = absent.iter().any(|row| row.name == student.name);
            let reason = match Record::read(&self.options.output.dir, &student.name) {
                Err(reason) => reason,
                Ok(old)
                    if !old.needs_a_look() && !old.has_open_doubt() && old.decision.is_none() =>
                {
                    "it doesn't need a look. Adjust its points in your gradebook".into()
                }
                Ok(old) if is_absent || !labels.eq(&old.uploads) => {
                    "it's about other files. Name the download that it was graded from".into()
                }
                Ok(_)
                    if self.options.settle == Some(Decision::Accept) && !student.has_uploads() =>
                {
                    "there's no upload to accept. Find the files, or use `--settle zero`".into()
                }
                Ok(_) => continue,
            };
            let message = format!("cannot settle the row of {}: {reason}", student.name);
            return Err(Error::Usage(style::visible(&message)));
        }
        Ok(())
    }

    /// Returns true if `stored` is reusable, still has its sources on disk, and is for exactly
    /// these uploads under this run's conditions.
    fn has_same_uploads(&self, course: &Course, student: &Student, stored: &Record) -> bool {
        let sources = sources::dir(&self.options.output.dir, &student.name);
        stored.stamp.is_some()
            && stored.stamp == self.stamp(course, student)
            && self.may_reuse(stored)
            && (stored.code.is_none() || sources.exists())
    }

    /// Computes [`Record::stamp`]. Returns `None` if the student has no uploads, or if one is
    /// unreadable.
    pub fn stamp(&self, course: &Course, student: &Student) -> Option<String> {
        let conditions = course.conditions.id(&course.seed_key_id)?;
        let mut content = format!(
            "{conditions} {} {} {:?}",
            self.stages, self.options.in_handout, student.doubt
        );
        for upload in &student.uploads {
            let metadata = (&upload.file_name, upload.sequence, upload.is_late);
            content += &format!("\n{metadata:?} {}", upload.digest.as_ref()?);
        }
        student
            .has_uploads()
            .then(|| checksums::hash_of(content.as_bytes()))
    }

    /// Returns false if even unchanged work has to be regraded, because `--student` asks for it or
    /// because the result could be different this time.
    pub fn may_reuse(&self, stored: &Record) -> bool {
        self.options.students.is_empty() && stored.is_settled(self.options.time_limit)
    }

    /// Computes [`Record::inputs`], a hash of everything that determines the student's result.
    pub fn inputs(&self, course: &Course, student: &Student, selection: &Selection) -> String {
        let tests = course.conditions.id_of_tests(&course.seed_key_id);
        let settings = format!("{tests:?} {} {}", self.stages, self.options.in_handout);
        let uploads: Vec<&String> = student.uploads.iter().map(|upload| &upload.label).collect();
        let metadata = (
            uploads,
            &selection.copies,
            &selection.notes,
            &selection.doubt,
            selection.decision,
        );

        let mut content = format!("{settings} {metadata:?}").into_bytes();
        if let Outcome::Grade(copies) = &selection.outcome {
            for (name, work) in copies {
                content.extend(format!("\n{name} {:?}", selection::partial_note(work)).bytes());
                for (path, bytes) in &work.files {
                    content.extend(
                        format!("\n{} {}\n", lab_base::portable::slashed(path), bytes.len())
                            .bytes(),
                    );
                    content.extend(bytes);
                }
            }
        }
        checksums::hash_of(&content)
    }
}
