//! Exports a class's points as CSV files for the gradebooks of Canvas and Moodle.
//!
//! If the roster is an export of the same gradebook, it tells us the assignment's maximum, who is
//! excused, and which grades an import would overwrite. Canvas treats an empty cell as a change
//! (see its `lib/gradebook_importer.rb`), so we omit the whole row of a student whose grade must
//! stay as it is.

use super::Course;
use super::feedback::score;
use super::record::{Record, Status};
use super::table::escape_formulas;
use crate::roster::{self, Roster};
use crate::submissions::Identity;
use crate::text::folded;
use lab::error::Error;
use lab_core::workbook::points::Points;
use std::collections::BTreeSet;

/// Gradebooks show points to two decimals.
const PRECISION: f64 = 0.01;

/// A file to import, and what the instructor should know about it.
pub struct Gradebook {
    pub csv: Vec<u8>,
    /// The students who were omitted because they have no ID that this gradebook can use.
    pub without_id: Vec<String>,
    /// The students who were omitted on purpose, as `name (reason)`.
    pub untouched: Vec<String>,
    pub warnings: Vec<String>,
}

/// The assignment's column in the gradebook, as far as the roster shows it.
struct Column<'a> {
    /// The title in the roster's spelling, because Canvas would treat any other spelling as a new
    /// assignment.
    title: &'a str,
    /// The column's keys in [`Identity::grades`]. There can be several, because Canvas allows two
    /// assignments with the same title.
    keys: Vec<&'a String>,
    /// Whether the roster only has other assignments. One of them may be this one under a different
    /// title.
    is_missing: bool,
}

impl<'a> Column<'a> {
    /// Looks for `title` among the roster's columns. `Lab 1` matches `Lab 1 (551)` exactly. If
    /// there's no exact match, it also matches `lab-1 (551)`.
    fn find(course: &'a Course, title: &'a str) -> Column<'a> {
        let assignments = course.roster.iter().flat_map(|roster| &roster.assignments);
        let grades = || {
            course
                .identities
                .values()
                .flat_map(|identity| &identity.grades)
        };
        let has_assignments = assignments.clone().next().is_some()
            || grades().any(|(_, cell)| roster::is_excuse(cell));
        let all_keys: BTreeSet<&String> = assignments
            .chain(grades().map(|(key, _)| key))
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
            is_missing: keys.is_empty() && has_assignments,
            keys,
        }
    }

    fn cells(&self, identity: &'a Identity) -> impl Iterator<Item = &'a String> {
        self.keys.iter().filter_map(|key| identity.grades.get(*key))
    }

    /// Returns the student's existing entry, unless it's empty, a hyphen or 0.
    fn entry(&self, identity: &'a Identity) -> Option<&'a String> {
        self.cells(identity)
            .find(|cell| !cell.chars().all(|c| "0.,-".contains(c)))
    }

    /// Returns the reason why the import must not touch the student's entry, if there is one.
    fn reason_to_skip(&self, record: &Record, identity: &'a Identity) -> Option<&'static str> {
        let is_excuse = |cell: &String| roster::is_excuse(cell);
        match record.status {
            _ if self.cells(identity).any(is_excuse) => Some("excused"),
            Status::NeedsALook => Some("needs a look"),
            Status::NothingHandedIn if self.entry(identity).is_some() => {
                Some("nothing handed in, but the gradebook has an entry")
            }
            Status::NothingHandedIn
                if self.is_missing && identity.grades.values().any(is_excuse) =>
            {
                Some("nothing handed in, and excused in a column that may be this assignment's")
            }
            _ => None,
        }
    }
}

/// Returns the assignment's maximum in the gradebook, if the roster has it.
pub fn maximum(course: &Course) -> Option<f64> {
    let roster = course.roster.as_ref()?;
    let in_canvas = match Column::find(course, course.column_title()).keys[..] {
        [only] => roster.maxima.get(only),
        _ => None,
    };
    let in_moodle = roster.maxima.get(&roster.moodle_labels().grade);
    roster::parse_number(in_moodle.or(in_canvas)?)
}

/// Compares our maximum with the gradebook's. Returns a note if they differ, or if the roster comes
/// from a gradebook but lacks the maximum. Fails if `--scale` has nothing to scale to.
pub fn compare_maxima(course: &Course, max: Points) -> Result<Option<String>, Error> {
    let title = course.column_title();
    let roster = course.roster.as_ref();
    let is_export =
        roster.is_some_and(|roster| roster.worksheet.is_some() || !roster.maxima.is_empty());

    Ok(match maximum(course) {
        None | Some(..=0.0) if course.is_scaled => {
            return Err(Error::Usage(format!(
                "--scale can't find the maximum for `{title}`. Pass the gradebook's export as \
                 --roster, and for Canvas, pass the column's title with --assignment"
            )));
        }
        None if Column::find(course, title).is_missing => Some(format!(
            "the roster has no assignment `{title}`, so its maximum and who is excused are \
             unknown. If Canvas has the assignment, pass its title with --assignment"
        )),
        None if is_export => Some(format!(
            "the roster doesn't give a single maximum for `{title}`. Check that the gradebook's \
             maximum is {max} points, or pass a fresh export as --roster"
        )),
        None => None,
        Some(theirs) if (theirs - score(max)).abs() < PRECISION / 2.0 => None,
        Some(theirs) if course.is_scaled => Some(format!(
            "the assignment's {max} points are scaled to the gradebook's {theirs}"
        )),
        Some(theirs) => Some(format!(
            "the gradebook's maximum differs, so a perfect score would show up as {max} of \
             {theirs} points. Add --scale, or set that maximum to {max} and export the roster \
             again"
        )),
    })
}

/// Scales `points` out of `max` to `target`, if there is one, rounding to two decimals.
fn scaled(points: Points, max: Points, target: Option<f64>) -> f64 {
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

/// Builds `canvas.csv`. Canvas expects the first five columns in this order. It finds a student by
/// any of the three IDs, and the assignment by its title.
pub fn canvas(course: &Course, records: &[Record]) -> Result<Gradebook, Error> {
    let title = course.column_title();
    let target = maximum(course).filter(|_| course.is_scaled);
    let column = Column::find(course, title);
    let max = records
        .iter()
        .map(|record| record.max)
        .max()
        .map(|max| scaled(max, max, target).to_string());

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

    let mut book = build(course, records, &header, &column, |identity, grade| {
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
            &grade,
        ];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    })?;

    if column.title != title {
        book.warnings.push(format!(
            "`{title}` is assumed to be the roster's assignment `{}`",
            column.title
        ));
    }
    Ok(book)
}

/// Builds `moodle.csv`, which works with both of Moodle's imports. Uploading it as a grading
/// worksheet needs the columns `Identifier`, `Grade` and `Last modified (grade)`. The gradebook's
/// import lets the instructor choose which column identifies the students.
pub fn moodle(course: &Course, records: &[Record]) -> Result<Gradebook, Error> {
    let labels = course
        .roster
        .as_ref()
        .map(Roster::moodle_labels)
        .unwrap_or_default();
    let column = Column::find(course, &labels.grade);

    // A download has either groups or students, and Moodle would mistake a group's ID for some
    // student's.
    let unchecked = unchecked_participants(course);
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

    let mut book = build(course, records, &header, &column, |identity, grade| {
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
            &identity.graded_at,
        ];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    })?;

    if !unchecked.is_empty() {
        book.warnings.push(
            "the download doesn't say whether its numbers belong to students or to groups. For \
             group work, pass the grading worksheet as --roster"
                .into(),
        );
    }
    Ok(book)
}

/// Returns the names that have a number from Moodle's download, but that no roster confirms as
/// students.
fn unchecked_participants(course: &Course) -> BTreeSet<&String> {
    // Results of release 0.2.0 were checked against their roster, but don't store it.
    if course.roster.is_none() && course.has_roster() {
        return BTreeSet::new();
    }

    let students = course.roster.iter().flat_map(|roster| &roster.students);
    // With blind marking, the roster has only numbers.
    let known: BTreeSet<&String> = students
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

fn shows_grade(cell: &str, grade: f64) -> bool {
    roster::parse_number(cell).is_some_and(|entry| (entry - grade).abs() < PRECISION)
}

/// Builds either gradebook. `make_row` takes a student and a grade, and returns the row's cells, or
/// `None` if the student has no usable ID.
fn build(
    course: &Course,
    records: &[Record],
    header: &[Vec<&str>],
    column: &Column,
    make_row: impl Fn(&Identity, String) -> Option<Vec<String>>,
) -> Result<Gradebook, Error> {
    let mut rows: Vec<Vec<String>> = header
        .iter()
        .map(|cells| cells.iter().map(ToString::to_string).collect())
        .collect();
    let mut without_id = Vec::new();
    let mut untouched = Vec::new();
    let mut replaced = Vec::new();
    let target = maximum(course).filter(|_| course.is_scaled);
    for record in records {
        let Some(identity) = course.identities.get(&record.student) else {
            without_id.push(record.student.clone());
            continue;
        };
        if let Some(reason) = column.reason_to_skip(record, identity) {
            untouched.push(format!("{} ({reason})", record.student));
            continue;
        }

        let grade = scaled(record.points, record.max, target);
        if let Some(entry) = column.entry(identity)
            && !shows_grade(entry, grade)
        {
            replaced.push(format!("{} ({entry} -> {grade})", record.student));
        }
        match make_row(identity, grade.to_string()) {
            Some(cells) => rows.push(cells),
            None => without_id.push(record.student.clone()),
        }
    }
    let csv = to_csv(&rows)
        .map_err(|error| Error::Environment(format!("cannot write the gradebook: {error}")))?;

    let mut warnings = Vec::new();
    if let Some(record) = records.first() {
        warnings.extend(compare_maxima(course, record.max)?);
    }
    if !replaced.is_empty() {
        warnings.push(format!(
            "the import will overwrite different points in the gradebook: {}. Delete the rows for \
             any points that you changed by hand",
            replaced.join(", ")
        ));
    }
    Ok(Gradebook {
        csv,
        without_id,
        untouched,
        warnings,
    })
}

fn to_csv(rows: &[Vec<String>]) -> Result<Vec<u8>, Box<dyn std::error::Error>> {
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
