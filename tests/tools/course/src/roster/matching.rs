//! Assigns submissions to the students of the roster. If an upload may be a student's work, that student never gets a silent 0.

use super::Roster;
use super::index::{Evidence, Index, Match, Rows, have_different_ids};
use crate::submissions::{Identity, Student, listed};
use std::collections::BTreeMap;
use unicode_normalization::UnicodeNormalization;

/// One row for each student of the roster, and one for each sender who is not clearly one of them. With `is_group_work`, an upload
/// under a member's own name counts for the whole group.
pub fn assign_uploads(
    roster: &Roster,
    senders: Vec<Student>,
    lab: &str,
    is_group_work: bool,
) -> Vec<Student> {
    let index = Index::new(&roster.students, lab, &roster.moodle_labels().participant);
    let matches: Vec<Match> = senders.iter().map(|it| index.find(&it.identity)).collect();
    let rivals = find_namesakes(&senders, &matches);
    let row = |identity| Student {
        identity,
        ..Student::default()
    };
    let mut class: Vec<Student> = roster.students.iter().cloned().map(row).collect();
    // By group: an upload that may be its members' work, and why.
    let mut suspected: BTreeMap<usize, (String, &str)> = BTreeMap::new();
    let mut of_unknown_group = None;
    let has_canvas_ids = roster.students.iter().any(|it| !it.canvas_id.is_empty());
    for ((mut sender, found), has_rival) in senders.into_iter().zip(matches).zip(rivals) {
        let label = sender
            .uploads
            .first()
            .map(|upload| upload.label.clone())
            .unwrap_or_default();
        let mut advice = "";
        match found.student() {
            Some(row) if !has_rival => {
                class[row].identity.fill_in_from(&sender.identity);
                match is_group_work {
                    true => add_uploads(&mut class, &index.members(row), &sender),
                    false => add_uploads(&mut class, &found.rows, &sender),
                }
                advice = ", because they are in the same group. If it is, add --groups. Otherwise, remove the roster's group column";
            }
            None if !has_rival && found.evidence == Evidence::Group => {
                add_uploads(&mut class, &found.rows, &sender)
            }
            _ => {
                if may_be_group(&sender.identity, &found, has_canvas_ids) {
                    of_unknown_group.get_or_insert(label.clone());
                }
                sender.doubt = Some(explain_mismatch(roster, &found));
                sender.identity.is_unmatched = true;
                class.push(sender);
            }
        }
        for row in found.rows {
            suspected.insert(index.group_of(row), (label.clone(), advice));
        }
    }
    let of_unknown_group = of_unknown_group.map(|label| {
        (
            label,
            ", if it comes from a group. Name the groups in the roster's column `Group`",
        )
    });
    for (row, student) in class[..roster.students.len()].iter_mut().enumerate() {
        if student.uploads.is_empty()
            && let Some((label, advice)) = suspected
                .get(&index.group_of(row))
                .or(of_unknown_group.as_ref())
        {
            student.wait_for(label, advice);
        }
    }
    class
}

/// For each sender, whether another one has the same name and another id. They are two, even if the roster has only one of that name.
fn find_namesakes(senders: &[Student], matches: &[Match]) -> Vec<bool> {
    let mut by_rows: BTreeMap<&Rows, Vec<&Identity>> = BTreeMap::new();
    for (sender, found) in senders.iter().zip(matches) {
        by_rows
            .entry(&found.rows)
            .or_default()
            .push(&sender.identity);
    }
    let has_rival = |(sender, found): (&Student, &Match)| {
        let is_by_name = match found.evidence {
            Evidence::Name => !found.rows.is_empty(),
            // Canvas may name one group by the ids of two members.
            Evidence::Group => sender.identity.canvas_id.is_empty(),
            Evidence::Id | Evidence::Conflict => false,
        };
        is_by_name
            && by_rows[&found.rows]
                .iter()
                .any(|other| have_different_ids(&sender.identity, other))
    };
    senders.iter().zip(matches).map(has_rival).collect()
}

/// Whether a course system has named the upload, and not by the name of a student.
fn may_be_group(sender: &Identity, found: &Match, has_canvas_ids: bool) -> bool {
    let is_from_system = !sender.canvas_id.is_empty() || !sender.moodle_id.is_empty();
    // A group's file has a member's id in Canvas, so an unknown id belongs to a student who has left the course.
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
    let described = found
        .rows
        .iter()
        .map(|row| describe(&roster.students[*row]));
    let names = listed(&described.collect::<Vec<_>>());
    match found.evidence {
        _ if found.rows.is_empty() => "not on the roster".to_string(),
        Evidence::Conflict => format!(
            "the name does not match the ID; the roster has {names}. If it is a group's name, check the roster's column `Group`"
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

/// The letters and digits of a text, in lower case and without accents.
pub fn folded(text: &str) -> String {
    let letters = text.nfkd().filter(|c| c.is_alphanumeric());
    letters.flat_map(char::to_lowercase).collect()
}
