//! The class list of `--roster`, as Canvas, Moodle, Blackboard, Gradescope or a spreadsheet exports it.
//!
//! [`encoding`] turns the file into text. This module finds the header and reads the students. [`worksheet`] recognises
//! Moodle's columns in any language. [`matching`] assigns the submissions to the students, whom it looks up in the [`index`].

pub mod encoding;
pub mod index;
pub mod matching;
pub mod worksheet;

use crate::submissions::Identity;
use lab::error::Error;
use lab::style;
use matching::folded;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use unicode_normalization::UnicodeNormalization;
use worksheet::Worksheet;
use xxhash_rust::xxh3::xxh3_128;

const MAX_BYTES: u64 = 16 << 20;
/// The header is among the first rows of the file.
const MAX_TITLE_ROWS: usize = 50;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Roster {
    /// In the order of the file.
    pub students: Vec<Identity>,
    /// The titles of Canvas's assignments, each with its id: `Lab 1 (551)`.
    pub assignments: Vec<String>,
    /// `None` unless the file is Moodle's grading worksheet.
    pub worksheet: Option<Worksheet>,
    /// The points that the gradebook allows, by the title of the column. A cell need not be a number.
    #[serde(default)]
    pub maxima: BTreeMap<String, String>,
}

impl Roster {
    /// Takes from an earlier run's roster what this one lacks. A fresh export has no column that was added by hand.
    pub fn fill_in_from(&mut self, earlier: &Roster, is_group_work: bool) {
        if self.maxima.is_empty() {
            self.maxima.clone_from(&earlier.maxima);
        }
        let lacks_groups = is_group_work && self.students.iter().all(|it| it.group.is_empty());
        // A plain list does not take back the words and the grades of Moodle's worksheet.
        let is_plain = self.worksheet.is_none() && self.assignments.is_empty();
        let worksheet = earlier.worksheet.as_ref().filter(|_| is_plain);
        let index = index::Index::new(&earlier.students, "", "");
        for student in &mut self.students {
            let Some(row) = index.find(student).student() else {
                continue;
            };
            let old = &earlier.students[row];
            if student.alias.is_empty() {
                student.alias.clone_from(&old.alias);
            }
            if lacks_groups {
                student.group.clone_from(&old.group);
            }
            if let Some(words) = worksheet {
                student.moodle_id.clone_from(&old.moodle_id);
                student.graded_at.clone_from(&old.graded_at);
                if let Some(grade) = old.grades.get(&words.grade) {
                    let entry = student.grades.entry(words.grade.clone());
                    entry.or_insert(grade.clone());
                }
            }
        }
        self.worksheet = self.worksheet.take().or(worksheet.cloned());
    }

    /// Identifies the roster by its content.
    pub fn digest(&self) -> String {
        let content = serde_json::json!(self).to_string();
        format!("{:032x}", xxh3_128(content.as_bytes()))
    }

    /// Replaces each student's entry by the one in `newer`, and drops the students whom `newer` lacks.
    pub fn refresh(&mut self, newer: &Roster) {
        let index = index::Index::new(&newer.students, "", "");
        let rows = self.students.iter().flat_map(|it| index.find(it).rows);
        let rows = BTreeSet::from_iter(rows).into_iter();
        *self = Roster {
            students: rows.map(|row| newer.students[row].clone()).collect(),
            ..newer.clone()
        };
    }

    /// Adds the students whom only `other` has. Fails if two sections would then share a group by chance.
    pub fn add(&mut self, other: &Roster) -> Result<(), Error> {
        let index = index::Index::new(&self.students, "", "");
        let mut new = other.students.clone();
        new.retain(|it| index.find(it).rows.is_empty());
        let groups = BTreeSet::from_iter(self.students.iter().map(|it| folded(&it.group)));
        let is_taken = |group: &&String| !group.is_empty() && groups.contains(&folded(group));
        let taken = new.iter().map(|it| &it.group).find(is_taken);
        if let Some(group) = taken.filter(|_| new.len() == other.students.len()) {
            return Err(Error::Usage(style::visible(&format!(
                "the rosters of two sections both have a group `{group}`. Rename one of the groups and its submissions, or grade the whole class with one roster"
            ))));
        }
        self.students.extend(new);
        Ok(())
    }

    /// A student whose group or excuses differ between the two rosters.
    pub fn find_conflict<'a>(&self, other: &'a Roster) -> Option<&'a Identity> {
        let index = index::Index::new(&self.students, "", "");
        let facts = |identity: &Identity| {
            let mut excuses = identity.grades.clone();
            excuses.retain(|_, cell| is_excuse(cell));
            (identity.group.clone(), excuses)
        };
        other.students.iter().find(|identity| {
            let own = index.find(identity).student();
            own.is_some_and(|row| facts(&self.students[row]) != facts(identity))
        })
    }

    /// Moodle's words in the roster's language, or else in English.
    pub fn moodle_labels(&self) -> Worksheet {
        self.worksheet.clone().unwrap_or_default()
    }
}

/// `Lab 1` for Canvas's column `Lab 1 (551)`.
pub fn without_assignment_id(title: &str) -> Option<&str> {
    let (name, id) = title.strip_suffix([')', '）'])?.rsplit_once(['(', '（'])?;
    id.parse::<u64>().is_ok().then_some(name.trim_end())
}

/// The value of a cell such as `7.50`, `7,50` or `1,000.00`.
pub fn parse_number(cell: &str) -> Option<f64> {
    let cell: String = cell.nfkc().filter(|it| !" '=\"".contains(*it)).collect();
    let (whole, decimals) = cell.rsplit_once(['.', ',']).unwrap_or((&cell, ""));
    let whole = whole.replace(['.', ','], "");
    format!("{whole}.{decimals}").parse().ok()
}

/// Whether a gradebook's cell says that the student is excused.
pub fn is_excuse(cell: &str) -> bool {
    ["ex", "excused"].contains(&&*cell.to_lowercase())
}

/// Those before `Section` tell who a student is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
enum Column {
    Name,
    FirstName,
    LastName,
    /// Canvas's user id in Canvas's export, and else the student number.
    Id,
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

/// The titles of each column, as [`matching::folded`] writes them.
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
        "idnumber studentid studentnumber studentno studentidnumber sid sisuserid sisid matriculationnumber \
         registrationnumber rollnumber rollno matrikelnummer matrikelnr idnummer numerodidentification numerodeid",
    ),
    (
        Column::Login,
        "username login loginid sisloginid netid anmeldename benutzername",
    ),
    (
        Column::Alias,
        "github githuburl githubprofile githubbenutzername githublogin githubaccount githubid gitlab gitlabusername",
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

pub fn read(path: &Path) -> Result<Roster, Error> {
    let size = fs::metadata(path).map_err(Error::file("read", path))?.len();
    let students = match size > MAX_BYTES {
        true => Err("it is larger than 16 MiB".to_string()),
        false => parse(&fs::read(path).map_err(Error::file("read", path))?),
    };
    students.map_err(|reason| {
        let reason = style::visible(&reason);
        Error::Usage(format!(
            "cannot use the roster {}: {reason}",
            path.display()
        ))
    })
}

fn parse(bytes: &[u8]) -> Result<Roster, String> {
    let text = encoding::decode(bytes)?;
    let tables = b",;\t|".map(|separator| Table::find(&text, separator));
    let best = tables.into_iter().flatten().rev().max_by_key(Table::score);
    let table = best.ok_or(
        "no header row says which columns identify a student. Add a row with titles such as `Name`, `ID`, `Username` or `Email`",
    )?;
    let mut students: Vec<(u64, Identity)> = Vec::new();
    let mut by_id: BTreeMap<String, usize> = BTreeMap::new();
    for row in &table.rows {
        let student = table.student(row);
        let Some(student) = student.map_err(|reason| format!("line {}: {reason}", row.line))?
        else {
            continue;
        };
        let id = student.ids().next();
        let i = id.map(|id| *by_id.entry(id.to_string()).or_insert(students.len()));
        match i.and_then(|i| students.get(i)) {
            None => students.push((row.line, student)),
            Some((line, old)) if old.name == student.name && old.group != student.group => {
                return Err(format!(
                    "lines {line} and {} put {} into two groups",
                    row.line, old.name
                ));
            }
            // A student who is in two sections is listed twice.
            Some((_, old)) if old.name == student.name => {}
            Some((line, old)) => {
                return Err(format!(
                    "lines {line} and {} give the ID {} to two students, {} and {}",
                    row.line,
                    id.unwrap_or_default(),
                    old.name,
                    student.name
                ));
            }
        }
    }
    match students.is_empty() {
        true => Err("it has no students below its header row".into()),
        false => Ok(Roster {
            students: students.into_iter().map(|(_, student)| student).collect(),
            maxima: table.maxima(),
            assignments: table
                .titles
                .into_iter()
                .filter(|title| without_assignment_id(title).is_some())
                .collect(),
            worksheet: table.worksheet,
        }),
    }
}

struct Row {
    line: u64,
    cells: Vec<String>,
}

impl Row {
    fn has_maxima(&self) -> bool {
        let mut cells = self.cells.iter();
        cells.any(|cell| folded(cell) == "pointspossible")
    }
}

struct Table {
    titles: Vec<String>,
    worksheet: Option<Worksheet>,
    columns: Vec<Option<Column>>,
    /// Whether it is Canvas's gradebook.
    is_canvas: bool,
    /// The rows below the header.
    rows: Vec<Row>,
}

fn columns(row: &Row) -> Vec<Option<Column>> {
    let column = |cell: &String| {
        // An assignment may have any title, such as `Group (551)`.
        if without_assignment_id(cell).is_some() {
            return None;
        }
        // A form has titles such as `Your GitHub user name?`.
        let aliases = ["githubuser", "githubname", "githubhandle", "namegithub"];
        if aliases.iter().any(|it| folded(cell).contains(it)) {
            return Some(Column::Alias);
        }
        // A unit or a remark may follow the title, as in `Name (official)`.
        let bare = cell.split('(').next().unwrap_or_default();
        [cell.as_str(), bare]
            .map(matching::folded)
            .iter()
            .find_map(|title| {
                let is_title =
                    |(_, titles): &&(Column, &str)| titles.split(' ').any(|it| it == title);
                TITLES.iter().find(is_title).map(|(column, _)| *column)
            })
    };
    row.cells.iter().map(column).collect()
}

impl Table {
    /// The table below the row with the most known titles.
    fn find(text: &str, separator: u8) -> Option<Table> {
        let mut reader = csv::ReaderBuilder::new();
        reader
            .delimiter(separator)
            .has_headers(false)
            .flexible(true);
        // With a space behind the separator, the quotes of the next cell would be read as text.
        let text = text.replace(
            &format!("{} \"", char::from(separator)),
            &format!("{}\"", char::from(separator)),
        );
        let records = reader.from_reader(text.as_bytes()).into_records().flatten();
        let row = |record: csv::StringRecord| Row {
            line: record.position().map_or(0, csv::Position::line),
            cells: record.iter().map(|cell| cell.trim().to_string()).collect(),
        };
        let mut rows: Vec<Row> = records.map(row).collect();
        let known = |i: &usize| columns(&rows[*i]).iter().flatten().count();
        let i = (0..rows.len().min(MAX_TITLE_ROWS))
            .rev()
            .max_by_key(known)?;
        let header = rows.drain(..=i).next_back()?;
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
        let mut known = table.columns.iter().flatten();
        let tells_who = known.any(|it| *it < Column::Section);
        tells_who.then_some(table)
    }

    /// Canvas's gradebook begins with the name, `ID` and one or two ids of the SIS, whatever the other words of the titles are.
    fn recognize_translated_canvas(&mut self) {
        if self.is_canvas || self.columns.get(1) != Some(&Some(Column::Id)) {
            return;
        }
        let of_sis = self
            .titles
            .iter()
            .skip(2)
            .take_while(|title| title.contains("SIS"));
        let ids = match of_sis.count() {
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

    /// The row's grades and excuses, by the titles of their columns.
    fn grades(&self, row: &Row) -> BTreeMap<String, String> {
        let mut grades = BTreeMap::new();
        for ((title, column), cell) in self.titles.iter().zip(&self.columns).zip(&row.cells) {
            let is_grade = match column {
                None => {
                    without_assignment_id(title).is_some()
                        || is_excuse(cell)
                        || parse_number(cell).is_some()
                }
                Some(column) => *column == Column::Grade,
            };
            if is_grade && !cell.is_empty() {
                grades.insert(title.clone(), cell.clone());
            }
        }
        grades
    }

    /// Moodle repeats the maximum in each row. Canvas has a row of maxima, in any language, that is no student's.
    fn maxima(&self) -> BTreeMap<String, String> {
        let mut cells = self.rows.iter().map(|row| self.cell(row, Column::Maximum));
        if let Some(maximum) = cells.find(|cell| !cell.is_empty()) {
            let words = self.worksheet.clone().unwrap_or_default();
            return [(words.grade, maximum.to_string())].into();
        }
        let above = self
            .rows
            .iter()
            .take_while(|row| self.is_canvas && self.cell(row, Column::Id).is_empty());
        let unnamed = above.filter(|row| self.student(row) == Ok(None));
        let rows = unnamed.chain(self.rows.iter().filter(|row| row.has_maxima()));
        rows.flat_map(|row| self.titles.iter().cloned().zip(row.cells.clone()))
            .collect()
    }

    /// The row's cells in the columns of this kind.
    fn cells<'r>(&self, row: &'r Row, wanted: Column) -> impl Iterator<Item = &'r str> {
        let cells = self.columns.iter().zip(&row.cells);
        cells.filter_map(move |(column, cell)| (*column == Some(wanted)).then_some(cell.as_str()))
    }

    fn cell<'r>(&self, row: &'r Row, wanted: Column) -> &'r str {
        self.cells(row, wanted).next().unwrap_or_default()
    }

    /// The name in a cell such as `@ann` or `https://github.com/ann/`, or else in a second column of user names.
    fn alias(&self, row: &Row) -> Result<String, String> {
        let logins = self.cells(row, Column::Login).skip(1);
        let cell = self.cells(row, Column::Alias).chain(logins).next();
        let cell = cell.unwrap_or_default().trim_matches(['@', '/']);
        clean_id(cell.split_once(".com/").map_or(cell, |(_, name)| name))
    }

    fn score(&self) -> (usize, usize) {
        (self.columns.iter().flatten().count(), self.columns.len())
    }

    /// `None` for a row that is no student's: an empty one, a repeated header, a sum, or one of Canvas's own.
    fn student(&self, row: &Row) -> Result<Option<Identity>, String> {
        let cell = |wanted| self.cell(row, wanted);
        let mut filled = row.cells.iter().filter(|cell| !cell.is_empty());
        let first = filled.next().map_or("", String::as_str);
        let others = ["total", "sum", "average", "count", "summe"];
        // "Sum" is also a surname. A student's row has further words, and a row of sums has only numbers.
        let has_words = filled
            .clone()
            .any(|cell| cell.contains(char::is_alphabetic));
        let is_sum = others.contains(&&*folded(first)) && !has_words;
        let is_other = is_sum || first.starts_with("```");
        let is_header = row
            .cells
            .iter()
            .zip(&self.titles)
            .all(|(cell, title)| folded(cell) == folded(title));
        // A remark below the table fills one cell, where a student fills several.
        let is_remark = filled.next().is_none()
            && self.score().0 > 1
            && (first.starts_with('#')
                || first.contains(':')
                || row.cells.len() == 1 && first.split(' ').count() > 3);
        let is_test_student = self.is_canvas && cell(Column::Name) == "Student, Test";
        if is_other || is_header || is_remark || is_test_student || row.has_maxima() {
            return Ok(None);
        }
        if row
            .cells
            .iter()
            .skip(self.columns.len())
            .any(|cell| !cell.is_empty())
        {
            return Err("it has more cells than the header. Put quotes around any cell that contains the separator".into());
        }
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
        let participant = cell(Column::Participant);
        let mut other_id = id(Column::Id)?;
        let word = self
            .worksheet
            .as_ref()
            .map_or("Participant", |sheet| sheet.participant.trim());
        match participant.strip_prefix(word) {
            Some(number) => student.moodle_id = number.trim().to_string(),
            None if other_id.is_empty() => other_id = participant.to_string(),
            None => {}
        }
        if self.is_canvas {
            student.canvas_id = other_id;
        } else if student.number.is_empty() {
            student.number = other_id;
        }
        // Canvas gives every student an id. Its rows without one describe the assignments.
        let is_empty =
            (self.is_canvas || student.name.is_empty()) && student.ids().next().is_none();
        Ok((!is_empty).then_some(student))
    }
}

/// The name of a group. It is empty if the cell says that the student has none, because such students share no work.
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
    match is_spreadsheet_error || placeholders.contains(&folded(cell).as_str()) {
        true => String::new(),
        false => cell.nfkc().collect(),
    }
}

fn full_name(full: &str, first: &str, last: &str) -> Result<String, String> {
    let name = match (full, first, last) {
        // Beside a column of first names, "Name" may be the family name.
        (_, _, "") if !first.is_empty() && !full.contains(first) => format!("{first} {full}"),
        ("", ..) => format!("{first} {last}"),
        _ => full.to_string(),
    };
    if name.lines().count() > 1 && name.contains([',', ';', '\t']) {
        return Err("a quote is never closed".into());
    }
    Ok(name.split_whitespace().collect::<Vec<_>>().join(" "))
}

/// An id without what a spreadsheet has added: `="0042"`, `'0042`, `42.0`, `4,200`.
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
            "a spreadsheet rounded the ID {id}. Format the column as text, and export the list again"
        ));
    }
    if !is_numeric(id) {
        return Ok(if id == "-" { "" } else { id }.to_string());
    }
    let zeros = [".0", ".00", ",0", ",00"];
    let whole = zeros
        .iter()
        .find_map(|zeros| id.strip_suffix(zeros))
        .unwrap_or(id);
    let groups: Vec<&str> = whole.split(|c: char| !c.is_ascii_digit()).collect();
    let has_thousands = groups[1..].iter().all(|group| group.len() == 3);
    Ok(if has_thousands {
        groups.concat()
    } else {
        id.to_string()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn students(bytes: &[u8]) -> Vec<String> {
        let shown =
            |it: &Identity| format!("{} {}", it.name, it.ids().collect::<Vec<_>>().join(" "));
        parse(bytes).unwrap().students.iter().map(shown).collect()
    }

    #[test]
    fn a_list_is_read_as_any_spreadsheet_saves_it() {
        let plain = "Name,Student ID\nJörg Müller,4711\nAnn Lee,0042\n";
        let wanted = ["Jörg Müller 4711", "Ann Lee 0042"];
        let texts = [
            plain.to_string(),
            format!("\u{feff}{}", plain.replace('\n', "\r\n")),
            plain.replace('\n', "\r"),
            format!("sep=;\n{}", plain.replace(',', ";")),
            plain.replace(',', "\t"),
            format!("```csv\n{plain}```\n"),
            "Section,ID,Student\n,,Points Possible\nA,4711,Jörg Müller\nA,0042,Ann Lee".to_string(),
            format!("Students\nTerm: 2026, winter\n\n{plain},\nTotal,2\nExported: today\n"),
            format!("{plain}Name,Student ID\nAnn Lee,0042\n"),
            plain.replace("4711", "4711.0").replace("0042", "=\"0042\""),
            plain.replace('ö', "o\u{308}").replace("4711", " \"4,711\""),
            "MATRIKELNUMMER;Name;Vorname\n4711;Müller;Jörg\n0042;Lee;Ann".to_string(),
        ];
        for text in texts {
            assert_eq!(students(text.as_bytes()), wanted, "{text:?}");
        }
        let latin: Vec<u8> = plain.chars().map(|c| c as u8).collect();
        let wide: Vec<u8> = plain.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [latin, [&[0xff, 0xfe], &wide[..]].concat(), wide] {
            assert_eq!(students(&bytes), wanted);
        }
    }

    #[test]
    fn a_student_can_have_the_name_of_a_row_of_sums() {
        let text = "Last name,First name,ID\nSum,Mei,7\nSum,,1\n";
        assert_eq!(students(text.as_bytes()), ["Mei Sum 7"]);
    }

    #[test]
    fn what_cannot_be_read_is_refused_with_its_cause() {
        for (text, cause) in [
            ("Ann Lee,42\n", "no header row says which columns"),
            ("Name,ID\n", "no students"),
            ("Name,ID\nAnn,1\nBen,1\n", "lines 2 and 3 give the ID 1"),
            ("Name,ID\nAnn,1.23E+11\n", "line 2: a spreadsheet rounded"),
            ("Name,ID\nLee, Ann,1\n", "line 2: it has more cells"),
            (
                "Name,ID\n\"Ann,1\nBen,2\n",
                "line 2: a quote is never closed",
            ),
            ("PK\x03\x04", "save it as CSV"),
        ] {
            let reason = parse(text.as_bytes()).unwrap_err();
            assert!(reason.contains(cause), "{text:?}: {reason}");
        }
    }
}
