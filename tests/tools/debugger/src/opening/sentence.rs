//! [`Sentence`]: one step as its input, its changes and its effects.

use super::Pointer;
use crate::change::is_nothing;
use crate::describe::Describer;
use crate::duration::duration_text;
use crate::format::{Change, Event, Kind};
use crate::look::Finding;
use crate::standing::Part;
use crate::task::Task;
use crate::words::{fall_text, has_phrase, short_place, short_time, terse};

/// How much a sentence says.
#[derive(Clone, Copy)]
pub(super) struct Brevity {
    /// The characters of one value.
    pub(super) width: usize,
    /// The number of changes.
    changes: usize,
    /// The number of messages and answers, of timers, and of fields that stay as they are.
    pub(super) others: usize,
}

impl Brevity {
    /// The number of a task's calls.
    pub(super) fn calls(self) -> usize {
        1 + self.changes + 2 * self.others
    }
}

const fn brevity(width: usize, changes: usize, others: usize) -> Brevity {
    Brevity {
        width,
        changes,
        others,
    }
}

/// From the shortest form to the longest.
pub(super) const BREVITIES: [Brevity; 10] = [
    brevity(16, 1, 0),
    brevity(16, 1, 1),
    brevity(30, 1, 1),
    brevity(30, 2, 1),
    brevity(40, 2, 2),
    brevity(52, 2, 2),
    brevity(52, 3, 2),
    brevity(70, 3, 3),
    brevity(70, 4, 3),
    brevity(100, 5, 3),
];
/// The characters of what a crash has prevented.
const CRASH_WIDTH: usize = 48;

pub(super) struct Sentence<'r> {
    pub(super) describer: Describer<'r>,
    pub(super) finding: &'r Finding,
    pub(super) brevity: Brevity,
    pub(super) shows_times: bool,
    /// See [`fields`](super::fields::fields).
    pub(super) fields: &'r [Part],
}

impl Sentence<'_> {
    pub(super) fn pointer(&self) -> Pointer {
        let task = Task::at(self.describer.run, self.finding.step);
        Pointer {
            number: self.finding.step + 1,
            text: task.map_or_else(|| self.handler(), |task| self.transcript(&task)),
            place: self.place().to_string(),
        }
    }

    fn handler(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let mut clauses = vec![self.moment() + &self.input() + &self.standing()];
        let has_panicked = run
            .violation()
            .is_some_and(|it| it.invariant.ends_with("no panic") && it.t == run.head(step).time());
        if has_panicked && step + 1 == run.length() {
            return format!("{}; panics", clauses[0]);
        }
        clauses.extend(self.damage());
        if !self.finding.is_told || self.brevity.others > 0 {
            clauses.extend(self.changes());
        }
        clauses.extend(self.effects());
        if let Some(prevented) = run.prevented_effects(step).next() {
            clauses.push(format!(
                "its crash {}",
                self.describer.terse(CRASH_WIDTH, prevented.label())
            ));
        } else if let Some(write) = run
            .awaited_sync(step)
            .filter(|it| *it < step && !run.is_fault(step) && !run.is_complete(step))
        {
            clauses.push(format!("any effects wait for the sync of #{}", write + 1));
        }
        clauses.extend(self.finding.note.iter().map(|it| self.describer.named(it)));
        clauses.extend(self.contrast());
        clauses.join("; ").replace("; …", ", …")
    }

    pub(super) fn value(&self, text: &str) -> String {
        self.describer.terse(self.brevity.width, text)
    }

    /// A lab's label of a message leaves out values, so it is only for the shortest forms.
    pub(super) fn text_of<'e>(&self, event: &'e Event) -> &'e str {
        if event.kind() == Kind::Send && self.brevity.changes > 1 {
            event.full_text()
        } else {
            event.label()
        }
    }

    fn input(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let head = run.head(step);
        let node = run.name(head.node());
        let value = self
            .describer
            .terse(self.brevity.width * 3 / 2, self.text_of(run.source(head)));
        match head.kind() {
            Kind::Recv if run.cause(step).is_some() => {
                let sender = run.name(run.source(head).node());
                format!("{node} gets {value} from {sender}{}", self.staleness())
            }
            Kind::Op if head.of.is_some() => format!("{node} is asked {value} (a retry)"),
            Kind::Op => format!("{node} is asked {value}"),
            Kind::Timer => {
                let start = run
                    .start_of_timer(step)
                    .filter(|_| self.shows_times || self.brevity.others > 1);
                let origin = start.map_or(String::new(), |(set_in, start)| {
                    let duration = duration_text(start.details().time.unwrap_or_default());
                    format!(" (set to {duration} in #{})", set_in + 1)
                });
                format!(
                    "{node}'s timer {value}{origin}{}",
                    self.describer.firing(step)
                )
            }
            Kind::Up if run.is_restart(step) => format!("{node} restarts"),
            Kind::Up => format!("{node} starts"),
            Kind::Crash if run.is_retirement(step) => format!("{node} is switched off"),
            _ => self
                .describer
                .cause(step)
                .map_or(format!("{node} continues"), |line| line.text),
        }
    }

    /// Why a message is stale.
    fn staleness(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let Some(message) = run.message(run.head(step)) else {
            return String::new();
        };
        let sent = message.sent_in + 1;
        let age = duration_text(
            run.head(step)
                .time()
                .saturating_sub(run.head(sent - 1).time()),
        );
        match run.overtaker(step) {
            _ if run.has_outlived_restart(step) => {
                format!(" (sent in #{sent}, before the restart)")
            }
            _ if message.is_copy => format!(" (a copy from #{sent}, {age} old)"),
            _ if message.is_late => format!(" (from #{sent}, {age} old)"),
            Some(newer) => format!(" (overtaken by #{})", newer + 1),
            None => String::new(),
        }
    }

    /// The fields that the node could have decided by.
    fn standing(&self) -> String {
        let most = self.brevity.others.max(self.finding.is_decision.into())
            + usize::from(self.brevity.changes > 1);
        let is_restart = self.describer.run.is_restart(self.finding.step);
        let mut text = String::new();
        for (nth, field) in self.fields.iter().take(most).enumerate() {
            let link = match nth {
                0 if is_restart => " with",
                0 => " while",
                _ => ",",
            };
            // Of a list, the end matters.
            let value = terse(&field.value, self.brevity.width * 3 / 2, &|_| false);
            text += &format!(
                "{link} {} = {}",
                self.path(&field.path),
                self.describer.named(&value)
            );
        }
        text
    }

    /// The time of the step, if the verdict is about times.
    fn moment(&self) -> String {
        let run = self.describer.run;
        let head = run.head(self.finding.step);
        if !self.shows_times {
            return String::new();
        }
        let time = short_time(head.time());
        match head.details().time.map(short_time) {
            Some(local) if local != time => format!("at {time} (own clock {local}), "),
            _ => format!("at {time}, "),
        }
    }

    fn damage(&self) -> Option<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        if let Some(file) = run.torn_file(step) {
            return Some(format!("leaves a torn record at the end of {file:?}"));
        }
        let file = &run.damages_before(step).next()?.file;
        let writes = run.unsynced_writes(run.crash_before(step)?, file);
        Some(match writes[..] {
            [(_, only)] if run.truncation(only).is_some() => {
                format!("an unsynced truncation of {file:?} is lost")
            }
            _ => format!("an unsynced write to {file:?} is lost"),
        })
    }

    fn changes(&self) -> Vec<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_input = matches!(run.head(step).kind(), Kind::Recv | Kind::Op | Kind::Timer);
        if is_input && run.shows_state(step) && !run.changes_state(step) {
            return vec![self.no_change()];
        }
        let is_found = |it: &Change| {
            self.finding
                .path
                .as_ref()
                .is_some_and(|path| it.touches(path))
        };
        let mut changes = Vec::from_iter(run.changes(step));
        // Gossip changes the entries of all nodes.
        if run.is_about_news() && run.cause(step).is_some() {
            changes.retain(|it| self.describer.subject.is_changed_by(it));
        }
        // That a client no longer waits is plain from the answer.
        let answered = Vec::from_iter(
            run.events_of_kind(step, Kind::Ret)
                .filter_map(|it| Some(format!("call#{}", it.id?))),
        );
        let is_plain = |it: &Change| {
            it.values()
                .chain([&*it.path])
                .any(|text| answered.iter().any(|call| has_phrase(text, call)))
        };
        changes.retain(|it| {
            is_found(it)
                || !is_plain(it)
                || self.brevity.others > 1
                || (run.changes(step).len() == 1 && !self.finding.is_told)
        });
        changes.sort_by_cached_key(|it| {
            let is_about = self.describer.subject.is_changed_by(it);
            (
                !is_found(it),
                is_plain(it),
                !it.is_of_variant(),
                it.fall().is_none() && (it.now.is_some() || it.keys().next().is_some()),
                !is_about,
                // Counters move in most steps.
                it.values().all(|it| it.parse::<u64>().is_ok()),
            )
        });
        // One change of each field says more than many of one.
        let mut seen = std::collections::HashSet::new();
        changes
            .sort_by_cached_key(|it| !seen.insert((it.path.split('[').next(), it.now.is_some())));
        let shown = changes.iter().take(self.brevity.changes);
        let mut clauses = Vec::from_iter(shown.map(|it| self.change(it)));
        if run.changes(step).len() > clauses.len() && !clauses.is_empty() {
            clauses.push("…".into());
        }
        clauses
    }

    /// For a handler that leaves its fields alone. It may still have changed timers, or have a write that waits.
    fn no_change(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let head = run.head(step);
        let timers = run
            .events(step)
            .filter(|it| matches!(it.kind(), Kind::Set | Kind::Unset));
        match Vec::from_iter(timers)[..] {
            _ if !run.is_complete(step) => "changes no field".into(),
            [timer] if timer.kind() == Kind::Set && timer.full_text() != head.full_text() => {
                format!("changes only its timer {}", self.value(timer.label()))
            }
            [] if head.kind() == Kind::Timer
                && self.finding.note.is_none()
                && !run.has(step, Kind::Ret) =>
            {
                "changes nothing, sets no timer".into()
            }
            [] => "changes nothing".into(),
            _ => "changes no field".into(),
        }
    }

    fn change(&self, change: &Change) -> String {
        let path = self.path(&change.path);
        // Several items of a collection have no brackets around them.
        let items = |text: &str| {
            let list = self.value(&format!("[{text}]"));
            let inner = list.strip_prefix('[').and_then(|it| it.strip_suffix(']'));
            inner.unwrap_or(&list).to_string()
        };
        let is_entry = path.ends_with(']') && !path.ends_with("..]");
        let is_restart = self.describer.run.is_restart(self.finding.step);
        match (change.was.as_deref(), change.now.as_deref()) {
            (Some(was), now) if is_restart && now.is_none_or(is_nothing) => {
                format!("no longer has {path}: {}", items(was))
            }
            (Some(was), Some(now)) => {
                format!(
                    "{path}: {} → {}{}",
                    self.value(was),
                    self.value(now),
                    fall_text(change)
                )
            }
            (Some(was), None) => format!("removes {path}: {}", items(was)),
            (None, Some(now)) if is_entry => format!("sets {path} = {}", items(now)),
            (None, now) => format!("adds {} to {path}", items(now.unwrap_or_default())),
        }
    }

    fn path(&self, path: &str) -> String {
        match path {
            "" => "its state".into(),
            _ => self
                .describer
                .named(path)
                .replace(" { ", "{")
                .replace(" }", "}"),
        }
    }

    fn contrast(&self) -> Option<String> {
        let contrast = self.describer.run.file().facts.contrast.as_ref();
        let contrast =
            contrast.filter(|it| it.step == self.finding.step + 1 && self.brevity.others > 1)?;
        let run = self.describer.run;
        let step = run
            .steps
            .iter()
            .position(|it| it.faults.contains(&contrast.fault))?;
        let kind = run.kind_of(&contrast.instead);
        let occurs_as = |output| {
            let mut events = run.trace().events.iter();
            events.any(|it| it.kind() == output && run.kind_of(it.label()) == kind)
        };
        let verb = match [Kind::Send, Kind::Ret].map(occurs_as) {
            [true, false] => "sends",
            [false, true] => "answers",
            _ => "reacts with",
        };
        let instead = self.value(&contrast.instead);
        Some(format!(
            "without the fault in #{}, it {verb} {instead}",
            step + 1
        ))
    }

    fn place(&self) -> &str {
        let (run, step) = (self.describer.run, self.finding.step);
        let placed = run.events(step).filter(|it| !it.details().at.is_empty());
        let effects = placed.filter(|it| !matches!(it.kind(), Kind::Set | Kind::Unset));
        // Truncating a file is routine in a restart.
        let effects = effects
            .filter(|it| !run.is_restart(step) || it.file().is_none() || it.details().is_save);
        let best = effects.min_by_key(|it| {
            (
                !it.details().is_unsynced,
                it.kind() != Kind::Ret,
                it.kind() != Kind::Send,
            )
        });
        let head = run.head(step);
        match (best, head.kind()) {
            (Some(effect), _) => short_place(&effect.details().at),
            // Only a handler has read its node's clock.
            _ if head.details().time.is_none() => "",
            (_, Kind::Recv) => "on_message",
            (_, Kind::Op) => "on_op",
            (_, Kind::Timer) => "on_timer",
            (_, Kind::Up) => "boot",
            _ => "on_cancel",
        }
    }
}
