//! Writes the first line of a step, which says what triggered it. For example:
//! `S2 receives Vote from S1 (late, 80.000 ms after #4) (fault 1)`.

use super::{Describer, Line};
use crate::change::ChangeExt;
use crate::format::{Change, Event, Kind};
use crate::run::Message;
use crate::words::format_time;
use sim_trace::links::links_text;

impl Describer<'_> {
    /// Describes the step's trigger, followed by any cut links, clock skew and faults that apply.
    pub(super) fn head(&self, step: usize) -> Line {
        let run = self.run;
        let event = run.head(step);
        let Some(mut line) = self.trigger_line(step) else {
            return Line::plain(Kind::Send, format!("{} continues", run.name(event.node())));
        };

        if let Some(message) = run.message(event) {
            line.is_unusual = message.is_late_or_copy();
            line.text += self.cut_link_note(step, message);
        }
        if let Some((_, set)) = run.timer_origin(step) {
            line.at = set.location().into();
        }
        if let Some(local) = self.relevant_local_time(event) {
            line.text += &format!("; its own clock shows {}", format_time(local));
        }
        for number in &run.steps[step].faults {
            line.text += &format!(" (fault {number})");
        }
        line
    }

    /// Explains how `message` could arrive in `step` even though its link is or was cut.
    fn cut_link_note(&self, step: usize, message: &Message) -> &'static str {
        let input = self.run.input(step);
        let link = (input.sender, input.node);
        let original_was_blocked = message.is_copy && self.run.is_cut(message.sent_in, link);
        let is_cut_now = self.run.is_cut(step, link);
        match (original_was_blocked, is_cut_now) {
            (true, true) => "; it took a detour around the cut",
            (true, false) => "; the original was lost",
            (false, true) => "; it was already past the cut",
            (false, false) => "",
        }
    }

    /// Describes only the step's trigger. Returns `None` if the step has nothing but effects.
    pub(crate) fn trigger_line(&self, step: usize) -> Option<Line> {
        let run = self.run;
        let event = run.head(step);
        let line = |text: String| self.line(event, text);
        if let Some(cut) = &run.steps[step].cut_links {
            let links = links_text(cut, &run.trace().nodes);
            return Some(line(format!("from here on, {links}")));
        }

        let node = run.name(event.node());
        if let call @ Some(_) = event.abandoned_call() {
            let client = self.client(call);
            let request = self.request(call);
            let text = format!("{client} stops waiting for {node} to answer {request}");
            return Some(line(text));
        }

        let label = self.abridge(event.label());
        let suffix = if label.is_empty() {
            String::new()
        } else {
            format!(": {label}")
        };
        Some(match event.kind() {
            Kind::Recv => self.delivery_line(event),
            Kind::Timer => {
                self.value_line(event, &format!("{node}: the timer "), self.timer_verb(step))
            }
            Kind::Op => {
                let asks = format!("{} asks {node}: ", self.client(event.id));
                self.value_line(event, &asks, &self.call_suffix(event.id))
            }
            Kind::Up => self.start_line(step),
            Kind::Crash if run.is_retirement(step) => {
                line(format!("{node} is switched off, as planned"))
            }
            Kind::Crash => line(format!("{node} crashes{suffix}")),
            Kind::Pause => line(format!("{node} is paused{suffix}")),
            Kind::Resume => line(format!("{node} resumes")),
            Kind::Clock => line(format!("the clock of {node}{suffix}")),
            _ if event.begins_step() => line(format!("{node}{suffix}")),
            _ => return None,
        })
    }

    /// Returns the words that follow the name of the step's timer, with a leading space.
    pub(crate) fn timer_verb(&self, step: usize) -> &'static str {
        if self.run.is_forced_timer(step) {
            " is forced to fire early"
        } else {
            " fires"
        }
    }

    fn delivery_line(&self, event: &Event) -> Line {
        let run = self.run;
        let node = run.name(event.node());
        let Some(message) = run.message(event) else {
            return self.line(event, format!("{node} receives a message"));
        };

        let sent = run.event(message.send_event);
        let delay = format_time(event.time().saturating_sub(sent.time()));
        let number = message.sent_in + 1;
        let origin = if message.is_copy {
            format!("a copy, {delay} after #{number}")
        } else if message.is_late {
            format!("late, {delay} after #{number}")
        } else {
            format!("sent in #{number}")
        };

        let from = format!(" from {} ({origin})", run.name(sent.node()));
        let mut line = self.value_line(event, &format!("{node} receives "), &from);
        if !message.is_late_or_copy() {
            line.aside = format!(" ({origin})");
        }
        line
    }

    /// Describes a node's first start, with its initial fields, or a restart.
    fn start_line(&self, step: usize) -> Line {
        let start = self.run.head(step);
        let node = self.run.name(start.node());
        let is_restart = self.run.is_restart(step);
        let aside = match start.initial_fields() {
            Some(fields) if !is_restart => format!(" as {}", self.abridge(fields)),
            _ => String::new(),
        };

        let text = if !is_restart {
            format!("{node} starts{aside}")
        } else if start.changes().is_empty() {
            format!("{node} restarts")
        } else {
            format!("{node} restarts; these fields differ from before the crash")
        };
        Line {
            aside,
            ..self.line(start, text)
        }
    }

    /// Returns the time on the node's own clock if it differs from the true time, and either the
    /// step changes a timestamp, or the node stores timestamps and has a faulty clock.
    fn relevant_local_time(&self, head: &Event) -> Option<u64> {
        let local = head.local_time()?;
        if !head.begins_step() || local == head.time() {
            return None;
        }

        let changes_timestamp = head.changes().iter().any(Change::is_about_time);
        let has_drift = self.run.nodes_with_drift.contains(&head.node());
        (changes_timestamp || has_drift).then_some(local)
    }
}
