//! Checks that the results kept from earlier runs still match the roster's groups.
//!
//! For example, Ann and Ben were graded as a group, and then a new roster moves Ben to Eve's group.
//! We can't tell which submission should count for whom, so their rows need a look from the
//! instructor, who sees [`DOUBT`].

use super::Course;
use super::record::Record;
use crate::roster::index::Index;
use crate::submissions::Identity;
use std::collections::{BTreeMap, BTreeSet};

pub const DOUBT: &str = "an earlier run's results do not match the roster's groups: grade the \
                         group's latest submission again";

/// Returns the indices of the records that may not be their group's result, except for those that
/// already need a look.
pub fn in_doubt(course: &Course, records: &[Record]) -> BTreeSet<usize> {
    let identities: Vec<Identity> = records
        .iter()
        .map(|record| {
            course
                .identities
                .get(&record.student)
                .cloned()
                .unwrap_or_default()
        })
        .collect();
    let index = Index::new(&identities, &course.lab, "");

    let mut by_group: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
    let mut by_uploads: BTreeMap<&[String], Vec<usize>> = BTreeMap::new();
    for (i, record) in records.iter().enumerate() {
        by_group.entry(index.group_of(i)).or_default().push(i);
        if !record.uploads.is_empty() {
            by_uploads.entry(&record.uploads).or_default().push(i);
        }
    }
    let has_kept = |rows: &&Vec<usize>| {
        rows.iter()
            .any(|i| course.kept.contains(&records[*i].student))
    };

    // Once a group has a submission, each member should have one, with the same result.
    let mut doubts = BTreeSet::new();
    for members in by_group.values().filter(has_kept) {
        let (without_uploads, with_uploads): (Vec<usize>, Vec<usize>) = members
            .iter()
            .partition(|i| records[**i].uploads.is_empty());
        let Some(first) = with_uploads.first().map(|i| &records[*i]) else {
            continue;
        };
        doubts.extend(without_uploads);

        // Results may differ if the members worked alone, each with their own submission.
        let is_shared = |i: &usize| by_uploads[&records[*i].uploads[..]].len() > 1;
        let works_together = course.is_group_work || with_uploads.iter().any(is_shared);
        let results_differ = with_uploads
            .iter()
            .any(|&i| !is_same_result(&records[i], first));
        if works_together && results_differ {
            doubts.extend(with_uploads);
        }
    }

    // A submission shouldn't count for students who are now in different groups.
    for rows in by_uploads.values().filter(has_kept) {
        let has_group = |i: &usize| !identities[*i].group.is_empty();
        let is_apart = |i: &usize| index.group_of(*i) != index.group_of(rows[0]);
        if rows.iter().any(has_group) && rows.iter().any(is_apart) {
            doubts.extend(rows);
        }
    }

    doubts.retain(|&i| !records[i].needs_a_look());
    doubts
}

/// Compares the status and the points. The points of rows that need a look don't matter.
fn is_same_result(a: &Record, b: &Record) -> bool {
    let has_same_points = a.points == b.points && a.max == b.max;
    a.status == b.status && (has_same_points || a.needs_a_look())
}
