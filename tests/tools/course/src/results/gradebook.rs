//! The points of a class as the gradebooks of Canvas and Moodle import them.
//!
//! Canvas takes an empty cell for a change (`lib/gradebook_importer.rb`), so a student whose grade must stay has no row.

use super::Course;
use super::record::{Record, Status};
use super::table::without_formula;
use crate::roster::{self, matching::folded};
use crate::submissions::Identity;
use lab::error::Error;

pub struct Gradebook {
    pub csv: Vec<u8>,
    /// The students who are not in the file, because no id of theirs is known.
    pub left_out: Vec<String>,
    /// The students whose entry in the gradebook stays as it is, each with the reason.
    pub untouched: Vec<String>,
    pub warning: Option<String>,
}

/// Canvas wants these five columns in this order. It finds a student by any of the three ids, and the assignment by its title.
pub fn canvas(course: &Course, records: &[Record], title: &str) -> Result<Gradebook, Error> {
    let max = records
        .iter()
        .map(|record| record.max)
        .max()
        .map(|max| max.to_string());
    let head = [
        vec![
            "Student",
            "ID",
            "SIS User ID",
            "SIS Login ID",
            "Section",
            title,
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
    let mut book = write(course, records, &head, title, |who, grade| {
        let login = if who.login.is_empty() {
            &who.email
        } else {
            &who.login
        };
        let ids = [&who.canvas_id, &who.number, login];
        let cells = [&who.name, ids[0], ids[1], ids[2], &who.section, &grade];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    })?;
    let columns = course.roster.as_ref().map_or(&[][..], |it| &it.assignments);
    if !columns.is_empty() && !columns.iter().any(|column| is_column_of(column, title)) {
        book.warning = Some(format!(
            "the roster has no assignment `{title}`, so its excuses are not known. If Canvas has the assignment, give its title with --assignment"
        ));
    }
    Ok(book)
}

/// One file for both of Moodle's imports. The upload of a grading worksheet needs the columns `Identifier`, `Grade` and
/// `Last modified (grade)`. The gradebook's import lets the instructor choose a column that identifies the students.
pub fn moodle(course: &Course, records: &[Record]) -> Result<Gradebook, Error> {
    let words = course
        .roster
        .as_ref()
        .and_then(|it| it.worksheet.clone())
        .unwrap_or_default();
    // A download has either groups or students, and a group's id would be read as some student's number.
    let unchecked = || {
        course
            .identities
            .values()
            .filter(|who| !course.has_roster() && !who.moodle_id.is_empty())
    };
    let has_groups = unchecked().any(|who| may_be_group(&who.name));
    let head = [vec![
        words.identifier.as_str(),
        "Full name",
        "ID number",
        "Username",
        "Email address",
        &words.grade,
        &words.graded_at,
    ]];
    let mut book = write(course, records, &head, &words.grade, |who, grade| {
        let participant = match who.moodle_id.as_str() {
            "" => String::new(),
            _ if has_groups => String::new(),
            number => format!("{}{number}", words.participant),
        };
        let ids = [&participant, &who.number, &who.login, &who.email];
        let cells = [
            ids[0],
            &who.name,
            ids[1],
            ids[2],
            ids[3],
            &grade,
            &who.graded_at,
        ];
        ids.iter()
            .any(|id| !id.is_empty())
            .then(|| cells.map(String::clone).to_vec())
    })?;
    if unchecked().next().is_some() {
        book.warning = Some("the download does not say whether its numbers are students' or groups'. For group work, give the grading worksheet as --roster".into());
    }
    Ok(book)
}

/// Whether a name is unlike a person's: it is one word, or has a digit, a final single letter or a word for "group".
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

fn is_column_of(column: &str, title: &str) -> bool {
    let names = [Some(column), roster::without_assignment_id(column)];
    names
        .into_iter()
        .flatten()
        .any(|name| folded(name) == folded(title))
}

/// Why the student's entry in the gradebook's column `title` must stay as it is.
fn reason_to_leave(record: &Record, who: &Identity, title: &str) -> Option<&'static str> {
    let cells = || {
        who.grades
            .iter()
            .filter(|(column, _)| is_column_of(column, title))
            .map(|(_, cell)| cell)
    };
    let is_zero = |cell: &String| cell.chars().all(|letter| "0.,-".contains(letter));
    match record.status {
        _ if cells().any(|cell| roster::is_excuse(cell)) => Some("excused"),
        Status::NeedsALook => Some("needs a look"),
        Status::NothingHandedIn if !cells().all(is_zero) => {
            Some("nothing handed in, but the gradebook has an entry")
        }
        _ => None,
    }
}

/// `row` returns the cells of a student with this grade, or `None` if the system could not find the student.
fn write(
    course: &Course,
    records: &[Record],
    head: &[Vec<&str>],
    title: &str,
    row: impl Fn(&Identity, String) -> Option<Vec<String>>,
) -> Result<Gradebook, Error> {
    let failed = |why: String| Error::Environment(format!("cannot write the gradebook: {why}"));
    let owned = |cells: &Vec<&str>| cells.iter().map(ToString::to_string).collect();
    let mut rows: Vec<Vec<String>> = head.iter().map(owned).collect();
    let mut left_out = Vec::new();
    let mut untouched = Vec::new();
    for record in records {
        let identity = course.identities.get(&record.student);
        if let Some(why) = identity.and_then(|who| reason_to_leave(record, who, title)) {
            untouched.push(format!("{} ({why})", record.student));
            continue;
        }
        match identity.and_then(|who| row(who, record.points.to_string())) {
            Some(cells) => rows.push(cells),
            None => left_out.push(record.student.clone()),
        }
    }
    let mut writer = csv::Writer::from_writer(Vec::new());
    for cells in rows {
        // Moodle writes a lone hyphen for "never".
        let safe = |cell: &String| {
            if cell == "-" {
                cell.clone()
            } else {
                without_formula(cell)
            }
        };
        let written = writer.write_record(cells.iter().map(safe));
        written.map_err(|error| failed(error.to_string()))?;
    }
    let csv = writer
        .into_inner()
        .map_err(|error| failed(error.to_string()))?;
    Ok(Gradebook {
        csv,
        left_out,
        untouched,
        warning: None,
    })
}
