//! `grade --dry-run`: prints what a real run would do with each row, without compiling anything or
//! changing the results.
//!
//! We predict each student's record with the same [`Plan`] that a real run uses, and then check the
//! predicted records against the roster. A *doubt* is a reason why a row needs a look from the
//! instructor.

use super::plan::{Plan, Step};
use crate::results::Course;
use crate::results::record::{Record, Status};
use crate::results::store::Store;
use crate::submissions::Student;
use crate::submissions::selection::{self, Outcome, Selection};
use crate::text::print_escaped;
use lab_base::style;
use std::collections::BTreeMap;

/// Prints the prediction, and returns true if no row needs a look so far. Running the tests may
/// still raise doubts. `absent` holds the rows from earlier runs that aren't in `class`.
pub fn print(
    plan: &Plan,
    mut course: Course,
    store: &Store,
    class: &[Student],
    absent: &[Student],
) -> bool {
    let out = &plan.options.output.dir;
    let mut rows: Vec<&Student> = class.iter().collect();
    for row in absent {
        match Record::read(out, &row.name) {
            Ok(stored) if plan.options.replace || store.is_superseded(row, &stored) => {
                print_escaped(&format!(
                    "{}: would remove the row ({})\n",
                    row.name,
                    stored.describe_outcome()
                ));
                course.students.retain(|name| *name != row.name);
            }
            _ => rows.push(row),
        }
    }

    let mut descriptions = BTreeMap::new();
    let mut predicted = BTreeMap::new();
    for student in rows {
        let (record, mut lines) = predict(plan, &mut course, store, student);
        for upload in &student.uploads {
            lines.push(format!("from {}", upload.label));
        }
        descriptions.insert(&student.name, lines);
        predicted.insert(student.name.clone(), record);
    }

    let records = course.records(out, predicted);
    print_rows(&course, &records, descriptions)
}

/// Prints each row that has a description or a doubt, and then the totals. Returns true if there
/// are no doubts.
fn print_rows(
    course: &Course,
    records: &[Record],
    mut descriptions: BTreeMap<&String, Vec<String>>,
) -> bool {
    let mut doubts = course.doubts(records);
    let mut to_grade = 0;
    let mut not_submitted = 0;
    let mut in_doubt = 0;
    let mut kept = 0;
    for (i, record) in records.iter().enumerate() {
        let mut lines = descriptions.remove(&record.student).unwrap_or_default();
        let own_doubt = record.needs_a_look().then(|| record.note.clone());
        match doubts.remove(&i).or(own_doubt) {
            Some(reason) => {
                lines.insert(0, format!("needs a look: {reason}"));
                in_doubt += 1;
            }
            // This run doesn't select the row.
            None if lines.is_empty() => continue,
            None if record.status == Status::NothingHandedIn => not_submitted += 1,
            None if record.stages.is_empty() => to_grade += 1,
            None => kept += 1,
        }

        let name = match course.identities[&record.student].ids().next() {
            Some(id) if !record.student.contains(id) => format!("{} [{id}]", record.student),
            _ => record.student.clone(),
        };
        print_escaped(&format!("{name}: {}\n", lines.join("\n    ")));
    }

    let students = style::count(to_grade + not_submitted + in_doubt + kept, "student");
    style::put(&format!(
        "{students}: {to_grade} to grade, {not_submitted} nothing handed in, {in_doubt} needs a \
         look, {kept} already graded\n"
    ));
    in_doubt == 0
}

/// Returns the record that a real run would leave for `student`, and the lines that describe it.
fn predict(
    plan: &Plan,
    course: &mut Course,
    store: &Store,
    student: &Student,
) -> (Record, Vec<String>) {
    let (stored, reason) = match plan.decide(course, store, student) {
        Step::Keep(stored, reason) => (stored, reason),
        Step::Reuse(stored) => (stored, "as before"),
        Step::Write {
            selection,
            stored: Some(stored),
            ..
        } if plan.may_reuse(&stored)
            && stored.inputs == plan.inputs(course, student, &selection) =>
        {
            (stored, "as before")
        }
        Step::Write {
            selection,
            arrival,
            stored,
        } => {
            let (mut record, mut lines) = predict_new(&course.lab, selection);
            record.student.clone_from(&student.name);
            record.uploads = arrival.uploads;
            lines.extend(
                stored.map(|stored| format!("would replace: {}", stored.describe_outcome())),
            );
            return (record, lines);
        }
    };

    let line = format!("would keep \"{}\" ({reason})", stored.describe_outcome());
    (stored, vec![line])
}

/// Predicts a record that would replace the stored one. It has no stages, because we don't know its
/// points. That's how [`print_rows`] tells it from a record that's kept.
fn predict_new(lab: &str, mut selection: Selection) -> (Record, Vec<String>) {
    let mut record = Record::new(lab, Vec::new(), Status::NothingHandedIn, String::new());
    record.decision = selection.decision;
    let mut lines = Vec::new();
    match selection.outcome {
        Outcome::Grade(copies) => {
            let works = copies.iter().map(|(_, work)| work);
            selection
                .notes
                .extend(works.filter_map(selection::partial_note));
            let names: Vec<&str> = copies.iter().map(|(name, _)| name.as_str()).collect();
            lines.push(format!("would grade {}", names.join(" and ")));
            record.status = Status::Graded;
        }
        Outcome::Unchanged(name) => {
            lines.push(format!(
                "nothing handed in: {name} is unchanged from the handout"
            ));
            record.counted = Some(name);
        }
        Outcome::NoFiles => lines.push("nothing handed in".into()),
        Outcome::Undecided => {}
        Outcome::Zero => {
            lines.push("would give 0 points".into());
            if !selection.copies.is_empty() {
                record.status = Status::Graded;
            }
        }
    }

    if let Some(reason) = selection.doubt {
        record.status = Status::NeedsALook;
        record.note = reason;
    }
    lines.extend(selection.notes.iter().map(|note| format!("note: {note}")));
    (record, lines)
}
