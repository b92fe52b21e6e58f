//! Finds the students of a run among the rows that the results have already. A row keeps its name, because that names its folders.

use super::Course;
use crate::roster::index::{Index, have_different_ids};
use crate::roster::{Roster, without_assignment_id};
use crate::submissions::{Identity, Student};
use std::collections::{BTreeMap, BTreeSet};

/// Something that only one student has. It is empty if it is not known.
type Key = fn(&Student) -> String;

/// The strongest evidence comes first. Moodle's number alone is none, because it may be a group's.
const KEYS: [Key; 6] = [
    |it| match it.identity.ids().collect::<Vec<_>>() {
        ids if ids.is_empty() => it.name.clone(),
        ids => format!("{} {ids:?}", it.identity.name),
    },
    |it| id_key(it, &it.identity.canvas_id),
    |it| id_key(it, &it.identity.email),
    |it| id_key(it, &it.identity.login),
    |it| id_key(it, &it.identity.number),
    |it| id_key(it, &it.identity.alias),
];

fn id_key(student: &Student, id: &str) -> String {
    match student.identity.is_unmatched {
        true => String::new(),
        false => id.trim_start_matches('0').to_lowercase(),
    }
}

/// Gives each student of `class` the name of the earlier row, or else a free name. Returns the earlier rows that no student has.
pub fn join(earlier: &Course, class: &mut [Student], roster: Option<&Roster>) -> Vec<Student> {
    let mut pairs = Pairs {
        unpaired: earlier.rows(),
        paired: BTreeMap::new(),
    };
    for key in KEYS {
        pairs.pair_by_key(class, key);
    }
    if roster.is_some() {
        let known = |it: &Student| {
            if it.identity.is_unmatched {
                Identity::default()
            } else {
                it.identity.clone()
            }
        };
        let roster: Vec<Identity> = class.iter().map(known).collect();
        let index = Index::new(&roster, &earlier.lab, "Participant");
        pairs.pair_by(|old| {
            index
                .find(&old.identity)
                .student()
                .filter(|_| !old.identity.is_unmatched)
        });
    }
    pairs.pair_by_key(class, |it| it.name.clone());
    let mut taken: BTreeSet<String> = earlier
        .students
        .iter()
        .map(|name| name.to_lowercase())
        .collect();
    for (i, student) in class.iter_mut().enumerate() {
        if let Some(old) = pairs.paired.remove(&i) {
            student.name = old.name;
            if roster.is_none() {
                // Results of release 0.2.0 have the roster's ids only in their rows.
                let sender = std::mem::replace(&mut student.identity, old.identity);
                student.identity.fill_in_from(&sender);
                if !sender.email.is_empty() {
                    student.identity.email = sender.email;
                }
            } else if !old.identity.is_unmatched {
                student.identity.fill_in_from(&old.identity);
                // A list without Canvas's columns does not take back the excuses that an earlier export had.
                if roster.is_none_or(|it| it.assignments.is_empty()) {
                    let grades = old.identity.grades.into_iter();
                    student
                        .identity
                        .grades
                        .extend(grades.filter(|(title, _)| without_assignment_id(title).is_some()));
                }
            }
            continue;
        }
        while !taken.insert(student.name.to_lowercase()) {
            student.name += &format!(" ({})", student.identity.ids().next().unwrap_or("2"));
        }
    }
    pairs.unpaired
}

struct Pairs {
    /// The earlier rows that have no student yet.
    unpaired: Vec<Student>,
    /// The others, by the student's position in the class.
    paired: BTreeMap<usize, Student>,
}

impl Pairs {
    fn pair_by(&mut self, find: impl Fn(&Student) -> Option<usize>) {
        for old in std::mem::take(&mut self.unpaired) {
            match find(&old).filter(|i| !self.paired.contains_key(i)) {
                Some(i) => drop(self.paired.insert(i, old)),
                None => self.unpaired.push(old),
            }
        }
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

/// A name or one id may have been corrected. But a student number that was typed in may be a placeholder that two students share.
pub fn may_be_same(old: &Identity, new: &Identity) -> bool {
    let is_same = |a: &str, b: &str| !a.is_empty() && a.eq_ignore_ascii_case(b);
    let is_one_person = is_same(&old.name, &new.name)
        && (is_same(&old.number, &new.number)
            || is_same(&old.login, &new.login)
            || is_same(&old.moodle_id, &new.moodle_id));
    let has_two_addresses = !old.email.is_empty() && !new.email.is_empty();
    is_same(&old.canvas_id, &new.canvas_id)
        || is_same(&old.email, &new.email)
        || is_one_person
        || !(has_two_addresses || have_different_ids(old, new))
}
