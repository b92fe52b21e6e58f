//! Remembers the grades that we exported, to tell them from those that were entered by hand.
//!
//! We only see the gradebook through the roster, and a roster that we've used before can't show
//! what the instructor has entered since. Neither a file's time nor its contents say whether it's
//! such a roster, because a spreadsheet changes both. So a roster has to prove that it's *fresh*,
//! in one of two ways:
//!
//! - We haven't seen any of its students' entries before.
//! - It's the first roster to show a grade that we exported, so it was downloaded after that import.
//!
//! With any other roster, or with one that an earlier run left us, no grade is safe to import.

use super::Course;
use super::gradebook::shows_grade;
use crate::roster;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// One gradebook's histories, by the name of the student's row.
pub type Histories = BTreeMap<String, History>;

/// What we know about one student's entry in one gradebook.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct History {
    /// The grades that we exported, oldest first.
    grades: Vec<f64>,
    /// The index of the latest of them that a fresh roster has shown.
    imported: usize,
    /// An entry that isn't ours. Only a fresh roster can show that it's gone.
    by_hand: Option<String>,
    /// The [`Entry::graded_at`] of the last fresh roster.
    graded_at: String,
    /// The grades that we exported since the last fresh roster.
    #[serde(default)]
    awaited: Vec<f64>,
    /// Every number that a roster has had in this entry.
    #[serde(default)]
    seen: Vec<f64>,
}

/// What a roster says about one student's grade.
pub struct Entry<'a> {
    /// `None` if the student has no grade.
    pub cell: Option<&'a String>,
    /// When the grade was last modified, in Moodle's words. It's empty for Canvas.
    pub graded_at: &'a str,
    /// Identifies the file that the entry is from. Each section of a class may have its own.
    /// It's `None` if this run wasn't given that file.
    pub source: Option<&'a str>,
}

/// What an export does with one student's grade.
#[derive(Debug, PartialEq)]
pub enum Action {
    /// The gradebook has the grade already.
    Nothing,
    /// The gradebook has or had this entry, which may have been entered by hand.
    Keep(String),
    Export,
    /// The roster isn't fresh, so only the instructor knows whether the grade is safe to import.
    Ask,
}

/// Decides what to do with the `grades`, and updates the `histories`. `entries` has every student
/// whom a roster lists, even those without a grade. All maps are by the name of the student's row.
pub fn decide<'a>(
    histories: &mut Histories,
    entries: &BTreeMap<&'a String, Entry>,
    grades: &BTreeMap<&String, f64>,
) -> BTreeMap<&'a String, Action> {
    let fresh = find_fresh_sources(histories, entries);
    if !fresh.is_empty() {
        // Otherwise a roster that was cut in half would be fresh once for each half.
        for history in histories.values_mut() {
            history.awaited.clear();
        }
    }

    let mut actions = BTreeMap::new();
    for (&student, entry) in entries {
        let is_fresh = entry.source.is_some_and(|source| fresh.contains(source));
        let history = histories.entry(student.clone()).or_default();
        history.observe(entry, is_fresh);
        if let Some(&grade) = grades.get(student) {
            actions.insert(student, history.export(grade, entry, is_fresh));
        }
    }
    actions
}

fn find_fresh_sources<'a>(
    histories: &Histories,
    entries: &BTreeMap<&String, Entry<'a>>,
) -> BTreeSet<&'a str> {
    let mut familiar = BTreeSet::new();
    let mut proven = BTreeSet::new();
    for (&student, entry) in entries {
        if let Some(history) = histories.get(student) {
            familiar.extend(entry.source);
            let is_among = |numbers: &[f64]| numbers.iter().any(|number| entry.shows(*number));
            if is_among(&history.awaited) && !is_among(&history.seen) {
                proven.extend(entry.source);
            }
        }
    }

    entries
        .values()
        .filter_map(|entry| entry.source)
        .filter(|source| proven.contains(source) || !familiar.contains(source))
        .collect()
}

impl Entry<'_> {
    fn shows(&self, grade: f64) -> bool {
        self.cell.is_some_and(|cell| shows_grade(cell, grade))
    }
}

impl History {
    pub fn exported(grades: Vec<f64>) -> History {
        History {
            grades,
            ..History::default()
        }
    }

    fn observe(&mut self, entry: &Entry, is_fresh: bool) {
        self.remember(
            entry
                .cell
                .into_iter()
                .flat_map(|cell| roster::readings(cell)),
        );

        let position = self.position_of(entry);
        if is_fresh {
            let ours = position.filter(|&index| self.may_be_imported(index, entry));
            self.imported = ours.unwrap_or(self.imported);
            self.by_hand = entry.cell.filter(|_| ours.is_none()).cloned();
            self.graded_at = entry.graded_at.into();
        } else if entry.cell.is_some() && position.is_none() {
            self.by_hand = entry.cell.cloned();
        }
    }

    fn remember(&mut self, numbers: impl Iterator<Item = f64>) {
        for number in numbers {
            if !self.seen.contains(&number) {
                self.seen.push(number);
            }
        }
    }

    /// Decides what to do with `grade` after [`Self::observe`], and remembers it if it's exported.
    fn export(&mut self, grade: f64, entry: &Entry, is_fresh: bool) -> Action {
        let is_ours = self.position_of(entry).is_some_and(|index| {
            let is_as_before = index == self.imported && entry.graded_at == self.graded_at;
            is_as_before || self.may_be_imported(index, entry)
        });
        match self.by_hand.as_ref().or(entry.cell.filter(|_| !is_ours)) {
            Some(cell) if shows_grade(cell, grade) => return Action::Nothing,
            Some(cell) => return Action::Keep(cell.clone()),
            None => {}
        }

        let is_latest = self.grades.last() == Some(&grade);
        if is_latest && entry.shows(grade) {
            return Action::Nothing;
        }
        // The results of release 0.8.1 don't say which of their grades a roster has shown.
        if is_fresh || !self.grades.contains(&grade) {
            self.awaited.push(grade);
        }
        if !is_latest {
            self.grades.push(grade);
        }
        if is_fresh {
            Action::Export
        } else {
            Action::Ask
        }
    }

    /// Returns the index of the latest of our grades that `entry` shows.
    fn position_of(&self, entry: &Entry) -> Option<usize> {
        self.grades.iter().rposition(|grade| entry.shows(*grade))
    }

    /// Returns true if an import explains why `entry` shows the grade at `index`, given that the
    /// instructor may have skipped the later ones.
    fn may_be_imported(&self, index: usize, entry: &Entry) -> bool {
        if !entry.graded_at.is_empty() && entry.graded_at == self.graded_at {
            return self.by_hand.is_none();
        }

        // Ann gets 0 for handing nothing in, then 30 for late work, and then 0 by hand for copying
        // it. That looks the same as a skipped import, and 0 is too common a penalty to risk it.
        let is_latest = index + 1 == self.grades.len();
        is_latest || (index >= self.imported && self.grades[index] != 0.0)
    }
}

impl Course {
    /// Adds the exports of `other`, which is an earlier run or another part of the class. If both
    /// know a student, we keep what `other` saw in the gradebook.
    pub(super) fn inherit_exports(&mut self, other: &Course) {
        for (name, theirs) in &other.exports {
            let histories = self.exports.entry(name.clone()).or_default();
            for (student, history) in theirs {
                let ours = histories.remove(student).unwrap_or_default();
                let new = ours
                    .grades
                    .into_iter()
                    .filter(|grade| !history.grades.contains(grade));
                let mut merged = history.clone();
                merged.grades.extend(new);
                merged.remember(ours.seen.into_iter());
                histories.insert(student.clone(), merged);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Action::{Ask, Export, Keep, Nothing};
    use super::*;
    use std::hash::{DefaultHasher, Hash, Hasher};

    /// Runs an export. Each row has a name, the roster's entry, and a grade. Moodle's date follows
    /// the entry after a space.
    fn run(histories: &mut Histories, rows: &[(String, String, Option<f64>)]) -> Vec<Action> {
        let cells: Vec<String> = rows
            .iter()
            .map(|(_, entry, _)| entry.split(' ').next().unwrap().into())
            .collect();
        let entries = rows.iter().zip(&cells).map(|((name, entry, _), cell)| {
            let entry = Entry {
                cell: (!cell.is_empty()).then_some(cell),
                graded_at: entry[cell.len()..].trim(),
                source: Some(""),
            };
            (name, entry)
        });
        let grades = rows
            .iter()
            .filter_map(|(name, _, grade)| Some((name, (*grade)?)));
        decide(histories, &entries.collect(), &grades.collect())
            .into_values()
            .collect()
    }

    /// Each run has the day of its roster, Ann's entry there, and her grade. Bo gets a new grade on
    /// each day, which the next day's roster shows. Returns what the last run does for Ann.
    fn after(runs: &[(u32, &str, f64)]) -> Action {
        let mut histories = Histories::new();
        let mut action = Nothing;
        for &(day, entry, grade) in runs {
            let imported = if day == 1 {
                "".into()
            } else {
                (day - 1).to_string()
            };
            let rows = [
                ("Ann".into(), entry.into(), Some(grade)),
                ("Bo".into(), imported, Some(day.into())),
            ];
            action = run(&mut histories, &rows).remove(0);
        }
        action
    }

    #[test]
    fn our_own_grades_are_updated() {
        let first = (1, "", 10.0);
        assert_eq!(after(&[first, (2, "10.00", 10.0)]), Nothing);
        assert_eq!(after(&[first, (2, "10,00", 20.0)]), Export);
        assert_eq!(after(&[(1, "", 0.0), (2, "0.00", 20.0)]), Export);

        // An import was skipped.
        assert_eq!(after(&[first, (2, "", 10.0)]), Export);
        assert_eq!(after(&[first, (2, "10", 20.0), (3, "10", 30.0)]), Export);
        let zero = [(1, "", 0.0), (2, "0 Monday", 20.0), (3, "0 Monday", 20.0)];
        assert_eq!(after(&zero), Export);

        // A roster is used again.
        assert_eq!(after(&[first, first]), Ask);
        assert_eq!(after(&[first, (2, "10", 20.0), (1, "", 30.0)]), Ask);
        assert_eq!(after(&[(1, "", 0.0), (2, "0", 20.0), (2, "0", 20.0)]), Ask);

        // The instructor clears an entry to get our grade back.
        assert_eq!(after(&[first, (2, "5", 10.0), (3, "", 10.0)]), Export);
    }

    #[test]
    fn an_entry_by_hand_is_kept() {
        let first = (1, "", 10.0);
        for (runs, entry) in [
            (&[first, (2, "0", 10.0)][..], "0"),
            // An older roster doesn't show the entry.
            (&[first, (2, "5", 10.0), (1, "", 20.0)], "5"),
            (&[first, (1, "5", 10.0), (1, "", 20.0)], "5"),
            // The entry was there first, and equal to our grade for a while.
            (&[(1, "0", 0.0), (2, "0", 20.0)], "0"),
            // The instructor goes back to a grade that we once exported.
            (&[(1, "", 0.0), (2, "0", 20.0), (3, "0", 20.0)], "0"),
            (
                &[(1, "", 0.0), (2, "0 Monday", 20.0), (3, "0 Friday", 20.0)],
                "0",
            ),
            (
                &[first, (1, "", 20.0), (2, "20", 20.0), (3, "10", 20.0)],
                "10",
            ),
            (
                &[first, (1, "", 20.0), (2, "20", 20.0), (2, "10", 20.0)],
                "10",
            ),
        ] {
            assert_eq!(after(runs), Keep(entry.into()), "{runs:?}");
        }
    }

    /// Plays terms with random regrades, imports and entries by hand. A used roster comes back with
    /// its numbers in another format, with rows missing, or with a row added.
    #[test]
    fn a_roster_that_was_used_before_never_exports_a_grade() {
        let mut exported_later = 0;
        for seed in 0..500 {
            let mut hasher = DefaultHasher::new();
            let mut below = |limit: usize| {
                seed.hash(&mut hasher);
                hasher.finish() as usize % limit
            };
            let mut histories = Histories::new();
            let mut gradebook = [None; 4];
            let mut used: Vec<[Option<f64>; 4]> = Vec::new();

            for step in 0..12 {
                let is_reused = !used.is_empty() && below(2) == 0;
                if !is_reused {
                    used.push(gradebook);
                }
                let roster = used[if is_reused {
                    below(used.len())
                } else {
                    used.len() - 1
                }];

                let decimals = below(3);
                let mut rows = Vec::new();
                for (student, entry) in roster.iter().enumerate() {
                    let cell = entry.map_or("".into(), |entry| format!("{entry:.decimals$}"));
                    let grade = (below(4) > 0).then(|| below(4) as f64);
                    rows.push((student.to_string(), cell, grade));
                }

                if is_reused {
                    rows.truncate(1 + below(4));
                    rows.push((format!("added {step}"), String::new(), Some(1.0)));
                    let actions = run(&mut histories, &rows);
                    assert!(!actions.contains(&Export), "seed {seed}, step {step}");
                } else {
                    let actions = run(&mut histories, &rows);
                    let graded = (0..4).filter(|student| rows[*student].2.is_some());
                    for (student, action) in graded.zip(actions) {
                        exported_later += usize::from(action == Export && step > 0);
                        if matches!(action, Export | Ask) && below(4) > 0 {
                            gradebook[student] = rows[student].2;
                        }
                    }
                }
                gradebook[below(4)] = (below(3) > 0).then(|| below(6) as f64);
            }
        }
        assert!(exported_later > 100, "{exported_later}");
    }
}
