//! Readable accessors for an [`Event`].
//!
//! An event's fields have the short names that are stored in trace files, and several of them mean
//! different things for different kinds of event. These methods give each meaning a name.
//!
//! A *plain* trace has little more than each event's kind, time and label. A *detailed* one, which
//! a replay records, adds the [`Event::details`]. The debugger has to cope with both.

use crate::format::{Change, Class, Detail, Event, Kind, Splice};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::LazyLock;

impl Event {
    /// Returns what kind of event this is.
    pub fn kind(&self) -> Kind {
        self.k
    }

    /// Returns the true time in microseconds, which can differ from the node's own clock.
    pub fn time(&self) -> u64 {
        self.t
    }

    /// For the first event of a handler, returns the time on the node's clock, in microseconds.
    /// Only a detailed trace has it.
    pub fn local_time(&self) -> Option<u64> {
        self.details().time
    }

    /// For the first event of a step, returns true if the trace shows that a handler ran. In a
    /// plain trace, this is false even for real handlers, so use [`Event::kind`] to classify a
    /// step.
    pub fn calls_handler(&self) -> bool {
        self.local_time().is_some()
    }

    /// For a [`Kind::Set`], returns the timer's duration in microseconds.
    pub fn timer_duration(&self) -> Option<u64> {
        self.details().time
    }

    /// Returns the ID of the node on which it happened.
    pub fn node(&self) -> u32 {
        self.n
    }

    /// Returns the text to display, such as a message, a timer, a file name or a note. For a
    /// delivery, use the label of its send.
    pub fn label(&self) -> &str {
        &self.m
    }

    /// Returns the `Debug` text of the message, request, response or timer if the trace has it, and
    /// otherwise the label. A plain trace only has the label, which may be a summary, so different
    /// values can have the same text there.
    pub fn full_text(&self) -> &str {
        non_empty(&self.details().whole).unwrap_or(self.label())
    }

    /// Returns the `file:line` that requested this effect, or an empty string if it's unknown.
    pub fn location(&self) -> &str {
        &self.details().at
    }

    /// Returns true if this event sends a message or responds to a client.
    pub fn is_output(&self) -> bool {
        matches!(self.kind(), Kind::Send | Kind::Ret)
    }

    /// For a [`Kind::Op`], returns true if the client has tried the same operation before.
    pub fn is_retry(&self) -> bool {
        self.of.is_some()
    }

    /// Returns true for a message or a response that rejects a request.
    pub fn is_refusal(&self) -> bool {
        self.c == Some(Class::Refusal)
    }

    /// Returns the new values of the fields that changed in the node's `View`.
    pub fn view_changes(&self) -> &BTreeMap<String, Value> {
        &self.s
    }

    /// Returns what a detailed trace adds. In a plain trace, all the details are empty.
    pub fn details(&self) -> &Detail {
        static EMPTY: LazyLock<Detail> = LazyLock::new(Detail::default);
        self.d.as_deref().unwrap_or(&EMPTY)
    }

    /// Returns the changes to the node's fields or, for a write, to the saved value.
    pub fn changes(&self) -> &[Change] {
        &self.details().changes
    }

    /// For a node's first start, returns the node's complete `Debug` text.
    pub fn initial_fields(&self) -> Option<&str> {
        let Splice(_, _, text) = self.details().splices.first()?;
        Some(text)
    }

    /// Returns what's unusual about this event, such as `late` or `the client has left`.
    pub fn remark(&self) -> Option<&str> {
        non_empty(&self.details().remark)
    }

    /// Returns the client's name, if this is a request.
    pub fn client(&self) -> Option<&str> {
        match self.kind() {
            Kind::Op => non_empty(&self.details().name),
            _ => None,
        }
    }

    /// Returns the file that this event writes, syncs, damages or finds after a restart. In a plain
    /// trace, only a sync has one.
    pub fn file(&self) -> Option<&str> {
        match self.kind() {
            Kind::Sync => Some(self.label()),
            Kind::Write | Kind::Loss | Kind::Found => non_empty(&self.details().name),
            _ => None,
        }
    }

    /// Returns the call's ID, if this event is a client giving up on a call.
    pub fn abandoned_call(&self) -> Option<u64> {
        match self.kind() {
            Kind::Note => self.of,
            _ => None,
        }
    }

    /// Returns true if this event says what a crash did to a file's unsynced writes.
    pub fn is_unsynced_loss(&self) -> bool {
        self.kind() == Kind::Loss && self.file().is_some()
    }

    /// Returns true if this event stands for an effect that a crash kept from happening.
    pub fn is_prevented_effect(&self) -> bool {
        self.kind() == Kind::Loss && self.file().is_none()
    }

    /// Returns true if this event sets or cancels a timer.
    pub fn changes_timer(&self) -> bool {
        matches!(self.kind(), Kind::Set | Kind::Unset)
    }

    /// Returns true if this event cuts or heals a link.
    pub fn changes_link(&self) -> bool {
        matches!(self.kind(), Kind::Part | Kind::Heal)
    }

    /// Returns true if this event is a handler's input or a machine fault, rather than an effect.
    pub fn begins_step(&self) -> bool {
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
