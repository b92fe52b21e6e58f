//! Looks up who a sender is: by group, by id, or else by name. A lookup does not get slower with the size of the class.

use super::matching::folded;
use crate::submissions::Identity;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// Positions in the roster.
pub type Rows = BTreeSet<usize>;

pub struct Index<'a> {
    students: &'a [Identity],
    /// By each id, and by the e-mail address without its domain.
    by_id: Lookup,
    by_name: Lookup,
    by_group: Lookup,
    /// See [`Index::group_of`].
    groups: Vec<usize>,
    /// The words of the lab's name, which a student may have added to a file's name.
    lab_words: Vec<String>,
    /// What Moodle writes in place of a name with blind marking.
    participant: String,
}

#[derive(Default)]
struct Lookup(BTreeMap<String, Rows>);

impl Lookup {
    fn add(&mut self, key: String, row: usize) {
        if !key.is_empty() {
            self.0.entry(key).or_default().insert(row);
        }
    }

    fn get(&self, key: &str) -> Rows {
        self.0.get(key).cloned().unwrap_or_default()
    }
}

/// The students of the roster who may be the sender.
pub struct Match {
    pub rows: Rows,
    pub evidence: Evidence,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    Id,
    Name,
    /// The rows are the members of the group that has the sender's name.
    Group,
    /// The name does not fit the id.
    Conflict,
}

impl Match {
    fn new(evidence: Evidence, rows: Rows) -> Match {
        Match { rows, evidence }
    }

    /// The one student who is the sender.
    pub fn student(&self) -> Option<usize> {
        let is_one = self.rows.len() == 1 && matches!(self.evidence, Evidence::Id | Evidence::Name);
        self.rows.first().copied().filter(|_| is_one)
    }
}

impl<'a> Index<'a> {
    pub fn new(students: &'a [Identity], lab: &str, participant: &str) -> Index<'a> {
        let mut index = Index {
            students,
            by_id: Lookup::default(),
            by_name: Lookup::default(),
            by_group: Lookup::default(),
            groups: Vec::new(),
            lab_words: words(lab),
            participant: folded(participant),
        };
        let mut first_members = BTreeMap::new();
        for (row, student) in students.iter().enumerate() {
            let mailbox = student.email.split_once('@').map(|(mailbox, _)| mailbox);
            for id in student.ids().chain(mailbox) {
                index.by_id.add(normalize_id(id), row);
            }
            for spelling in rotations(&student.name) {
                index.by_name.add(folded(&spelling), row);
            }
            index.by_group.add(folded(&student.group), row);
            index.groups.push(match words(&student.group) {
                name if name.is_empty() => row,
                name => *first_members.entry(name).or_insert(row),
            });
        }
        index
    }

    pub fn find(&self, sender: &Identity) -> Match {
        self.find_group(sender)
            .or_else(|| self.find_by_id(sender))
            .unwrap_or_else(|| self.find_by_name(sender))
    }

    /// The student's group, as the row of its first member. A student without a group is a group of one.
    pub fn group_of(&self, row: usize) -> usize {
        self.groups[row]
    }

    /// The student, and the other members of the student's group.
    pub fn members(&self, row: usize) -> Rows {
        let mut rows = self.by_group.get(&folded(&self.students[row].group));
        rows.retain(|other| self.groups[*other] == self.groups[row]);
        rows.insert(row);
        rows
    }

    fn with_id(&self, id: &str) -> Rows {
        self.by_id.get(&normalize_id(id))
    }

    /// The students who have the sender's value in this field.
    fn with_same(&self, sender: &Identity, field: fn(&Identity) -> &String) -> Rows {
        let mut rows = self.with_id(field(sender));
        rows.retain(|row| normalize_id(field(&self.students[*row])) == normalize_id(field(sender)));
        rows
    }

    /// Canvas names a group's file by the group and one member's id, and Moodle by the group and the group's id.
    fn find_group(&self, sender: &Identity) -> Option<Match> {
        let names = [sender.name.clone(), self.name_words(sender).concat()];
        let mut groups = names.iter().map(|name| self.by_group.get(&folded(name)));
        let named = groups.find(|rows| !rows.is_empty())?;
        let owner = match sender.ids().next() {
            Some(_) => self.with_same(sender, |it| &it.canvas_id),
            // The folder `12` may come from group 12, or from the student with this id.
            None => &self.with_id(&sender.name) | &self.by_name.get(&folded(&sender.name)),
        };
        Some(
            match self.members(*named.first()?) == named && owner.is_subset(&named) {
                true => Match::new(Evidence::Group, named),
                false => Match::new(Evidence::Conflict, &named | &owner),
            },
        )
    }

    fn find_by_id(&self, sender: &Identity) -> Option<Match> {
        let mut rows = &self.with_same(sender, |it| &it.canvas_id)
            | &self.with_same(sender, |it| &it.moodle_id);
        for id in [&sender.number, &sender.login, &sender.email, &sender.alias] {
            rows.extend(self.with_id(id));
        }
        if sender.ids().next().is_none() {
            rows.extend(self.with_id(&sender.name));
        }
        // A spreadsheet may have the course system's id as a student number. The two can also be equal by chance, which is no conflict.
        let mut by_number = &self.with_id(&sender.canvas_id) | &self.with_id(&sender.moodle_id);
        by_number
            .retain(|row| rows.is_empty() && !have_different_ids(&self.students[*row], sender));
        let fitting: Rows = rows
            .union(&by_number)
            .copied()
            .filter(|row| self.may_have_name(*row, &sender.name))
            .collect();
        if !fitting.is_empty() {
            return Some(Match::new(Evidence::Id, fitting));
        }
        let named = self.by_name.get(&folded(&sender.name));
        (!rows.is_empty()).then(|| Match::new(Evidence::Conflict, &rows | &named))
    }

    /// Whether `name` can be this student's. A name that is exactly another student's cannot.
    fn may_have_name(&self, row: usize, name: &str) -> bool {
        let own = &self.students[row].name;
        let letters = folded(name);
        if own.is_empty() || letters == self.participant || self.with_id(name).contains(&row) {
            return true;
        }
        let named = self.by_name.get(&letters);
        if !named.is_empty() {
            return named.contains(&row);
        }
        // A system may drop the letters outside of ASCII from a file's name.
        let ascii: String = own.chars().filter(char::is_ascii).collect();
        is_made_of(&letters, own) || is_made_of(&letters, &ascii)
    }

    /// The words of the sender's name. A file that a student has named may hold the lab's name too: `ann_lee_4711_lock`.
    fn name_words(&self, sender: &Identity) -> Vec<String> {
        let mut parts = words(&sender.name);
        if sender.ids().next().is_none() && parts.len() > 1 {
            parts.retain(|word| !self.lab_words.contains(word));
        }
        parts
    }

    fn find_by_name(&self, sender: &Identity) -> Match {
        let is_plain = sender.ids().next().is_none();
        let is_id = |word: &String| {
            is_plain
                && word.len() >= 3
                && word.contains(|c: char| c.is_ascii_digit())
                && !self.with_id(word).is_empty()
        };
        let (ids, name): (Vec<String>, Vec<String>) =
            self.name_words(sender).into_iter().partition(is_id);
        let named = self.with_name(&name.concat(), sender);
        let mut rows: Rows = ids.iter().flat_map(|id| self.with_id(id)).collect();
        // User names, as in `alee` or `alee+bkim`.
        if rows.is_empty()
            && named.is_empty()
            && is_plain
            && name.iter().all(|word| !self.with_id(word).is_empty())
        {
            rows = name.iter().flat_map(|word| self.with_id(word)).collect();
        }
        if rows.is_empty() {
            Match::new(Evidence::Name, named)
        } else if !named.is_empty() && rows.is_disjoint(&named) {
            Match::new(Evidence::Conflict, &rows | &named)
        } else {
            Match::new(Evidence::Id, rows)
        }
    }

    /// The students of this name. Accents tell two students apart only if the sender's name has some.
    fn with_name(&self, name: &str, sender: &Identity) -> Rows {
        let mut rows = self.by_name.get(&folded(name));
        rows.retain(|row| !have_different_ids(&self.students[*row], sender));
        let is_exact = |row: &usize| {
            rotations(&self.students[*row].name)
                .iter()
                .any(|it| it == name)
        };
        if !name.is_ascii() && rows.iter().any(is_exact) {
            rows.retain(is_exact);
        }
        rows
    }
}

/// Whether `letters` consist of words of `name`, or contain two of them. One word proves nothing: `teamleeway` contains `lee`.
fn is_made_of(letters: &str, name: &str) -> bool {
    let mut own: Vec<String> = words(name).iter().map(|word| folded(word)).collect();
    own.sort_by_key(|word| Reverse(word.len()));
    let mut rest = letters.to_string();
    let mut found = 0;
    for word in own {
        if rest.contains(&word) {
            rest = rest.replacen(&word, " ", 1);
            found += usize::from(word.len() > 1);
        }
    }
    rest.trim().is_empty() || found >= 2
}

/// The name with each of its words in front, since systems differ in whether the family name comes first.
fn rotations(name: &str) -> Vec<String> {
    let words = words(name);
    (0..words.len())
        .map(|i| words[i..].concat() + &words[..i].concat())
        .collect()
}

pub fn have_different_ids(one: &Identity, other: &Identity) -> bool {
    let pairs = [
        (&one.canvas_id, &other.canvas_id),
        (&one.moodle_id, &other.moodle_id),
        (&one.number, &other.number),
        (&one.login, &other.login),
    ];
    let differ = |(a, b): &(&String, &String)| {
        !a.is_empty() && !b.is_empty() && normalize_id(a) != normalize_id(b)
    };
    pairs.iter().any(differ)
}

/// An id in lower case and without leading zeros, which spreadsheets drop.
fn normalize_id(id: &str) -> String {
    id.trim_start_matches('0').to_lowercase()
}

fn words(name: &str) -> Vec<String> {
    let name = name.to_lowercase().replace(['\'', '’'], "");
    let words = name.split(|c: char| !c.is_alphanumeric());
    words
        .filter(|word| !word.is_empty())
        .map(str::to_string)
        .collect()
}
