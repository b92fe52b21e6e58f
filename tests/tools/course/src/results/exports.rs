//! Remembers the grades that we exported, to tell them from those that were entered by hand.
//!
//! We only see the gradebook through the roster, and never learn whether a file was imported. A
//! roster that was saved after the one that the last export used is *fresh*, and we take it at its
//! word. A copy of an export that we've seen is as old as that export. Any other roster can't show
//! what happened since, so we then don't repeat or replace a grade: the instructor may have
//! imported it, and changed it by hand.

use super::Course;
use super::gradebook::shows_grade;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::SystemTime;

/// One gradebook's histories, by the name of the student's row.
pub type Histories = BTreeMap<String, History>;

/// What we know about one student's entry in one gradebook.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct History {
    /// The grades that we exported, oldest first.
    grades: Vec<f64>,
    /// The index of the latest of them that a roster has shown.
    imported: usize,
    /// When the latest roster that we've looked at was saved.
    roster_saved_at: Option<SystemTime>,
    /// That roster's entry, unless it was empty or ours.
    by_hand: Option<String>,
    /// That roster's [`Entry::graded_at`].
    graded_at: String,
}

/// What a roster says about one student's grade.
pub struct Entry<'a> {
    /// `None` if the student has no grade.
    pub cell: Option<&'a String>,
    /// When the grade was last modified, in Moodle's words. It's empty for Canvas.
    pub graded_at: &'a str,
    /// When the roster was saved.
    pub saved_at: SystemTime,
}

/// What an export does with one student's grade.
#[derive(Debug, PartialEq)]
pub enum Action {
    /// The gradebook has the grade already.
    Nothing,
    /// The gradebook has this entry, which may have been entered by hand.
    Keep(String),
    Export,
    /// We exported a grade after the roster was saved, so this one is only safe to import if that
    /// file never was.
    Repeat,
}

impl History {
    /// Returns the history of `grades`, which were exported with a roster that's no newer than `at`.
    pub fn exported(grades: Vec<f64>, at: SystemTime) -> History {
        History {
            grades,
            roster_saved_at: Some(at),
            ..History::default()
        }
    }

    /// Decides what to do with `grade`, and remembers it if it's exported.
    pub fn export(&mut self, grade: f64, entry: &Entry) -> Action {
        let shows = |grade: &f64| entry.cell.is_some_and(|cell| shows_grade(cell, *grade));
        let position = self.grades.iter().rposition(shows);
        let is_fresh = Some(entry.saved_at) > self.roster_saved_at;
        if is_fresh {
            let ours = position.filter(|&index| self.may_be_imported(index, entry));
            self.imported = ours.unwrap_or(self.imported);
            self.by_hand = entry.cell.filter(|_| ours.is_none()).cloned();
            self.graded_at = entry.graded_at.into();
            self.roster_saved_at = Some(entry.saved_at);
        }

        let unknown = entry.cell.filter(|_| position.is_none());
        match self.by_hand.as_ref().or(unknown) {
            Some(cell) if shows_grade(cell, grade) => return Action::Nothing,
            Some(cell) => return Action::Keep(cell.clone()),
            None => {}
        }

        let last = self.grades.last().copied();
        if last != Some(grade) {
            self.grades.push(grade);
        }
        match last {
            Some(last) if last == grade && shows(&grade) => Action::Nothing,
            Some(_) if !is_fresh => Action::Repeat,
            _ => Action::Export,
        }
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
                histories.insert(student.clone(), merged);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Action::{Export, Keep, Nothing, Repeat};
    use super::*;
    use std::time::Duration;

    /// Each run has the day on which its roster was saved, the entry there, and the grade.
    /// Moodle's date follows the entry after a space. Returns what the last run does.
    fn after(runs: &[(u64, &str, f64)]) -> Action {
        let mut history = History::default();
        let mut action = Nothing;
        for &(day, entry, grade) in runs {
            let saved_at = SystemTime::UNIX_EPOCH + Duration::from_secs(day * 86_400);
            let (cell, graded_at) = entry.split_once(' ').unwrap_or((entry, ""));
            let cell = (!cell.is_empty()).then(|| cell.to_string());
            let entry = Entry {
                cell: cell.as_ref(),
                graded_at,
                saved_at,
            };
            action = history.export(grade, &entry);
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

        // The first roster is used again.
        assert_eq!(after(&[first, first]), Repeat);
        assert_eq!(after(&[first, (2, "10", 20.0), (1, "", 30.0)]), Repeat);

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
        ] {
            assert_eq!(after(runs), Keep(entry.into()), "{runs:?}");
        }
    }
}
