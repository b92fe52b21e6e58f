//! The beginning of a sentence: who acts, and on what.

use super::sentence::Sentence;
use crate::duration::duration_text;
use crate::format::Kind;
use crate::words::format_millis;

impl Sentence<'_> {
    pub(super) fn input(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let head = run.head(step);
        let node = run.name(head.node());
        let value = self.label(self.brevity.input, run.source(head));
        let event = match head.kind() {
            Kind::Recv if run.cause(step).is_some() => {
                format!("{node} gets {value}{}{}", self.sender(), self.staleness())
            }
            Kind::Op if head.of.is_some() => format!("{node} is asked {value} (a retry)"),
            Kind::Op => format!("{node} is asked {value}"),
            Kind::Timer => format!("{node}'s timer {value}{}", self.describer.firing(step)),
            Kind::Up if run.is_restart(step) => format!("{node} restarts"),
            Kind::Up => format!("{node} starts"),
            Kind::Crash if run.is_retirement(step) => format!("{node} is switched off"),
            Kind::Crash => format!("{node} crashes"),
            Kind::Note if head.abandoned_call().is_some() => {
                let request = run.request(head.abandoned_call()).unwrap_or(head);
                format!(
                    "{node}'s client gives up on {}",
                    self.label(self.brevity.input, request)
                )
            }
            _ => self
                .describer
                .cause(step)
                .map_or(format!("{node} continues"), |line| line.text),
        };
        self.moment() + &event
    }

    /// Whether a message could come from, or go to, more than one node.
    pub(super) fn has_several_peers(&self) -> bool {
        self.describer.run.trace().nodes.len() > 2
    }

    fn sender(&self) -> String {
        let run = self.describer.run;
        let (_, sender, _) = run.input(self.finding.step);
        if self.brevity.has_context && self.has_several_peers() {
            format!(" from {}", run.name(sender))
        } else {
            String::new()
        }
    }

    /// Why a message is no news.
    fn staleness(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let Some(message) = run.message(run.head(step)) else {
            return String::new();
        };
        let sent_at = run.head(message.sent_in).time();
        let age = duration_text(run.head(step).time().saturating_sub(sent_at));
        let is_repeated = self
            .earlier
            .iter()
            .any(|it| run.input(it.step) == run.input(step));
        match run
            .overtaker(step)
            .filter(|_| !self.finding.is_plain_response)
        {
            _ if self.finding.times > 1 => format!(" ({} times)", self.finding.times),
            _ if run.has_outlived_restart(step) => " (sent before the restart)".into(),
            _ if message.is_copy => format!(" (a copy, {age} old)"),
            _ if message.is_late => format!(" ({age} old)"),
            Some(newer) => format!(" (overtaken by #{})", newer + 1),
            None if is_repeated => " again".into(),
            None => String::new(),
        }
    }

    /// The time of the step, if the verdict or the step is about times. A time in a field can be compared only with the node's own clock.
    fn moment(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        if !(self.shows_times || self.names_local_time()) || !self.brevity.has_context {
            return String::new();
        }
        let time = format_millis(run.head(step).time());
        match run.head(step).details().time.map(format_millis) {
            Some(local) if local != time && self.names_local_time() => {
                format!("at {local} (own clock), ")
            }
            _ => format!("at {time}, "),
        }
    }
}
