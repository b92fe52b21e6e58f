//! Pairs this run's students with the rows of earlier runs.
//!
//! A row keeps its name forever, because its directories are named after it. But a student can look
//! different in a later run, for example as `Ann Lee` from a roster instead of `leeann` from a
//! download. If a student has IDs, we therefore try those first, and the row's name only as a last
//! resort.

use super::Course;
use crate::roster::index::{Index, have_different_ids};
use crate::roster::{Roster, without_assignment_id};
use crate::submissions::{Identity, Student};
use std::collections::{BTreeMap, BTreeSet};

/// Extracts something that should identify a student. It's empty if it's unknown.
type Key = fn(&Student) -> String;

/// The keys to pair by, strongest first. Moodle's number isn't one on its own, because it may be a
/// group's.
const KEYS: [Key; 6] = [
    name_and_ids,
    |student| id_key(student, &student.identity.canvas_id),
    |student| id_key(student, &student.identity.email),
    |student| id_key(student, &student.identity.login),
    |student| id_key(student, &student.identity.number),
    |student| id_key(student, &student.identity.alias),
];

fn name_and_ids(student: &Student) -> String {
    let ids: Vec<&str> = student.identity.ids().collect();
    if ids.is_empty() {
        student.name.clone()
    } else {
        format!("{} {ids:?}", student.identity.name)
    }
}

/// Normalizes `id`. We ignore the IDs of an unmatched sender, which may be someone else's.
fn id_key(student: &Student, id: &str) -> String {
    if student.identity.is_unmatched {
        String::new()
    } else {
        id.trim_start_matches('0').to_lowercase()
    }
}

/// Gives each student in `class` the name of their earlier row, or an unused name if they're new.
/// Returns the earlier rows that are left over.
pub fn join(earlier: &Course, class: &mut [Student], roster: Option<&Roster>) -> Vec<Student> {
    let mut pairs = Pairs {
        unpaired: earlier.rows(),
        paired: BTreeMap::new(),
    };
    for key in KEYS {
        pairs.pair_by_key(class, key);
    }
    if roster.is_some() {
        pairs.pair_by_roster(class, &earlier.lab);
    }
    pairs.pair_by_key(class, |student| student.name.clone());

    let mut taken: BTreeSet<String> = earlier
        .students
        .iter()
        .map(|name| name.to_lowercase())
        .collect();
    for (i, student) in class.iter_mut().enumerate() {
        if let Some(old) = pairs.paired.remove(&i) {
            student.name = old.name;
            merge_identity(&mut student.identity, old.identity, roster);
            continue;
        }
        while !taken.insert(student.name.to_lowercase()) {
            student.name += &format!(" ({})", student.identity.ids().next().unwrap_or("2"));
        }
    }
    pairs.unpaired
}

/// Adds what the earlier row knew about a student to `identity`.
fn merge_identity(identity: &mut Identity, old: Identity, roster: Option<&Roster>) {
    let Some(roster) = roster else {
        // Results of release 0.2.0 only have the roster's IDs in their rows, so the row wins.
        let sender = std::mem::replace(identity, old);
        identity.fill_in_from(&sender);
        if !sender.email.is_empty() {
            identity.email = sender.email;
        }
        return;
    };
    if old.is_unmatched {
        return;
    }

    identity.fill_in_from(&old);
    // A roster without Canvas's columns doesn't revoke the excuses from an earlier export.
    if roster.assignments.is_empty() {
        let canvas_grades = old
            .grades
            .into_iter()
            .filter(|(title, _)| without_assignment_id(title).is_some());
        identity.grades.extend(canvas_grades);
    }
}

struct Pairs {
    /// The earlier rows that don't have a student yet.
    unpaired: Vec<Student>,
    /// The other earlier rows, by their student's index in the class.
    paired: BTreeMap<usize, Student>,
}

impl Pairs {
    /// Pairs each remaining row with the student whose index `find` returns, unless that student is
    /// taken.
    fn pair_by(&mut self, find: impl Fn(&Student) -> Option<usize>) {
        for old in std::mem::take(&mut self.unpaired) {
            match find(&old).filter(|i| !self.paired.contains_key(i)) {
                Some(i) => {
                    self.paired.insert(i, old);
                }
                None => self.unpaired.push(old),
            }
        }
    }

    /// Looks up each remaining row among the enrolled students, the way we look up a sender.
    fn pair_by_roster(&mut self, class: &[Student], lab: &str) {
        // Blank entries keep the indices the same as in `class`.
        let enrolled: Vec<Identity> = class
            .iter()
            .map(|student| {
                if student.identity.is_unmatched {
                    Identity::default()
                } else {
                    student.identity.clone()
                }
            })
            .collect();
        let index = Index::new(&enrolled, lab, "Participant");
        self.pair_by(|old| {
            index
                .find(&old.identity)
                .student()
                .filter(|_| !old.identity.is_unmatched)
        });
    }

    fn pair_by_key(&mut self, class: &[Student], key: Key) {
        let mut positions: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for (i, student) in class.iter().enumerate() {
            positions.entry(key(student)).or_default().push(i);
        }
        positions.remove("");
        self.pair_by(|old| match positions.get(&key(old))?[..] {
            [i] if may_be_same(&old.identity, &class[i].identity) => Some(i),
            _ => None,
        });
    }
}

/// Returns true if the two identities can be the same person, allowing for a corrected name or ID.
/// An equal student number doesn't prove that on its own, because it may be a placeholder that two
/// students typed in.
pub fn may_be_same(old: &Identity, new: &Identity) -> bool {
    let is_same = |a: &str, b: &str| !a.is_empty() && a.eq_ignore_ascii_case(b);
    let has_same_name_and_id = is_same(&old.name, &new.name)
        && (is_same(&old.number, &new.number)
            || is_same(&old.login, &new.login)
            || is_same(&old.moodle_id, &new.moodle_id));
    let both_have_email = !old.email.is_empty() && !new.email.is_empty();
    let has_matching_id = is_same(&old.canvas_id, &new.canvas_id)
        || is_same(&old.email, &new.email)
        || has_same_name_and_id;
    let has_conflicting_id =
        have_different_ids(old, new) || (both_have_email && !is_same(&old.email, &new.email));
    has_matching_id || !has_conflicting_id
}
