//! What a sentence says about its node's fields.

use super::sentence::Sentence;
use crate::change::{is_empty_value, without_range};
use crate::format::{Change, Kind};
use crate::words::{
    decrease_note, has_local_time, has_phrase, is_ident_char, outer_variant, parse_pair, terse,
    without_newtype,
};

impl Sentence<'_> {
    pub(super) fn best_change(&self) -> Option<&Change> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_about = |it: &Change| self.describer.subject.is_changed_by(it);
        // Gossip changes the entries of all nodes.
        let is_gossip = run.is_about_news() && run.cause(step).is_some();
        let changes = run
            .changes(step)
            .iter()
            .filter(|it| !is_gossip || is_about(it));
        // A node that takes on a role also fills the tables of that role, which says less.
        let is_role = |it: &Change| it.switches_variant() && !it.path.contains('[');
        let changes_role = run.changes(step).iter().any(is_role);
        changes.min_by_key(|it| {
            (
                !self.finding.path.iter().any(|path| it.touches(path))
                    || (changes_role && it.was.is_none() && it.path.ends_with(']')),
                it.path == "…",
                it.forgets_node(),
                !it.switches_variant(),
                it.is_about_calls(),
                it.decrease().is_none() && (it.now.is_some() || it.keys().next().is_some()),
                it.now.is_none(),
                !is_about(it),
                // Counters move in most steps.
                it.values().all(|it| it.parse::<u64>().is_ok()),
            )
        })
    }

    pub(super) fn change(&self) -> Option<String> {
        let change = self.best_change()?;
        let path = self.path(without_range(&change.path));
        let is_entry = change.path.ends_with(']') && !change.path.ends_with("..]");
        let is_restart = self.describer.run.is_restart(self.finding.step);
        let verb = if is_restart { "has lost" } else { "removes" };
        Some(match (change.was.as_deref(), change.now.as_deref()) {
            (Some(was), Some(now)) if is_restart && is_empty_value(now) => {
                format!("it has lost {path} = {}", self.value(was))
            }
            (Some(was), Some(now)) => {
                let old = self.difference(&path, was, now);
                let new = self.difference(&path, now, was);
                if old == new {
                    format!("it changes {path}")
                } else {
                    format!("{path} {old} → {new}{}", decrease_note(change))
                }
            }
            (Some(was), None) if is_entry => format!("it {verb} {path} = {}", self.value(was)),
            (Some(was), None) => format!("it {verb} {} from {path}", self.items(was)),
            (None, now) if is_entry => format!("it sets {path} = {}", self.value(now?)),
            (None, now) => format!("it adds {} to {path}", self.items(now?)),
        })
    }

    /// The parts that the `other` value lacks stay longest. Two ballots need no name.
    fn difference(&self, path: &str, value: &str, other: &str) -> String {
        let value = match (parse_pair(value), parse_pair(other)) {
            (Some(_), Some(_)) if outer_variant(value) == outer_variant(other) => {
                value.trim_start_matches(is_ident_char)
            }
            _ => without_newtype(path, value),
        };
        let text = terse(value, self.brevity.value, &|item| !has_phrase(other, item));
        self.describer.with_names(&text)
    }

    /// Several items of a collection have no brackets around them.
    fn items(&self, items: &str) -> String {
        self.value(&format!("[{items}]"))
    }

    /// For a step without a change, a message or an answer. It may still have changed timers, or have effects that wait.
    pub(super) fn idleness(&self) -> Option<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_input = matches!(run.head(step).kind(), Kind::Recv | Kind::Op | Kind::Timer);
        let is_unchanged = is_input && run.has_fields(step) && !run.changes_state(step);
        let has_timers = run.has(step, Kind::Set) || run.has(step, Kind::Unset);
        let text = match (is_unchanged, run.is_complete(step)) {
            (true, true) if has_timers => "it changes only timers",
            (true, true) => "it does nothing",
            (true, false) => "it changes no field",
            (false, true) if run.is_restart(step) && !has_timers => {
                "it sends nothing, and sets no timer"
            }
            (false, true) if is_input || run.is_restart(step) => "it sends nothing",
            (false, _) => return None,
        };
        Some(text.into())
    }

    /// The field that the node could have decided by, unless the deed shows it.
    pub(super) fn prior_state(&self) -> Option<String> {
        let field = self.field?;
        if !self.describes_output() && self.best_change().is_some_and(|it| it.path == field.path) {
            return None;
        }
        let value = without_newtype(&field.path, &field.value);
        // Of a list, the end matters.
        let value = self
            .describer
            .with_names(&terse(value, self.brevity.value, &|_| false));
        Some(format!("It had {} = {value}", self.path(&field.path)))
    }

    pub(super) fn names_local_time(&self) -> bool {
        self.best_change().is_some_and(Change::is_about_time)
            || self.field.is_some_and(|it| has_local_time(&it.value))
    }

    fn path(&self, path: &str) -> String {
        match path {
            "" => "its state".into(),
            _ => self
                .describer
                .with_names(path)
                .replace(" { ", "{")
                .replace(" }", "}"),
        }
    }
}
