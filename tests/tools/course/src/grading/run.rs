//! One pass over a class, which carries out the [`Plan`] for each row and prints the progress.
//!
//! Each student has a row in the results. It's written as soon as it's known, so an interrupted run
//! can be resumed. A *doubt* is a reason why the instructor has to decide a row.

use super::grader::Grader;
use super::plan::{Plan, Step};
use crate::options::Grade;
use crate::results::record::{self, Graded, Record, Status};
use crate::results::store::{Arrival, Store};
use crate::results::{Course, sources};
use crate::submissions::selection::{Decision, Outcome, Selection};
use crate::submissions::skeleton::Skeleton;
use crate::submissions::{Student, Upload, digest};
use crate::text::print_escaped;
use lab_base::error::Error;
use lab_core::source::learner_sources::Files;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How often a long run writes the table of the results so far.
const TABLE_INTERVAL: Duration = Duration::from_secs(120);

pub struct Run<'a> {
    grader: &'a Grader<'a>,
    options: &'a Grade,
    plan: &'a Plan<'a>,
    course: Course,
    store: Store<'a>,
    /// For each [`Record::inputs`] seen so far, a student who has that result. This lets us grade a
    /// group's work only once.
    by_inputs: BTreeMap<String, String>,
    /// The stored records that this run read and didn't replace, by student.
    unchanged: BTreeMap<String, Record>,
    rows_done: usize,
    table_written_at: Instant,
}

impl<'a> Run<'a> {
    pub fn new(grader: &'a Grader, plan: &'a Plan, course: Course, store: Store<'a>) -> Run<'a> {
        Run {
            grader,
            options: plan.options,
            plan,
            course,
            store,
            by_inputs: BTreeMap::new(),
            unchanged: BTreeMap::new(),
            rows_done: 0,
            table_written_at: Instant::now(),
        }
    }

    /// Grades `class` and writes the summary. `absent` holds the rows from earlier runs that aren't
    /// in `class`. Returns the result of [`Course::finish`].
    pub fn grade(mut self, class: Vec<Student>, absent: &[Student]) -> Result<bool, Error> {
        let out = &self.options.output.dir;
        let class_size = class.len();
        let (with_uploads, without_uploads): (Vec<_>, Vec<_>) =
            class.into_iter().partition(Student::has_uploads);

        // If this run is interrupted, `merge` must report these rows as missing.
        for student in &with_uploads {
            self.course.kept.remove(&student.name);
        }
        self.course.write(out)?;

        // Uploads come first, because grading them can resolve the doubts about other rows.
        for student in &with_uploads {
            self.process(student, class_size)?;
        }
        for row in absent {
            match Record::read(out, &row.name) {
                Ok(stored) if self.options.replace || self.store.is_superseded(row, &stored) => {
                    self.store.remove(&mut self.course, &stored)?
                }
                Ok(stored) => self.keep(stored)?,
                Err(_) => {
                    self.update_row(row)?;
                }
            }
        }
        for student in &without_uploads {
            self.process(student, class_size)?;
        }

        self.course.write(out)?;
        let records = self.course.records(out, self.unchanged);
        self.course
            .finish(&self.store, &self.options.output, records)
    }

    /// Updates one row, prints its progress line, and rewrites the table if that's due.
    fn process(&mut self, student: &Student, class_size: usize) -> Result<(), Error> {
        let line = self.update_row(student)?;
        self.rows_done += 1;
        print_escaped(&format!(
            "{} of {class_size}  {}  {line}\n",
            self.rows_done, student.name
        ));

        if self.table_written_at.elapsed() > TABLE_INTERVAL {
            let out = &self.options.output.dir;
            let mut records = self.course.records(out, BTreeMap::new());
            records.retain(|record| !record.has_open_doubt());
            self.course.write_table(out, &records)?;
            self.table_written_at = Instant::now();
        }
        Ok(())
    }

    /// Keeps or replaces the student's result. Returns its progress line.
    fn update_row(&mut self, student: &Student) -> Result<String, Error> {
        match self.plan.decide(&mut self.course, &self.store, student) {
            Step::Reuse(stored) => self.reuse(stored),
            Step::Keep(stored, reason) => {
                let line = format!("{} (kept: {reason})", progress_line(&stored));
                self.keep(stored)?;
                Ok(line)
            }
            Step::Write {
                selection,
                arrival,
                stored,
            } => self.replace(student, selection, &arrival, stored),
        }
    }

    /// Counts a stored result as this run's own. Returns its progress line.
    fn reuse(&mut self, stored: Record) -> Result<String, Error> {
        let line = format!("{} (as before)", progress_line(&stored));
        self.by_inputs
            .insert(stored.inputs.clone(), stored.student.clone());
        self.keep(stored)?;
        Ok(line)
    }

    /// Leaves a stored result as it is, but writes the reports that this run asks for.
    fn keep(&mut self, stored: Record) -> Result<(), Error> {
        stored.write_reports(&self.options.output)?;
        self.unchanged.insert(stored.student.clone(), stored);
        Ok(())
    }

    /// Stores a result for `selection`, and returns its progress line. We skip the tests if this
    /// student, or a group member earlier in this run, has a reusable result for the same inputs.
    fn replace(
        &mut self,
        student: &Student,
        selection: Selection,
        arrival: &Arrival,
        mut stored: Option<Record>,
    ) -> Result<String, Error> {
        let output = &self.options.output;
        let out = &output.dir;
        let course = &self.course;
        let conditions = course.conditions.id(&course.seed_key_id);
        let tests = course.conditions.id_of_tests(&course.seed_key_id);
        let inputs = self.plan.inputs(course, student, &selection);
        let stamp = self.verified_stamp(student);

        // We only know which copy counts after grading, which consumes the selection.
        let copies = files_by_copy(&selection);
        let sources_dir = sources::dir(out, &student.name);
        let save_sources = |record: &Record| {
            let counted = record.counted.as_ref().and_then(|name| copies.get(name));
            sources::write(&sources_dir, counted.unwrap_or(&Files::new()))
        };

        // The inputs haven't changed, so at most the record's hashes need an update.
        if let Some(mut old) =
            stored.take_if(|old| old.inputs == inputs && self.plan.may_reuse(old))
        {
            if !sources_dir.exists() {
                save_sources(&old)?;
            }
            if old.conditions != conditions || old.stamp != stamp {
                old.conditions = conditions;
                old.stamp = stamp;
                if !old.has_open_doubt() {
                    old.write(out)?;
                }
            }
            return self.reuse(old);
        }

        let group_result = self
            .by_inputs
            .get(&inputs)
            .and_then(|member| Graded::read(out, member));
        let decision = selection.decision;
        let mut graded = match group_result {
            Some(graded) => graded,
            None => grade_selection(self.grader, selection, self.plan.skeleton_for(decision))?,
        };

        let record = &mut graded.record;
        record.student.clone_from(&student.name);
        record.uploads.clone_from(&arrival.uploads);
        record.sequence = arrival.sequence;
        record.waits_for.clone_from(&student.waits_for);
        record.inputs.clone_from(&inputs);
        record.conditions = conditions;
        record.stamp = stamp;
        record.tests = tests;
        record.had_work = false;
        record.set_doubt(None);
        record.digest = Some(student.digest());
        record.decision = decision;

        // Running the tests can raise doubts too. The instructor only accepted the points that the
        // stored result has, and not whatever a later problem with the machine leaves of them.
        let is_accepted = |old: &Record| self.options.settle.is_some() || !old.needs_a_look();
        let has_known_points = record.report.is_some()
            && stored.as_ref().is_some_and(|old| {
                is_accepted(old) && old.report.is_some() && old.points == record.points
            });
        if decision == Some(Decision::Accept) && record.needs_a_look() && has_known_points {
            record.status = Status::Graded;
            record.is_final = true;
        }

        self.store.prepare_to_replace(stored.as_ref(), record)?;
        save_sources(record)?;
        record.code = sources::hash_of_code(&sources_dir)?;
        let was_counted = stored.is_some_and(|old| !old.needs_a_look() && old.code == record.code);
        if !was_counted {
            self.store.note_counted(record);
        }
        graded.write(output)?;
        self.by_inputs.insert(inputs, student.name.clone());
        Ok(progress_line(&graded.record))
    }

    /// Returns the student's stamp, unless an upload has changed since we took its digest. That can
    /// happen because a run can take hours.
    fn verified_stamp(&self, student: &Student) -> Option<String> {
        let stamp = self.plan.stamp(&self.course, student)?;
        let is_unchanged = |upload: &Upload| {
            digest::compute(&upload.path, &upload.label, self.grader.skeleton) == upload.digest
        };
        student.uploads.iter().all(is_unchanged).then_some(stamp)
    }
}

fn files_by_copy(selection: &Selection) -> BTreeMap<String, Files> {
    match &selection.outcome {
        Outcome::Grade(copies) => copies
            .iter()
            .map(|(name, work)| (name.clone(), work.files.clone()))
            .collect(),
        _ => BTreeMap::new(),
    }
}

/// Grades each selected copy, and returns the best result with the selection's doubt and notes
/// added.
fn grade_selection(
    grader: &Grader,
    selection: Selection,
    skeleton: &Skeleton,
) -> Result<Graded, Error> {
    let nothing =
        |reason: String| Graded::from(grader.blank_record(Status::NothingHandedIn, reason));
    let undecided = || Graded::from(grader.blank_record(Status::NeedsALook, String::new()));
    let mut graded = match selection.outcome {
        Outcome::Grade(copies) => {
            let mut tries = Vec::new();
            for (name, work) in copies {
                tries.push(grader.grade(name, work, skeleton)?);
            }
            tries
                .into_iter()
                .reduce(record::better)
                .unwrap_or_else(undecided)
        }
        Outcome::Unchanged(name) => {
            let mut graded = nothing("the files are unchanged from the handout".into());
            graded.record.counted = Some(name);
            graded
        }
        Outcome::NoFiles => nothing(format!(
            "there are no files for the lab `{}`",
            grader.lab.name
        )),
        Outcome::Undecided => undecided(),
        Outcome::Zero if selection.copies.is_empty() => nothing(String::new()),
        Outcome::Zero => Graded::from(grader.blank_record(Status::Graded, String::new())),
    };

    let record = &mut graded.record;
    if selection.doubt.is_some() {
        record.status = Status::NeedsALook;
    }
    let mut notes: Vec<String> = selection.doubt.into_iter().chain(selection.notes).collect();
    if !record.note.is_empty() {
        notes.push(record.note.clone());
    }
    record.note = notes.join("; ");
    record.tries = selection.copies;
    Ok(graded)
}

fn progress_line(record: &Record) -> String {
    let points = format!("{} of {} points", record.points, record.max);
    let text = match record.status {
        Status::Graded => format!("{points}, {:.0} s", record.seconds),
        status => status.label().to_string(),
    };
    match record.note.lines().next() {
        Some(note) => format!("{text}: {note}"),
        None => text,
    }
}
