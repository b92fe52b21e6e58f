//! What a sentence says about its step's messages, answers, timers and writes.

use super::sentence::Sentence;
use crate::duration::duration_text;
use crate::format::{Event, Kind};
use crate::words::values_of;
use std::collections::BTreeSet;

/// A message that has not arrived after this number of microseconds is held up.
const HELD_UP: u64 = 50_000;

impl Sentence<'_> {
    /// The most telling message or answer.
    pub(super) fn best_output(&self) -> Option<&Event> {
        let (run, subject) = (self.describer.run, self.describer.subject);
        let is_output = |it: &&Event| matches!(it.kind(), Kind::Send | Kind::Ret);
        run.events(self.finding.step)
            .filter(is_output)
            .min_by_key(|it| {
                (
                    it.kind() != Kind::Send || it.id != self.finding.lost,
                    it.kind() != Kind::Ret,
                    !self.is_in_verdict(it),
                    !subject.has_id_in_text(it.label()),
                    !subject.may_be_in(it.label()),
                    !values_of(it.label())
                        .skip(1)
                        .any(|it| Some(it) == subject.key()),
                    run.arrives(it),
                )
            })
    }

    fn is_in_verdict(&self, answer: &Event) -> bool {
        let run = self.describer.run;
        let operation = |id: &u64| run.calls.get(id).map(|call| call.first_try);
        let mut named = run.violation().into_iter().flat_map(|it| &it.calls);
        answer.kind() == Kind::Ret
            && named.any(|it| operation(it) == answer.id.as_ref().and_then(operation))
    }

    /// Such as `sends Vote to S2`.
    pub(super) fn output(&self) -> Option<String> {
        let run = self.describer.run;
        let output = self.best_output()?;
        let value = self.label(self.brevity.value, output);
        if output.kind() == Kind::Ret {
            return Some(format!("answers {value}"));
        }
        // The list shows the whole message above.
        let is_repeated = self.earlier.iter().any(|it| {
            let (to, from, label) = run.input(it.step);
            (Some(to), from, label) == (output.to, output.node(), output.label())
        });
        let (_, sender, _) = run.input(self.finding.step);
        let receivers = self.receivers(&self.broadcast(output));
        let is_reply = receivers == run.name(sender);
        Some(if is_repeated {
            format!("sends {} again", self.label(0, output))
        } else if self.has_several_peers() && (self.brevity.has_context || !is_reply) {
            format!("sends {value} to {receivers}")
        } else {
            format!("sends {value}")
        })
    }

    /// All sendings of this message in the step.
    fn broadcast(&self, send: &Event) -> Vec<&Event> {
        let sends = self
            .describer
            .run
            .events_of_kind(self.finding.step, Kind::Send);
        sends.filter(|it| it.label() == send.label()).collect()
    }

    /// The name of the only one, or their number.
    fn receivers(&self, sends: &[&Event]) -> String {
        let nodes = BTreeSet::from_iter(sends.iter().filter_map(|it| it.to));
        match Vec::from_iter(nodes)[..] {
            [only] => self.describer.run.name(only).to_string(),
            ref all => format!("{} nodes", all.len()),
        }
    }

    /// What becomes of the step's message, unless it arrives everywhere.
    pub(super) fn loss(&self) -> Option<String> {
        let run = self.describer.run;
        let mut missing = self.broadcast(self.best_output()?);
        let all = missing.len();
        missing.retain(|it| !run.arrives(it));
        let first = *missing.first()?;
        let is_lost = |it: &&Event| run.message(it).is_some_and(|it| it.is_lost());
        let fate = if missing.iter().any(is_lost) {
            missing.retain(is_lost);
            format!("lost{}", self.resends(&missing))
        } else if run.violation()?.t > first.time() + HELD_UP {
            "held up".into()
        } else {
            return None;
        };
        let name = match run.label_kind(first.label()).split_once(' ') {
            Some((wrapper, kind)) if wrapper.starts_with(char::is_uppercase) => {
                format!("{wrapper}({kind})")
            }
            _ => self.label(0, first),
        };
        Some(if missing.len() < all {
            format!("Its {name} to {} is {fate}", self.receivers(&missing))
        } else if self.describes_output() {
            format!("Its message is {fate}")
        } else {
            format!("Its {name} is {fate}")
        })
    }

    /// Whether the finding's lost message is repeated. A later message of its kind may carry its contents among others.
    fn resends(&self, lost: &[&Event]) -> &'static str {
        let run = self.describer.run;
        let Some(found) = lost.iter().find(|it| it.id == self.finding.lost) else {
            return "";
        };
        let kind = run.label_kind(found.label());
        let later = run
            .later_steps(self.finding.step)
            .flat_map(|it| run.events_of_kind(it, Kind::Send));
        let is_alike = |it: &&Event| {
            lost.iter().any(|lost| lost.to == it.to) && run.label_kind(it.label()) == kind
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

    pub(super) fn timer(&self) -> Option<String> {
        let mut timers = self
            .describer
            .run
            .events_of_kind(self.finding.step, Kind::Set);
        let timer = timers
            .next()
            .filter(|_| self.shows_times && self.brevity.has_context)?;
        let duration = duration_text(timer.details().time?);
        Some(format!(
            "It sets the timer {} to {duration}",
            self.label(self.brevity.value, timer)
        ))
    }

    /// What the step has not made durable. Without a later crash, the disk explains nothing.
    pub(super) fn unfinished_write(&self) -> Option<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let restart = run.later_steps(step).find(|it| run.is_restart(*it))?;
        let moment = match self.lost_writes(restart).find(|(it, _)| *it == step) {
            Some((_, write)) if write.details().is_unsynced => {
                return Some(format!("It writes {:?} without a sync", write.file()?));
            }
            Some(_) => "before its sync",
            None if run.prevented_effects(step).next().is_some() => "halfway",
            None => return None,
        };
        Some(
            match self.best_output().filter(|_| !self.describes_output()) {
                Some(output) => format!("It sends {}, and crashes {moment}", self.label(0, output)),
                None => format!("It crashes {moment}"),
            },
        )
    }

    /// What a restart finds on its disk.
    pub(super) fn damage(&self) -> Option<String> {
        let step = self.finding.step;
        if let Some(file) = self.describer.run.torn_file(step) {
            return Some(format!("It leaves a torn record at the end of {file:?}"));
        }
        let (_, write) = self.lost_writes(step).next()?;
        Some(format!("An unsynced write to {:?} is lost", write.file()?))
    }

    /// The writes that a restart does not find, with their steps. A start that has truncated its file can do so again.
    fn lost_writes(&self, restart: usize) -> impl Iterator<Item = (usize, &Event)> {
        let run = self.describer.run;
        let crash = run.crash_before(restart).unwrap_or(restart);
        run.damages_before(restart)
            .flat_map(move |it| {
                run.unsynced_writes(crash, &it.file)
                    .into_iter()
                    .take(it.lost_writes)
            })
            .filter(|(step, write)| {
                run.head(*step).kind() != Kind::Up || run.truncation(*write).is_none()
            })
            .map(|(step, write)| (step, run.event(write)))
    }
}
