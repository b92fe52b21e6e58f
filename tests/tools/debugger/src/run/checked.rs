//! Guesses which of a node's fields the broken invariant reads.
//!
//! An invariant only sees the node's `View`. We assume that it reads a field of the `View` if the
//! violation has every word of that field's name. For example, `MatchIndex` has the words of
//! `match_index`. The learner names their own fields, so any field that starts like that one, such
//! as `peers[n2].matched`, counts as the same.

use super::Run;
use crate::change::ChangeExt;
use crate::format::Change;
use std::collections::BTreeSet;

/// How many letters `vote` and `voted`, or `match` and `matched`, have to share.
const STEM_LETTERS: usize = 4;

impl Run {
    /// Returns true if `change` is to a field that the broken invariant probably reads.
    pub(crate) fn is_checked_field(&self, change: &Change) -> bool {
        let stems = self.checked_stems.get_or_init(|| self.find_checked_stems());
        let field = change.field();
        let name = field.rsplit('.').next().unwrap_or_default();
        stems.contains(&stem(name))
    }

    fn find_checked_stems(&self) -> BTreeSet<String> {
        let Some(violation) = self.violation() else {
            return BTreeSet::new();
        };
        // Any further lines list the run's operations and faults.
        let sentence = violation.message.lines().next().unwrap_or_default();
        let mentioned = lowercase_words(&format!("{} {sentence}", violation.invariant));

        let events = self.trace().events.iter();
        events
            .flat_map(|event| event.view_changes().keys())
            .filter(|name| name.split('_').all(|word| mentioned.contains(word)))
            .map(|name| stem(name))
            .collect()
    }
}

fn stem(name: &str) -> String {
    let first_word = name.chars().take_while(|&letter| letter != '_');
    first_word.take(STEM_LETTERS).collect()
}

/// Splits `text` into words, and also before each capital letter.
fn lowercase_words(text: &str) -> BTreeSet<String> {
    let mut spaced = String::new();
    for letter in text.chars() {
        if letter.is_uppercase() {
            spaced.push(' ');
        }
        spaced.extend(letter.to_lowercase());
    }
    let words = spaced.split(|letter: char| !letter.is_alphabetic());
    words.map(String::from).collect()
}
