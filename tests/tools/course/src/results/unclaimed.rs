//! Finds the students who have joined the roster or a group after a hand-in was stored.

use super::Course;
use super::record::{Record, Status};
use crate::roster::index::Index;
use crate::submissions::Identity;
use std::collections::BTreeMap;

/// The positions of the records that say "nothing handed in", each with the label of a stored upload that may be the student's.
pub fn possible_owners(course: &Course, records: &[Record]) -> BTreeMap<usize, String> {
    let Some(roster) = &course.roster else {
        return BTreeMap::new();
    };
    let participant = &roster.moodle_labels().participant;
    let on_roster = Index::new(&roster.students, &course.lab, participant);
    // A run without a roster has marked no sender as unmatched.
    let is_unknown = |it: &Identity| it.is_unmatched || on_roster.find(it).student().is_none();
    let mut stored_work = Vec::new();
    let mut enrolled = vec![Identity::default(); records.len()];
    for (i, record) in records.iter().enumerate() {
        let Some(identity) = course.identities.get(&record.student) else {
            continue;
        };
        let label = record
            .uploads
            .first()
            .filter(|_| course.kept.contains(&record.student) || identity.is_unmatched);
        let unknown_sender = label.and(Some(identity)).filter(|it| is_unknown(it));
        stored_work.extend(label.map(|label| (i, unknown_sender, label)));
        if unknown_sender.is_none() && !identity.is_unmatched {
            enrolled[i] = identity.clone();
        }
    }
    let index = Index::new(&enrolled, &course.lab, participant);
    let mut by_group = BTreeMap::new();
    for (i, unknown_sender, label) in stored_work {
        let owners = unknown_sender.map_or([i].into(), |sender| index.find(sender).rows);
        by_group.extend(
            owners
                .into_iter()
                .map(|owner| (index.group_of(owner), label)),
        );
    }
    (0..records.len())
        .filter(|i| records[*i].uploads.is_empty())
        .filter(|i| records[*i].status == Status::NothingHandedIn)
        .filter_map(|i| Some((i, by_group.get(&index.group_of(i))?.to_string())))
        .collect()
}
