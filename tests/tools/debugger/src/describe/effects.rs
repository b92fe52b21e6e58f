//! The lines below a step: what its handler has sent, written, answered and printed.

use super::{Describer, Line, WIDTH};
use crate::format::{Event, Kind};
use crate::run::Message;
use crate::words::{abridge, format_time};

/// The bytes of what a crash has destroyed, and of what a restart finds.
const CRASH_WIDTH: usize = 2 * WIDTH;

impl Describer<'_> {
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
        effects.sort_by_key(|index| matches!(run.event(*index).kind(), Kind::Set | Kind::Unset));
        effects
            .chunk_by(|one, next| share_a_line(run.event(*one), run.event(*next)))
            .map(|group| self.group_line(step, group))
            .collect()
    }

    /// `group` has the indices of the events that [share a line](share_a_line).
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
            let when = format!("deferred from #{}: ", earlier + 1);
            line.text.insert_str(0, &when);
            line.lead.insert_str(0, &when);
        }
        line
    }

    /// A reader who counts the writes that a crash has met would overlook a truncation.
    fn truncation_note(&self, step: usize, loss: &Event) -> Option<String> {
        let file = loss.file().filter(|_| loss.is_unsynced_loss())?;
        let mut writes = self.run.unsynced_writes(step, file).into_iter();
        let (step, _) = writes.find(|(_, index)| self.run.truncation(*index).is_some())?;
        Some(format!(
            " (the truncation in #{} counts as a write)",
            step + 1
        ))
    }

    /// For an effect that has waited for a sync or a pause, the step whose handler has asked for it.
    fn deferred_from(&self, step: usize, effect: &Event) -> Option<usize> {
        let run = self.run;
        let asked_at = effect.details().asked?;
        let mut handlers = run
            .earlier_steps(step)
            .filter(|it| run.head(*it).details().time.is_some());
        handlers.find(|it| run.head(*it).time() == asked_at)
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

    /// What becomes of a message and of its copies.
    fn delivery_text(&self, message: &Message) -> String {
        let mut text = match (message.received_in, message.drop_event) {
            (Some(step), _) if message.is_late => format!("late, #{}", step + 1),
            (Some(step), _) => format!("#{}", step + 1),
            (None, Some(loss)) => {
                let crash = self.run.crash_in_flight(message);
                let when = crash.map_or(String::new(), |step| format!(" after #{}", step + 1));
                match self.run.event(loss).remark() {
                    Some(why) => format!("lost{when}: {why}"),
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

    fn other_line(&self, event: &Event) -> Line {
        let mut line = match event.kind() {
            Kind::Ret => {
                let client = self.client(event.id);
                let request = self.request(event.id);
                let to = format!(" to {client}, who asked {request}");
                self.value_line(event, "answers ", &to)
            }
            Kind::Set => {
                let duration = format_time(event.details().time.unwrap_or_default());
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
                let value = self.abridge_to(CRASH_WIDTH, event.label());
                format!("its file {file:?} holds {value}")
            }
            Kind::Print => format!("prints: {}", event.label()),
            Kind::Loss => {
                let loss = abridge(event.label(), CRASH_WIDTH, &|_| false);
                format!("the crash {}", self.with_names(&loss))
            }
            _ => format!("notes: {label}"),
        }
    }
}

/// A broadcast is one line, and so is a write with its sync.
fn share_a_line(one: &Event, next: &Event) -> bool {
    match (one.kind(), next.kind()) {
        (Kind::Send, Kind::Send) => {
            one.full_text() == next.full_text() && one.details().at == next.details().at
        }
        (Kind::Write, Kind::Sync) => {
            one.file() == next.file() && one.details().asked == next.details().asked
        }
        _ => false,
    }
}
