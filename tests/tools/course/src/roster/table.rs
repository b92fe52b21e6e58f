//! Makes sense of a roster's rows and columns.
//!
//! Exports differ in their separators, titles and languages, and instructors edit them by hand. We
//! therefore search for the header, and skip the rows that aren't students. This table has one
//! student:
//!
//! ```text
//! Distributed systems, fall
//! Matrikelnummer;Name;Vorname
//! 4711;Müller;Jörg
//! Total;1
//! ```

use super::worksheet::{self, Worksheet};
use super::{is_excuse, is_number, without_assignment_id};
use crate::submissions::Identity;
use crate::text::folded;
use std::collections::BTreeMap;
use unicode_normalization::UnicodeNormalization;

/// How many rows we search for the header.
const MAX_TITLE_ROWS: usize = 50;

/// What a column means. The order matters: the variants before `Section` identify a student.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum Column {
    Name,
    FirstName,
    LastName,
    /// Canvas's user ID in an export from Canvas. Anywhere else, it stands in for a missing student
    /// number.
    Id,
    /// Moodle's identifier, such as `Participant 4711`.
    Participant,
    Number,
    Login,
    Alias,
    Email,
    Section,
    Group,
    Grade,
    GradedAt,
    Maximum,
    Status,
    SubmittedAt,
}

/// The titles that we recognize for each column, [`folded`] and separated by spaces.
const TITLES: [(Column, &str); 16] = [
    (
        Column::Name,
        "name fullname student studentname displayname vollstandigername nomcomplet nombrecompleto",
    ),
    (
        Column::FirstName,
        "firstname givenname first forename vorname prenom nombre",
    ),
    (
        Column::LastName,
        "lastname surname familyname last nachname nom nomdefamille apellido apellidos",
    ),
    (Column::Id, "id userid"),
    (Column::Participant, "identifier"),
    (
        Column::Number,
        "idnumber studentid studentnumber studentno studentidnumber sid sisuserid sisid \
         matriculationnumber registrationnumber rollnumber rollno matrikelnummer matrikelnr \
         idnummer numerodidentification numerodeid",
    ),
    (
        Column::Login,
        "username login loginid sisloginid netid anmeldename benutzername",
    ),
    (
        Column::Alias,
        "github githuburl githubprofile githubbenutzername githublogin githubaccount githubid \
         gitlab gitlabusername",
    ),
    (
        Column::Email,
        "email emailaddress mail studentemail emailadresse adressedecourriel direcciondecorreo",
    ),
    (Column::Section, "section"),
    (
        Column::Group,
        "group groupname team teamname gruppe groupe grupo gruppo groep grupa группа",
    ),
    (Column::Grade, "grade bewertung calificacion"),
    (Column::GradedAt, "lastmodifiedgrade"),
    (Column::Maximum, "maximumgrade scale"),
    (Column::Status, "status"),
    (Column::SubmittedAt, "lastmodifiedsubmission"),
];

pub struct Row {
    /// The row's line number in the file.
    pub line: u64,
    pub cells: Vec<String>,
}

impl Row {
    /// Returns true for Canvas's row "Points Possible".
    fn has_maxima(&self) -> bool {
        self.cells
            .iter()
            .any(|cell| folded(cell) == "pointspossible")
    }
}

pub struct Table {
    pub titles: Vec<String>,
    pub worksheet: Option<Worksheet>,
    /// The meaning of each of `titles`, if we know it.
    pub columns: Vec<Option<Column>>,
    /// Whether this is an export of Canvas's gradebook.
    is_canvas: bool,
    /// The rows below the header.
    pub rows: Vec<Row>,
}

fn columns(header: &Row) -> Vec<Option<Column>> {
    header
        .cells
        .iter()
        .map(|title| column_with_title(title))
        .collect()
}

fn column_with_title(title: &str) -> Option<Column> {
    // An assignment may have any title, such as `Group (551)`.
    if without_assignment_id(title).is_some() {
        return None;
    }

    // A form has titles such as `Your GitHub user name?`.
    let aliases = ["githubuser", "githubname", "githubhandle", "namegithub"];
    if aliases.iter().any(|alias| folded(title).contains(alias)) {
        return Some(Column::Alias);
    }

    // A unit or a remark may follow the title, as in `Name (official)`.
    let bare = title.split('(').next().unwrap_or_default();
    [title, bare].map(folded).iter().find_map(|title| {
        TITLES
            .iter()
            .find(|(_, spellings)| spellings.split(' ').any(|spelling| spelling == title))
            .map(|(column, _)| *column)
    })
}

fn read_rows(text: &str, separator: u8) -> Vec<Row> {
    // With a space after the separator, the next cell's quotes would be read as text.
    let text = text.replace(
        &format!("{} \"", char::from(separator)),
        &format!("{}\"", char::from(separator)),
    );
    csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes())
        .into_records()
        .flatten()
        .map(|record| Row {
            line: record.position().map_or(0, csv::Position::line),
            cells: record.iter().map(|cell| cell.trim().to_string()).collect(),
        })
        .collect()
}

impl Table {
    /// Splits `text` at `separator`, and takes the first row with the most known titles as the
    /// header. Returns `None` if no column identifies a student.
    pub fn find(text: &str, separator: u8) -> Option<Table> {
        let mut rows = read_rows(text, separator);
        let header_index = (0..rows.len().min(MAX_TITLE_ROWS))
            .rev()
            .max_by_key(|&i| columns(&rows[i]).iter().flatten().count())?;
        let header = rows.drain(..=header_index).next_back()?;

        let has = |title: &str| header.cells.iter().any(|cell| folded(cell) == title);
        let mut table = Table {
            titles: header.cells.clone(),
            worksheet: None,
            columns: columns(&header),
            is_canvas: has("sisloginid")
                || (has("id") && has("section") && (has("student") || has("sisuserid"))),
            rows,
        };

        table.recognize_translated_canvas();
        table.worksheet = worksheet::recognize(&mut table);
        let identifies_students = table
            .columns
            .iter()
            .flatten()
            .any(|column| *column < Column::Section);
        identifies_students.then_some(table)
    }

    /// Recognizes Canvas's gradebook in any language. It starts with the name, `ID`, and one or two
    /// titles that contain `SIS` (student information system).
    fn recognize_translated_canvas(&mut self) {
        if self.is_canvas || self.columns.get(1) != Some(&Some(Column::Id)) {
            return;
        }
        let sis_titles = self
            .titles
            .iter()
            .skip(2)
            .take_while(|title| title.contains("SIS"));
        let ids = match sis_titles.count() {
            1 => &[Column::Login][..],
            2 => &[Column::Number, Column::Login],
            _ => return,
        };
        for (column, meaning) in self
            .columns
            .iter_mut()
            .zip([Column::Name, Column::Id].iter().chain(ids))
        {
            column.get_or_insert(*meaning);
        }
        self.is_canvas = true;
    }

    /// Returns the row's grades and excuses, by column title. Any number in an unknown column
    /// counts as a grade.
    fn grades(&self, row: &Row) -> BTreeMap<String, String> {
        let mut grades = BTreeMap::new();
        for ((title, column), cell) in self.titles.iter().zip(&self.columns).zip(&row.cells) {
            let is_grade = match column {
                None => {
                    without_assignment_id(title).is_some() || is_excuse(cell) || is_number(cell)
                }
                Some(column) => *column == Column::Grade,
            };
            if is_grade && !cell.is_empty() {
                grades.insert(title.clone(), cell.clone());
            }
        }
        grades
    }

    /// Returns the gradebook's maximum points, by column title.
    pub fn maxima(&self) -> BTreeMap<String, String> {
        // Moodle repeats the maximum in each row.
        let mut cells = self.rows.iter().map(|row| self.cell(row, Column::Maximum));
        if let Some(maximum) = cells.find(|cell| !cell.is_empty()) {
            let labels = self.worksheet.clone().unwrap_or_default();
            return [(labels.grade, maximum.to_string())].into();
        }

        // Canvas has a row of maxima above the students. Its label may be translated.
        self.rows
            .iter()
            .take_while(|row| self.is_canvas && self.cell(row, Column::Id).is_empty())
            .filter(|row| self.student(row) == Ok(None))
            .chain(self.rows.iter().filter(|row| row.has_maxima()))
            .flat_map(|row| self.titles.iter().cloned().zip(row.cells.clone()))
            .collect()
    }

    /// Returns the row's cells in all columns with this meaning.
    fn cells<'r>(&self, row: &'r Row, wanted: Column) -> impl Iterator<Item = &'r str> {
        self.columns
            .iter()
            .zip(&row.cells)
            .filter_map(move |(column, cell)| (*column == Some(wanted)).then_some(cell.as_str()))
    }

    pub fn cell<'r>(&self, row: &'r Row, wanted: Column) -> &'r str {
        self.cells(row, wanted).next().unwrap_or_default()
    }

    /// Extracts the username from a cell such as `@ann` or `https://github.com/ann/`. Falls back on
    /// a second column of usernames.
    fn alias(&self, row: &Row) -> Result<String, String> {
        let logins = self.cells(row, Column::Login).skip(1);
        let cell = self
            .cells(row, Column::Alias)
            .chain(logins)
            .next()
            .unwrap_or_default()
            .trim_matches(['@', '/']);
        clean_id(cell.split_once(".com/").map_or(cell, |(_, name)| name))
    }

    /// Rates how well the separator worked: by the number of known columns, and then of all
    /// columns.
    pub fn score(&self) -> (usize, usize) {
        (self.columns.iter().flatten().count(), self.columns.len())
    }

    /// Returns true for a row that isn't a student, such as a total, a repeated header or a remark.
    fn should_skip(&self, row: &Row) -> bool {
        let mut filled = row.cells.iter().filter(|cell| !cell.is_empty());
        let first = filled.next().map_or("", String::as_str);
        let rest: Vec<&String> = filled.collect();

        // "Sum" is also a surname, but a student's row has more words, and not only numbers.
        let is_total = ["total", "sum", "average", "count", "summe"].contains(&&*folded(first))
            && !rest.iter().any(|cell| cell.contains(char::is_alphabetic));
        let is_code_fence = first.starts_with("```");
        let is_header = row
            .cells
            .iter()
            .zip(&self.titles)
            .all(|(cell, title)| folded(cell) == folded(title));
        // A remark below the table fills one cell, while a student fills several.
        let is_remark = rest.is_empty()
            && self.columns.iter().flatten().count() > 1
            && (first.starts_with('#')
                || first.contains(':')
                || row.cells.len() == 1 && first.split(' ').count() > 3);
        let is_test_student = self.is_canvas && self.cell(row, Column::Name) == "Student, Test";

        is_total || is_code_fence || is_header || is_remark || is_test_student || row.has_maxima()
    }

    /// Reads the student in `row`, or returns `None` if the row is something else.
    pub fn student(&self, row: &Row) -> Result<Option<Identity>, String> {
        if self.should_skip(row) {
            return Ok(None);
        }
        if row
            .cells
            .iter()
            .skip(self.columns.len())
            .any(|cell| !cell.is_empty())
        {
            return Err(
                "it has more cells than the header. Put quotes around any cell that contains the \
                 separator"
                    .into(),
            );
        }

        let cell = |column| self.cell(row, column);
        let id = |column| clean_id(cell(column));
        let mut student = Identity {
            name: full_name(
                cell(Column::Name),
                cell(Column::FirstName),
                cell(Column::LastName),
            )?,
            number: id(Column::Number)?,
            login: id(Column::Login)?,
            email: id(Column::Email)?,
            alias: self.alias(row)?,
            has_submitted: worksheet::has_submitted(self, row),
            section: cell(Column::Section).to_string(),
            graded_at: cell(Column::GradedAt).to_string(),
            group: group_name(cell(Column::Group)),
            grades: self.grades(row),
            ..Identity::default()
        };

        // What `ID` and `Identifier` mean depends on the system that exported the table.
        let participant = cell(Column::Participant);
        let mut other_id = id(Column::Id)?;
        let prefix = self
            .worksheet
            .as_ref()
            .map_or("Participant", |sheet| sheet.participant.trim());
        match participant.strip_prefix(prefix) {
            Some(number) => student.moodle_id = number.trim().to_string(),
            None if other_id.is_empty() => other_id = participant.to_string(),
            None => {}
        }
        if self.is_canvas {
            student.canvas_id = other_id;
        } else if student.number.is_empty() {
            student.number = other_id;
        }

        // Canvas gives every student an ID. Its rows without one describe the assignments.
        let is_empty = (self.is_canvas || student.name.is_empty()) && !student.has_id();
        Ok((!is_empty).then_some(student))
    }
}

/// Returns the group's name, or an empty string for a placeholder such as `N/A`. Otherwise all
/// students without a group would share their work.
fn group_name(cell: &str) -> String {
    let placeholders = [
        "",
        "na",
        "none",
        "null",
        "nan",
        "nogroup",
        "noteam",
        "tbd",
        "solo",
        "alone",
        "individual",
        "unassigned",
    ];
    let is_spreadsheet_error = cell.starts_with('#') && cell.ends_with(['!', '?']);
    if is_spreadsheet_error || placeholders.contains(&folded(cell).as_str()) {
        String::new()
    } else {
        cell.nfkc().collect()
    }
}

fn full_name(full: &str, first: &str, last: &str) -> Result<String, String> {
    let name = match (full, first, last) {
        // Next to a column of first names, "Name" may mean the family name.
        (_, _, "") if !first.is_empty() && !full.contains(first) => format!("{first} {full}"),
        ("", ..) => format!("{first} {last}"),
        _ => full.to_string(),
    };
    if name.lines().count() > 1 && name.contains([',', ';', '\t']) {
        return Err("a quote is never closed".into());
    }
    Ok(name.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// Undoes a spreadsheet's formatting of an ID, as in `="0042"`, `'0042`, `42.0` and `4,200`. Fails
/// if digits were lost, as in `1.23E+11`.
fn clean_id(cell: &str) -> Result<String, String> {
    if cell.contains('\n') {
        return Err("a quote is never closed".into());
    }
    let id = cell.trim_start_matches(['=', '\'']).trim_matches('"');
    let is_numeric = |text: &str| {
        let is_part = |c: char| c.is_ascii_digit() || ".,' \u{a0}\u{202f}".contains(c);
        text.starts_with(|c: char| c.is_ascii_digit()) && text.chars().all(is_part)
    };
    if id
        .to_uppercase()
        .split_once("E+")
        .is_some_and(|(digits, _)| is_numeric(digits))
    {
        return Err(format!(
            "a spreadsheet rounded the ID {id}. Format the column as text, and export the list \
             again"
        ));
    }

    if !is_numeric(id) {
        return Ok(if id == "-" { "" } else { id }.to_string());
    }
    let zeros = [".0", ".00", ",0", ",00"];
    let integer = zeros
        .iter()
        .find_map(|zeros| id.strip_suffix(zeros))
        .unwrap_or(id);
    let groups: Vec<&str> = integer.split(|c: char| !c.is_ascii_digit()).collect();
    let has_thousands = groups[1..].iter().all(|group| group.len() == 3);
    Ok(if has_thousands {
        groups.concat()
    } else {
        id.to_string()
    })
}
