//! Looks up who a sender is: by group, by id, or else by name. A lookup does not get slower with the size of the class.

use crate::submissions::Identity;
use crate::text::folded;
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
        let is_unique =
            self.rows.len() == 1 && matches!(self.evidence, Evidence::Id | Evidence::Name);
        self.rows.first().copied().filter(|_| is_unique)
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
            for rotation in rotations(&student.name) {
                index.by_name.add(folded(&rotation), row);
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
        let named = names
            .iter()
            .map(|name| self.by_group.get(&folded(name)))
            .find(|rows| !rows.is_empty())?;
        let owners = if sender.has_id() {
            self.with_same(sender, |student| &student.canvas_id)
        } else {
            // The directory `12` may come from group 12, or from the student with that ID.
            &self.with_id(&sender.name) | &self.by_name.get(&folded(&sender.name))
        };

        // Different groups, such as `1-2` and `12`, can have the same folded name.
        let is_one_group = self.members(*named.first()?) == named;
        if is_one_group && owners.is_subset(&named) {
            Some(Match::new(Evidence::Group, named))
        } else {
            Some(Match::new(Evidence::Conflict, &named | &owners))
        }
    }

    fn find_by_id(&self, sender: &Identity) -> Option<Match> {
        let mut rows = self.with_same(sender, |student| &student.canvas_id);
        rows.extend(self.with_same(sender, |student| &student.moodle_id));
        for id in [&sender.number, &sender.login, &sender.email, &sender.alias] {
            rows.extend(self.with_id(id));
        }
        if !sender.has_id() {
            rows.extend(self.with_id(&sender.name));
        }

        // A spreadsheet may have the course system's id as a student number. The two can also be equal by chance, which is no conflict.
        let mut by_number = &self.with_id(&sender.canvas_id) | &self.with_id(&sender.moodle_id);
        by_number
            .retain(|row| rows.is_empty() && !have_different_ids(&self.students[*row], sender));

        let confirmed: Rows = rows
            .union(&by_number)
            .copied()
            .filter(|row| self.may_have_name(*row, &sender.name))
            .collect();
        if !confirmed.is_empty() {
            return Some(Match::new(Evidence::Id, confirmed));
        }
        let named = self.by_name.get(&folded(&sender.name));
        (!rows.is_empty()).then(|| Match::new(Evidence::Conflict, &rows | &named))
    }

    /// Whether `name` can be this student's. A name that is exactly another student's cannot.
    fn may_have_name(&self, row: usize, name: &str) -> bool {
        let roster_name = &self.students[row].name;
        let letters = folded(name);
        if roster_name.is_empty()
            || letters == self.participant
            || self.with_id(name).contains(&row)
        {
            return true;
        }
        let named = self.by_name.get(&letters);
        if !named.is_empty() {
            return named.contains(&row);
        }
        // Some systems drop the non-ASCII letters from a file name.
        let ascii: String = roster_name.chars().filter(char::is_ascii).collect();
        is_made_of(&letters, roster_name) || is_made_of(&letters, &ascii)
    }

    /// The words of the sender's name. A file that a student has named may hold the lab's name too: `ann_lee_4711_lock`.
    fn name_words(&self, sender: &Identity) -> Vec<String> {
        let mut parts = words(&sender.name);
        if !sender.has_id() && parts.len() > 1 {
            parts.retain(|word| !self.lab_words.contains(word));
        }
        parts
    }

    fn find_by_name(&self, sender: &Identity) -> Match {
        // Without IDs, the name may be any file name, and some of its words may be IDs.
        let is_free_form = !sender.has_id();
        let is_id = |word: &String| {
            is_free_form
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
            && is_free_form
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
                .any(|rotation| rotation == name)
        };
        if !name.is_ascii() && rows.iter().any(is_exact) {
            rows.retain(is_exact);
        }
        rows
    }
}

/// Whether `letters` consist of words of `name`, or contain two of them. One word proves nothing: `teamleeway` contains `lee`.
fn is_made_of(letters: &str, name: &str) -> bool {
    let mut name_words: Vec<String> = words(name).iter().map(|word| folded(word)).collect();
    name_words.sort_by_key(|word| Reverse(word.len()));
    let mut rest = letters.to_string();
    let mut found = 0;
    for word in name_words {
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

/// Returns true if both have the same kind of ID, but with different values. Ignores email
/// addresses and aliases.
pub fn have_different_ids(a: &Identity, b: &Identity) -> bool {
    let pairs = [
        (&a.canvas_id, &b.canvas_id),
        (&a.moodle_id, &b.moodle_id),
        (&a.number, &b.number),
        (&a.login, &b.login),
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
    name.split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_string)
        .collect()
}
