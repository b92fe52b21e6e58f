//! For a verdict without operations that names a key by a word, as in "the copy of price is missing".

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::format::Change;
use crate::words::{has_phrase, is_address, is_ident_char};
use std::collections::BTreeSet;

/// Puts the last changes of the verdict's key first, and the findings about other keys last.
pub(super) fn follow(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    let Some(violation) = run.violation().filter(|_| case.responses.is_empty()) else {
        return;
    };
    let (own, others): (Vec<_>, Vec<_>) = word_keys(case)
        .into_iter()
        .partition(|key| has_phrase(&violation.message, key));
    if own.is_empty() || others.is_empty() {
        return;
    }
    let names = |step: usize, keys: &[&str]| case.focus.contents[step].has_key(keys);
    for finding in findings.iter_mut() {
        // A reply may not repeat the key of its request.
        let steps = || run.cause(finding.step).into_iter().chain([finding.step]);
        if steps().any(|it| names(it, &others)) && !steps().any(|it| names(it, &own)) {
            finding.rank = Context;
        }
    }
    let is_entry = |change: &&Change| change.keys().any(|key| own.contains(&key));
    let entries = case
        .backwards()
        .filter_map(|step| Some((step, run.changes(step).iter().find(is_entry)?)));
    let changes = entries
        .zip([Lead, Support])
        .map(|((step, change), rank)| rank.at(step).about(change));
    let last = case
        .backwards()
        .find(|step| names(*step, &own) && run.changes_state(*step));
    findings.splice(
        ..0,
        last.map(|step| Lead.at(step)).into_iter().chain(changes),
    );
}

/// The words under which the nodes keep entries. A single letter could be an article in the verdict.
fn word_keys<'r>(case: &Case<'r>) -> BTreeSet<&'r str> {
    let is_word = |key: &&str| {
        key.len() > 1 && key.starts_with(char::is_lowercase) && key.chars().all(is_ident_char)
    };
    let changes = case.backwards().flat_map(|step| case.run.changes(step));
    changes
        .flat_map(Change::keys)
        .filter(is_word)
        .filter(|key| !is_address(key))
        .collect()
}
