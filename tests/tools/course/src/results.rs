//! The folder of results.
//!
//! `course.json` lists the class, and each student has a [`record`]. All other files are written from these two: the [`table`]
//! and the [`gradebook`] for the instructor, and the [`feedback`] and the files of [`autograders`] for each student. The counted
//! [`sources`] lie beside them. [`merge`] puts several such folders together, if their [`conditions`] are equal.
//! A later run finds its students among the earlier [`rows`], and adds to the [`store`]. The sum must fit the roster's [`groups`].

mod autograders;
pub mod conditions;
mod feedback;
mod gradebook;
mod groups;
pub mod merge;
pub mod record;
pub mod rows;
pub mod sources;
pub mod store;
mod table;
mod unclaimed;

use crate::options::{Output, ReportKind, Shard};
use crate::roster::Roster;
use crate::submissions::inventory::Skipped;
use crate::submissions::{Identity, Student, listed};
use conditions::Conditions;
use lab::error::Error;
use lab::style;
use lab_core::workbook::durable;
use lab_core::workbook::stage_set::StageSet;
use record::{Record, Status};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use store::Store;

/// The content of `course.json`.
#[derive(Clone, Serialize, Deserialize)]
pub struct Course {
    pub version: u32,
    pub lab: String,
    /// `None` if all stages count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stages: Option<StageSet>,
    pub seed_key_id: String,
    /// Empty in the results of release 0.1.0.
    #[serde(default)]
    pub conditions: Conditions,
    pub shard: Shard,
    /// The names of the rows.
    pub students: Vec<String>,
    /// By the name of the row.
    #[serde(default)]
    pub identities: BTreeMap<String, Identity>,
    /// The entries of the folder that belong to no row.
    #[serde(default)]
    pub skipped: Vec<Skipped>,
    /// The assignment's name in the course file.
    pub assignment: Option<String>,
    /// The assignment's title in the gradebook.
    pub title: Option<String>,
    /// The whole roster, also in a shard. A later run without `--roster` uses it.
    pub roster: Option<Roster>,
    /// Whether a run had `--groups`. Only `--replace` for the whole class takes that back.
    #[serde(default)]
    pub is_group_work: bool,
    /// The rows whose results count although they come from an earlier run.
    #[serde(default)]
    pub kept: BTreeSet<String>,
    /// The rows for which any run has found an upload, even if it was stopped before it graded them.
    #[serde(default)]
    pub handed_in: BTreeSet<String>,
    /// The digests of these uploads. A later run need not open one to see whether it is the download of a class.
    #[serde(default)]
    pub digests: BTreeSet<String>,
}

impl Course {
    /// What an earlier run has written into this folder, if there was one.
    pub fn earlier(results: &Path) -> Result<Option<Course>, Error> {
        results
            .join("course.json")
            .exists()
            .then(|| Course::read(results))
            .transpose()
    }

    /// The rows, without uploads. Results of release 0.1.0 know only their names.
    pub fn rows(&self) -> Vec<Student> {
        let row = |name: &String| {
            let named = Identity {
                name: name.clone(),
                ..Identity::default()
            };
            Student {
                name: name.clone(),
                identity: self.identities.get(name).cloned().unwrap_or(named),
                ..Student::default()
            }
        };
        self.students.iter().map(row).collect()
    }

    pub fn set_rows<'s>(&mut self, rows: impl Iterator<Item = &'s Student>) {
        self.identities = rows
            .map(|it| (it.name.clone(), it.identity.clone()))
            .collect();
        self.students = self.identities.keys().cloned().collect();
    }

    fn has_roster(&self) -> bool {
        self.conditions.has_roster()
    }

    /// The stages that the stored results were graded on.
    pub fn counted_stages(&self, results: &Path) -> Option<StageSet> {
        let record = self
            .students
            .iter()
            .find_map(|name| Record::read(results, name).ok())?;
        let numbers: Vec<String> = record
            .stages
            .iter()
            .map(|it| it.stage.to_string())
            .collect();
        numbers.join(",").parse().ok()
    }

    /// Fails if these results belong to another assignment, because two assignments must not share a table.
    pub fn refuse_another(
        &self,
        results: &Path,
        name: Option<&String>,
        lab: &str,
        stages: Option<&StageSet>,
    ) -> Result<(), Error> {
        // What were all stages of a lab are only some of them in a later release.
        let has_stages = self.stages.as_ref() == stages
            || (stages.is_some() && self.counted_stages(results).as_ref() == stages);
        let what = match (&self.assignment, &self.stages) {
            (Some(own), _) if name.is_some_and(|name| name != own) => {
                format!("the assignment `{own}`")
            }
            _ if self.lab == lab && has_stages => return Ok(()),
            (_, Some(stages)) => format!("{} of the lab `{}`", stages.in_words(), self.lab),
            (_, None) => format!("the lab `{}`", self.lab),
        };
        Err(Error::Usage(format!(
            "{} has the results of {what}: name another folder with --out",
            results.display()
        )))
    }

    /// Writes `course.csv`.
    pub fn write_table(&self, results: &Path, records: &[Record]) -> Result<(), Error> {
        durable::replace(
            &results.join("course.csv"),
            table::csv(records, &self.identities).as_bytes(),
        )
    }

    /// Names the students whose kept results come from other tests than this run's.
    fn note_outdated(&self, records: &mut [Record]) {
        let tests = self.conditions.id_of_tests(&self.seed_key_id);
        let mut names = Vec::new();
        for record in records {
            if self.kept.contains(&record.student) && record.has_work() && record.tests != tests {
                record.add_note("graded with earlier tests or options");
                names.push(record.student.clone());
            }
        }
        if !names.is_empty() {
            style::put(&style::visible(&format!(
                "graded with earlier tests or options: {}. Grade their hand-ins again, so that all have the same\n",
                listed(&names)
            )));
        }
    }

    /// Makes the rows need a look whose stored results do not fit today's roster, and releases those that fit again.
    fn note_changed_roster(
        &self,
        store: &Store,
        output: &Output,
        records: &mut [Record],
    ) -> Result<(), Error> {
        let in_changed_groups = groups::in_doubt(self, records);
        let possible_owners = unclaimed::possible_owners(self, records);
        for (at, record) in records.iter_mut().enumerate() {
            let doubt = match possible_owners.get(&at) {
                Some(label) => Some(format!(
                    "{label} may be this student's work. An earlier run had it: grade it again with this roster"
                )),
                None => in_changed_groups
                    .contains(&at)
                    .then(|| groups::DOUBT.to_string()),
            };
            let before = record.outcome();
            if record.set_doubt(doubt.as_deref()) {
                if record.outcome() != before {
                    store.note(&record.student, &before, &record.outcome())?;
                }
                record.write_files(output)?;
            }
            if let Some(why) = doubt {
                style::put(&style::visible(&format!(
                    "{}  needs a look: {why}\n",
                    record.student
                )));
            }
        }
        Ok(())
    }

    pub fn write(&self, results: &Path) -> Result<(), Error> {
        fs::create_dir_all(results).map_err(Error::file("create", results))?;
        let text = serde_json::to_string(self)
            .map_err(|error| Error::Environment(format!("cannot write the course: {error}")))?;
        durable::replace(&results.join("course.json"), text.as_bytes())
    }

    fn read(results: &Path) -> Result<Course, Error> {
        let path = results.join("course.json");
        let bytes = fs::read(&path).map_err(Error::file("read", &path))?;
        serde_json::from_slice(&bytes).map_err(|error| {
            Error::Usage(format!(
                "{} is no result of `cargo lab course grade` ({error}). If it is damaged, delete it and grade the whole class again",
                path.display()
            ))
        })
    }

    /// The records of the students who have a result so far. Those in `loaded` are not read again.
    pub fn records(&self, results: &Path, mut loaded: BTreeMap<String, Record>) -> Vec<Record> {
        let students = self.students.iter();
        students
            .filter_map(|name| {
                loaded
                    .remove(name)
                    .or_else(|| self.record(results, name).ok())
            })
            .collect()
    }

    /// A student's record, or why there is none. A run that was stopped leaves records of the run before, which may not count.
    fn record(&self, results: &Path, student: &str) -> Result<Record, String> {
        let record = Record::read(results, student)?;
        match self.kept.contains(student)
            || record.conditions == self.conditions.id(&self.seed_key_id)
        {
            true => Ok(record),
            false => Err("graded in an earlier run, with other tests or options".into()),
        }
    }

    /// Writes the table and the gradebooks, and prints the changes and the totals. Returns true if no row needs a look, and if each gradebook has
    /// all students.
    pub fn finish(
        &self,
        store: &Store,
        output: &Output,
        mut records: Vec<Record>,
    ) -> Result<bool, Error> {
        let groups = sources::equal(&output.folder, &records)?;
        self.note_changed_roster(store, output, &mut records)?;
        store.print_changes()?;
        for group in &groups {
            style::put(&style::visible(&format!(
                "equal hand-ins: {}\n",
                group.join(", ")
            )));
        }
        note_equal(&mut records, &groups);
        self.note_outdated(&mut records);
        self.write_table(&output.folder, &records)?;
        let table = output.folder.join("course.csv");
        style::put(&format!(
            "{}\nthe table: {}\n",
            totals(&records),
            table.display()
        ));
        for (kind, name) in [
            (ReportKind::Canvas, "canvas"),
            (ReportKind::Moodle, "moodle"),
        ] {
            if !output.reports.contains(&kind) && output.folder.join(format!("{name}.csv")).exists()
            {
                style::put(&format!(
                    "{name}.csv is from an earlier run: `--report {name}` writes it again\n"
                ));
            }
        }
        let mut is_complete = true;
        for kind in &output.reports {
            let title = output
                .assignment
                .as_ref()
                .or(self.title.as_ref())
                .or(self.assignment.as_ref())
                .unwrap_or(&self.lab);
            let (name, book) = match kind {
                ReportKind::Canvas => ("canvas.csv", gradebook::canvas(self, &records, title)?),
                ReportKind::Moodle => ("moodle.csv", gradebook::moodle(self, &records)?),
                ReportKind::Gradescope | ReportKind::Classroom50 => continue,
            };
            let path = output.folder.join(name);
            durable::replace(&path, &book.csv)?;
            style::put(&format!("to import: {}\n", path.display()));
            for student in &book.untouched {
                style::put(&style::visible(&format!("  without {student}\n")));
            }
            for warning in &book.warnings {
                style::put(&style::visible(&format!("note: {warning}\n")));
            }
            if !book.left_out.is_empty() {
                is_complete = false;
                let names = style::visible(&listed(&book.left_out));
                style::put(&format!(
                    "{name} lacks the students whose id is not known: {names}. Grade with a --roster that has their ids\n"
                ));
            }
        }
        Ok(is_complete && records.iter().all(|one| one.status != Status::NeedsALook))
    }
}

/// Names the others in the note of each student of a group. The note is only for the table: no student's own file gets it.
fn note_equal(records: &mut [Record], groups: &[Vec<String>]) {
    let mut notes = BTreeMap::new();
    for group in groups {
        let mut others: Vec<&String> = group.iter().skip(1).collect();
        for (at, student) in group.iter().enumerate() {
            notes.insert(student, format!("the same code as {}", listed(&others)));
            // This student takes the place of the next one.
            if let Some(next) = others.get_mut(at) {
                *next = student;
            }
        }
    }
    for record in records {
        if let Some(note) = notes.get(&record.student) {
            record.add_note(note);
        }
    }
}

/// How many students have each status.
fn totals(records: &[Record]) -> String {
    let all = [
        Status::Graded,
        Status::DoesNotCompile,
        Status::NothingHandedIn,
        Status::NeedsALook,
    ];
    let count = |status| records.iter().filter(|one| one.status == status).count();
    let parts = all.map(|status| format!("{} {}", count(status), status.words()));
    let students = style::count(records.len(), "student");
    format!("{students}: {}", parts.join(", "))
}
