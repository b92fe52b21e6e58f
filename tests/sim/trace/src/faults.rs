//! Helpers for rerunning a failure with different faults.
//!
//! A random run is identified by its seed and by the keys of the faults that it keeps, which
//! `--keep` takes as a comma-separated list. To switch off a fault, we rerun without its keys.

use crate::format::Trace;
use std::collections::BTreeSet;

impl Trace {
    /// Returns true if `keep`, an argument of `--keep`, selects exactly this run's faults.
    pub fn has_keys(&self, keep: &str) -> bool {
        let wanted: BTreeSet<&str> = keep.split(',').filter(|key| *key != "none").collect();
        let matches = |keys: &[String]| wanted == keys.iter().map(String::as_str).collect();
        // A run that replayed whole phases of a search has two equivalent sets of keys.
        self.facts.phase_keys.as_deref().is_some_and(matches) || matches(&self.kept)
    }

    /// Returns the keys to keep in order to rerun without fault `number`, counting from 1. The
    /// error is a message for the learner.
    pub fn kept_without(&self, number: usize) -> Result<Vec<String>, String> {
        if self.seed.is_none() {
            return Err("the test scripted this run, so you can't switch off its faults".into());
        }
        if self.faults.is_empty() {
            return Err("this run has no faults".into());
        }
        let count = self.faults.len();
        if !(1..=count).contains(&number) {
            return Err(format!("this run only has faults 1 to {count}"));
        }

        // A series of lost messages is listed as one fault, but has several keys.
        let removed: Vec<&str> = self.faults[number - 1].key.split(',').collect();
        let mut kept = self.kept.clone();
        kept.retain(|key| !removed.contains(&key.as_str()));
        Ok(kept)
    }
}
