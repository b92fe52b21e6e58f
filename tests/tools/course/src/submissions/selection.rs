//! Decides which of a student's copies counts. Where the names do not decide it, the row needs a look.

use super::copies::{self, Found, LabCopy};
use super::left_out::{Kind, LeftOut};
use super::skeleton::{OWN_TESTS, Skeleton, Work};
use super::{Student, listed};
use lab_core::source::learner_sources::Files;
use std::path::PathBuf;

/// Which of several tries counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tries {
    Last,
    Best,
}

pub struct Selection {
    pub outcome: Outcome,
    /// The names of all copies, the later ones last.
    pub copies: Vec<String>,
    pub notes: Vec<String>,
    /// Why the row needs a look, whatever its points are.
    pub doubt: Option<String>,
}

pub enum Outcome {
    /// These copies are graded, and the best one counts.
    Grade(Vec<(String, Work)>),
    /// The named copy is the skeleton.
    Unchanged(String),
    NoFiles,
    /// There is nothing to grade until the instructor has looked. [`Selection::doubt`] says why.
    Undecided,
}

pub fn select(student: &Student, skeleton: &Skeleton, tries: Tries) -> Selection {
    let mut found = copies::find(&student.uploads, skeleton);
    let mut notes = Vec::new();
    attach_own_tests(&mut found.copies, skeleton);
    let is_unchanged = |copy: &LabCopy| {
        copy.work
            .as_ref()
            .is_ok_and(|it| skeleton.is_unchanged(it) && it.doubts.is_empty())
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
    let all = std::mem::take(&mut found.copies).into_iter();
    let (unchanged, changed): (Vec<LabCopy>, Vec<LabCopy>) = all.partition(is_unchanged);
    let mut doubts = Vec::from_iter(student.doubt.clone());
    let outcome = if changed.is_empty() {
        let (outcome, doubt) = without_work(&found, unchanged, skeleton);
        doubts.extend(doubt);
        outcome
    } else {
        let ignored: Vec<&str> = unchanged.iter().map(|copy| copy.name.as_str()).collect();
        if !ignored.is_empty() {
            notes.push(format!(
                "unchanged from the handout, so not counted: {}",
                listed(&ignored)
            ));
        }
        if !found.unrelated.is_empty() {
            notes.push(format!(
                "not the lab, so not graded: {}",
                listed(&found.unrelated)
            ));
        }
        let written = changed_files(&changed, skeleton);
        let (outcome, doubt) = match tries {
            Tries::Last => {
                found
                    .left_out
                    .retain(|file| !changed.iter().any(|copy| file.is_replaced_by(copy)));
                choose_last(changed, &mut notes)
            }
            Tries::Best => choose_all(changed, &mut notes),
        };
        doubts.extend(doubt);
        if let Outcome::Grade(copies) = &outcome {
            doubts.extend(doubts_about(copies, &found.left_out, &written, skeleton));
        }
        outcome
    };
    let latest = student.uploads.iter().max_by_key(|upload| upload.sequence);
    if latest.is_some_and(|upload| upload.is_late) {
        notes.insert(0, "late".to_string());
    }
    let is_empty = matches!(outcome, Outcome::NoFiles | Outcome::Unchanged(_));
    Selection {
        outcome: match is_empty && !doubts.is_empty() {
            true => Outcome::Undecided,
            false => outcome,
        },
        copies: names,
        notes,
        doubt: (!doubts.is_empty()).then(|| doubts.join("; ")),
    }
}

/// The files of the lab that the student has changed in any copy.
fn changed_files<'s>(copies: &[LabCopy], skeleton: &'s Skeleton) -> Vec<&'s PathBuf> {
    let works = || copies.iter().filter_map(|copy| copy.work.as_ref().ok());
    let is_written = |path: &&PathBuf| {
        works().any(|work| work.handed_in.contains(*path) && skeleton.is_changed(work, path))
    };
    skeleton.files.keys().filter(is_written).collect()
}

/// Why the graded copies may not be all of the student's work.
fn doubts_about(
    copies: &[(String, Work)],
    left_out: &[LeftOut],
    written: &[&PathBuf],
    skeleton: &Skeleton,
) -> Vec<String> {
    let works = || copies.iter().map(|(_, work)| work);
    let mut doubts: Vec<String> = works().flat_map(|work| work.doubts.clone()).collect();
    let missed = left_out
        .iter()
        .filter(|file| works().all(|work| file.may_add_to(work, skeleton)));
    let missed: Vec<String> = missed.map(LeftOut::describe).collect();
    if !missed.is_empty() {
        doubts.push(format!("left out: {}", listed(&missed)));
    }
    // A later upload of single files may be meant as an addition to the earlier one.
    let lacking = |work: &Work| -> Vec<String> {
        let lacks =
            |path: &&&PathBuf| !work.handed_in.contains(**path) && !skeleton.is_changed(work, path);
        written
            .iter()
            .filter(lacks)
            .map(|path| path.display().to_string())
            .collect()
    };
    let least = works().map(lacking).min_by_key(Vec::len);
    if let Some(files) = least.filter(|files| !files.is_empty()) {
        doubts.push(format!(
            "left out, because only another copy has it: {}",
            listed(&files)
        ));
    }
    doubts
}

/// An outcome, and the doubt about it.
type Decided = (Outcome, Option<String>);

/// A `mine.rs` that was handed in alone belongs to each try, if no try has own tests.
fn attach_own_tests(copies: &mut Vec<LabCopy>, skeleton: &Skeleton) {
    let own = PathBuf::from(OWN_TESTS);
    let works = copies.iter().enumerate();
    let works = works.filter_map(|(i, copy)| Some((i, copy.work.as_ref().ok()?)));
    let (tests, tries): (Vec<_>, Vec<_>) =
        works.partition(|(_, work)| work.handed_in.iter().eq([&own]));
    let has_none = |(_, work): &(usize, &Work)| work.files.get(&own) == skeleton.files.get(&own);
    let [(i, tests)] = tests[..] else {
        return;
    };
    if tries.is_empty() || !tries.iter().all(has_none) {
        return;
    }
    let bytes = tests.files.get(&own).cloned();
    copies.remove(i);
    for work in copies.iter_mut().filter_map(|copy| copy.work.as_mut().ok()) {
        work.files
            .extend(bytes.clone().map(|bytes| (own.clone(), bytes)));
    }
}

/// Moves unreadable inner archives to `left_out`, so that the work beside them is still graded.
fn leave_out_inner_archives(found: &mut Found) {
    for copy in found.copies.extract_if(.., |copy| copy.is_inner_archive) {
        found.left_out.extend(copy.work.err().map(|reason| LeftOut {
            name: copy.name,
            position: copy.position,
            kind: Kind::Unread(reason),
        }));
    }
}

/// Sorts by the number of copies that come before each. The order is partial, so it cannot be the sort key itself.
fn sort(copies: &mut [LabCopy]) {
    let positions: Vec<_> = copies.iter().map(|copy| copy.position.clone()).collect();
    copies.sort_by_cached_key(|copy| {
        let earlier = positions
            .iter()
            .filter(|other| copy.position.is_after(other));
        earlier.count()
    });
}

fn without_work(found: &Found, mut unchanged: Vec<LabCopy>, skeleton: &Skeleton) -> Decided {
    let given = skeleton.complete(Files::new());
    let left_out = found.left_out.iter();
    let left_out =
        left_out.filter(|file| unchanged.is_empty() || file.may_add_to(&given, skeleton));
    let mut unplaced: Vec<&String> = left_out.map(|file| &file.name).collect();
    if unchanged.is_empty() {
        let others = found.others.iter().filter(|name| !unplaced.contains(name));
        unplaced.extend(others.collect::<Vec<_>>());
    }
    if !unplaced.is_empty() {
        let (lab, names) = (&skeleton.lab, listed(&unplaced));
        let reason = format!("no work on the lab `{lab}` was found in the submission: {names}");
        return (Outcome::Undecided, Some(reason));
    }
    let last = unchanged.pop();
    let outcome = last.map_or(Outcome::NoFiles, |copy| Outcome::Unchanged(copy.name));
    (outcome, None)
}

/// Whether `other` needs no grading beside `copy`.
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

fn choose_last(mut copies: Vec<LabCopy>, notes: &mut Vec<String>) -> Decided {
    let Some(i) = copies.iter().rposition(|copy| is_last(copy, &copies)) else {
        let describe = |copy: &LabCopy| match &copy.work {
            Ok(_) => copy.name.clone(),
            Err(reason) => format!("{} ({reason})", copy.name),
        };
        let names = listed(&copies.iter().map(describe).collect::<Vec<_>>());
        let reason = format!(
            "{} copies differ, and it is unclear which is newer: {names}",
            copies.len()
        );
        return (Outcome::Undecided, Some(reason));
    };
    let copy = copies.swap_remove(i);
    choose_all(vec![copy], notes)
}

fn choose_all(copies: Vec<LabCopy>, notes: &mut Vec<String>) -> Decided {
    if !copies.iter().any(|copy| is_last(copy, &copies)) {
        let names: Vec<&str> = copies.iter().map(|copy| copy.name.as_str()).collect();
        notes.push(format!(
            "the best of these copies counts: {}",
            listed(&names)
        ));
    }
    let (mut readable, mut doubts) = (Vec::<(String, Work)>::new(), Vec::new());
    for copy in copies {
        match copy.work {
            Ok(work) => {
                readable.retain(|(_, old)| !(work.covers(old) && old.covers(&work)));
                readable.push((copy.name, work));
            }
            Err(reason) => doubts.push(format!("{}: {reason}", copy.name)),
        }
    }
    let outcome = match readable.is_empty() {
        true => Outcome::Undecided,
        false => Outcome::Grade(readable),
    };
    (outcome, (!doubts.is_empty()).then(|| doubts.join("; ")))
}

/// The remark on a copy that is graded.
pub fn partial_note(work: &Work) -> Option<String> {
    let names = work.handed_in.iter().map(|path| path.display().to_string());
    let names = listed(&names.collect::<Vec<_>>());
    work.is_partial()
        .then(|| format!("only {names} was handed in"))
}
