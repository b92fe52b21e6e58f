//! For progress: the nodes are busy, and keep undoing their work for the operations that wait.

use super::Rank::Lead;
use super::{Case, Finding};
use crate::format::{Change, Kind};
use crate::subject::Subject;
use std::collections::BTreeMap;

/// A field must lose its value at least this number of times.
const MANY: usize = 10;

/// The last round: the messages that set a field and undo that, and the undoing itself.
pub(super) fn livelock(case: &Case<'_>) -> Option<Vec<Finding>> {
    let run = case.run;
    let operations = case.focus.operations(run);
    let open = operations.iter().find(|it| it.is_open(run));
    let operation = open.filter(|_| case.is_waiting)?;
    // Other operations may still have finished in the first half of the wait.
    let since = operation.first.asked_in.midpoint(run.length());
    let undoings = most_undone(case, since)?;
    let &(step, change) = undoings
        .iter()
        .max_by_key(|(step, change)| (case.has_id(change), *step))?;
    let note = format!("The field is undone at least {} times", undoings.len());
    let mut findings = vec![Lead.at(step).about(change).with_note(note)];
    let round = [step].into_iter().chain(case.setter(step, change));
    findings.extend(round.map(|it| Lead.at(run.cause(it).unwrap_or(it))));
    Some(findings)
}

/// The changes of the field from which messages most often take the id of an operation. Useful work does that once for each call, so
/// there must be more of them than calls.
fn most_undone<'r>(case: &Case<'r>, since: usize) -> Option<Vec<(usize, &'r Change)>> {
    let run = case.run;
    let recent = |kind| (since..run.length()).filter(move |it| case.is(*it, kind));
    let mut asked = Subject::default();
    for step in recent(Kind::Op).chain([case.end]) {
        asked.add_value(run.head(step).full_text());
    }
    let mut by_field: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for step in recent(Kind::Recv) {
        // An entry counts as a whole, and `Run::changes` would take long to split it.
        for change in run.head(step).changes() {
            let field = (run.node(step), &change.path);
            by_field.entry(field).or_default().push((step, change));
        }
    }
    let least = MANY.max(recent(Kind::Op).count() + 1);
    let undoes = |(_, change): &(usize, &Change)| {
        let had_id = change.was.iter().any(|it| asked.has_id_in_text(it));
        had_id && !change.is_about_calls() && !change.is_about_time()
    };
    by_field
        .into_values()
        .filter(|changes| changes.len() >= least)
        .map(|changes| Vec::from_iter(changes.into_iter().filter(undoes)))
        .filter(|undoings| undoings.len() >= least)
        .max_by_key(Vec::len)
}
