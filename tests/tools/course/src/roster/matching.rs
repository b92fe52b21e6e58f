//! Assigns uploads to the students on the roster.
//!
//! A student shouldn't get a silent 0 if an upload's name suggests that it may be theirs. For
//! example, if the roster has two students named Ann Lee, then `ann_lee.zip` gets a row of its own
//! in the results. That row needs a look from the instructor, and so does each Ann Lee who has no
//! other upload.

use super::Roster;
use super::index::{Evidence, Index, Match, Rows, have_different_ids};
use crate::submissions::{Identity, Student};
use crate::text::listed;
use std::collections::BTreeMap;

// These continue the sentence "… may be this student's work".
const SAME_GROUP_ADVICE: &str = ", because they are in the same group. If it is, add --groups. \
                                 Otherwise, remove the roster's group column";
const UNKNOWN_GROUP_ADVICE: &str =
    ", if it comes from a group. Name the groups in the roster's column `Group`";

/// An upload that may be the work of a student who has none.
struct Suspect {
    label: String,
    /// One of the texts above, or an empty string.
    advice: &'static str,
}

/// Returns a row for each student on the roster, in order, followed by a row for each sender who
/// isn't clearly one of them. With `is_group_work`, a member's upload counts for the whole group.
pub fn assign_uploads(
    roster: &Roster,
    senders: Vec<Student>,
    lab: &str,
    is_group_work: bool,
) -> Vec<Student> {
    let index = Index::new(&roster.students, lab, &roster.moodle_labels().participant);
    let matches: Vec<Match> = senders
        .iter()
        .map(|sender| index.find(&sender.identity))
        .collect();
    let namesakes = find_namesakes(&senders, &matches);
    let mut class: Vec<Student> = roster
        .students
        .iter()
        .map(|identity| Student {
            identity: identity.clone(),
            ..Student::default()
        })
        .collect();

    let mut suspect_by_group = BTreeMap::new();
    let mut unknown_group_upload = None;
    let has_canvas_ids = roster
        .students
        .iter()
        .any(|student| !student.canvas_id.is_empty());
    for ((mut sender, found), has_namesake) in senders.into_iter().zip(matches).zip(namesakes) {
        let label = sender
            .uploads
            .first()
            .map(|upload| upload.label.clone())
            .unwrap_or_default();
        let advice = match found.student() {
            // The sender is one enrolled student.
            Some(row) if !has_namesake => {
                class[row].identity.fill_in_from(&sender.identity);
                if is_group_work {
                    add_uploads(&mut class, &index.members(row), &sender);
                } else {
                    add_uploads(&mut class, &found.rows, &sender);
                }
                SAME_GROUP_ADVICE
            }
            // The sender is a group on the roster.
            None if !has_namesake && found.evidence == Evidence::Group => {
                add_uploads(&mut class, &found.rows, &sender);
                ""
            }
            // The sender is unknown or ambiguous, and gets a separate row.
            _ => {
                if may_be_group(&sender.identity, &found, has_canvas_ids) {
                    unknown_group_upload.get_or_insert(Suspect {
                        label: label.clone(),
                        advice: UNKNOWN_GROUP_ADVICE,
                    });
                }
                sender.doubt = Some(explain_mismatch(roster, &found));
                sender.identity.is_unmatched = true;
                class.push(sender);
                ""
            }
        };
        for row in found.rows {
            let label = label.clone();
            suspect_by_group.insert(index.group_of(row), Suspect { label, advice });
        }
    }

    // Flag the students without an upload who may have a share in someone else's.
    for (row, student) in class[..roster.students.len()].iter_mut().enumerate() {
        if !student.has_uploads()
            && let Some(suspect) = suspect_by_group
                .get(&index.group_of(row))
                .or(unknown_group_upload.as_ref())
        {
            student.wait_for(&suspect.label, suspect.advice);
        }
    }
    class
}

/// Returns, for each sender, whether another one matched the same name with a different ID. They're
/// then two different senders, even if the roster only has one of that name.
fn find_namesakes(senders: &[Student], matches: &[Match]) -> Vec<bool> {
    let mut by_rows: BTreeMap<&Rows, Vec<&Identity>> = BTreeMap::new();
    for (sender, found) in senders.iter().zip(matches) {
        by_rows
            .entry(&found.rows)
            .or_default()
            .push(&sender.identity);
    }

    let has_namesake = |(sender, found): (&Student, &Match)| {
        let is_by_name = match found.evidence {
            Evidence::Name => !found.rows.is_empty(),
            // Canvas may label one group's files with the IDs of different members.
            Evidence::Group => sender.identity.canvas_id.is_empty(),
            Evidence::Id | Evidence::Conflict => false,
        };
        is_by_name
            && by_rows[&found.rows]
                .iter()
                .any(|other| have_different_ids(&sender.identity, other))
    };
    senders.iter().zip(matches).map(has_namesake).collect()
}

/// Returns true if an unmatched upload from Canvas or Moodle may come from a group that the roster
/// doesn't list.
fn may_be_group(sender: &Identity, found: &Match, has_canvas_ids: bool) -> bool {
    let is_from_system = !sender.canvas_id.is_empty() || !sender.moodle_id.is_empty();
    // In Canvas, a group's file has a member's ID. If the roster has such IDs, an unknown one must
    // belong to a student who left the course.
    let is_unknown = found.rows.is_empty() && !has_canvas_ids;
    is_from_system && (is_unknown || found.evidence == Evidence::Conflict)
}

fn add_uploads(class: &mut [Student], rows: &Rows, sender: &Student) {
    for row in rows {
        let student = &mut class[*row];
        student.uploads.extend_from_slice(&sender.uploads);
        student.doubt = student.doubt.take().or(sender.doubt.clone());
    }
}

fn explain_mismatch(roster: &Roster, found: &Match) -> String {
    let candidates: Vec<String> = found
        .rows
        .iter()
        .map(|row| describe(&roster.students[*row]))
        .collect();
    let names = listed(&candidates);
    match found.evidence {
        _ if found.rows.is_empty() => "not on the roster".to_string(),
        Evidence::Conflict => format!(
            "the name does not match the ID; the roster has {names}. If it is a group's name, \
             check the roster's column `Group`"
        ),
        _ => format!("there is no ID to show who handed this in; the roster has {names}"),
    }
}

fn describe(student: &Identity) -> String {
    match student.ids().next() {
        Some(id) => format!("{} ({id})", student.name),
        None => student.name.clone(),
    }
}
