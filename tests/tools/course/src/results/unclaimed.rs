//! Finds the students who have joined the roster after their hand-in was stored without an owner.

use super::Course;
use super::record::{Record, Status};
use crate::roster::index::Index;
use crate::submissions::Identity;
use std::collections::BTreeSet;

/// The positions of the records that say "nothing handed in", although such a hand-in may be the student's or the group's.
pub fn possible_owners(course: &Course, records: &[Record]) -> BTreeSet<usize> {
    let Some(roster) = &course.roster else {
        return BTreeSet::new();
    };
    let mut senders: Vec<&Identity> = Vec::new();
    let mut enrolled = vec![Identity::default(); records.len()];
    for (at, record) in records.iter().enumerate() {
        let is_stored_work = !record.uploads.is_empty() && course.kept.contains(&record.student);
        match course.identities.get(&record.student) {
            Some(student) if !student.is_unmatched => enrolled[at] = student.clone(),
            Some(sender) if is_stored_work => senders.push(sender),
            _ => {}
        }
    }
    let index = Index::new(&enrolled, &course.lab, &roster.words().participant);
    senders
        .into_iter()
        .flat_map(|sender| index.find(sender).rows)
        .flat_map(|owner| index.members(owner))
        .filter(|at| records[*at].uploads.is_empty())
        .filter(|at| records[*at].status == Status::NothingHandedIn)
        .collect()
}
