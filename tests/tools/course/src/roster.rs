//! The class list from `--roster`, as Canvas, Moodle, Blackboard, Gradescope or a spreadsheet
//! exports it.
//!
//! [`encoding`] turns the file into text, and [`table`] finds the header and reads the students,
//! with help from [`worksheet`] for Moodle. [`matching`] then assigns the uploads to those
//! students, looking up each sender in an [`index`].
//!
//! The roster is stored with the results, so this module also reconciles the rosters of different
//! runs.

pub mod encoding;
pub mod index;
pub mod matching;
mod table;
pub mod worksheet;

use crate::submissions::Identity;
use crate::text::folded;
use index::Index;
use lab_base::error::Error;
use lab_base::style;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::SystemTime;
use table::Table;
use unicode_normalization::UnicodeNormalization;
use worksheet::Worksheet;
use xxhash_rust::xxh3::xxh3_128;

const MAX_BYTES: u64 = 16 << 20;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Roster {
    /// The students, in the order of the file.
    pub students: Vec<Identity>,
    /// The titles of Canvas's assignments, each with its ID, as in `Lab 1 (551)`.
    pub assignments: Vec<String>,
    /// `None` unless the file is Moodle's grading worksheet.
    pub worksheet: Option<Worksheet>,
    /// The gradebook's maximum points, by column title. These are raw cells, which may not be
    /// numbers.
    #[serde(default)]
    pub maxima: BTreeMap<String, String>,
    /// When each export that we've seen was saved, by its [digest](Roster::digest). The earliest
    /// time counts, because a copy or a checkout gives an old export a new one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub export_times: BTreeMap<String, SystemTime>,
    /// The digest of the latest export that has a student, by the first of the student's [`keys`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub latest_exports: BTreeMap<String, String>,
}

impl Roster {
    /// Returns true if the file is an export of Canvas's or Moodle's, rather than a plain list.
    pub fn is_export(&self) -> bool {
        self.worksheet.is_some() || !self.assignments.is_empty()
    }

    /// Returns true if the gradebook is Moodle's, rather than Canvas's.
    pub fn is_moodle(&self) -> bool {
        self.worksheet.is_some() || self.maxima.contains_key(&Worksheet::default().grade)
    }

    /// Returns the digest of the export that the student's [`Identity::grades`] come from, or
    /// `None` if they don't come from a gradebook.
    pub fn export_of(&self, student: &Identity) -> Option<&String> {
        keys(student).find_map(|key| self.latest_exports.get(&key))
    }

    /// Returns when the student's export was saved. It may have been downloaded long before that.
    pub fn saved_at(&self, student: &Identity) -> Option<SystemTime> {
        self.export_times.get(self.export_of(student)?).copied()
    }

    /// Stops treating the student's [`Identity::grades`] as coming from a gradebook.
    pub fn forget_export(&mut self, student: &Identity) {
        for key in keys(student) {
            self.latest_exports.remove(&key);
        }
    }

    /// Fills in what this roster lacks from an earlier run's. For example, a fresh export doesn't
    /// have the columns that the instructor added by hand.
    pub fn fill_in_from(&mut self, earlier: &Roster, is_group_work: bool) {
        if self.maxima.is_empty() {
            self.maxima.clone_from(&earlier.maxima);
        }
        for (digest, &time) in &earlier.export_times {
            let ours = self.export_times.entry(digest.clone()).or_insert(time);
            *ours = time.min(*ours);
        }
        for (key, digest) in earlier.latest_exports.clone() {
            self.latest_exports.entry(key).or_insert(digest);
        }

        let lacks_groups =
            is_group_work && self.students.iter().all(|student| student.group.is_empty());
        // A plain list doesn't revoke the labels and the grades of an earlier Moodle worksheet.
        let worksheet = earlier.worksheet.as_ref().filter(|_| !self.is_export());

        let index = Index::for_rosters(&earlier.students);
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
            if let Some(labels) = worksheet {
                student.moodle_id.clone_from(&old.moodle_id);
                student.graded_at.clone_from(&old.graded_at);
                if let Some(grade) = old.grades.get(&labels.grade) {
                    student
                        .grades
                        .entry(labels.grade.clone())
                        .or_insert(grade.clone());
                }
            }
        }
        self.worksheet = self.worksheet.take().or(worksheet.cloned());
    }

    /// Returns a hash of the roster's contents.
    pub fn digest(&self) -> String {
        let timeless = Roster {
            export_times: BTreeMap::new(),
            latest_exports: BTreeMap::new(),
            ..self.clone()
        };
        let content = serde_json::json!(timeless).to_string();
        format!("{:032x}", xxh3_128(content.as_bytes()))
    }

    /// Replaces each student's entry with the one in `newer`, and drops the students who aren't in
    /// it.
    pub fn refresh(&mut self, newer: &Roster) {
        let index = Index::for_rosters(&newer.students);
        let rows: BTreeSet<usize> = self
            .students
            .iter()
            .flat_map(|student| index.find(student).rows)
            .collect();
        *self = Roster {
            students: rows
                .iter()
                .map(|&row| newer.students[row].clone())
                .collect(),
            ..newer.clone()
        };
    }

    /// Adds the students who are only in `other`. If the rosters have no student in common, they're
    /// two sections, and this fails if both use the same group name.
    pub fn add(&mut self, other: &Roster) -> Result<(), Error> {
        let index = Index::for_rosters(&self.students);
        let mut new = other.students.clone();
        new.retain(|student| index.find(student).rows.is_empty());

        let is_other_section = new.len() == other.students.len();
        let groups: BTreeSet<String> = self
            .students
            .iter()
            .map(|student| folded(&student.group))
            .collect();
        let is_taken = |group: &&String| !group.is_empty() && groups.contains(&folded(group));
        if is_other_section
            && let Some(group) = new.iter().map(|student| &student.group).find(is_taken)
        {
            return Err(Error::Usage(style::visible(&format!(
                "the rosters of two sections both have a group `{group}`. Rename one of the \
                 groups and its submissions, or grade the whole class with one roster"
            ))));
        }
        self.students.extend(new);
        Ok(())
    }

    /// Returns a student whose group or excuses differ between the two rosters.
    pub fn find_conflict<'a>(&self, other: &'a Roster) -> Option<&'a Identity> {
        let index = Index::for_rosters(&self.students);
        let group_and_excuses = |student: &Identity| {
            let mut excuses = student.grades.clone();
            excuses.retain(|_, cell| is_excuse(cell));
            (student.group.clone(), excuses)
        };
        other.students.iter().find(|student| {
            let our_row = index.find(student).student();
            our_row.is_some_and(|row| {
                group_and_excuses(&self.students[row]) != group_and_excuses(student)
            })
        })
    }

    /// Returns Moodle's labels in the roster's language, or else in English.
    pub fn moodle_labels(&self) -> Worksheet {
        self.worksheet.clone().unwrap_or_default()
    }
}

/// Returns the student's IDs, each with its kind, so that student number 4 isn't Canvas's user 4.
fn keys(student: &Identity) -> impl Iterator<Item = String> {
    [
        ("canvas", &student.canvas_id),
        ("moodle", &student.moodle_id),
        ("number", &student.number),
        ("login", &student.login),
        ("email", &student.email),
    ]
    .into_iter()
    .filter(|(_, id)| !id.is_empty())
    .map(|(kind, id)| format!("{kind} {id}"))
}

/// Turns Canvas's column title `Lab 1 (551)` into `Lab 1`. Returns `None` if the title has no ID.
pub fn without_assignment_id(title: &str) -> Option<&str> {
    let (name, id) = title.strip_suffix([')', '）'])?.rsplit_once(['(', '（'])?;
    id.parse::<u64>().is_ok().then_some(name.trim_end())
}

/// Returns the numbers that a cell may mean. There's one for `7.50`, `7,50` or `1,000.00`, and none
/// for a word. There are two for `1,000`, because gradebooks can show three decimals, and files
/// with any separator use either decimal mark.
pub fn readings(cell: &str) -> Vec<f64> {
    let cell: String = cell.nfkc().filter(|c| !" '=\"".contains(*c)).collect();
    let (integer, last) = cell.rsplit_once(['.', ',']).unwrap_or((&cell, ""));
    let digits = integer.replace(['.', ','], "");
    let with_decimals = format!("{digits}.{last}");
    let with_thousands = format!("{digits}{last}");

    let marks: Vec<&str> = cell.matches(['.', ',']).collect();
    let may_be_grouped = last.len() == 3 && !integer.starts_with('0');
    let spellings = match marks[..] {
        [_] if may_be_grouped && (1..=3).contains(&integer.len()) => {
            vec![with_decimals, with_thousands]
        }
        [.., a, b] if may_be_grouped && a == b => vec![with_thousands],
        _ => vec![with_decimals],
    };
    spellings.iter().flat_map(|text| text.parse()).collect()
}

fn is_number(cell: &str) -> bool {
    !readings(cell).is_empty()
}

/// Returns true if a gradebook's cell says that the student is excused.
pub fn is_excuse(cell: &str) -> bool {
    ["ex", "excused"].contains(&&*cell.to_lowercase())
}

pub fn read(path: &Path) -> Result<Roster, Error> {
    let metadata = fs::metadata(path).map_err(Error::file("read", path))?;
    let roster = if metadata.len() > MAX_BYTES {
        Err("it is larger than 16 MiB".to_string())
    } else {
        parse(&fs::read(path).map_err(Error::file("read", path))?)
    };
    let mut roster = roster.map_err(|reason| {
        let reason = style::visible(&reason);
        Error::Usage(format!(
            "cannot use the roster {}: {reason}",
            path.display()
        ))
    })?;

    if roster.is_export() || !roster.maxima.is_empty() {
        let time = metadata.modified().map_err(Error::file("read", path))?;
        let digest = roster.digest();
        roster.latest_exports = roster
            .students
            .iter()
            .filter_map(|student| Some((keys(student).next()?, digest.clone())))
            .collect();
        roster.export_times.insert(digest, time);
    }
    Ok(roster)
}

fn parse(bytes: &[u8]) -> Result<Roster, String> {
    let text = encoding::decode(bytes)?;
    // Try each separator. `rev` makes the first one win a tie.
    let table = b",;\t|"
        .iter()
        .filter_map(|&separator| Table::find(&text, separator))
        .rev()
        .max_by_key(Table::score)
        .ok_or(
            "no header row says which columns identify a student. Add a row with titles such as \
             `Name`, `ID`, `Username` or `Email`",
        )?;

    let students = unique_students(&table)?;
    if students.is_empty() {
        return Err("it has no students below its header row".into());
    }
    Ok(Roster {
        students,
        maxima: table.maxima(),
        assignments: table
            .titles
            .into_iter()
            .filter(|title| without_assignment_id(title).is_some())
            .collect(),
        worksheet: table.worksheet,
        export_times: BTreeMap::new(),
        latest_exports: BTreeMap::new(),
    })
}

/// Reads the table's students, skipping rows that repeat an ID. Fails if a row is malformed, or if
/// two rows with the same ID have different names or groups.
fn unique_students(table: &Table) -> Result<Vec<Identity>, String> {
    let mut students: Vec<(u64, Identity)> = Vec::new();
    let mut by_id: BTreeMap<String, usize> = BTreeMap::new();
    for row in &table.rows {
        let parsed = table
            .student(row)
            .map_err(|reason| format!("line {}: {reason}", row.line))?;
        let Some(student) = parsed else {
            continue;
        };

        let id = student.ids().next();
        let first_index = id.map(|id| *by_id.entry(id.to_string()).or_insert(students.len()));
        match first_index.and_then(|i| students.get(i)) {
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
    Ok(students.into_iter().map(|(_, student)| student).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn students(bytes: &[u8]) -> Vec<String> {
        let describe = |student: &Identity| {
            format!(
                "{} {}",
                student.name,
                student.ids().collect::<Vec<_>>().join(" ")
            )
        };
        parse(bytes)
            .unwrap()
            .students
            .iter()
            .map(describe)
            .collect()
    }

    #[test]
    fn a_list_is_read_as_any_spreadsheet_saves_it() {
        let plain = "Name,Student ID\nJörg Müller,4711\nAnn Lee,0042\n";
        let expected = ["Jörg Müller 4711", "Ann Lee 0042"];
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
            assert_eq!(students(text.as_bytes()), expected, "{text:?}");
        }
        let latin: Vec<u8> = plain.chars().map(|c| c as u8).collect();
        let wide: Vec<u8> = plain.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(students(&[&[0xff, 0xfe], &wide[..]].concat()), expected);
        for bytes in [latin, wide] {
            let error = parse(&bytes).err().unwrap();
            assert!(error.contains("isn't UTF-8: save it as UTF-8"), "{error}");
        }
    }

    #[test]
    fn a_number_has_two_readings_only_if_its_mark_may_group_thousands() {
        for (cell, expected) in [
            ("1,000", &[1.0, 1000.0][..]),
            ("30.750", &[30.75, 30750.0]),
            ("7,50", &[7.5]),
            ("0.125", &[0.125]),
            ("1000.000", &[1000.0]),
            ("1,000.00", &[1000.0]),
            ("1.000,125", &[1000.125]),
            ("1,000,000", &[1e6]),
            ("1\u{a0}000", &[1000.0]),
            ("ten", &[]),
        ] {
            assert_eq!(readings(cell), expected, "{cell}");
        }
    }

    #[test]
    fn a_student_named_sum_is_not_mistaken_for_a_total() {
        let text = "Last name,First name,ID\nSum,Mei,7\nSum,,1\n";
        assert_eq!(students(text.as_bytes()), ["Mei Sum 7"]);
    }

    #[test]
    fn an_invalid_roster_is_rejected_with_the_reason() {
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
