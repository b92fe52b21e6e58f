//! [`Sentence`]: one step as its input, its changes and its effects.

use super::Pointer;
use crate::change::is_nothing;
use crate::describe::Describer;
use crate::format::{Change, Event, Kind};
use crate::look::Finding;
use crate::standing::Standing;
use crate::task::Task;
use crate::words::{fall_text, short_place, short_time};

/// How much a sentence says.
#[derive(Clone, Copy)]
pub(super) struct Brevity {
    /// The characters of one value.
    pub(super) width: usize,
    /// The number of changes.
    changes: usize,
    /// The number of messages and answers, of timers, and of fields that stay as they are.
    others: usize,
}

impl Brevity {
    /// The number of a task's calls.
    pub(super) fn calls(self) -> usize {
        2 + self.changes + 2 * self.others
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
pub(super) const BREVITIES: [Brevity; 9] = [
    brevity(16, 1, 0),
    brevity(28, 1, 1),
    brevity(40, 1, 1),
    brevity(40, 2, 1),
    brevity(52, 2, 1),
    brevity(52, 3, 2),
    brevity(70, 3, 2),
    brevity(70, 4, 2),
    brevity(100, 5, 3),
];
/// The characters of what a crash has prevented.
const CRASH_WIDTH: usize = 30;
/// A message that has not arrived after this number of microseconds is held up.
const HELD_UP: u64 = 50_000;

pub(super) struct Sentence<'r> {
    pub(super) describer: Describer<'r>,
    pub(super) finding: &'r Finding,
    pub(super) brevity: Brevity,
    pub(super) shows_times: bool,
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
        let mut clauses = vec![self.moment() + &self.input()];
        let has_panicked = run
            .violation()
            .is_some_and(|it| it.invariant.ends_with("no panic"));
        if has_panicked && step + 1 == run.length() {
            return format!("{}; panics", clauses[0]);
        }
        clauses.extend(self.damage());
        clauses.extend(self.changes());
        clauses.extend(self.effects());
        if let Some(prevented) = run.prevented_effects(step).next() {
            clauses.push(format!(
                "its crash {}",
                self.describer.terse(CRASH_WIDTH, prevented.label())
            ));
        }
        clauses.extend(self.finding.note.clone());
        clauses.extend(self.contrast());
        clauses.join("; ").replace("; …", ", …")
    }

    pub(super) fn value(&self, text: &str) -> String {
        self.describer.terse(self.brevity.width, text)
    }

    /// A lab's label of a message leaves out values, so it is only for the shortest forms.
    fn text_of<'e>(&self, event: &'e Event) -> &'e str {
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
                format!(
                    "{node} gets {value} from {sender}{}{}",
                    self.staleness(),
                    self.standing()
                )
            }
            Kind::Op if head.of.is_some() => format!("{node} is asked {value} again"),
            Kind::Op => format!("{node} is asked {value}"),
            Kind::Timer => match run.start_of_timer(step) {
                Some((set_in, start)) => {
                    let duration = short_time(start.details().time.unwrap_or_default());
                    format!(
                        "{node}'s timer {value} (set to {duration} in #{}) fires",
                        set_in + 1
                    )
                }
                None => format!("{node}'s timer {value} fires"),
            },
            Kind::Up if run.is_restart(step) => format!("{node} restarts"),
            Kind::Up => format!("{node} starts"),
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
        let age = short_time(
            run.head(step)
                .time()
                .saturating_sub(run.head(sent - 1).time()),
        );
        match run.overtaker(step) {
            _ if run.has_outlived_restart(step) => {
                format!(" (sent in #{sent}, before the restart)")
            }
            _ if message.is_copy => format!(" (a copy from #{sent}, {age} old)"),
            _ if message.is_late => format!(" (from #{sent}, {age} late)"),
            Some(newer) => format!(" (overtaken by #{})", newer + 1),
            None => String::new(),
        }
    }

    /// What the receiver of a message could have compared it with.
    fn standing(&self) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let Some(message) = run.message(run.head(step)).filter(|_| !run.is_about_news()) else {
            return String::new();
        };
        let standing = Standing::before(run, step);
        let mut fields = Vec::from_iter(standing.ahead());
        if fields.is_empty() && (message.is_late_or_copy() || !run.changes_state(step)) {
            let changes_in = |step, path| run.changes(step).iter().any(|it| it.touches(path));
            fields = standing.contents();
            fields.retain(|it| {
                !changes_in(step, &it.path)
                    && run
                        .earlier_steps(step)
                        .any(|step| changes_in(step, &it.path))
            });
        } else if fields.is_empty() && run.has(step, Kind::Ret) {
            // An answer on one node's acknowledgement: how far are the others?
            let sender = run.source(run.head(step)).node();
            fields.extend(
                run.changes(step)
                    .iter()
                    .rev()
                    .flat_map(|it| standing.beside(&it.path, sender))
                    .take(1),
            );
        }
        fields.truncate(self.brevity.others + 1);
        let mut text = String::new();
        for (nth, field) in fields.into_iter().enumerate() {
            let link = if nth == 0 { " while" } else { "," };
            text += &format!(
                "{link} {} = {}",
                self.path(&field.path),
                self.value(&field.value)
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
        Some(format!("an unsynced write to {file:?} is lost"))
    }

    fn changes(&self) -> Vec<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_input = matches!(run.head(step).kind(), Kind::Recv | Kind::Op | Kind::Timer);
        if is_input && run.shows_state(step) && !run.changes_state(step) {
            return vec![match run.events_of_kind(step, Kind::Set).next() {
                Some(timer) => format!("changes only its timer {}", self.value(timer.label())),
                None => "changes nothing".into(),
            }];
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
        changes.retain(|it| {
            is_found(it)
                || !it.is_about_calls()
                || !run.has(step, Kind::Ret)
                || self.brevity.others > 1
        });
        changes.sort_by_cached_key(|it| {
            let is_about = self.describer.subject.is_changed_by(it);
            (
                !is_found(it),
                it.is_about_calls(),
                it.fall().is_none(),
                !is_about,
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

    /// In the order in which they happen, because a message before a sync is a common mistake.
    fn effects(&self) -> Vec<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_output = |it: &&Event| matches!(it.kind(), Kind::Send | Kind::Ret);
        let mut outputs = Vec::from_iter(run.events(step).filter(is_output));
        outputs.dedup_by_key(|it| self.text_of(it));
        let all = outputs.len();
        outputs.sort_by_key(|it| {
            (
                it.kind() != Kind::Ret,
                !self.describer.subject.has_id_in_text(it.label()),
                !self.describer.subject.may_be_in(it.label()),
            )
        });
        outputs.truncate(self.brevity.others.max(1));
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

    fn output(&self, event: &Event) -> String {
        let run = self.describer.run;
        let value = self.value(self.text_of(event));
        if event.kind() == Kind::Ret {
            return match run.request(event.id) {
                Some(request) if !std::ptr::eq(request, run.head(self.finding.step)) => {
                    format!(
                        "answers {} with {value}",
                        self.describer
                            .terse(self.brevity.width * 2 / 3, request.label())
                    )
                }
                _ => format!("answers {value}"),
            };
        }
        let sendings = run.events_of_kind(self.finding.step, Kind::Send);
        let same = Vec::from_iter(sendings.filter(|it| self.text_of(it) == self.text_of(event)));
        let is_lost = |sending: &Event| run.message(sending).is_some_and(|it| it.is_lost());
        let has_arrived = |sending: &Event| {
            run.message(sending)
                .is_some_and(|it| it.received_in.is_some())
        };
        let is_old = run
            .violation()
            .is_some_and(|it| it.t > event.time() + HELD_UP);
        let receivers = match same[..] {
            [only] => run.name(only.to.unwrap_or_default()).to_string(),
            _ => format!("{} nodes", same.len()),
        };
        match same.iter().filter(|it| is_lost(it)).count() {
            0 if is_old && same.iter().any(|it| !has_arrived(it)) => {
                format!("sends {value} to {receivers} (held up)")
            }
            0 => format!("sends {value} to {receivers}"),
            lost if lost == same.len() => format!("sends {value} to {receivers} (lost)"),
            lost => format!("sends {value} to {receivers} ({lost} lost)"),
        }
    }

    fn timers(&self) -> impl Iterator<Item = String> {
        let run = self.describer.run;
        let timers = run.events_of_kind(self.finding.step, Kind::Set);
        timers.filter(|_| self.shows_times).map(|timer| {
            let duration = short_time(timer.details().time.unwrap_or_default());
            format!("sets timer {} to {duration}", self.value(timer.label()))
        })
    }

    fn contrast(&self) -> Option<String> {
        let contrast = self.describer.run.file().facts.contrast.as_ref();
        let contrast = contrast.filter(|it| it.step == self.finding.step + 1)?;
        let instead = self.value(&contrast.instead);
        Some(format!(
            "without fault {}, it sends {instead}",
            contrast.fault
        ))
    }

    fn place(&self) -> &str {
        let (run, step) = (self.describer.run, self.finding.step);
        let placed = run.events(step).filter(|it| !it.details().at.is_empty());
        let effects = placed.filter(|it| !matches!(it.kind(), Kind::Set | Kind::Unset));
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
