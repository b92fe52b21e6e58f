//! The rule for a violation that has no operations, but names a key in plain words.
//!
//! For example, a test fails with "the copy of price is missing" in a run that changes both
//! `copies[price]` and `copies[row]`. This rule reports the last changes to `copies[price]`, and
//! demotes what the other rules found about `row`. They can't tell the two apart, because they only
//! recognize values such as numbers and quoted strings.

use super::Rank::{Context, Lead, Support};
use super::{Case, Finding};
use crate::change::ChangeExt;
use crate::format::Change;
use crate::words::{has_phrase, is_address, is_ident_char};
use std::collections::BTreeSet;

/// Adds the last changes to the named key at the front of `findings`, and demotes findings that are
/// only about other keys.
pub(super) fn prioritize(case: &Case<'_>, findings: &mut Vec<Finding>) {
    let run = case.run;
    let Some(violation) = run.violation().filter(|_| case.responses.is_empty()) else {
        return;
    };
    let (named_keys, other_keys): (Vec<_>, Vec<_>) = word_keys(case)
        .into_iter()
        .partition(|key| has_phrase(&violation.message, key));
    if named_keys.is_empty() || other_keys.is_empty() {
        return;
    }

    let mentions = |step: usize, keys| case.focus.contents[step].has_key(keys);
    // A reply might not repeat its request's key, so also check the step that sent it.
    let is_about = |step, keys| {
        mentions(step, keys) || run.cause(step).is_some_and(|sent| mentions(sent, keys))
    };
    for finding in findings.iter_mut() {
        if is_about(finding.step, &other_keys) && !is_about(finding.step, &named_keys) {
            finding.rank = Context;
        }
    }

    let last_mention = case
        .backwards()
        .find(|&step| mentions(step, &named_keys) && run.changes_state(step))
        .map(|step| Lead.at(step));
    let has_named_key = |change: &&Change| change.keys().any(|key| named_keys.contains(&key));
    let last_changes = case
        .backwards()
        .filter_map(|step| Some((step, run.changes(step).iter().find(has_named_key)?)))
        .zip([Lead, Support])
        .map(|((step, change), rank)| rank.at(step).about(change));
    findings.splice(..0, last_mention.into_iter().chain(last_changes));
}

/// Returns the keys of all changed map entries that are words, such as `price`.
fn word_keys<'r>(case: &Case<'r>) -> BTreeSet<&'r str> {
    // A single letter could match the article "a" in the violation's message.
    let is_word = |key: &str| {
        key.len() > 1 && key.starts_with(char::is_lowercase) && key.chars().all(is_ident_char)
    };
    case.backwards()
        .flat_map(|step| case.run.changes(step))
        .flat_map(Change::keys)
        .filter(|key| is_word(key) && !is_address(key))
        .collect()
}
