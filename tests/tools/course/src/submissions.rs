//! Finds out who submitted what, without compiling anything.
//!
//! First, [`inventory`] turns each entry of the submissions directory into an [`Upload`], and
//! groups the uploads by [`Sender`]. The sender comes from the naming scheme of a course system
//! such as Canvas ([`download`], [`gradescope`]), or from the instructor's [`pattern`].
//!
//! Then, unless the uploads' [`digest`] lets us reuse a student's stored result:
//!
//! 1. [`tree`] reads the source files, from directories and from each [`archive`].
//! 2. [`copies`] and [`loose`] find each copy of the lab, by comparing the files with the
//!    [`skeleton`].
//! 3. [`selection`] decides which copy counts, going by their [`order`].
//! 4. [`left_out`] checks whether the code that we ignore may be part of the student's work.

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

use lab_core::workbook::checksums;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use unicode_normalization::UnicodeNormalization;

/// What a download or a roster says about a student. An unknown field is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Identity {
    pub name: String,
    /// Canvas's own user ID.
    pub canvas_id: String,
    /// Moodle's participant number, which is only valid for one assignment.
    pub moodle_id: String,
    /// The institution's student number.
    pub number: String,
    pub login: String,
    pub email: String,
    /// A username on another site, such as GitHub. It helps to match a submission, but never goes
    /// into a gradebook.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub alias: String,
    /// Whether the roster shows a submission, if it has a status or a submission time, as Moodle's
    /// grading worksheet does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_submitted: Option<bool>,
    pub section: String,
    /// The cell "Last modified (grade)" of Moodle's grading worksheet.
    pub graded_at: String,
    /// The group that the student submits with.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub group: String,
    /// The student's gradebook entries when the roster was exported, by column title.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub grades: BTreeMap<String, String>,
    /// True for a sender who isn't clearly a student on the roster. The IDs may then be someone
    /// else's.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_unmatched: bool,
}

impl Identity {
    /// Fills in the name, email address, submission status and Canvas and Moodle IDs from `other`,
    /// where they're unknown.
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

    /// Returns the known IDs. Callers use the first one to identify the student.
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

/// One row of the results: a student, a group that submits under one name, or a sender that we
/// couldn't match to the roster.
#[derive(Default)]
pub struct Student {
    /// The name of the row. [`name_rows`] makes it unique in the class.
    pub name: String,
    pub identity: Identity,
    pub uploads: Vec<Upload>,
    /// Why the row needs a look from the instructor, whatever its points are.
    pub doubt: Option<String>,
    /// The label of another row's upload that may be this student's work.
    pub waits_for: Option<String>,
}

impl Student {
    pub fn has_uploads(&self) -> bool {
        !self.uploads.is_empty()
    }

    /// Returns a hash of the uploads' labels and contents.
    pub fn digest(&self) -> String {
        let uploads: Vec<_> = self
            .uploads
            .iter()
            .map(|upload| (&upload.label, &upload.digest))
            .collect();
        checksums::hash_of(format!("{uploads:?}").as_bytes())
    }

    /// Marks the row as needing a look, because the upload `label` may be this student's work.
    /// `advice` is appended to that message.
    pub fn wait_for(&mut self, label: &str, advice: &str) {
        self.doubt = Some(format!("{label} may be this student's work{advice}"));
        self.waits_for = Some(label.to_string());
    }
}

/// A file or directory that a student submitted.
#[derive(Clone)]
pub struct Upload {
    pub path: PathBuf,
    /// The path relative to the submissions directory, which identifies the upload in results and
    /// messages.
    pub label: String,
    /// The name without the prefix that a course system added.
    pub file_name: String,
    pub sequence: Sequence,
    pub is_late: bool,
    /// `None` if some part of the upload can't be read.
    pub digest: Option<String>,
}

/// What an upload's name says about when it was submitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Sequence {
    #[default]
    Unknown,
    /// The number or the time of an attempt. A higher one replaces a lower one.
    Attempt(u64),
    /// Canvas's file ID. It grows with each uploaded file, even within one attempt.
    FileId(u64),
}

impl Sequence {
    /// Extracts the number that a course system put into an upload's name.
    pub fn from_label(label: &str) -> Sequence {
        let name = label.rsplit('/').next().unwrap_or(label);
        let attempt = gradescope::number(name).map(Sequence::Attempt);
        download::parse(name)
            .map(|name| name.sequence)
            .or(attempt)
            .unwrap_or_default()
    }

    /// Returns true if the numbers prove that this upload is the earlier one. Different kinds of
    /// numbers prove nothing.
    pub fn is_before(self, other: Sequence) -> bool {
        match (self, other) {
            (Sequence::Attempt(a), Sequence::Attempt(b))
            | (Sequence::FileId(a), Sequence::FileId(b)) => a < b,
            _ => false,
        }
    }
}

/// Who an upload says it's from, before we check that against the roster.
pub struct Sender {
    /// Uploads with the same key belong to the same student.
    key: String,
    pub identity: Identity,
}

/// Groups uploads into students. Each student's identity comes from their first upload.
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

/// Gives each student a unique row name, and sorts the class by it. Namesakes get their ID
/// appended, as in `Ann Lee (4711)`, or else their upload's label. Names must differ in more than
/// case, because they become directory names.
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

/// Decodes a file name into Unicode's composed form (NFC). Invalid UTF-8 is read as Latin-1 instead
/// of being replaced, so that different names stay different.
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
