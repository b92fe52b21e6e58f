//! Looks up the sender of an upload on the roster, without scanning the whole class.
//!
//! We try the sender's name as a group's name first, then the IDs, and finally the name as a
//! student's. For example, `leeann`, `Lee, Ann` and `ann_lee_4711_lock` all find Ann Lee, whose
//! student number is 4711. Her number together with another student's name is a conflict.

use crate::submissions::Identity;
use crate::text::folded;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// A shorter word in a file name, like the `2` in `ann_lee_2`, isn't split off as an ID.
const MIN_ID_BYTES: usize = 3;

/// Indices into the roster's students.
pub type Rows = BTreeSet<usize>;

pub struct Index<'a> {
    students: &'a [Identity],
    /// Has every ID, and also the part of the email address before the `@`.
    by_id: Lookup,
    by_name: Lookup,
    by_group: Lookup,
    /// See [`Index::group_of`].
    groups: Vec<usize>,
    /// The words of the lab's name, which a student may have added to a file's name.
    lab_words: Vec<String>,
    /// The word that Moodle writes instead of a name with blind marking.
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

/// The students who may be the sender, and how we found them.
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
    /// The clues point to different students or groups, or the name doesn't fit the ID.
    Conflict,
}

impl Match {
    fn new(evidence: Evidence, rows: Rows) -> Match {
        Match { rows, evidence }
    }

    /// Returns the sender's row, if the match is exactly one student.
    pub fn student(&self) -> Option<usize> {
        let is_unique =
            self.rows.len() == 1 && matches!(self.evidence, Evidence::Id | Evidence::Name);
        self.rows.first().copied().filter(|_| is_unique)
    }
}

impl<'a> Index<'a> {
    /// Indexes `students` for looking up the entries of another roster.
    pub fn for_rosters(students: &'a [Identity]) -> Index<'a> {
        Index::new(students, "", "")
    }

    /// Indexes `students`. `lab` is the lab's name, and `participant` is Moodle's word for an
    /// anonymous student. Both help with interpreting a sender's name, and may be empty.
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

    /// Returns the student's group, as the row of its first member. A student without a group is a
    /// group of one.
    pub fn group_of(&self, row: usize) -> usize {
        self.groups[row]
    }

    /// Returns everyone in the student's group, including the student.
    pub fn members(&self, row: usize) -> Rows {
        let mut rows = self.by_group.get(&folded(&self.students[row].group));
        rows.retain(|other| self.groups[*other] == self.groups[row]);
        rows.insert(row);
        rows
    }

    fn with_id(&self, id: &str) -> Rows {
        self.by_id.get(&normalize_id(id))
    }

    /// Returns the students who have the same value as the sender in `field`.
    fn with_same(&self, sender: &Identity, field: fn(&Identity) -> &String) -> Rows {
        let mut rows = self.with_id(field(sender));
        rows.retain(|row| normalize_id(field(&self.students[*row])) == normalize_id(field(sender)));
        rows
    }

    /// Matches the sender's name against the groups. Canvas names a group's file after the group
    /// and one member's ID, while Moodle uses the group's own ID.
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

        // A spreadsheet may list the Canvas or Moodle ID as a student number. The two can also be
        // equal by chance, so this never causes a conflict.
        let mut by_number = Rows::new();
        if rows.is_empty() {
            by_number = &self.with_id(&sender.canvas_id) | &self.with_id(&sender.moodle_id);
            by_number.retain(|row| !have_different_ids(&self.students[*row], sender));
        }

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

    /// Returns true if `name` can belong to the student in `row`. Anything fits if the roster has
    /// no name for them. Otherwise, an exact match with another student beats a partial match with
    /// this one.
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

    /// Splits the sender's name into words, without the lab's name. A student may have added that
    /// to a file name, as in `ann_lee_4711_lock`.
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
                && word.len() >= MIN_ID_BYTES
                && word.contains(|c: char| c.is_ascii_digit())
                && !self.with_id(word).is_empty()
        };
        let (ids, name): (Vec<String>, Vec<String>) =
            self.name_words(sender).into_iter().partition(is_id);
        let named = self.with_name(&name.concat(), sender);
        let mut rows: Rows = ids.iter().flat_map(|id| self.with_id(id)).collect();

        // The words may also be usernames, as in `alee` or `alee+bkim`.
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

    /// Returns the students with this name whose IDs don't contradict the sender's. Accents only
    /// distinguish two students if `name` has any.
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

/// Returns true if `letters` only consists of words of `name`, or contains at least two of them. A
/// single word proves nothing, because `teamleeway` contains `lee`.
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

/// Returns `annlee` and `leeann` for `Ann Lee`, since systems disagree on whether the family name
/// comes first.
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

/// Lowercases an ID and strips its leading zeros, which spreadsheets drop.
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
