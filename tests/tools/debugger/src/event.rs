//! What the debugger asks of an [`Event`]. Its fields have the short names of stored files, and several have a meaning for each kind.

use crate::format::{Change, Class, Detail, Event, Kind, Splice};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

impl Event {
    pub(crate) fn kind(&self) -> Kind {
        self.k
    }

    /// True time in microseconds.
    pub(crate) fn time(&self) -> u64 {
        self.t
    }

    /// For the first event of a handler, returns the time on the node's clock, in microseconds.
    pub(crate) fn local_time(&self) -> Option<u64> {
        self.details().time
    }

    /// For the first event of a step, returns true if it ran a handler and the trace is detailed.
    pub(crate) fn calls_handler(&self) -> bool {
        self.local_time().is_some()
    }

    /// For a [`Kind::Set`], returns the timer's duration in microseconds.
    pub(crate) fn timer_duration(&self) -> Option<u64> {
        self.details().time
    }

    pub(crate) fn node(&self) -> u32 {
        self.n
    }

    /// Its text for people: a message, a timer, a file or a note.
    pub(crate) fn label(&self) -> &str {
        &self.m
    }

    /// The whole message, operation, answer or timer, of which the label may be a summary.
    pub(crate) fn full_text(&self) -> &str {
        non_empty(&self.details().whole).unwrap_or(self.label())
    }

    /// Returns the `file:line` that requested this effect, or an empty string if it's unknown.
    pub(crate) fn location(&self) -> &str {
        &self.details().at
    }

    /// Returns true if this event sends a message or responds to a client.
    pub(crate) fn is_output(&self) -> bool {
        matches!(self.kind(), Kind::Send | Kind::Ret)
    }

    /// For a [`Kind::Op`], returns true if the client has tried the same operation before.
    pub(crate) fn is_retry(&self) -> bool {
        self.of.is_some()
    }

    pub(crate) fn is_refusal(&self) -> bool {
        self.c == Some(Class::Refusal)
    }

    /// The fields of the node's `View` that have changed.
    pub(crate) fn view_changes(&self) -> &BTreeMap<String, Value> {
        &self.s
    }

    /// They are empty in a plain trace.
    pub(crate) fn details(&self) -> &Detail {
        static EMPTY: LazyLock<Detail> = LazyLock::new(Detail::default);
        self.d.as_deref().unwrap_or(&EMPTY)
    }

    /// The changes of the node's fields. Of a write: those of the saved value.
    pub(crate) fn changes(&self) -> &[Change] {
        &self.details().changes
    }

    /// Of a node's first start: the text of all its fields.
    pub(crate) fn initial_fields(&self) -> Option<&str> {
        let Splice(_, _, text) = self.details().splices.first()?;
        Some(text)
    }

    /// What is unusual about it.
    pub(crate) fn remark(&self) -> Option<&str> {
        non_empty(&self.details().remark)
    }

    /// The client that asks an operation.
    pub(crate) fn client(&self) -> Option<&str> {
        match self.kind() {
            Kind::Op => non_empty(&self.details().name),
            _ => None,
        }
    }

    /// The file that is written, synced, damaged or found.
    pub(crate) fn file(&self) -> Option<&str> {
        match self.kind() {
            Kind::Sync => Some(self.label()),
            Kind::Write | Kind::Loss | Kind::Found => non_empty(&self.details().name),
            _ => None,
        }
    }

    /// The call for which a client stops waiting.
    pub(crate) fn abandoned_call(&self) -> Option<u64> {
        match self.kind() {
            Kind::Note => self.of,
            _ => None,
        }
    }

    /// Whether a crash has met writes that were not synced. Any other loss is an effect that the crash has prevented.
    pub(crate) fn is_unsynced_loss(&self) -> bool {
        self.kind() == Kind::Loss && self.file().is_some()
    }

    /// Returns true if this event stands for an effect that a crash kept from happening.
    pub(crate) fn is_prevented_effect(&self) -> bool {
        self.kind() == Kind::Loss && self.file().is_none()
    }

    pub(crate) fn changes_timer(&self) -> bool {
        matches!(self.kind(), Kind::Set | Kind::Unset)
    }

    pub(crate) fn changes_link(&self) -> bool {
        matches!(self.kind(), Kind::Part | Kind::Heal)
    }

    /// Whether it is what a handler was called with, or a fault of a machine.
    pub(crate) fn begins_step(&self) -> bool {
        match self.kind() {
            Kind::Recv | Kind::Timer | Kind::Op | Kind::Up => true,
            Kind::Crash | Kind::Pause | Kind::Resume | Kind::Clock => true,
            _ => self.details().begins,
        }
    }
}

fn non_empty(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}
