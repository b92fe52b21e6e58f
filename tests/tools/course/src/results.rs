//! The folder of results.
//!
//! `course.json` lists the class, and each student has a [`record`]. All other files are written from these two: the [`table`]
//! and the [`gradebook`] for the instructor, and the [`feedback`] and the files of [`autograders`] for each student. The counted
//! [`sources`] lie beside them. [`merge`] puts several such folders together, if their [`conditions`] are equal.

mod autograders;
pub mod conditions;
mod feedback;
mod gradebook;
pub mod merge;
pub mod record;
pub mod sources;
mod table;

use crate::options::{Output, ReportKind, Shard};
use crate::submissions::inventory::Skipped;
use crate::submissions::{Identity, listed};
use conditions::Conditions;
use lab::error::Error;
use lab::style;
use lab_core::workbook::durable;
use lab_core::workbook::stage_set::StageSet;
use record::{Record, Status};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The content of `course.json`.
#[derive(Serialize, Deserialize)]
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
}

impl Course {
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
                "{} is no result of `cargo lab course grade` ({error})",
                path.display()
            ))
        })
    }

    /// The records of the students who have a result so far.
    pub fn records(&self, results: &Path) -> Vec<Record> {
        let students = self.students.iter();
        students
            .filter_map(|name| self.record(results, name).ok())
            .collect()
    }

    /// A student's record, or why there is none. A run that was stopped leaves records of the run before, which may not count.
    fn record(&self, results: &Path, student: &str) -> Result<Record, String> {
        let record = Record::read(results, student)?;
        match record.conditions == self.conditions.id(&self.seed_key_id) {
            true => Ok(record),
            false => Err("graded in an earlier run, with other tests or options".into()),
        }
    }

    /// Writes the table and the gradebooks, and prints the totals. Returns true if no row needs a look, and if each gradebook has
    /// all students.
    pub fn finish(&self, output: &Output) -> Result<bool, Error> {
        let mut records = self.records(&output.folder);
        for group in sources::equal(&output.folder, &records)? {
            style::put(&style::visible(&format!(
                "equal hand-ins: {}\n",
                group.join(", ")
            )));
            note_equal(&mut records, &group);
        }
        write_table(&output.folder, &records)?;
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
            let title = output.assignment.as_ref().unwrap_or(&self.lab);
            let (name, book) = match kind {
                ReportKind::Canvas => ("canvas.csv", gradebook::canvas(self, &records, title)?),
                ReportKind::Moodle => ("moodle.csv", gradebook::moodle(self, &records)?),
                ReportKind::Gradescope | ReportKind::Classroom50 => continue,
            };
            let path = output.folder.join(name);
            durable::replace(&path, &book.csv)?;
            style::put(&format!("to import: {}\n", path.display()));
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

/// Writes `course.csv`.
pub fn write_table(results: &Path, records: &[Record]) -> Result<(), Error> {
    durable::replace(&results.join("course.csv"), table::csv(records).as_bytes())
}

/// Names the others in the note of each student of the group. The note is only for the table: no student's own file gets it.
fn note_equal(records: &mut [Record], group: &[String]) {
    for record in records
        .iter_mut()
        .filter(|one| group.contains(&one.student))
    {
        let others = Vec::from_iter(group.iter().filter(|name| **name != record.student));
        record.add_note(&format!("the same code as {}", listed(&others)));
    }
}

/// Fails if the folder has the results of another lab or of other stages, because they would be overwritten.
pub fn refuse_another_assignment(
    results: &Path,
    lab: &str,
    stages: Option<&StageSet>,
) -> Result<(), Error> {
    match Course::read(results) {
        Ok(old) if old.lab != lab || old.stages.as_ref() != stages => Err(Error::Usage(format!(
            "{} has the results of {}the lab `{}`: name another folder with --out",
            results.display(),
            old.stages
                .map_or(String::new(), |it| it.in_words() + " of "),
            old.lab
        ))),
        // A missing or damaged `course.json` is written again.
        _ => Ok(()),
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
