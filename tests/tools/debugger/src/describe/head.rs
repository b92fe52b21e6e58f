//! The first line of a step: what has caused it.

use super::{Describer, Line};
use crate::format::{Event, Kind};
use crate::links::links_text;
use crate::words::{format_time, has_local_time};

impl Describer<'_> {
    pub(super) fn head(&self, step: usize) -> Line {
        let run = self.run;
        let event = run.head(step);
        let Some(mut line) = self.cause(step) else {
            return Line::plain(Kind::Send, format!("{} continues", run.name(event.node())));
        };
        if let Some(message) = run.message(event) {
            line.is_unusual = message.is_late_or_copy();
            let (to, from, _) = run.input(step);
            let [was_cut, is_cut] = [message.sent_in, step].map(|it| run.is_cut(it, (from, to)));
            line.text += match (message.is_copy && was_cut, is_cut) {
                (true, true) => "; it took a detour around the cut",
                (true, false) => "; the original was lost",
                (false, true) => "; it was already past the cut",
                (false, false) => "",
            };
        }
        if let Some((_, start)) = run.timer_origin(step) {
            line.at = start.details().at.clone();
        }
        if let Some(local) = self.relevant_local_time(event) {
            line.text += &format!("; its own clock shows {}", format_time(local));
        }
        for number in &run.steps[step].faults {
            line.text += &format!(" (fault {number})");
        }
        line
    }

    /// `None` if the step has only effects, because the trace leaves out their cause.
    pub(crate) fn cause(&self, step: usize) -> Option<Line> {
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
        let tail = if label.is_empty() {
            String::new()
        } else {
            format!(": {label}")
        };
        Some(match event.kind() {
            Kind::Recv => self.receipt_line(event),
            Kind::Timer => {
                self.value_line(event, &format!("{node}: the timer "), self.firing(step))
            }
            Kind::Op => {
                let asks = format!("{} asks {node}: ", self.client(event.id));
                self.value_line(event, &asks, &self.call_suffix(event.id))
            }
            Kind::Up => self.start_line(step),
            Kind::Crash if run.is_retirement(step) => {
                line(format!("{node} is switched off, as planned"))
            }
            Kind::Crash => line(format!("{node} crashes{tail}")),
            Kind::Pause => line(format!("{node} is paused{tail}")),
            Kind::Resume => line(format!("{node} resumes")),
            Kind::Clock => line(format!("the clock of {node}{tail}")),
            _ if event.begins_step() => line(format!("{node}{tail}")),
            _ => return None,
        })
    }

    /// The words after the name of the step's timer.
    pub(crate) fn firing(&self, step: usize) -> &'static str {
        if self.run.is_forced_timer(step) {
            " is forced to fire early"
        } else {
            " fires"
        }
    }

    fn receipt_line(&self, event: &Event) -> Line {
        let run = self.run;
        let node = run.name(event.node());
        let Some(message) = run.message(event) else {
            return self.line(event, format!("{node} receives a message"));
        };
        let sent = run.event(message.send_event);
        let delay = format_time(event.time().saturating_sub(sent.time()));
        let number = message.sent_in + 1;
        let how = if message.is_copy {
            format!("a copy, {delay} after #{number}")
        } else if message.is_late {
            format!("late, {delay} after #{number}")
        } else {
            format!("sent in #{number}")
        };
        let from = format!(" from {} ({how})", run.name(sent.node()));
        let mut line = self.value_line(event, &format!("{node} receives "), &from);
        if !message.is_late_or_copy() {
            line.aside = format!(" ({how})");
        }
        line
    }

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

    /// What the node's own clock shows, if that is not the true time and the node works with such times.
    fn relevant_local_time(&self, head: &Event) -> Option<u64> {
        let local = head.details().time?;
        if !head.begins_step() || local == head.time() {
            return None;
        }
        let changes_a_time = head
            .changes()
            .iter()
            .flat_map(|change| change.was.iter().chain(&change.now))
            .any(|value| has_local_time(value));
        let has_drift = self.run.nodes_with_drift.contains(&head.node());
        (changes_a_time || has_drift).then_some(local)
    }
}
