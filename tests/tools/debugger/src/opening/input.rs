//! The first clause of a [`Sentence`], which says which node acted and what it was reacting to. For
//! example: `at 120 ms, S2 gets Vote from S1 (overtaken by #9)`.

use super::sentence::Sentence;
use crate::format::Kind;
use crate::words::format_millis;
use sim_trace::duration::duration_text;

impl Sentence<'_> {
    pub(super) fn input_clause(&self) -> String {
        let Self { run, step, .. } = *self;
        let head = run.head(step);
        let node = run.name(head.node());
        let value = self.label(self.brevity.input_columns, run.source(head));

        let clause = match head.kind() {
            Kind::Recv if run.cause(step).is_some() => {
                let sender = self.sender_suffix();
                format!("{node} gets {value}{sender}{}", self.staleness_suffix())
            }
            Kind::Op if head.is_retry() => format!("{node} is asked {value} (a retry)"),
            Kind::Op => format!("{node} is asked {value}"),
            Kind::Timer => format!("{node}'s timer {value}{}", self.describer.timer_verb(step)),
            Kind::Up if run.is_restart(step) => format!("{node} restarts"),
            Kind::Up => format!("{node} starts"),
            Kind::Crash if run.is_retirement(step) => format!("{node} is switched off"),
            Kind::Crash => format!("{node} crashes"),
            Kind::Note if head.abandoned_call().is_some() => {
                let request = run.request(head.abandoned_call()).unwrap_or(head);
                let label = self.label(self.brevity.input_columns, request);
                format!("{node}'s client gives up on {label}")
            }
            _ => self
                .describer
                .trigger_line(step)
                .map_or(format!("{node} continues"), |line| line.text),
        };
        self.time_prefix() + &clause
    }

    /// Returns false if the run has at most two nodes, so that senders and receivers are obvious.
    pub(super) fn has_several_peers(&self) -> bool {
        self.run.trace().nodes.len() > 2
    }

    fn sender_suffix(&self) -> String {
        if self.brevity.has_context && self.has_several_peers() {
            format!(" from {}", self.run.name(self.run.input(self.step).sender))
        } else {
            String::new()
        }
    }

    /// Says in what way the step's message is old or repeated. Returns an empty string if it isn't.
    fn staleness_suffix(&self) -> String {
        let Self { run, step, .. } = *self;
        let Some(message) = run.message(run.head(step)) else {
            return String::new();
        };
        let age = duration_text(run.time(step).saturating_sub(run.time(message.sent_in)));
        let is_shown_above = self
            .earlier
            .iter()
            .any(|finding| run.input(finding.step) == run.input(step));

        if self.finding.times > 1 {
            format!(" ({} times)", self.finding.times)
        } else if run.has_outlived_restart(step) {
            " (sent before the restart)".into()
        } else if message.is_copy {
            format!(" (a copy, {age} old)")
        } else if message.is_late {
            format!(" ({age} old)")
        } else if !self.finding.is_plain_response
            && let Some(newer) = run.overtaker(step)
        {
            format!(" (overtaken by #{})", newer + 1)
        } else if is_shown_above {
            " again".into()
        } else {
            String::new()
        }
    }

    /// Returns a prefix like `at 120 ms, ` if the violation or the step involves times, and this
    /// version of the sentence has room for it.
    fn time_prefix(&self) -> String {
        let time_matters = self.shows_times || self.mentions_local_time();
        if !time_matters || !self.brevity.has_context {
            return String::new();
        }

        let head = self.run.head(self.step);
        let time = format_millis(head.time());
        match head.local_time().map(format_millis) {
            // A timestamp in a field can only be compared with the node's own clock.
            Some(local) if local != time && self.mentions_local_time() => {
                format!("at {local} (own clock), ")
            }
            _ => format!("at {time}, "),
        }
    }
}
