//! The clauses of a [`Sentence`] that are about the step's effects: what it sent or answered, and
//! what then happened to its messages and writes. A clause is `None` if it doesn't apply.

use super::sentence::{NAME_ONLY, Sentence};
use crate::format::{Event, Kind};
use sim_trace::duration::duration_text;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// A message that's still in flight after this long is described as "held up".
const HELD_UP_MICROS: u64 = 50_000;

impl Sentence<'_> {
    /// Picks the one message or response that the sentence reports. The first one wins a tie.
    pub(super) fn best_output(&self) -> Option<&Event> {
        let subject = self.describer.subject;
        let priority = |output: &Event| {
            [
                output.kind() == Kind::Send && output.id == self.finding.lost_message,
                output.kind() == Kind::Ret,
                self.is_response_in_violation(output),
                subject.has_id_in_text(output.label()),
                subject.may_be_in(output.label()),
                subject.has_key_argument(output.label()),
                !self.run.arrives(output),
            ]
        };
        self.run
            .events(self.step)
            .filter(|event| event.is_output())
            .min_by_key(|output| Reverse(priority(output)))
    }

    fn is_response_in_violation(&self, event: &Event) -> bool {
        let first_try = |id| self.run.calls.get(&id).map(|call| call.first_try);
        let operation = event.id.and_then(first_try);
        let named = self.run.violation_calls();
        event.kind() == Kind::Ret && named.iter().any(|&id| first_try(id) == operation)
    }

    /// Describes the best output, as in `sends Vote to S2` or `answers Done`.
    pub(super) fn output_clause(&self) -> Option<String> {
        let run = self.run;
        let output = self.best_output()?;
        let value = self.label(self.brevity.value_columns, output);
        if output.kind() == Kind::Ret {
            return Some(format!("answers {value}"));
        }

        let is_shown_above = self.earlier.iter().any(|finding| {
            let input = run.input(finding.step);
            Some(input.node) == output.to
                && input.sender == output.node()
                && input.label == output.label()
        });
        if is_shown_above {
            return Some(format!("sends {} again", self.label(NAME_ONLY, output)));
        }

        let receivers = self.receivers(&self.broadcast(output));
        let is_reply = receivers == run.name(run.input(self.step).sender);
        if self.has_several_peers() && (self.brevity.has_context || !is_reply) {
            Some(format!("sends {value} to {receivers}"))
        } else {
            Some(format!("sends {value}"))
        }
    }

    /// Returns all of the step's sends that have the same label as `output`.
    fn broadcast(&self, output: &Event) -> Vec<&Event> {
        self.run
            .sends(self.step)
            .filter(|send| send.label() == output.label())
            .collect()
    }

    /// Returns the receiver's name, or a count like `3 nodes` if there are several.
    fn receivers(&self, sends: &[&Event]) -> String {
        let nodes: BTreeSet<u32> = sends.iter().filter_map(|send| send.to).collect();
        match nodes.first() {
            Some(&node) if nodes.len() == 1 => self.run.name(node).to_string(),
            _ => format!("{} nodes", nodes.len()),
        }
    }

    /// Returns a remark like `Its Append to S3 is lost`, if the best output is a message that was
    /// lost or held up on its way to some receiver.
    pub(super) fn loss_remark(&self) -> Option<String> {
        let run = self.run;
        let (arrived, mut missing): (Vec<_>, Vec<_>) = self
            .broadcast(self.best_output()?)
            .into_iter()
            .partition(|send| run.arrives(send));
        let total = arrived.len() + missing.len();
        let first = *missing.first()?;

        let fate = if missing.iter().any(|send| run.is_lost(send)) {
            missing.retain(|send| run.is_lost(send));
            format!("lost{}", self.resend_suffix(&missing))
        } else if run.violation()?.t > first.time() + HELD_UP_MICROS {
            "held up".into()
        } else {
            return None;
        };

        // An envelope's name isn't enough, so write `Raft(Append)` instead of `Raft`.
        let name = match run.label_kind(first.label()).split_once(' ') {
            Some((envelope, kind)) if envelope.starts_with(char::is_uppercase) => {
                format!("{envelope}({kind})")
            }
            _ => self.label(NAME_ONLY, first),
        };
        Some(if missing.len() < total {
            format!("Its {name} to {} is {fate}", self.receivers(&missing))
        } else if self.describes_output() {
            format!("Its message is {fate}")
        } else {
            format!("Its {name} is {fate}")
        })
    }

    /// Says that the finding's lost message was never made up for, if we can be sure of that.
    fn resend_suffix(&self, lost: &[&Event]) -> &'static str {
        let run = self.run;
        let Some(original) = lost
            .iter()
            .find(|send| send.id == self.finding.lost_message)
        else {
            return "";
        };

        // Any later message of the same kind might be a resend: `Append([1, 2])` covers
        // `Append([1])`.
        let kind = run.label_kind(original.label());
        let similar: Vec<&Event> = run
            .later_steps(self.step)
            .flat_map(|step| run.sends(step))
            .filter(|later| lost.iter().any(|send| send.to == later.to))
            .filter(|later| run.label_kind(later.label()) == kind)
            .collect();

        let is_resent = similar.iter().any(|send| send.label() == original.label());
        if similar.is_empty() {
            ", and not sent again"
        } else if is_resent && !similar.iter().any(|send| run.arrives(send)) {
            ", and no resend arrives"
        } else {
            ""
        }
    }

    /// Describes the first timer that the step sets, if the failure is about timing.
    pub(super) fn timer_remark(&self) -> Option<String> {
        if !self.shows_times || !self.brevity.has_context {
            return None;
        }
        let set = self.run.events_of_kind(self.step, Kind::Set).next()?;
        let timer = self.label(self.brevity.value_columns, set);
        let duration = duration_text(set.timer_duration()?);
        Some(format!("It sets the timer {timer} to {duration}"))
    }

    /// Describes what the step failed to make durable. That only matters if the node later
    /// restarts.
    pub(super) fn durability_remark(&self) -> Option<String> {
        let Self { run, step, .. } = *self;
        let restart = run.later_steps(step).find(|&later| run.is_restart(later))?;
        let lost_write = self
            .lost_writes(restart)
            .find(|&(written_in, _)| written_in == step);

        let when = match lost_write {
            Some((_, write)) if write.details().is_unsynced => {
                return Some(format!("It writes {:?} without a sync", write.file()?));
            }
            Some(_) => "before its sync",
            None if run.is_interrupted_by_crash(step) => "halfway",
            None => return None,
        };
        Some(match self.best_output() {
            Some(output) if !self.describes_output() => {
                let name = self.label(NAME_ONLY, output);
                format!("It sends {name}, and crashes {when}")
            }
            _ => format!("It crashes {when}"),
        })
    }

    /// Describes the damage on the node's disk, if the step is a restart.
    pub(super) fn damage_remark(&self) -> Option<String> {
        if let Some(file) = self.run.torn_file(self.step) {
            return Some(format!("It leaves a torn record at the end of {file:?}"));
        }
        let (_, write) = self.lost_writes(self.step).next()?;
        Some(format!("An unsynced write to {:?} is lost", write.file()?))
    }

    /// Returns the writes that were lost in the crash before `restart`, each with its step.
    fn lost_writes(&self, restart: usize) -> impl Iterator<Item = (usize, &Event)> {
        let run = self.run;
        let crash = run.crash_before(restart).unwrap_or(restart);
        run.damages_before(restart)
            .flat_map(move |damage| {
                run.unsynced_writes(crash, &damage.file)
                    .into_iter()
                    .take(damage.lost_writes)
            })
            // Losing a truncation made while booting is harmless, since the next boot repeats it.
            .filter(|&(step, write)| run.kind(step) != Kind::Up || run.truncation(write).is_none())
            // Where our code doesn't sync, it doesn't need to.
            .filter(|&(step, _)| !run.runs_only_our_code(step))
            .map(|(step, write)| (step, run.event(write)))
    }
}
