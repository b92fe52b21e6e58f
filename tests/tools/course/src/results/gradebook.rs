//! Exports a class's points as CSV files for the gradebooks of Canvas and Moodle.
//!
//! We need the gradebook's export as a roster, because it tells us the assignment's maximum, who is
//! excused, and which grades an import would overwrite. Canvas treats an empty cell as a change
//! (see its `lib/gradebook_importer.rb`), so we omit the whole row of a student whose grade must
//! stay as it is. [`exports`](super::exports) decides whose that is.

use super::Course;
use super::exports::{self, Action, Entry, Histories};
use super::feedback::score;
use super::record::{Record, Status};
use super::table::escape_formulas;
use crate::options::{Output, ReportKind};
use crate::roster::{self, Roster};
use crate::submissions::Identity;
use crate::text::folded;
use lab_base::error::Error;
use lab_core::workbook::points::Points;
use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

/// Gradebooks show points to two decimals.
const PRECISION: f64 = 0.01;

/// Moodle 5.2 skips a grade of exactly 0 (see its `mod/assign/feedback/offline/locallib.php`). It
/// stores five decimals, so this number becomes 0 after that check.
const MOODLE_ZERO: &str = "0.000001";

const NO_EXPORT: &str = "only the gradebook's export shows its maximum and the grades that were \
                         entered by hand. Pass a fresh export as --roster";

/// A file to import, and what the instructor should know about it.
#[derive(Default)]
pub struct Gradebook {
    /// The header, followed by the grades to import.
    pub rows: Vec<Vec<String>>,
    /// The rows that would replace a grade that was entered by hand after the roster's download,
    /// if there is one. They're by the name of the student.
    pub uncertain_rows: BTreeMap<String, Vec<String>>,
    /// The students who were omitted because they have no ID that this gradebook can use.
    pub without_id: Vec<String>,
    /// The students who were omitted because no export shows their entry.
    pub unlisted: Vec<String>,
    /// The students who were omitted on purpose, as `name (reason)`.
    pub untouched: Vec<String>,
    pub warnings: Vec<String>,
}

/// The results that can go into one gradebook file.
pub struct Grades<'a> {
    records: &'a [Record],
    roster: &'a Roster,
    /// The students whose points come from other tests than their classmates'.
    pub outdated: BTreeSet<&'a String>,
    /// The assignment's maximum, before scaling. It's `None` for an empty class.
    max: Option<Points>,
    /// The maximum to scale to.
    target: Option<f64>,
}

impl<'a> Grades<'a> {
    /// Fails with a message for the instructor if the gradebook might misread the points.
    pub fn new(
        course: &'a Course,
        records: &'a [Record],
        kind: ReportKind,
    ) -> Result<Grades<'a>, String> {
        let roster = export_for(course, kind)?;

        let mut graded: Vec<&Record> = records
            .iter()
            .filter(|record| record.has_work() && !record.needs_a_look())
            .collect();
        let is_mixed = graded.iter().any(|record| record.tests != graded[0].tests);
        let tests = course.conditions.id_of_tests(&course.seed_key_id);
        let outdated = graded
            .extract_if(.., |record| is_mixed && record.tests != tests)
            .map(|record| &record.student)
            .collect();

        // A 0 for handing nothing in is right for any maximum.
        let mut maxima: BTreeSet<Points> = graded.iter().map(|record| record.max).collect();
        if maxima.is_empty() {
            maxima.extend(records.iter().map(|record| record.max).max());
        }
        let mut target = None;
        for max in &maxima {
            target = target.or(find_target(course, *max)?);
        }

        Ok(Grades {
            records,
            roster,
            outdated,
            max: maxima.last().copied(),
            target,
        })
    }
}

/// The assignment's column in the gradebook, as far as the roster shows it.
struct Column<'a> {
    /// The title in the roster's spelling, because Canvas would treat any other spelling as a new
    /// assignment.
    title: &'a str,
    /// The column's keys in [`Identity::grades`]. There can be several, because Canvas allows two
    /// assignments with the same title.
    keys: Vec<&'a String>,
}

impl<'a> Column<'a> {
    /// Looks for `title` among the roster's columns. `Lab 1` matches `Lab 1 (551)` exactly. If
    /// there's no exact match, it also matches `lab-1 (551)`.
    fn find(course: &'a Course, title: &'a str) -> Column<'a> {
        let assignments = course.roster.iter().flat_map(|roster| &roster.assignments);
        let graded = course
            .identities
            .values()
            .flat_map(|identity| identity.grades.keys());
        let all_keys: BTreeSet<&String> = assignments
            .chain(graded)
            .chain(course.roster.iter().flat_map(|roster| roster.maxima.keys()))
            .collect();

        let bare = |key: &'a String| roster::without_assignment_id(key).unwrap_or(key);
        let mut keys: Vec<&String> = all_keys.into_iter().collect();
        let is_exact = |key: &&'a String| *key == title || bare(key) == title;
        let has_exact = keys.iter().any(is_exact);
        if has_exact {
            keys.retain(is_exact);
        } else {
            keys.retain(|key| is_same_title(bare(key), title) || has_same_id(key, title));
        }

        Column {
            title: match keys[..] {
                [only] if has_same_id(only, title) => only,
                [only] if !has_exact => bare(only),
                _ => title,
            },
            keys,
        }
    }

    /// Returns the entry of each student whom an export lists, by the name of their row.
    fn entries(&self, course: &'a Course, roster: &'a Roster) -> BTreeMap<&'a String, Entry<'a>> {
        course
            .identities
            .iter()
            // An unmatched sender's IDs may be another student's.
            .filter(|(_, identity)| !identity.is_unmatched)
            .filter_map(|(student, identity)| {
                let source = roster.export_of(identity)?;
                let entry = Entry {
                    cell: self.cell(identity),
                    graded_at: &identity.graded_at,
                    source: (!course.has_old_export).then_some(source.as_str()),
                };
                Some((student, entry))
            })
            .collect()
    }

    /// Returns the student's existing entry, unless it's empty or a hyphen.
    fn cell(&self, identity: &'a Identity) -> Option<&'a String> {
        self.keys
            .iter()
            .filter_map(|key| identity.grades.get(*key))
            .find(|cell| *cell != "-")
    }
}

/// Returns the roster's cell with the assignment's maximum, if it has exactly one.
fn maximum_cell(course: &Course) -> Option<&String> {
    let roster = course.roster.as_ref()?;
    if roster.is_moodle() {
        return roster.maxima.get(&roster.moodle_labels().grade);
    }
    match Column::find(course, course.column_title()).keys[..] {
        [only] => roster.maxima.get(only),
        _ => None,
    }
}

/// Returns the assignment's maximum in the gradebook, if the roster leaves no doubt about it.
pub fn maximum(course: &Course) -> Option<f64> {
    match roster::readings(maximum_cell(course)?)[..] {
        [only] => Some(only),
        _ => None,
    }
}

/// Returns the roster if it's a gradebook's export, or a plain list that has the maxima of one.
fn export(course: &Course) -> Option<&Roster> {
    course
        .roster
        .as_ref()
        .filter(|roster| roster.is_export() || !roster.maxima.is_empty())
}

/// Returns the roster if it shows the entries of the gradebook `kind`, or else a message for the
/// instructor.
fn export_for(course: &Course, kind: ReportKind) -> Result<&Roster, &'static str> {
    let roster = export(course)
        .filter(|roster| !roster.latest_exports.is_empty())
        .ok_or(NO_EXPORT)?;
    match (kind, roster.is_moodle()) {
        (ReportKind::Canvas, true) => {
            Err("the roster is from Moodle. Pass Canvas's gradebook export as --roster")
        }
        (ReportKind::Moodle, false) => {
            Err("the roster is from Canvas. Pass Moodle's grading worksheet as --roster")
        }
        _ => Ok(roster),
    }
}

/// Compares our maximum with the gradebook's, and returns the one to scale to, if any. Fails with a
/// message for the instructor if the points may not mean the same in the gradebook.
fn find_target(course: &Course, max: Points) -> Result<Option<f64>, String> {
    let roster = export(course).ok_or(NO_EXPORT)?;
    let title = course.column_title();
    let lacks_title = !roster.assignments.is_empty() && Column::find(course, title).keys.is_empty();
    let cell = maximum_cell(course).map_or("", String::as_str);
    let is_ours = |theirs: &f64| (theirs - score(max)).abs() < PRECISION / 2.0;

    match roster::readings(cell)[..] {
        ref readings if readings.iter().any(is_ours) => Ok(None),
        [theirs] if course.is_scaled && theirs > 0.0 => Ok(Some(theirs)),
        [theirs] => Err(format!(
            "the gradebook's maximum differs, so a perfect score would show up as {max} of \
             {theirs} points. Set that maximum to {max} and export the roster again{}",
            if theirs > 0.0 { ", or add --scale" } else { "" }
        )),
        [small, large] => Err(format!(
            "the roster's maximum `{cell}` could mean {small} or {large} points. Replace it with \
             one of those"
        )),
        _ if !cell.is_empty() => Err(format!(
            "the roster doesn't give a single maximum for `{title}`: {cell:?} isn't a number"
        )),
        _ if lacks_title => Err(format!(
            "the roster has no assignment `{title}`, so its maximum and who is excused are \
             unknown. Pass its title in Canvas with --assignment, or create it there and export \
             the roster again"
        )),
        _ => Err(format!(
            "the roster doesn't give a single maximum for `{title}`. Pass the gradebook's complete \
             export as --roster"
        )),
    }
}

/// Returns a note for the start of a run if the points will be scaled, or can't be exported. Fails
/// if `--scale` has nothing to scale to.
pub fn compare_maxima(
    course: &Course,
    max: Points,
    output: &Output,
) -> Result<Option<String>, Error> {
    let mut gradebooks = output.reports.clone();
    gradebooks.retain(|kind| matches!(kind, ReportKind::Canvas | ReportKind::Moodle));
    let has_gradebook = !gradebooks.is_empty() || export(course).is_some();
    let refusal = gradebooks
        .iter()
        .find_map(|kind| export_for(course, *kind).err());
    let cannot_export = |reason: &str| format!("the points can't be exported yet: {reason}");

    match find_target(course, max) {
        Ok(_) if refusal.is_some() => Ok(refusal.map(cannot_export)),
        Ok(target) => Ok(target.map(|theirs| {
            format!("the assignment's {max} points are scaled to the gradebook's {theirs}")
        })),
        Err(reason) if course.is_scaled => Err(Error::Usage(format!(
            "--scale can't find the maximum: {reason}"
        ))),
        Err(reason) => Ok(has_gradebook.then(|| cannot_export(&reason))),
    }
}

/// Scales `points` out of `max` to `target`, if there is one, rounding to two decimals.
pub fn scaled(points: Points, max: Points, target: Option<f64>) -> f64 {
    match target.filter(|_| max > Points::default()) {
        Some(target) => (100.0 * target * score(points) / score(max)).round() / 100.0,
        None => score(points),
    }
}

/// Returns true if two titles only differ in case, accents and punctuation. `Lab 1.1` and `Lab 11`
/// are different.
fn is_same_title(a: &str, b: &str) -> bool {
    fn numbers(title: &str) -> impl Iterator<Item = &str> {
        title
            .split(|c: char| !c.is_numeric())
            .filter(|digits| !digits.is_empty())
    }
    folded(a) == folded(b) && numbers(a).eq(numbers(b))
}

/// Returns true if both titles end with the same Canvas ID, like the 551 in `Lab 1 (551)`.
fn has_same_id(a: &str, b: &str) -> bool {
    let id =
        |title: &str| roster::without_assignment_id(title).map(|name| folded(&title[name.len()..]));
    id(a).is_some() && id(a) == id(b)
}

/// Records the roster's entries in a run that doesn't export to the gradebook `kind`. Otherwise a
/// later run would take the same roster for a fresh one.
pub fn observe(course: &Course, kind: ReportKind, histories: &mut Histories) {
    let Ok(roster) = export_for(course, kind) else {
        return;
    };
    let labels = roster.moodle_labels();
    let title = match kind {
        ReportKind::Moodle => &labels.grade,
        _ => course.column_title(),
    };
    let entries = Column::find(course, title).entries(course, roster);
    exports::decide(histories, &entries, &BTreeMap::new());
}

/// Builds `canvas.csv`. Canvas expects the first five columns in this order. It finds a student by
/// any of the three IDs, and the assignment by its title.
pub fn canvas(course: &Course, grades: &Grades, histories: &mut Histories) -> Gradebook {
    let title = course.column_title();
    let column = Column::find(course, title);
    let max = grades
        .max
        .map(|max| scaled(max, max, grades.target).to_string());

    let header = [
        vec![
            "Student",
            "ID",
            "SIS User ID",
            "SIS Login ID",
            "Section",
            column.title,
        ],
        vec![
            "Points Possible",
            "",
            "",
            "",
            "",
            max.as_deref().unwrap_or_default(),
        ],
    ];

    let make_row = |identity: &Identity, grade: f64, _| {
        let login = if identity.login.is_empty() {
            &identity.email
        } else {
            &identity.login
        };
        let ids = [&identity.canvas_id, &identity.number, login];
        let cells = [
            &identity.name,
            &identity.canvas_id,
            &identity.number,
            login,
            &identity.section,
            &grade.to_string(),
        ];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    };
    let mut book = build(course, grades, histories, &header, &column, make_row);

    if column.title != title {
        book.warnings.push(format!(
            "`{title}` is assumed to be the roster's assignment `{}`",
            column.title
        ));
    }
    book
}

/// Builds `moodle.csv`, which works with both of Moodle's imports. Uploading it as a grading
/// worksheet needs the columns `Identifier`, `Grade` and `Last modified (grade)`. The gradebook's
/// import lets the instructor choose which column identifies the students.
pub fn moodle(course: &Course, grades: &Grades, histories: &mut Histories) -> Gradebook {
    let labels = grades.roster.moodle_labels();
    let column = Column::find(course, &labels.grade);

    // A download has either groups or students, and Moodle would mistake a group's ID for some
    // student's.
    let unchecked = unchecked_participants(course, grades.roster);
    let has_groups = unchecked.iter().any(|name| may_be_group(name));

    let header = [vec![
        labels.identifier.as_str(),
        "Full name",
        "ID number",
        "Username",
        "Email address",
        &labels.grade,
        &labels.graded_at,
    ]];

    let make_row = |identity: &Identity, grade: f64, saved_at: Option<SystemTime>| {
        let grade = if grade == 0.0 {
            MOODLE_ZERO.to_string()
        } else {
            grade.to_string()
        };
        // Moodle skips a row if the student's grade was modified after this date. Its own cell is
        // safer than a file's time, but it only reads a hyphen or English, as in `Monday, 1 March`.
        let cell = &identity.graded_at;
        let date = saved_at
            .filter(|_| cell != "-" && !cell.contains("day, "))
            .map_or_else(|| cell.clone(), httpdate::fmt_http_date);
        let participant = match identity.moodle_id.as_str() {
            "" => String::new(),
            _ if has_groups && unchecked.contains(&identity.name) => String::new(),
            number => format!("{}{number}", labels.participant),
        };
        let ids = [
            &participant,
            &identity.number,
            &identity.login,
            &identity.email,
        ];
        let cells = [
            &participant,
            &identity.name,
            &identity.number,
            &identity.login,
            &identity.email,
            &grade,
            &date,
        ];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    };
    let mut book = build(course, grades, histories, &header, &column, make_row);

    if !unchecked.is_empty() {
        book.warnings.push(
            "the download doesn't say whether its numbers belong to students or to groups. For \
             group work, pass the grading worksheet as --roster"
                .into(),
        );
    }
    book
}

/// Returns the names that have a number from Moodle's download, but that `roster` doesn't confirm
/// as students.
fn unchecked_participants<'a>(course: &'a Course, roster: &Roster) -> BTreeSet<&'a String> {
    // With blind marking, the roster has only numbers.
    let known: BTreeSet<&String> = roster
        .students
        .iter()
        .map(|identity| {
            if identity.name.is_empty() {
                &identity.moodle_id
            } else {
                &identity.name
            }
        })
        .collect();
    course
        .identities
        .values()
        .filter(|identity| !identity.moodle_id.is_empty() && !identity.is_unmatched)
        .filter(|identity| !known.contains(&identity.name) && !known.contains(&identity.moodle_id))
        .map(|identity| &identity.name)
        .collect()
}

/// Returns true if `name` doesn't look like a person's: it's a single word other than Moodle's
/// anonymous "Participant", or it has a digit, a final single letter or a word for "group".
fn may_be_group(name: &str) -> bool {
    let words: Vec<String> = name.split_whitespace().map(folded).collect();
    let means_group = |word: &String| {
        ["team", "group", "grup", "groep", "equip"]
            .iter()
            .any(|start| word.starts_with(start))
    };
    (words.len() == 1 && words[0] != "participant")
        || name.contains(char::is_numeric)
        || words.last().is_some_and(|word| word.len() == 1)
        || words.iter().any(means_group)
}

/// Returns true if a gradebook's `cell` may be its way of writing `grade`.
pub fn shows_grade(cell: &str, grade: f64) -> bool {
    roster::readings(cell)
        .iter()
        .any(|entry| (entry - grade).abs() < PRECISION)
}

/// Builds either gradebook, and adds its grades to `histories`. `make_row` takes a student, a
/// grade, and the time of the student's export. It returns the row's cells, or `None` if
/// the student has no usable ID.
fn build(
    course: &Course,
    grades: &Grades,
    histories: &mut Histories,
    header: &[Vec<&str>],
    column: &Column,
    make_row: impl Fn(&Identity, f64, Option<SystemTime>) -> Option<Vec<String>>,
) -> Gradebook {
    let mut book = Gradebook {
        rows: header
            .iter()
            .map(|cells| cells.iter().map(ToString::to_string).collect())
            .collect(),
        ..Gradebook::default()
    };

    let mut rows = Vec::new();
    for record in grades.records {
        let student = &record.student;
        let mut leave_out = |reason: &str| book.untouched.push(format!("{student} ({reason})"));
        let Some(identity) = course.identities.get(student) else {
            book.without_id.push(student.clone());
            continue;
        };
        if record.status == Status::NeedsALook {
            leave_out("needs a look");
            continue;
        }
        if identity.is_unmatched && record.decision.is_some() {
            leave_out("isn't on the roster");
            continue;
        }
        if grades.outdated.contains(student) {
            leave_out("graded with earlier tests or options");
            continue;
        }

        let grade = scaled(record.points, record.max, grades.target);
        match make_row(identity, grade, grades.roster.saved_at(identity)) {
            Some(row) => rows.push((student, grade, row)),
            None => book.without_id.push(student.clone()),
        }
    }

    let entries = column.entries(course, grades.roster);
    let new_grades = rows.iter().map(|(student, grade, _)| (*student, *grade));
    let mut actions = exports::decide(histories, &entries, &new_grades.collect());
    for (student, grade, row) in rows {
        let mut leave_out = |reason: &str| book.untouched.push(format!("{student} ({reason})"));
        match actions.remove(student) {
            None => book.unlisted.push(student.clone()),
            Some(Action::Nothing) => {}
            Some(Action::Keep(cell)) if roster::is_excuse(&cell) => leave_out("excused"),
            Some(Action::Keep(cell)) => leave_out(&format!(
                "keeps {cell}, which may have been entered by hand; the grader gives {grade}"
            )),
            Some(Action::Export) => book.rows.push(row),
            Some(Action::Ask) => {
                book.uncertain_rows.insert(student.clone(), row);
            }
        }
    }
    book
}

/// Formats `rows` as a file that's safe to open in a spreadsheet.
pub fn to_csv(rows: &[Vec<String>]) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
    let mut writer = csv::Writer::from_writer(Vec::new());
    for row in rows {
        writer.write_record(row.iter().map(|cell| match cell.as_str() {
            // Moodle writes a lone hyphen for "never".
            "-" => cell.clone(),
            _ => escape_formulas(cell),
        }))?;
    }
    Ok(writer.into_inner()?)
}
