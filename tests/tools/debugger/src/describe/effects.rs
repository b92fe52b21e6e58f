//! Describes a step's effects: what its handler sent, wrote, answered and printed, or what a crash
//! destroyed. Each effect becomes a line such as `sends Vote to S2 (#14), S3 (lost)`.

use super::{Describer, Line, VALUE_BYTES};
use crate::format::{Event, Kind};
use crate::run::Message;
use crate::words::{abridge, format_time};

/// The length limit for what a crash destroyed, and for what a restart finds on disk.
const CRASH_VALUE_BYTES: usize = 2 * VALUE_BYTES;

impl Describer<'_> {
    /// Returns the lines for a step's effects. If the lab marked some of the step's events as
    /// relevant, as the capstone does, only a verbose describer shows the others.
    pub(super) fn effects(&self, step: usize) -> Vec<Line> {
        let run = self.run;
        let only_chosen = !self.is_verbose && run.is_chosen_by_lab(step);
        let mut effects = run.steps[step].events.clone();
        effects.retain(|index| {
            let event = run.event(*index);
            let is_effect = !event.begins_step() && !event.changes_link();
            is_effect && (!only_chosen || event.details().chosen)
        });

        // Timers take effect when the handler ends.
        effects.sort_by_key(|&index| run.event(index).changes_timer());
        effects
            .chunk_by(|previous, next| share_a_line(run.event(*previous), run.event(*next)))
            .map(|group| self.group_line(step, group))
            .collect()
    }

    /// Describes the events at the indices in `group`, which [share a line](share_a_line).
    fn group_line(&self, step: usize, group: &[usize]) -> Line {
        let events: Vec<&Event> = group.iter().map(|index| self.run.event(*index)).collect();
        let first = events[0];
        let mut line = match first.kind() {
            Kind::Send => self.send_line(&events),
            Kind::Write => self.write_line(step, group[0], events.get(1).copied()),
            _ => self.other_line(first),
        };

        line.text.extend(self.truncation_note(step, first));
        if let Some(earlier) = self.deferred_from(step, first) {
            let prefix = format!("deferred from #{}: ", earlier + 1);
            line.text.insert_str(0, &prefix);
            line.lead.insert_str(0, &prefix);
        }
        line
    }

    /// Returns a note if one of the unsynced writes in a crash was a truncation. A reader who
    /// counts those writes would otherwise miss it.
    fn truncation_note(&self, step: usize, loss: &Event) -> Option<String> {
        let file = loss.file().filter(|_| loss.is_unsynced_loss())?;
        let (step, _) = self
            .run
            .unsynced_writes(step, file)
            .into_iter()
            .find(|&(_, write)| self.run.truncation(write).is_some())?;
        Some(format!(
            " (the truncation in #{} counts as a write)",
            step + 1
        ))
    }

    /// If `effect` had to wait for a sync or a pause, returns the step whose handler requested it.
    fn deferred_from(&self, step: usize, effect: &Event) -> Option<usize> {
        let run = self.run;
        let requested_at = effect.details().asked?;
        run.earlier_steps(step)
            .find(|&earlier| run.head(earlier).calls_handler() && run.time(earlier) == requested_at)
    }

    fn send_line(&self, sends: &[&Event]) -> Line {
        let mut receivers = Vec::new();
        let mut is_unusual = false;
        for send in sends {
            if let Some(message) = self.run.message(send) {
                let receiver = self.run.name(send.to.unwrap_or_default());
                receivers.push(format!("{receiver} ({})", self.delivery_text(message)));
                is_unusual |= message.is_lost() || message.is_late || !message.copies.is_empty();
            }
        }

        let to = format!(" to {}", receivers.join(", "));
        Line {
            is_unusual,
            ..self.value_line(sends[0], "sends ", &to)
        }
    }

    /// Describes what happened to a message and its copies, as in `late, #14; a copy in #20`.
    fn delivery_text(&self, message: &Message) -> String {
        let mut text = match (message.received_in, message.drop_event) {
            (Some(step), _) if message.is_late => format!("late, #{}", step + 1),
            (Some(step), _) => format!("#{}", step + 1),
            (None, Some(loss)) => {
                let crash = self.run.crash_in_flight(message);
                let when = crash.map_or(String::new(), |step| format!(" after #{}", step + 1));
                match self.run.event(loss).remark() {
                    Some(reason) => format!("lost{when}: {reason}"),
                    None => format!("lost{when}"),
                }
            }
            (None, None) => "has not arrived".to_string(),
        };

        for copy in &message.copies {
            if let Some(step) = self.run.messages[copy].received_in {
                text += &format!("; a copy in #{}", step + 1);
            }
        }
        text
    }

    /// Describes any effect other than a send or a write.
    fn other_line(&self, event: &Event) -> Line {
        let mut line = match event.kind() {
            Kind::Ret => {
                let client = self.client(event.id);
                let request = self.request(event.id);
                let to = format!(" to {client}, who asked {request}");
                self.value_line(event, "answers ", &to)
            }
            Kind::Set => {
                let duration = format_time(event.timer_duration().unwrap_or_default());
                self.value_line(event, "sets the timer ", &format!(" to {duration}"))
            }
            _ => self.line(event, self.effect_text(event)),
        };

        if let Some(remark) = event.remark() {
            line.text += &format!(", but {remark}");
            line.is_unusual = true;
        }
        line
    }

    fn effect_text(&self, event: &Event) -> String {
        let label = self.abridge(event.label());
        let file = event.file().unwrap_or_default();
        match event.kind() {
            Kind::Sync => format!("syncs {file:?}"),
            Kind::Unset => format!("cancels the timer {label}"),
            Kind::Found => {
                let value = self.abridge_to(CRASH_VALUE_BYTES, event.label());
                format!("its file {file:?} holds {value}")
            }
            Kind::Print => format!("prints: {}", event.label()),
            Kind::Loss => {
                let loss = abridge(event.label(), CRASH_VALUE_BYTES, &|_| false);
                format!("the crash {}", self.with_names(&loss))
            }
            _ => format!("notes: {label}"),
        }
    }
}

/// Returns true for two sends of the same broadcast, or for a write and its sync.
fn share_a_line(previous: &Event, next: &Event) -> bool {
    match (previous.kind(), next.kind()) {
        (Kind::Send, Kind::Send) => {
            previous.full_text() == next.full_text() && previous.location() == next.location()
        }
        (Kind::Write, Kind::Sync) => {
            previous.file() == next.file() && previous.details().asked == next.details().asked
        }
        _ => false,
    }
}
