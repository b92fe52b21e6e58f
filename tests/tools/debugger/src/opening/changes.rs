//! The clauses of a [`Sentence`] that are about the node's fields: what changed (`term 1 → 2`),
//! that nothing did (`it does nothing`), or what the node knew beforehand (`It had term = 3`).

use super::sentence::Sentence;
use crate::change::ChangeExt;
use crate::change::{is_empty_value, without_range};
use crate::format::{Change, Event, Kind};
use crate::words::{
    decrease_note, has_local_time, has_phrase, is_ident_char, outer_variant, parse_pair, terse,
    without_newtype,
};

impl Sentence<'_> {
    /// Picks the one change that the sentence reports.
    pub(super) fn best_change(&self) -> Option<&Change> {
        let changes = self.run.changes(self.step);
        let switches_role = changes.iter().any(Change::switches_role);
        // A gossip message changes the entries for all nodes, but only one of them matters.
        let is_gossip = self.run.is_about_wrong_claim() && self.run.cause(self.step).is_some();
        changes
            .iter()
            .filter(|change| !is_gossip || self.describer.subject.is_changed_by(change))
            .min_by_key(|change| self.drawbacks(change, switches_role))
    }

    /// Returns the reasons not to report `change`, most serious first.
    fn drawbacks(&self, change: &Change, step_switches_role: bool) -> [bool; 11] {
        let is_requested = self.finding.path.iter().any(|path| change.touches(path));
        // A node that takes on a role also fills that role's tables, which is less interesting.
        let fills_table = step_switches_role && change.was.is_none() && change.path.ends_with(']');
        let is_removal = change.now.is_none();
        let shrinks = change.decrease().is_some() || (is_removal && change.keys().next().is_none());
        let suspects = self.run.suspects(self.step);
        let is_learners = suspects
            .iter()
            .any(|function| !function.lines_writing(change).is_empty());
        // Counters move in most steps.
        let is_counter = change.values().all(|value| value.parse::<u64>().is_ok());
        [
            !is_requested || fills_table,
            change.is_ellipsis(),
            !self.run.is_checked_field(change),
            !is_learners && !change.switches_role(),
            change.forgets_node(),
            !change.switches_variant(),
            change.is_about_calls(),
            !shrinks,
            is_removal,
            !self.describer.subject.is_changed_by(change),
            is_counter,
        ]
    }

    /// Describes the best change, as in `term 1 → 2` or `it adds [7] to log`.
    pub(super) fn change_clause(&self) -> Option<String> {
        let change = self.best_change()?;
        let path = self.path(without_range(&change.path));
        let is_entry = change.path.ends_with(']') && !change.path.ends_with("..]");
        let is_restart = self.run.is_restart(self.step);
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

    /// Shortens `value`, preferring to keep the parts that differ from `other`.
    fn difference(&self, path: &str, value: &str, other: &str) -> String {
        let value = match (parse_pair(value), parse_pair(other)) {
            // Two ballots can be compared without their type's name.
            (Some(_), Some(_)) if outer_variant(value) == outer_variant(other) => {
                value.trim_start_matches(is_ident_char)
            }
            _ => without_newtype(path, value),
        };
        let text = terse(value, self.brevity.value_columns, &|item| {
            !has_phrase(other, item)
        });
        self.describer.with_names(&text)
    }

    /// Shortens a list of items, which a change records without brackets.
    fn items(&self, items: &str) -> String {
        self.value(&format!("[{items}]"))
    }

    /// Says what a step didn't do, when it has no change or output to report. This only claims what
    /// the trace proves, since effects may still be pending and fields may not be recorded.
    pub(super) fn idle_clause(&self) -> Option<String> {
        let Self { run, step, .. } = *self;
        let has_input = matches!(run.kind(step), Kind::Recv | Kind::Op | Kind::Timer);
        let is_unchanged = has_input && run.is_unchanged(step);
        if !run.is_complete(step) {
            return is_unchanged.then(|| "it changes no field".into());
        }

        let changes_timers = run.events(step).any(Event::changes_timer);
        let clause = if is_unchanged && changes_timers {
            "it changes only timers"
        } else if is_unchanged {
            "it does nothing"
        } else if run.is_restart(step) && !changes_timers {
            "it sends nothing, and sets no timer"
        } else if has_input || run.is_restart(step) {
            "it sends nothing"
        } else {
            return None;
        };
        Some(clause.into())
    }

    /// Returns a remark like `It had term = 3`, unless the sentence already shows that field.
    pub(super) fn prior_state_remark(&self) -> Option<String> {
        let field = self.prior_field?;
        let is_best_change = self
            .best_change()
            .is_some_and(|change| change.path == field.path);
        if is_best_change && !self.describes_output() {
            return None;
        }

        // With no preferred items, `terse` keeps the end of a list, which is the part that matters.
        let value = without_newtype(&field.path, &field.value);
        let short = self
            .describer
            .with_names(&terse(value, self.brevity.value_columns, &|_| false));
        Some(format!("It had {} = {short}", self.path(&field.path)))
    }

    /// Returns true if the sentence may show a timestamp from the node's own clock.
    pub(super) fn mentions_local_time(&self) -> bool {
        self.best_change().is_some_and(Change::is_about_time)
            || self
                .prior_field
                .is_some_and(|field| has_local_time(&field.value))
    }

    /// Formats a field's path compactly, with node names instead of addresses.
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
