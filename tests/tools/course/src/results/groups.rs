//! Checks that results from different runs still fit the roster's groups, which may have changed in between.

use super::Course;
use super::record::{Record, Status};
use crate::roster::index::Index;
use crate::submissions::Identity;
use std::collections::{BTreeMap, BTreeSet};

pub const DOUBT: &str = "an earlier run's results do not match the roster's groups: grade the group's latest submission again";

/// The positions of the records that may not be their group's result.
pub fn in_doubt(course: &Course, records: &[Record]) -> BTreeSet<usize> {
    let identity = |record: &Record| {
        course
            .identities
            .get(&record.student)
            .cloned()
            .unwrap_or_default()
    };
    let identities: Vec<Identity> = records.iter().map(identity).collect();
    let index = Index::new(&identities, &course.lab, "");
    let mut groups: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    let mut owners: BTreeMap<&[String], Vec<usize>> = BTreeMap::new();
    for (i, record) in records.iter().enumerate() {
        groups.entry(index.group_of(i)).or_default().push(i);
        if !record.uploads.is_empty() {
            owners.entry(&record.uploads).or_default().push(i);
        }
    }
    let has_kept = |rows: &&Vec<usize>| {
        rows.iter()
            .any(|i| course.kept.contains(&records[*i].student))
    };
    let mut doubts = BTreeSet::new();
    for members in groups.values().filter(has_kept) {
        let (without, with): (Vec<usize>, Vec<usize>) = members
            .iter()
            .partition(|i| records[**i].uploads.is_empty());
        let Some(first) = with.first().map(|i| &records[*i]) else {
            continue;
        };
        doubts.extend(without);
        // The members of a group may also work alone, each with an own hand-in.
        let is_shared = |i: &usize| owners[&records[*i].uploads[..]].len() > 1;
        let result = |it: &Record| (it.status, it.has_points().then_some((it.points, it.max)));
        let differs = |i: &usize| result(&records[*i]) != result(first);
        if (course.is_group_work || with.iter().any(is_shared)) && with.iter().any(differs) {
            doubts.extend(with);
        }
    }
    // One hand-in counts for students who are now in different groups.
    for rows in owners.values().filter(has_kept) {
        let has_group = |i: &usize| !identities[*i].group.is_empty();
        let is_apart = |i: &usize| index.group_of(*i) != index.group_of(rows[0]);
        if rows.iter().any(has_group) && rows.iter().any(is_apart) {
            doubts.extend(rows);
        }
    }
    doubts.retain(|i| records[*i].status != Status::NeedsALook);
    doubts
}
