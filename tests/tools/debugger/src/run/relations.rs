//! How a step relates to earlier ones: its crash, the message that has overtaken its own, and what it has changed.

use super::{Message, Run};
use crate::facts::{Damage, HeldCall};
use crate::format::{Change, Event, Kind};

/// A drifting clock rounds a timer's duration by less than this number of microseconds.
const TIMER_ROUNDING: u64 = 1_000;

impl Run {
    /// The changes of the node's fields, or of its view if the trace does not have the fields.
    pub(crate) fn changes(&self, step: usize) -> &[Change] {
        self.steps[step].changes.get_or_init(|| {
            let head = self.head(step);
            if self.nodes_with_fields.contains(&head.node()) || head.view_changes().is_empty() {
                return head.changes().iter().flat_map(Change::split).collect();
            }
            let changes = head.view_changes().iter().filter_map(|(field, now)| {
                let mut earlier = self.earlier_steps(step);
                let was = earlier.find_map(|it| self.head(it).view_changes().get(field))?;
                (was != now).then(|| Change {
                    path: field.clone(),
                    was: Some(was.to_string()),
                    now: Some(now.to_string()),
                })
            });
            changes.flat_map(|change| change.split()).collect()
        })
    }

    /// Whether the trace has cut off the step's list of changes.
    pub(crate) fn omits_changes(&self, step: usize) -> bool {
        self.changes(step).last().is_some_and(|it| it.path == "…")
    }

    /// Whether the trace would show any change of the step's node.
    pub(crate) fn has_fields(&self, step: usize) -> bool {
        self.nodes_with_fields.contains(&self.head(step).node())
    }

    /// Whether some step has changed this field, and has saved the same change.
    pub(crate) fn is_ever_saved(&self, change: &Change) -> bool {
        let fields = self.saved_fields.get_or_init(|| {
            self.all_steps()
                .flat_map(|step| self.fields_saved_in(step))
                .collect()
        });
        fields.contains(&change.field())
    }

    fn fields_saved_in(&self, step: usize) -> Vec<String> {
        let written = self
            .events_of_kind(step, Kind::Write)
            .flat_map(Event::changes);
        let mut fields = Vec::new();
        for saved in written.flat_map(Change::split) {
            // The saved value may be the node, or one of its fields.
            let is_same =
                |it: &&Change| it.now == saved.now && it.field().ends_with(&saved.field());
            fields.extend(self.changes(step).iter().filter(is_same).map(Change::field));
        }
        fields
    }

    /// The pause during which a call reaches its node.
    pub(crate) fn pause_of(&self, call: &HeldCall) -> Option<usize> {
        let handled = self
            .calls
            .get(&call.id)
            .map_or(self.length(), |it| it.asked_in);
        (0..handled).rfind(|step| {
            let head = self.head(*step);
            head.kind() == Kind::Pause && head.node() == call.node && head.time() <= call.time
        })
    }

    /// The step's node, the sender, and the label of what it handles.
    pub(crate) fn input(&self, step: usize) -> (u32, u32, &str) {
        let head = self.head(step);
        let source = self.source(head);
        (head.node(), source.node(), source.label())
    }

    /// The earlier steps of the same node, the last one first.
    pub(crate) fn earlier_steps(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.node(step);
        (0..step)
            .rev()
            .filter(move |other| self.node(*other) == node)
    }

    /// The later steps of the same node.
    pub(crate) fn later_steps(&self, step: usize) -> impl Iterator<Item = usize> {
        let node = self.node(step);
        (step + 1..self.length()).filter(move |other| self.node(*other) == node)
    }

    /// The label of the step's first message or answer.
    pub(crate) fn first_output(&self, step: usize) -> Option<&str> {
        let output = self
            .events(step)
            .find(|it| matches!(it.kind(), Kind::Send | Kind::Ret))?;
        Some(output.label())
    }

    /// Whether the message of this sending, or a copy of it, is received.
    pub(crate) fn arrives(&self, send: &Event) -> bool {
        self.message(send).is_some_and(|message| {
            let copies = message.copies.iter().map(|id| &self.messages[id]);
            copies.chain([message]).any(|it| it.received_in.is_some())
        })
    }

    /// The crash of the receiver between the sending of a message and its loss.
    pub(crate) fn crash_in_flight(&self, message: &Message) -> Option<usize> {
        let (receiver, loss) = (self.event(message.send_event).to, message.drop_event?);
        (message.sent_in..self.length())
            .take_while(|step| self.steps[*step].events[0] < loss)
            .find(|step| self.node(*step) == receiver && self.head(*step).kind() == Kind::Crash)
    }

    /// Whether a test or a reader fires a timer in this step before it is due.
    pub(crate) fn is_forced_timer(&self, step: usize) -> bool {
        let Some((set_in, start)) = self.timer_origin(step) else {
            return false;
        };
        let times = [self.head(set_in), start, self.head(step)].map(|it| it.details().time);
        let [Some(set), Some(duration), Some(now)] = times else {
            return false;
        };
        now + TIMER_ROUNDING < set.saturating_add(duration)
    }

    /// If a timer fires in this step, the step and the event that have set it.
    pub(crate) fn timer_origin(&self, step: usize) -> Option<(usize, &Event)> {
        let timer = self.head(step);
        if timer.kind() != Kind::Timer {
            return None;
        }
        self.earlier_steps(step).find_map(|earlier| {
            let timers = self.events_of_kind(earlier, Kind::Set);
            let start = timers
                .filter(|it| it.full_text() == timer.full_text())
                .last()?;
            Some((earlier, start))
        })
    }

    /// If the step is a restart, the crash before it.
    pub(crate) fn crash_before(&self, step: usize) -> Option<usize> {
        if self.head(step).kind() != Kind::Up {
            return None;
        }
        self.earlier_steps(step)
            .find(|it| self.head(*it).kind() == Kind::Crash)
    }

    pub(crate) fn is_restart(&self, step: usize) -> bool {
        self.crash_before(step).is_some()
    }

    /// If the step is a restart, what the crash has done to the node's files.
    pub(crate) fn damages_before(&self, step: usize) -> impl Iterator<Item = &Damage> {
        let crash = self.crash_before(step).map(|crash| self.head(crash));
        let moment = crash.map(|crash| (crash.time(), crash.node()));
        let damages = self.file.facts.damages.iter();
        damages.filter(move |it| Some((it.time, it.node)) == moment)
    }

    /// The step and the index of each write to a file that is not synced before this step, the last one first.
    pub(crate) fn unsynced_writes(&self, step: usize, file: &str) -> Vec<(usize, usize)> {
        let mut writes = Vec::new();
        for earlier in self.earlier_steps(step) {
            for &index in self.steps[earlier].events.iter().rev() {
                let event = self.event(index);
                match (event.kind(), event.file() == Some(file)) {
                    (Kind::Up, _) | (Kind::Sync, true) => return writes,
                    (Kind::Write, true) => writes.push((earlier, index)),
                    _ => {}
                }
            }
        }
        writes
    }

    /// The step of the write whose sync has not ended after this step. The node's later effects wait for it.
    pub(crate) fn awaited_sync(&self, step: usize) -> Option<usize> {
        let decides = |it: &&Event| match it.kind() {
            Kind::Write => it.file().is_some() && !it.details().is_unsynced,
            kind => matches!(kind, Kind::Sync | Kind::Up),
        };
        let mut steps = [step].into_iter().chain(self.earlier_steps(step));
        let (step, last) =
            steps.find_map(|it| Some((it, self.events(it).filter(decides).last()?)))?;
        (last.kind() == Kind::Write).then_some(step)
    }

    /// If the step is a restart, a file that ends with a torn record, and to which the restart writes nothing.
    pub(crate) fn torn_file(&self, step: usize) -> Option<&str> {
        let is_written = |file| {
            self.events_of_kind(step, Kind::Write)
                .any(|it| it.file() == Some(file))
        };
        let torn = self.damages_before(step).filter(|it| it.is_torn);
        torn.map(|it| it.file.as_str())
            .find(|file| !is_written(*file) && self.is_complete(step))
    }

    /// If the node's next step is a crash, the effects that still waited then.
    pub(crate) fn prevented_effects(&self, step: usize) -> impl Iterator<Item = &Event> {
        let next = self.later_steps(step).next();
        let losses = next
            .into_iter()
            .flat_map(|it| self.events_of_kind(it, Kind::Loss));
        losses.filter(|loss| !loss.is_unsynced_loss())
    }

    /// Whether the step has all effects of its handler. A pause, a crash or a slow sync can hold some back.
    pub(crate) fn is_complete(&self, step: usize) -> bool {
        let head = self.head(step);
        let is_pause =
            |it: usize| self.head(it).kind() == Kind::Pause && self.head(it).time() == head.time();
        if head.details().time.is_none() || self.later_steps(step).next().is_some_and(is_pause) {
            return false;
        }
        // A node's effects happen in order, so an effect of a later handler shows that none is left.
        for event in self.later_steps(step).flat_map(|it| self.events(it)) {
            match (event.kind(), event.details().asked) {
                (_, Some(asked)) if asked < head.time() => {}
                (_, Some(asked)) => return asked > head.time(),
                (Kind::Loss, _) if !event.is_unsynced_loss() => return false,
                (Kind::Send | Kind::Ret | Kind::Write | Kind::Sync | Kind::Up, _) => return true,
                _ => {}
            }
        }
        let last = self.later_steps(step).last().unwrap_or(step);
        self.awaited_sync(last).is_none()
    }

    /// The last step in which the node has received a message that the same sender sent later than this step's.
    pub(crate) fn overtaker(&self, step: usize) -> Option<usize> {
        let sent = self.cause(step)?;
        let is_newer = |other: usize| other > sent && self.node(other) == self.node(sent);
        let mut since = self.earlier_steps(step).take_while(|it| *it > sent);
        since.find(|it| self.cause(*it).is_some_and(is_newer))
    }

    /// Whether the step's node has restarted since its message was sent.
    pub(crate) fn has_outlived_restart(&self, step: usize) -> bool {
        self.cause(step).is_some_and(|sent| {
            let mut since = self.earlier_steps(step).take_while(|it| *it > sent);
            since.any(|it| self.is_restart(it))
        })
    }

    /// Whether the link from one node to another is cut during the step.
    pub(crate) fn is_cut(&self, step: usize, link: (u32, u32)) -> bool {
        let last_change = self.steps[step].last_link_change;
        let cut = last_change.and_then(|it| self.steps[it].cut_links.as_ref());
        cut.is_some_and(|links| links.contains(&link))
    }
}
