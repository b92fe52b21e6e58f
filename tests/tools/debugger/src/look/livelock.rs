//! The rule for a livelock: an operation never finishes because the nodes keep undoing its work.
//!
//! For example, a client waits for `Pay(4000)`. S1 keeps setting a lock on S3 to `Some(4000)`, and
//! S2 keeps clearing it. This rule reports one round of that: S1 sends `Lock`, S2 sends `Unlock`,
//! and S3 clears the lock.

use super::Rank::Lead;
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::format::{Change, Kind};
use crate::subject::Subject;
use std::collections::BTreeMap;

/// How many times a field has to be undone before we call it a livelock.
const MIN_UNDOS: usize = 10;

/// A change, and the step that made it.
type StepChange<'r> = (usize, &'r Change);

/// Reports the last round of a livelock, or returns `None` if the run doesn't look like one.
pub(super) fn livelock(case: &Case<'_>) -> Option<Vec<Finding>> {
    let run = case.run;
    let operation = case.waiting_operation()?;

    // Skip the first half of the wait, when other operations may still have been finishing.
    let since = operation.first.asked_in.midpoint(run.length());
    let undos = most_undone_field(case, since)?;
    let &(undo, change) = undos
        .iter()
        .max_by_key(|&&(step, change)| (case.has_id(change), step))?;

    let note = format!("The field is undone at least {} times", undos.len());
    let at_sender = |step| Lead.at(run.cause(step).unwrap_or(step));
    let mut findings = vec![Lead.at(undo).about(change).with_note(note), at_sender(undo)];
    findings.extend(case.setter(undo, change).map(at_sender));
    Some(findings)
}

/// Finds the field that was undone most often from step `since` on, and returns those changes with
/// their steps. A field is *undone* when a message replaces a value that had a request's ID.
fn most_undone_field<'r>(case: &Case<'r>, since: usize) -> Option<Vec<StepChange<'r>>> {
    let run = case.run;
    let recent = |kind| (since..run.length()).filter(move |&step| run.kind(step) == kind);

    let mut requests = Subject::default();
    for step in recent(Kind::Op).chain([case.end]) {
        requests.add_value(run.head(step).full_text());
    }
    let is_undo = |&(_, change): &StepChange<'_>| {
        let had_id = change.was.iter().any(|old| requests.has_id_in_text(old));
        had_id && !change.is_bookkeeping()
    };

    let mut by_field: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for step in recent(Kind::Recv) {
        // `Run::changes` would split each entry into its fields, which is slow and not needed here.
        for change in run.head(step).changes() {
            let field = (run.node(step), &change.path);
            by_field.entry(field).or_default().push((step, change));
        }
    }

    // Useful work also clears such a field, but only once per call.
    let min_undos = MIN_UNDOS.max(recent(Kind::Op).count() + 1);
    by_field
        .into_values()
        .filter(|changes| changes.len() >= min_undos)
        .map(|changes| changes.into_iter().filter(is_undo).collect::<Vec<_>>())
        .filter(|undos| undos.len() >= min_undos)
        .max_by_key(Vec::len)
}
