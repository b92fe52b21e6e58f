//! Finds out who has handed in what, without compiling anything.
//!
//! [`inventory`] assigns each entry of the folder to a sender, by the names that a course system ([`download`], [`gradescope`])
//! or a [`pattern`] gives to files. This module groups the entries by student. For one student, [`tree`] reads the files,
//! [`copies`] and [`loose`] find each copy of the lab in them, and [`selection`] decides by their [`order`] which copy counts.
//! [`left_out`] accounts for the code that is then not compiled. An upload with a known [`digest`] needs none of these steps.

mod archive;
mod copies;
pub mod digest;
pub mod download;
mod gradescope;
pub mod inventory;
mod left_out;
mod loose;
mod order;
pub mod pattern;
pub mod selection;
pub mod skeleton;
mod tree;

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use unicode_normalization::UnicodeNormalization;

/// What a download or a roster says about a student. An unknown field is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Identity {
    pub name: String,
    /// Canvas's own user id.
    pub canvas_id: String,
    /// Moodle's participant number, which is valid for one assignment.
    pub moodle_id: String,
    /// The institution's student number.
    pub number: String,
    pub login: String,
    pub email: String,
    /// A user name outside of the gradebook, such as on GitHub. It finds a hand-in, and is never imported.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub alias: String,
    /// What Moodle's grading worksheet says. Other rosters do not know it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_submitted: Option<bool>,
    pub section: String,
    /// The cell "Last modified (grade)" of Moodle's grading worksheet.
    pub graded_at: String,
    /// The group with which the student hands in.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// What the gradebook held when the roster was exported, by the title of the column.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub grades: BTreeMap<String, String>,
    /// True for a sender who is not clearly a student of the roster. The ids may then be another student's.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unmatched: bool,
}

impl Identity {
    /// Takes from `other` the name and the ids that are not known yet.
    pub fn fill_in_from(&mut self, other: &Identity) {
        self.has_submitted = self.has_submitted.or(other.has_submitted);
        for (known, new) in [
            (&mut self.name, &other.name),
            (&mut self.canvas_id, &other.canvas_id),
            (&mut self.moodle_id, &other.moodle_id),
            (&mut self.email, &other.email),
        ] {
            if known.is_empty() {
                known.clone_from(new);
            }
        }
    }

    /// The ids that are known.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        [
            &self.canvas_id,
            &self.moodle_id,
            &self.number,
            &self.login,
            &self.email,
            &self.alias,
        ]
        .into_iter()
        .map(String::as_str)
        .filter(|id| !id.is_empty())
    }

    pub fn has_id(&self) -> bool {
        self.ids().next().is_some()
    }
}

/// One row of the results: a student, or a group that hands in under one name.
#[derive(Default)]
pub struct Student {
    /// The name of the row. [`name_rows`] makes it unique in the class.
    pub name: String,
    pub identity: Identity,
    pub uploads: Vec<Upload>,
    /// Why the row needs a look, whatever its points are.
    pub doubt: Option<String>,
    /// The label of another row's upload that may be this student's work.
    pub waits_for: Option<String>,
}

impl Student {
    pub fn has_uploads(&self) -> bool {
        !self.uploads.is_empty()
    }

    /// Makes the row need a look, because the upload with this label may be the student's work. `advice` ends that sentence.
    pub fn wait_for(&mut self, label: &str, advice: &str) {
        self.doubt = Some(format!("{label} may be this student's work{advice}"));
        self.waits_for = Some(label.to_string());
    }
}

/// A file or folder that a student has handed in.
#[derive(Clone)]
pub struct Upload {
    pub path: PathBuf,
    /// Its path below the folder of the class.
    pub label: String,
    /// Its name without the prefix that a course system has added.
    pub file_name: String,
    pub sequence: Sequence,
    pub is_late: bool,
    pub digest: Option<String>,
}

/// What the name of an upload says about its time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sequence {
    #[default]
    Unknown,
    /// The number or the time of an attempt. A higher one replaces a lower one.
    Attempt(u64),
    /// Canvas's file id. It grows with each upload, but also within one attempt.
    FileId(u64),
}

impl Sequence {
    /// What a course system has written into the name of the upload with this label.
    pub fn from_label(label: &str) -> Sequence {
        let name = label.rsplit('/').next().unwrap_or(label);
        let attempt = gradescope::number(name).map(Sequence::Attempt);
        download::parse(name)
            .map(|name| name.sequence)
            .or(attempt)
            .unwrap_or_default()
    }

    /// Whether the two numbers prove that this upload is the earlier one.
    pub fn is_before(self, other: Sequence) -> bool {
        match (self, other) {
            (Sequence::Attempt(a), Sequence::Attempt(b))
            | (Sequence::FileId(a), Sequence::FileId(b)) => a < b,
            _ => false,
        }
    }
}

/// The student to whom an upload belongs.
pub struct Sender {
    /// Equal for two uploads only if they belong to the same student.
    key: String,
    pub identity: Identity,
}

/// Groups uploads by their sender. The first upload of a student gives the name.
fn group_by_sender(uploads: Vec<(Sender, Upload)>) -> Vec<Student> {
    let mut students: BTreeMap<String, Student> = BTreeMap::new();
    for (sender, upload) in uploads {
        let student = students.entry(sender.key).or_insert_with(|| Student {
            identity: sender.identity,
            ..Student::default()
        });
        student.uploads.push(upload);
    }
    students.into_values().collect()
}

/// Gives each student a unique row name, and sorts the class by it. Namesakes get their id behind the name. Letter case does not
/// make a name unique, because the name becomes a folder.
pub fn name_rows(students: &mut [Student]) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for student in students.iter_mut() {
        let identity = &student.identity;
        student.name = match identity.ids().next() {
            Some(id) if identity.name.is_empty() => id.to_string(),
            _ => identity.name.clone(),
        };
        *counts.entry(student.name.to_lowercase()).or_default() += 1;
    }

    for student in students.iter_mut() {
        let upload = student.uploads.first().map(|upload| upload.label.as_str());
        if counts[&student.name.to_lowercase()] > 1
            && let Some(id) = student.identity.ids().next().or(upload)
        {
            student.name = format!("{} ({id})", student.name);
        }
    }

    // Number the names that still collide.
    let mut taken = BTreeSet::new();
    for student in students.iter_mut() {
        let name = student.name.clone();
        for number in 2.. {
            if taken.insert(student.name.to_lowercase()) {
                break;
            }
            student.name = format!("{name} ({number})");
        }
    }

    students.sort_by(|a, b| a.name.cmp(&b.name));
}

/// A file name as text in Unicode's composed form (NFC). Bytes that are not UTF-8 are read as Latin-1, so that two different names
/// stay different.
fn decode_name(name: &[u8]) -> String {
    if name.is_ascii() {
        return String::from_utf8_lossy(name).into_owned();
    }
    let chars = name.utf8_chunks().flat_map(|chunk| {
        let latin1 = chunk.invalid().iter().copied().map(char::from);
        chunk.valid().chars().chain(latin1)
    });
    chars.nfc().collect()
}
