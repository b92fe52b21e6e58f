//! The points of a class as the gradebooks of Canvas and Moodle import them. The grade of a row that needs a look is empty.

use super::Course;
use super::record::Record;
use super::table::without_formula;
use crate::submissions::Identity;
use lab::error::Error;

pub struct Gradebook {
    pub csv: Vec<u8>,
    /// The students who are not in the file, because no id of theirs is known.
    pub left_out: Vec<String>,
}

/// Canvas wants these five columns in this order. It finds a student by any of the three ids, and the assignment by its title.
pub fn canvas(course: &Course, records: &[Record], title: &str) -> Result<Gradebook, Error> {
    let max = records.first().map(|record| record.max.to_string());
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
    write(course, records, &head, |who, grade| {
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
    })
}

/// One file for both of Moodle's imports. The upload of a grading worksheet needs the columns `Identifier`, `Grade` and
/// `Last modified (grade)`. The gradebook's import lets the instructor choose a column that identifies the students.
pub fn moodle(course: &Course, records: &[Record]) -> Result<Gradebook, Error> {
    let head = [vec![
        "Identifier",
        "Full name",
        "ID number",
        "Username",
        "Email address",
        "Grade",
        "Last modified (grade)",
    ]];
    write(course, records, &head, |who, grade| {
        let participant = match who.moodle_id.as_str() {
            "" => String::new(),
            number => format!("Participant {number}"),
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
    })
}

/// `row` returns the cells of a student with this grade, or `None` if the system could not find the student.
fn write(
    course: &Course,
    records: &[Record],
    head: &[Vec<&str>],
    row: impl Fn(&Identity, String) -> Option<Vec<String>>,
) -> Result<Gradebook, Error> {
    let failed = |why: String| Error::Environment(format!("cannot write the gradebook: {why}"));
    let owned = |cells: &Vec<&str>| cells.iter().map(ToString::to_string).collect();
    let mut rows: Vec<Vec<String>> = head.iter().map(owned).collect();
    let mut left_out = Vec::new();
    for record in records {
        let grade = match record.has_points() {
            true => record.points.to_string(),
            false => String::new(),
        };
        let identity = course.identities.get(&record.student);
        match identity.and_then(|identity| row(identity, grade)) {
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
    Ok(Gradebook { csv, left_out })
}
