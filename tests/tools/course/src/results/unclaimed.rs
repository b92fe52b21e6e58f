//! Finds students without a submission who may own one that's already stored.
//!
//! For example, Ann's upload was graded as "not on the roster". A later run has Ann on its roster,
//! but doesn't have her upload, so she would get a silent 0. The same goes for a student who joins
//! a group after its work was graded.

use super::Course;
use super::record::{Record, Status};
use crate::roster::index::Index;
use crate::submissions::Identity;
use std::collections::BTreeMap;

/// The first upload of a row that was kept from an earlier run, or whose sender is unmatched.
struct StoredUpload<'a> {
    label: &'a str,
    sender: &'a Identity,
    /// The index of the sender's record, if the sender is on the roster.
    enrolled_row: Option<usize>,
}

/// Finds the students without uploads who may own a stored one. Maps their indices in `records` to
/// that upload's label.
pub fn possible_owners(course: &Course, records: &[Record]) -> BTreeMap<usize, String> {
    let Some(roster) = &course.roster else {
        return BTreeMap::new();
    };
    let participant = &roster.moodle_labels().participant;
    let on_roster = Index::new(&roster.students, &course.lab, participant);
    // A run without a roster doesn't mark any sender as unmatched, so we also check the roster.
    let is_unknown =
        |identity: &Identity| identity.is_unmatched || on_roster.find(identity).student().is_none();

    // Sort the rows into enrolled students and unknown senders. Blank entries keep the indices of
    // `enrolled` the same as in `records`.
    let mut enrolled = vec![Identity::default(); records.len()];
    let mut uploads = Vec::new();
    for (i, record) in records.iter().enumerate() {
        let Some(identity) = course.identities.get(&record.student) else {
            continue;
        };
        let mut is_enrolled = !identity.is_unmatched;
        if let Some(label) = record.uploads.first()
            && (course.kept.contains(&record.student) || identity.is_unmatched)
        {
            is_enrolled = !is_unknown(identity);
            uploads.push(StoredUpload {
                label,
                sender: identity,
                enrolled_row: is_enrolled.then_some(i),
            });
        }
        if is_enrolled {
            enrolled[i] = identity.clone();
        }
    }

    // An upload may belong to anyone who is in a group with one of its possible senders.
    let index = Index::new(&enrolled, &course.lab, participant);
    let mut upload_by_group = BTreeMap::new();
    for upload in uploads {
        let owners = match upload.enrolled_row {
            Some(row) => [row].into(),
            None => index.find(upload.sender).rows,
        };
        for owner in owners {
            upload_by_group.insert(index.group_of(owner), upload.label);
        }
    }

    let mut labels = BTreeMap::new();
    for (i, record) in records.iter().enumerate() {
        if record.uploads.is_empty()
            && record.status == Status::NothingHandedIn
            && let Some(label) = upload_by_group.get(&index.group_of(i))
        {
            labels.insert(i, label.to_string());
        }
    }
    labels
}
