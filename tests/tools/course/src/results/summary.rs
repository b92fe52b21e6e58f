//! The last step of both `grade` and `merge`: checks the class as a whole, writes the table and the
//! gradebooks, and prints a summary.

use super::gradebook::{self, Gradebook, Grades};
use super::record::{self, Record, Status};
use super::store::Store;
use super::{Course, failures, feedback_zip, sources, table};
use crate::options::{Output, ReportKind};
use crate::text::{listed, print_escaped};
use lab_base::error::Error;
use lab_base::style;
use lab_core::workbook::durable;
use std::collections::BTreeMap;
use std::path::Path;

/// The gradebooks that we export to, with the name of their files and of their histories.
const GRADEBOOKS: [(ReportKind, &str); 2] = [
    (ReportKind::Canvas, "canvas"),
    (ReportKind::Moodle, "moodle"),
];

impl Course {
    /// Ends a run. Returns true if no row needs a look from the instructor, and nothing keeps a
    /// grade out of the gradebooks.
    pub fn finish(
        &mut self,
        store: &Store,
        output: &Output,
        mut records: Vec<Record>,
    ) -> Result<bool, Error> {
        let identical = sources::find_identical(&output.dir, &records)?;
        self.update_doubts(store, output, &mut records)?;
        store.print_changes()?;

        for names in &identical {
            print_escaped(&format!("identical submissions: {}\n", names.join(", ")));
        }

        // Only the instructor's table gets the extra notes. We take them out again, because the
        // feedback zip is rendered from the same records.
        let student_notes: Vec<String> = records.iter().map(|record| record.note.clone()).collect();
        note_identical(&mut records, &identical);
        for record in &mut records {
            if let Some(note) = record.private_note.clone() {
                print_escaped(&format!("{}  {note}\n", record.student));
                record.add_note(&note);
            }
        }
        self.note_outdated(&mut records);
        self.write_table(&output.dir, &records)?;
        for (record, note) in records.iter_mut().zip(student_notes) {
            record.note = note;
        }

        print_escaped(&failures::summarize(self, &records));
        style::put(&format!(
            "{}\nthe table: {}\n",
            describe_totals(&records),
            output.dir.join("course.csv").display()
        ));

        let needs_a_look = records.iter().any(Record::needs_a_look);
        if needs_a_look {
            style::put(
                "to settle a row that needs a look, grade with `--student NAME --settle accept` or \
                 `--settle zero`\n",
            );
        }

        warn_about_stale_gradebooks(output);
        let is_complete = self.write_gradebooks(output, &records)?;
        Ok(is_complete && !needs_a_look)
    }

    /// Writes `course.csv`.
    pub fn write_table(&self, results: &Path, records: &[Record]) -> Result<(), Error> {
        durable::replace(
            &results.join("course.csv"),
            table::render(records, &self.identities).as_bytes(),
        )
    }

    /// Applies the current [`Course::doubts`] to the records, and clears the doubts that no longer
    /// hold.
    fn update_doubts(
        &self,
        store: &Store,
        output: &Output,
        records: &mut [Record],
    ) -> Result<(), Error> {
        let mut doubts = self.doubts(records);
        for (i, record) in records.iter_mut().enumerate() {
            let doubt = doubts.remove(&i);
            let before = record.describe_outcome();
            if record.set_doubt(doubt.as_deref()) {
                if record.describe_outcome() != before {
                    store.log_change(&record.student, &before, &record.describe_outcome())?;
                }
                record.write_files(output)?;
            }
            if let Some(reason) = doubt {
                print_escaped(&format!("{}  needs a look: {reason}\n", record.student));
            }
        }
        Ok(())
    }

    /// Flags the kept results that were graded with different tests or options than this run's.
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
            print_escaped(&format!(
                "graded with earlier tests or options: {}. Regrade their submissions so that \
                 everyone is graded the same way\n",
                listed(&names)
            ));
        }
    }

    /// Marks the roster as used in a run that doesn't write the gradebook `name`. Before the first
    /// export, the instructor may still be trying out the options.
    fn remember_roster(&mut self, kind: ReportKind, name: &str, dir: &Path) -> Result<(), Error> {
        let Some(mut histories) = self.exports.remove(name) else {
            return Ok(());
        };
        gradebook::observe(self, kind, &mut histories);
        self.exports.insert(name.into(), histories);
        self.write(dir)
    }

    /// Writes each gradebook that `--report` asks for, with its feedback zip. Returns false if a
    /// grade can't be exported until the instructor fixes something.
    fn write_gradebooks(&mut self, output: &Output, records: &[Record]) -> Result<bool, Error> {
        let mut is_complete = true;
        for (kind, name) in GRADEBOOKS {
            if !output.reports.contains(&kind) {
                self.remember_roster(kind, name, &output.dir)?;
                continue;
            }

            let path = output.dir.join(format!("{name}.csv"));
            let path_of_all = output.dir.join(format!("{name}-all.csv"));
            // An earlier run's files must not be mistaken for this run's.
            record::remove_if_exists(&path)?;
            record::remove_if_exists(&path_of_all)?;
            feedback_zip::write(self, records, kind, &output.dir)?;

            let grades = match Grades::new(self, records, kind) {
                Ok(grades) => grades,
                Err(reason) => {
                    print_escaped(&format!("{name}.csv wasn't written: {reason}\n"));
                    self.remember_roster(kind, name, &output.dir)?;
                    is_complete = false;
                    continue;
                }
            };
            let mut histories = self.exports.get(name).cloned().unwrap_or_default();
            let book = match kind {
                ReportKind::Canvas => gradebook::canvas(self, &grades, &mut histories),
                _ => gradebook::moodle(self, &grades, &mut histories),
            };
            is_complete &= book.without_id.is_empty()
                && book.unlisted.is_empty()
                && grades.outdated.is_empty();
            self.exports.insert(name.into(), histories);
            self.write(&output.dir)?;

            write_gradebook(&book, &path, &path_of_all)?;
            if !book.without_id.is_empty() {
                let names = style::visible(&listed(&book.without_id));
                style::put(&format!(
                    "{name}.csv leaves out the students whose ID is unknown: {names}. Grade with a \
                     --roster that has their IDs\n"
                ));
            }
            if !book.unlisted.is_empty() {
                print_escaped(&format!(
                    "{name}.csv leaves out the students who aren't in the gradebook's export: {}. \
                     Pass an export that has them as --roster\n",
                    listed(&book.unlisted)
                ));
            }
        }
        Ok(is_complete)
    }
}

/// Writes the grades to import to `path`, and explains the rows that it lacks. If some are missing
/// because the roster may be outdated, also writes `path_of_all`, which has those too.
fn write_gradebook(book: &Gradebook, path: &Path, path_of_all: &Path) -> Result<(), Error> {
    let write = |path: &Path, rows: &[Vec<String>]| {
        let csv = gradebook::to_csv(rows)
            .map_err(|error| Error::Environment(format!("cannot write the gradebook: {error}")))?;
        durable::replace(path, &csv)
    };

    write(path, &book.rows)?;
    style::put(&format!("to import: {}\n", path.display()));
    for student in &book.untouched {
        print_escaped(&format!("  without {student}\n"));
    }
    if !book.uncertain_rows.is_empty() {
        let all = book.rows.iter().chain(book.uncertain_rows.values());
        write(path_of_all, &all.cloned().collect::<Vec<_>>())?;
        print_escaped(&format!(
            "  without {}, because nothing shows that the roster is newer than the last one: {}\n\
             if you haven't entered any of those by hand, import this instead: {}\n",
            style::count(book.uncertain_rows.len(), "grade"),
            listed(&book.uncertain_rows.keys().collect::<Vec<_>>()),
            path_of_all.display()
        ));
    }
    for warning in &book.warnings {
        print_escaped(&format!("note: {warning}\n"));
    }
    Ok(())
}

fn warn_about_stale_gradebooks(output: &Output) {
    for (kind, name) in GRADEBOOKS {
        if !output.reports.contains(&kind) && output.dir.join(format!("{name}.csv")).exists() {
            style::put(&format!(
                "{name}.csv is from an earlier run: use `--report {name}` to update it\n"
            ));
        }
    }
}

/// Gives each student in a set of `identical` submissions a note that names the others.
fn note_identical(records: &mut [Record], identical: &[Vec<String>]) {
    let mut notes = BTreeMap::new();
    for names in identical {
        let mut others: Vec<&String> = names.iter().skip(1).collect();
        for (i, student) in names.iter().enumerate() {
            notes.insert(student, format!("the same code as {}", listed(&others)));
            // For the next round, swap this student in and the next one out.
            if let Some(next) = others.get_mut(i) {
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

/// Returns a line that says how many students have each status.
fn describe_totals(records: &[Record]) -> String {
    let statuses = [
        Status::Graded,
        Status::DoesNotCompile,
        Status::NothingHandedIn,
        Status::NeedsALook,
    ];
    let counts = statuses.map(|status| {
        let count = records
            .iter()
            .filter(|record| record.status == status)
            .count();
        format!("{count} {}", status.label())
    });
    let students = style::count(records.len(), "student");
    format!("{students}: {}", counts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use lab_core::exec::temporary::PrivateDir;
    use std::collections::BTreeSet;
    use std::{fs, io};

    #[test]
    fn only_the_instructor_learns_whose_code_is_identical() {
        let temp = PrivateDir::new().unwrap();
        let output = Output {
            dir: temp.join("results"),
            is_dir_explicit: true,
            scale: false,
            reports: vec![ReportKind::Canvas],
            title: None,
        };
        let records =
            [("ann", "ann_1_10_lib.rs"), ("ben", "ben_2_11_lib.rs")].map(|(student, upload)| {
                let mut record = Record::new("toy", Vec::new(), Status::Graded, "late".into());
                record.student = student.into();
                record.uploads = vec![upload.into()];
                record.code = Some("same hash".into());
                record
            });

        let store = Store::open(&output.dir, None, BTreeSet::new()).unwrap();
        Course::default()
            .finish(&store, &output, records.into())
            .unwrap();

        let table = fs::read_to_string(output.dir.join("course.csv")).unwrap();
        assert!(table.contains("late; the same code as ben"), "{table}");

        let file = fs::File::open(output.dir.join("canvas-feedback.zip")).unwrap();
        let mut archive = zip::ZipArchive::new(file).unwrap();
        let feedback = io::read_to_string(archive.by_name("ann_1_10_lib.rs").unwrap()).unwrap();
        assert!(feedback.contains("late"), "{feedback}");
        assert!(!feedback.contains("same code"), "{feedback}");
    }
}
