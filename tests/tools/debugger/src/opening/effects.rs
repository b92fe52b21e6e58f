//! The clauses of a sentence for what its step sends, answers and writes.

use super::sentence::Sentence;
use crate::duration::duration_text;
use crate::format::{Event, Kind};
use crate::words::values_of;
use std::collections::BTreeSet;

/// A message that has not arrived after this number of microseconds is held up.
const HELD_UP: u64 = 50_000;

impl Sentence<'_> {
    /// In the order in which they happen, because a message before a sync is a common mistake.
    pub(super) fn effects(&self) -> Vec<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_output = |it: &&Event| matches!(it.kind(), Kind::Send | Kind::Ret);
        let mut outputs = Vec::from_iter(run.events(step).filter(is_output));
        let lost = self.lost().map(Event::label);
        outputs.dedup_by_key(|it| self.text_of(it));
        let all = outputs.len();
        outputs.sort_by_key(|it| {
            (
                it.kind() != Kind::Ret,
                !self.is_in_verdict(it),
                lost != Some(it.label()),
                !self.describer.subject.has_id_in_text(it.label()),
                !self.describer.subject.may_be_in(it.label()),
                !self
                    .describer
                    .subject
                    .key()
                    .is_some_and(|key| values_of(it.label()).skip(1).any(|it| it == key)),
                !run.message(it).is_some_and(|it| it.is_lost()),
            )
        });
        // An answer must not displace the lost message.
        let needs_two = lost.is_some() && run.has(step, Kind::Ret);
        outputs.truncate(self.brevity.others.max(1 + usize::from(needs_two)));
        // Without a crash, the disk explains nothing.
        let has_crash = run
            .all_steps()
            .any(|it| run.node(it) == run.node(step) && run.is_restart(it));
        let is_synced = run
            .events_of_kind(step, Kind::Sync)
            .any(|it| it.details().asked.is_none());
        let mut clauses = Vec::new();
        for event in run.events(step) {
            let file = event.file().unwrap_or_default();
            clauses.push(match event.kind() {
                _ if outputs.iter().any(|it| std::ptr::eq(*it, event)) => self.output(event),
                // An earlier handler has asked for it.
                Kind::Sync if event.details().asked.is_some() => continue,
                Kind::Write if run.is_restart(step) && !event.details().is_save => continue,
                Kind::Write if has_crash && event.details().is_unsynced => {
                    format!("writes {file:?} without a sync")
                }
                Kind::Write if has_crash && !is_synced => {
                    format!("writes {file:?} (not synced yet)")
                }
                Kind::Sync if has_crash => format!("syncs {file:?}"),
                _ => continue,
            });
        }
        let is_silence_notable = match run.head(step).kind() {
            Kind::Recv | Kind::Timer => !run.changes_state(step),
            kind => kind == Kind::Op || run.is_restart(step),
        };
        if all > outputs.len() {
            clauses.push("…".into());
        } else if all == 0 && is_silence_notable && run.is_complete(step) {
            clauses.push("sends nothing".into());
        }
        clauses.dedup();
        clauses.extend(self.timers().take(self.brevity.others.saturating_sub(1)));
        clauses
    }

    fn is_in_verdict(&self, answer: &Event) -> bool {
        let run = self.describer.run;
        let operation = |id: &u64| run.calls.get(id).map(|call| call.first_try);
        let mut named = run.violation().into_iter().flat_map(|it| &it.calls);
        answer.kind() == Kind::Ret
            && named.any(|it| operation(it) == answer.id.as_ref().and_then(operation))
    }

    /// The sending of the message that never arrives.
    fn lost(&self) -> Option<&Event> {
        let mut sendings = self
            .describer
            .run
            .events_of_kind(self.finding.step, Kind::Send);
        sendings.find(|it| it.id == self.finding.lost)
    }

    fn output(&self, event: &Event) -> String {
        let run = self.describer.run;
        // What a step without changes sends is all that it does.
        let factor = if run.changes_state(self.finding.step) {
            1
        } else {
            2
        };
        let value = self
            .describer
            .terse(factor * self.brevity.width, self.text_of(event));
        match event.kind() {
            Kind::Ret => self.answer(event, &value),
            _ => self.sending(event, &value),
        }
    }

    fn answer(&self, event: &Event, value: &str) -> String {
        let run = self.describer.run;
        let answers = run.events_of_kind(self.finding.step, Kind::Ret);
        let alike = answers.filter(|it| it.label() == event.label()).count();
        match run.request(event.id) {
            _ if alike > 1 => format!("answers {alike} calls with {value}"),
            _ if self.finding.is_told && self.is_in_verdict(event) => {
                format!("answers {value}")
            }
            Some(request) if !std::ptr::eq(request, run.head(self.finding.step)) => {
                format!(
                    "answers {}{} with {value}",
                    self.describer
                        .terse(self.brevity.width * 2 / 3, request.label()),
                    if request.of.is_some() && self.is_in_verdict(event) {
                        " (a retry)"
                    } else {
                        ""
                    }
                )
            }
            _ => format!("answers {value}"),
        }
    }

    fn sending(&self, event: &Event, value: &str) -> String {
        let run = self.describer.run;
        let sendings = run.events_of_kind(self.finding.step, Kind::Send);
        let same = Vec::from_iter(sendings.filter(|it| self.text_of(it) == self.text_of(event)));
        let (receivers, fate) = (self.receivers(&same), self.fate(&same));
        let sender = run.source(run.head(self.finding.step)).node();
        match same[..] {
            [only] if run.cause(self.finding.step).is_some() && only.to == Some(sender) => {
                format!("replies {value}{fate}")
            }
            _ => format!("sends {value} to {receivers}{fate}"),
        }
    }

    /// The name of the only one, or their number.
    fn receivers(&self, sendings: &[&Event]) -> String {
        let nodes = BTreeSet::from_iter(sendings.iter().filter_map(|it| it.to));
        match Vec::from_iter(nodes)[..] {
            [only] => self.describer.run.name(only).to_string(),
            ref all => format!("{} nodes", all.len()),
        }
    }

    /// What becomes of equal messages, unless all arrive.
    fn fate(&self, same: &[&Event]) -> String {
        let run = self.describer.run;
        let missing = same.iter().copied().filter(|it| !run.arrives(it));
        let (lost, held): (Vec<_>, Vec<_>) =
            missing.partition(|it| run.message(it).is_some_and(|it| it.is_lost()));
        let whom = |some: &[&Event]| {
            if some.len() == same.len() {
                String::new()
            } else {
                format!(" for {}", self.receivers(some))
            }
        };
        let is_old = run
            .violation()
            .is_some_and(|it| it.t > same[0].time() + HELD_UP);
        if !lost.is_empty() {
            format!(" (lost{}{})", whom(&lost), self.resends(&lost))
        } else if !held.is_empty() && is_old {
            format!(" (held up{})", whom(&held))
        } else {
            String::new()
        }
    }

    /// Whether the finding's lost message is repeated. A later message of its kind may carry its contents among others.
    fn resends(&self, lost: &[&Event]) -> &'static str {
        let run = self.describer.run;
        let Some(found) = lost.iter().find(|it| it.id == self.finding.lost) else {
            return "";
        };
        let kind = run.kind_of(found.label());
        let later = run
            .later_steps(self.finding.step)
            .flat_map(|it| run.events_of_kind(it, Kind::Send));
        let is_alike = |it: &&Event| {
            lost.iter().any(|lost| lost.to == it.to) && run.kind_of(it.label()) == kind
        };
        let alike = Vec::from_iter(later.filter(is_alike));
        let is_resent = alike.iter().any(|it| it.label() == found.label());
        if alike.is_empty() {
            ", and not sent again"
        } else if is_resent && !alike.iter().any(|it| run.arrives(it)) {
            ", and no resend arrives"
        } else {
            ""
        }
    }

    fn timers(&self) -> impl Iterator<Item = String> {
        let run = self.describer.run;
        let timers = run.events_of_kind(self.finding.step, Kind::Set);
        timers.filter(|_| self.shows_times).map(|timer| {
            let duration = duration_text(timer.details().time.unwrap_or_default());
            format!("sets timer {} to {duration}", self.value(timer.label()))
        })
    }
}
