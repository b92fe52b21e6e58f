//! Decides which of a student's copies of the lab to grade.
//!
//! We set aside the copies that are clearly still the starter code. Among the others, we pick the
//! newest, or all of them with `--tries best`. We raise a *doubt*, which leaves the grade to the
//! instructor, if we need the newest and can't tell which it is, as with `lock` and `lock-final`.
//! The same goes if our choice may miss some of the student's work.

use super::Student;
use super::copies::{self, Found, LabCopy};
use super::left_out::{Kind, LeftOut};
use super::skeleton::{OWN_TESTS, Skeleton, Work};
use crate::text::listed;
use lab_core::source::learner_sources::Files;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Which of several tries counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Tries {
    Last,
    Best,
}

/// How the instructor settles a row that needs a look.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Decision {
    Accept,
    Zero,
}

pub struct Selection {
    pub outcome: Outcome,
    /// The names of all copies, oldest first as far as we know.
    pub copies: Vec<String>,
    pub notes: Vec<String>,
    /// Why the row needs a look, whatever its points are.
    pub doubt: Option<String>,
    pub decision: Option<Decision>,
}

impl Selection {
    /// Turns the doubt into a note, unless there's no copy that could be accepted.
    pub fn settle(&mut self, decision: Decision) {
        self.decision = Some(decision);
        let note = match (decision, &self.outcome) {
            (Decision::Accept, Outcome::Undecided) => {
                self.notes
                    .push("this can't be accepted, because no copy could be graded".into());
                return;
            }
            (Decision::Accept, _) => "the instructor accepted this submission",
            (Decision::Zero, _) => {
                self.outcome = Outcome::Zero;
                "the instructor decided on 0 points"
            }
        };
        self.notes.splice(..0, self.doubt.take());
        self.notes.push(note.into());
    }
}

pub enum Outcome {
    /// These copies are graded, and the best one counts.
    Grade(Vec<(String, Work)>),
    /// The named copy is still the starter code.
    Unchanged(String),
    NoFiles,
    /// There's nothing to grade until the instructor has resolved [`Selection::doubt`].
    Undecided,
    /// The instructor has decided on 0 points.
    Zero,
}

/// What we have to tell the instructor. Only a doubt makes the row need a look.
#[derive(Default)]
struct Remarks {
    notes: Vec<String>,
    doubts: Vec<String>,
}

/// Reads the student's uploads, and decides what to grade.
pub fn select(student: &Student, skeleton: &Skeleton, tries: Tries) -> Selection {
    let mut found = copies::find(&student.uploads, skeleton);
    attach_own_tests(&mut found.copies, skeleton);
    let is_unchanged = |copy: &LabCopy| {
        copy.work
            .as_ref()
            .is_ok_and(|work| skeleton.is_unchanged(work) && work.doubts.is_empty())
    };
    if found
        .copies
        .iter()
        .any(|copy| copy.work.is_ok() && !is_unchanged(copy))
    {
        leave_out_inner_archives(&mut found);
    }
    sort(&mut found.copies);
    let names = found.copies.iter().map(|copy| copy.name.clone()).collect();

    let mut remarks = Remarks::default();
    remarks.doubts.extend(student.doubt.clone());
    let latest = student.uploads.iter().max_by_key(|upload| upload.sequence);
    if latest.is_some_and(|upload| upload.is_late) {
        remarks.notes.push("late".to_string());
    }

    let (unchanged, changed): (Vec<_>, Vec<_>) = found.copies.drain(..).partition(is_unchanged);
    let outcome = if changed.is_empty() {
        without_work(&found, unchanged, skeleton, &mut remarks)
    } else {
        if !unchanged.is_empty() {
            remarks.notes.push(format!(
                "unchanged from the handout, so not counted: {}",
                list_names(&unchanged)
            ));
        }
        if !found.unrelated.is_empty() {
            remarks.notes.push(format!(
                "not the lab, so not graded: {}",
                listed(&found.unrelated)
            ));
        }
        choose(changed, found.left_out, tries, skeleton, &mut remarks)
    };

    let Remarks { notes, doubts } = remarks;
    Selection {
        outcome,
        copies: names,
        notes,
        doubt: (!doubts.is_empty()).then(|| doubts.join("; ")),
        decision: None,
    }
}

/// Chooses among the changed `copies`, and checks that the choice doesn't miss any work.
fn choose(
    copies: Vec<LabCopy>,
    mut left_out: Vec<LeftOut>,
    tries: Tries,
    skeleton: &Skeleton,
    remarks: &mut Remarks,
) -> Outcome {
    let changed = changed_files(&copies, skeleton);
    let outcome = match tries {
        Tries::Last => {
            left_out.retain(|file| !copies.iter().any(|copy| copy.replaces(file)));
            choose_last(copies, skeleton, remarks)
        }
        Tries::Best => choose_all(copies, skeleton, remarks),
    };
    if let Outcome::Grade(chosen) = &outcome {
        remarks
            .doubts
            .extend(doubts_about(chosen, &left_out, &changed, skeleton));
    }
    outcome
}

fn list_names(copies: &[LabCopy]) -> String {
    listed(&copies.iter().map(|copy| &copy.name).collect::<Vec<_>>())
}

/// Returns the lab's files that the student changed in any copy.
fn changed_files<'s>(copies: &[LabCopy], skeleton: &'s Skeleton) -> Vec<&'s PathBuf> {
    let works = || copies.iter().filter_map(|copy| copy.work.as_ref().ok());
    let is_changed = |path: &&PathBuf| {
        works().any(|work| work.handed_in.contains(*path) && skeleton.is_changed(work, path))
    };
    skeleton.files.keys().filter(is_changed).collect()
}

/// Returns the reasons why the chosen `copies` may not be all of the student's work.
fn doubts_about(
    copies: &[(String, Work)],
    left_out: &[LeftOut],
    changed: &[&PathBuf],
    skeleton: &Skeleton,
) -> Vec<String> {
    let works = || copies.iter().map(|(_, work)| work);
    let mut doubts: Vec<String> = works().flat_map(|work| work.doubts.clone()).collect();

    let missed: Vec<String> = left_out
        .iter()
        .filter(|file| works().all(|work| file.may_add_to(work, skeleton)))
        .map(LeftOut::describe)
        .collect();
    if !missed.is_empty() {
        doubts.push(format!("left out: {}", listed(&missed)));
    }

    // A later upload of a few files may be meant as an addition to an earlier one.
    let lacking = |work: &Work| -> Vec<String> {
        changed
            .iter()
            .filter(|&&path| !work.handed_in.contains(path) && !skeleton.is_changed(work, path))
            .map(|path| path.display().to_string())
            .collect()
    };
    let fewest = works().map(lacking).min_by_key(Vec::len);
    if let Some(files) = fewest.filter(|files| !files.is_empty()) {
        doubts.push(format!(
            "left out, because only another copy has it: {}",
            listed(&files)
        ));
    }
    doubts
}

/// If exactly one copy is a lone `mine.rs`, merges it into all the others, unless one of them has
/// its own tests.
fn attach_own_tests(copies: &mut Vec<LabCopy>, skeleton: &Skeleton) {
    let own_tests = PathBuf::from(OWN_TESTS);
    let (tests_only, tries): (Vec<_>, Vec<_>) = copies
        .iter()
        .enumerate()
        .filter_map(|(i, copy)| Some((i, copy.work.as_ref().ok()?)))
        .partition(|(_, work)| work.handed_in.iter().eq([&own_tests]));
    let lacks_tests =
        |(_, work): &(usize, &Work)| work.files.get(&own_tests) == skeleton.files.get(&own_tests);
    let [(i, tests)] = tests_only[..] else {
        return;
    };
    if tries.is_empty() || !tries.iter().all(lacks_tests) {
        return;
    }

    let bytes = tests.files.get(&own_tests).cloned();
    copies.remove(i);
    for work in copies.iter_mut().filter_map(|copy| copy.work.as_mut().ok()) {
        work.files
            .extend(bytes.clone().map(|bytes| (own_tests.clone(), bytes)));
    }
}

/// Moves unreadable inner archives to `left_out`, so that the work next to them still gets graded.
fn leave_out_inner_archives(found: &mut Found) {
    for copy in found.copies.extract_if(.., |copy| copy.is_inner_archive) {
        found.left_out.extend(copy.work.err().map(|reason| LeftOut {
            name: copy.name,
            position: copy.position,
            kind: Kind::Unread(reason),
        }));
    }
}

/// Sorts copies from oldest to newest. Their order is only partial, so we sort by how many copies
/// come before each.
fn sort(copies: &mut [LabCopy]) {
    let positions: Vec<_> = copies.iter().map(|copy| copy.position.clone()).collect();
    copies.sort_by_cached_key(|copy| {
        let earlier = positions
            .iter()
            .filter(|other| copy.position.is_after(other));
        earlier.count()
    });
}

/// Decides about a student who has no changed copy. It only counts as "nothing handed in" if
/// there's no doubt at all.
fn without_work(
    found: &Found,
    mut unchanged: Vec<LabCopy>,
    skeleton: &Skeleton,
    remarks: &mut Remarks,
) -> Outcome {
    let starter = skeleton.complete(Files::new());
    let mut unplaced: Vec<&String> = found
        .left_out
        .iter()
        .filter(|file| unchanged.is_empty() || file.may_add_to(&starter, skeleton))
        .map(|file| &file.name)
        .collect();
    if unchanged.is_empty() {
        let others = found.others.iter().filter(|name| !unplaced.contains(name));
        unplaced.extend(others.collect::<Vec<_>>());
    }
    if !unplaced.is_empty() {
        remarks.doubts.push(format!(
            "no work on the lab `{}` was found in the submission: {}",
            skeleton.lab,
            listed(&unplaced)
        ));
    }

    if !remarks.doubts.is_empty() {
        return Outcome::Undecided;
    }
    unchanged
        .pop()
        .map_or(Outcome::NoFiles, |copy| Outcome::Unchanged(copy.name))
}

/// Returns true if `copy` is newer than `other`, or has everything that `other` has.
fn supersedes(copy: &LabCopy, other: &LabCopy) -> bool {
    let covers = match (&copy.work, &other.work) {
        (Ok(work), Ok(other)) => work.covers(other),
        _ => std::ptr::eq(copy, other),
    };
    covers || copy.position.is_after(&other.position)
}

fn is_last(copy: &LabCopy, all: &[LabCopy]) -> bool {
    all.iter().all(|other| supersedes(copy, other))
}

fn choose_last(mut copies: Vec<LabCopy>, skeleton: &Skeleton, remarks: &mut Remarks) -> Outcome {
    let Some(i) = copies.iter().rposition(|copy| is_last(copy, &copies)) else {
        let describe = |copy: &LabCopy| match &copy.work {
            Ok(_) => copy.name.clone(),
            Err(reason) => format!("{} ({reason})", copy.name),
        };
        let names = listed(&copies.iter().map(describe).collect::<Vec<_>>());
        remarks.doubts.push(format!(
            "{} copies differ, and it is unclear which is newer: {names}",
            copies.len()
        ));
        return Outcome::Undecided;
    };

    let copy = copies.swap_remove(i);
    choose_all(vec![copy], skeleton, remarks)
}

/// Chooses every readable copy that's on an allowed route, except for duplicates.
fn choose_all(copies: Vec<LabCopy>, skeleton: &Skeleton, remarks: &mut Remarks) -> Outcome {
    if !copies.iter().any(|copy| is_last(copy, &copies)) {
        remarks.notes.push(format!(
            "the best of these copies counts: {}",
            list_names(&copies)
        ));
    }

    let mut readable: Vec<(String, Work)> = Vec::new();
    for copy in copies {
        match copy
            .work
            .and_then(|work| skeleton.check_route(&work).map(|()| work))
        {
            Ok(work) => {
                readable.retain(|(_, old)| !(work.covers(old) && old.covers(&work)));
                readable.push((copy.name, work));
            }
            Err(reason) => remarks.doubts.push(format!("{}: {reason}", copy.name)),
        }
    }
    if readable.is_empty() {
        Outcome::Undecided
    } else {
        Outcome::Grade(readable)
    }
}

/// Returns a note that lists the submitted files, if they aren't a complete copy.
pub fn partial_note(work: &Work) -> Option<String> {
    let names: Vec<String> = work
        .handed_in
        .iter()
        .map(|path| path.display().to_string())
        .collect();
    work.is_partial()
        .then(|| format!("only {} was handed in", listed(&names)))
}
