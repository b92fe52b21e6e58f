//! Questions about a step that take more than a lookup, grouped by topic: what it changed, and how
//! it relates to the messages, timers, crashes and disk writes around it.
//!
//! Many of these scan the run, so they take time proportional to its length.

use super::{Message, Run};
use crate::change::ChangeExt;
use crate::facts::{Damage, HeldCall};
use crate::format::{Change, Event, Kind};

/// An upper bound on the rounding error in a timer's duration when the node's clock drifts.
const TIMER_ROUNDING_MICROS: u64 = 1_000;

/// A node's history and state.
impl Run {
    /// Iterates over the earlier steps of the same node, newest first.
    pub(crate) fn earlier_steps(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.node(step);
        (0..step)
            .rev()
            .filter(move |&other| self.node(other) == node)
    }

    /// Iterates over the later steps of the same node, oldest first.
    pub(crate) fn later_steps(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.node(step);
        (step + 1..self.length()).filter(move |&other| self.node(other) == node)
    }

    /// Returns the step's changes, [split](Change::split) into individual fields. If the trace
    /// doesn't record the node's fields, these are the changes to its `View`.
    pub(crate) fn changes(&self, step: usize) -> &[Change] {
        self.steps[step].changes.get_or_init(|| {
            let head = self.head(step);
            if self.has_fields(step) || head.view_changes().is_empty() {
                return head.changes().iter().flat_map(Change::split).collect();
            }

            self.view_changes(step)
                .flat_map(|change| change.split())
                .collect()
        })
    }

    /// Iterates over the step's changes to its node's `View`. The trace only has the new values, so
    /// this looks for the old ones in earlier steps, and skips a field that has none.
    fn view_changes(&self, step: usize) -> impl Iterator<Item = Change> {
        let new_values = self.head(step).view_changes();
        new_values.iter().filter_map(move |(field, new)| {
            let old = self
                .earlier_steps(step)
                .find_map(|earlier| self.head(earlier).view_changes().get(field))?;
            (old != new).then(|| Change {
                path: field.clone(),
                was: Some(old.to_string()),
                now: Some(new.to_string()),
            })
        })
    }

    /// Returns true if the step changes the field at `path`, part of it, or a value containing it.
    pub(crate) fn touches(&self, step: usize, path: &str) -> bool {
        self.changes(step).iter().any(|change| change.touches(path))
    }

    /// Returns true if the step made more changes than the simulator recorded.
    pub(crate) fn omits_changes(&self, step: usize) -> bool {
        self.changes(step).last().is_some_and(Change::is_ellipsis)
    }

    /// Returns true if the trace records the fields of the step's node.
    pub(crate) fn has_fields(&self, step: usize) -> bool {
        self.nodes_with_fields.contains(&self.head(step).node())
    }

    /// Returns true if we know that the step changed no state, which requires the node's fields.
    pub(crate) fn is_unchanged(&self, step: usize) -> bool {
        self.has_fields(step) && !self.changes_state(step)
    }
}

/// Messages and calls.
impl Run {
    /// Returns the label of the step's first message or response.
    pub(crate) fn first_output(&self, step: usize) -> Option<&str> {
        self.events(step)
            .find(|event| event.is_output())
            .map(Event::label)
    }

    /// Returns true if the network dropped this message. A copy may still [arrive](Run::arrives).
    pub(crate) fn is_lost(&self, send: &Event) -> bool {
        self.message(send).is_some_and(Message::is_lost)
    }

    /// Returns true if this message, or a copy of it, is delivered.
    pub(crate) fn arrives(&self, send: &Event) -> bool {
        self.message(send).is_some_and(|original| {
            let copies = original.copies.iter().map(|id| &self.messages[id]);
            copies
                .chain([original])
                .any(|message| message.received_in.is_some())
        })
    }

    /// Finds the step in which a lost message's receiver crashed while the message was in flight.
    pub(crate) fn crash_in_flight(&self, message: &Message) -> Option<usize> {
        let receiver = self.event(message.send_event).to;
        let drop_event = message.drop_event?;
        (message.sent_in..self.length())
            .take_while(|&step| self.steps[step].events[0] < drop_event)
            .find(|&step| self.node(step) == receiver && self.kind(step) == Kind::Crash)
    }

    /// If the step's message arrived out of order, finds the last earlier step in which the node
    /// received a newer message from the same sender.
    pub(crate) fn overtaker(&self, step: usize) -> Option<usize> {
        let sent = self.cause(step)?;
        let is_newer = |other: usize| other > sent && self.node(other) == self.node(sent);
        self.earlier_steps(step)
            .take_while(|&earlier| earlier > sent)
            .find(|&earlier| self.cause(earlier).is_some_and(is_newer))
    }

    /// Returns true if the step's node restarted while the step's message was in flight.
    pub(crate) fn has_outlived_restart(&self, step: usize) -> bool {
        self.cause(step).is_some_and(|sent| {
            self.earlier_steps(step)
                .take_while(|&earlier| earlier > sent)
                .any(|earlier| self.is_restart(earlier))
        })
    }

    /// Returns true if the `(from, to)` link is cut during the step.
    pub(crate) fn is_cut(&self, step: usize, link: (u32, u32)) -> bool {
        self.steps[step]
            .last_link_change
            .and_then(|earlier| self.steps[earlier].cut_links.as_ref())
            .is_some_and(|links| links.contains(&link))
    }

    /// Finds the step that started the pause during which `call` arrived.
    pub(crate) fn pause_of(&self, call: &HeldCall) -> Option<usize> {
        let handled_in = self
            .calls
            .get(&call.id)
            .map_or(self.length(), |handled| handled.asked_in);
        (0..handled_in).rfind(|&step| {
            let head = self.head(step);
            head.kind() == Kind::Pause && head.node() == call.node && head.time() <= call.time
        })
    }
}

/// Timers.
impl Run {
    /// If a timer fires in `step`, returns the step and the event that set it.
    pub(crate) fn timer_origin(&self, step: usize) -> Option<(usize, &Event)> {
        let timer = self.head(step);
        if timer.kind() != Kind::Timer {
            return None;
        }
        self.earlier_steps(step).find_map(|earlier| {
            let set = self
                .events_of_kind(earlier, Kind::Set)
                .filter(|set| set.full_text() == timer.full_text())
                .last()?;
            Some((earlier, set))
        })
    }

    /// Returns true if a test or a reader fired the step's timer before it was due.
    pub(crate) fn is_forced_timer(&self, step: usize) -> bool {
        if let Some((set_in, set)) = self.timer_origin(step)
            && let Some(set_at) = self.head(set_in).local_time()
            && let Some(duration) = set.timer_duration()
            && let Some(fired_at) = self.head(step).local_time()
        {
            fired_at + TIMER_ROUNDING_MICROS < set_at.saturating_add(duration)
        } else {
            false
        }
    }

    /// Returns true if a timer fires in `step`, but doesn't send, answer, change or cancel
    /// anything.
    pub(crate) fn is_idle_timer(&self, step: usize) -> bool {
        let head = self.head(step);
        let has_effect = self.first_output(step).is_some() || self.has(step, Kind::Unset);
        // A timer that panics has no effects, but isn't idle. The time alone doesn't identify it,
        // because scripts and timers both favor round numbers.
        let is_blamed = self.violation().is_some_and(|violation| {
            violation.t == head.time() && violation.nodes.contains(&head.node())
        });
        head.kind() == Kind::Timer && !has_effect && !is_blamed && !self.changes_state(step)
    }
}

/// Crashes and the disk.
impl Run {
    /// If `step` is a restart, returns the crash before it.
    pub(crate) fn crash_before(&self, step: usize) -> Option<usize> {
        if self.kind(step) != Kind::Up {
            return None;
        }
        self.earlier_steps(step)
            .find(|&earlier| self.kind(earlier) == Kind::Crash)
    }

    pub(crate) fn is_restart(&self, step: usize) -> bool {
        self.crash_before(step).is_some()
    }

    pub(crate) fn is_first_start(&self, step: usize) -> bool {
        self.kind(step) == Kind::Up && !self.is_restart(step)
    }

    /// If `step` is a restart, returns what the crash did to the node's files.
    pub(crate) fn damages_before(&self, step: usize) -> impl Iterator<Item = &Damage> {
        let crash = self.crash_before(step).map(|crash| self.head(crash));
        self.file.trace.facts.damages.iter().filter(move |damage| {
            crash.is_some_and(|crash| damage.time == crash.time() && damage.node == crash.node())
        })
    }

    /// If `step` is a restart, returns a file that ends in a torn record and that we know the
    /// restart doesn't write to.
    pub(crate) fn torn_file(&self, step: usize) -> Option<&str> {
        let is_written = |file| {
            self.events_of_kind(step, Kind::Write)
                .any(|write| write.file() == Some(file))
        };
        self.damages_before(step)
            .filter(|damage| damage.is_torn)
            .map(|damage| damage.file.as_str())
            .find(|&file| !is_written(file) && self.is_complete(step))
    }

    /// Returns true if the changed field is meant to be durable, judging by whether any step in the
    /// run both changed it and saved the new value.
    pub(crate) fn is_ever_saved(&self, change: &Change) -> bool {
        let fields = self.saved_fields.get_or_init(|| {
            self.all_steps()
                .flat_map(|step| self.fields_saved_in(step))
                .collect()
        });
        fields.contains(&change.field())
    }

    fn fields_saved_in(&self, step: usize) -> Vec<String> {
        let writes = self.events_of_kind(step, Kind::Write);
        let mut fields = Vec::new();
        for saved in writes.flat_map(Event::changes).flat_map(Change::split) {
            for change in self.changes(step) {
                // The file may hold the whole node or only one field, so compare by suffix.
                if change.now == saved.now && change.field().ends_with(&saved.field()) {
                    fields.push(change.field());
                }
            }
        }
        fields
    }

    /// Returns `(step, event index)` for each write to `file` that's still unsynced when `step`
    /// begins, newest first.
    pub(crate) fn unsynced_writes(&self, step: usize, file: &str) -> Vec<(usize, usize)> {
        let mut writes = Vec::new();
        for earlier in self.earlier_steps(step) {
            for &index in self.steps[earlier].events.iter().rev() {
                let event = self.event(index);
                match event.kind() {
                    Kind::Up => return writes,
                    Kind::Sync if event.file() == Some(file) => return writes,
                    Kind::Write if event.file() == Some(file) => writes.push((earlier, index)),
                    _ => {}
                }
            }
        }
        writes
    }

    /// Returns true if the node's next step is a crash that discards pending effects.
    pub(crate) fn is_interrupted_by_crash(&self, step: usize) -> bool {
        self.later_steps(step)
            .next()
            .is_some_and(|next| self.events(next).any(Event::is_prevented_effect))
    }

    /// Returns true if we know that the step contains every effect that its handler requested,
    /// which takes a detailed trace. A pause, a crash or a slow sync can hold effects back, so
    /// check this before saying that a handler didn't do something.
    pub(crate) fn is_complete(&self, step: usize) -> bool {
        let time = self.time(step);
        let is_paused = |next| self.kind(next) == Kind::Pause && self.time(next) == time;
        if !self.head(step).calls_handler() || self.later_steps(step).next().is_some_and(is_paused)
        {
            return false;
        }

        // A node's effects happen in order, so one from a later handler proves that none is left.
        // An effect that was held back has the time of its handler in `asked`.
        for event in self.later_steps(step).flat_map(|later| self.events(later)) {
            match (event.kind(), event.details().asked) {
                (_, Some(requested_at)) if requested_at < time => {}
                (_, Some(requested_at)) => return requested_at > time,
                _ if event.is_prevented_effect() => return false,
                (Kind::Send | Kind::Ret | Kind::Write | Kind::Sync | Kind::Up, _) => return true,
                _ => {}
            }
        }

        let last = self.later_steps(step).last().unwrap_or(step);
        !self.is_syncing_after(last)
    }

    /// Returns true if the node is still waiting for a sync after `step`.
    fn is_syncing_after(&self, step: usize) -> bool {
        let starts_or_ends_wait = |event: &&Event| match event.kind() {
            Kind::Write => event.file().is_some() && !event.details().is_unsynced,
            Kind::Sync | Kind::Up => true,
            _ => false,
        };
        std::iter::once(step)
            .chain(self.earlier_steps(step))
            .find_map(|step| self.events(step).filter(starts_or_ends_wait).last())
            .is_some_and(|event| event.kind() == Kind::Write)
    }
}
