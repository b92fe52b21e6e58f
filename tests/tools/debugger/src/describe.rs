//! [`Description`]: one step in words. `head.rs` writes its first line, and `effects.rs` and `writes.rs` the lines below it.

mod effects;
mod head;
mod terminal;
mod writes;

pub(crate) use terminal::{MARGIN, MAX_COLUMNS};

use crate::format::{Change, Event, Kind};
use crate::run::Run;
use crate::subject::Subject;
use crate::words::{abridge, change_text, format_time, has_phrase, pluralize, terse, with_names};
use serde::Serialize;
use std::collections::HashMap;

/// The approximate length that a value is shortened to.
const VALUE_BYTES: usize = 100;
/// The length limit for a value when the reader asks to see everything.
const VERBOSE_VALUE_BYTES: usize = 30_000;
/// How many changes are kept when a step has too many.
const MAX_CHANGES: usize = 5;
/// A step with more lines than this keeps only its first and last ones, and those about the subject.
const MAX_LINES: usize = 15;
const FIRST_LINES: usize = 7;
const LAST_LINES: usize = 3;
/// In a step with at least this many lines, even the ones about the subject are dropped.
const HARD_LINE_LIMIT: usize = 50;

/// One step for a reader.
#[derive(Serialize)]
pub struct Description {
    /// Its number in the whole run, from 1.
    pub number: usize,
    /// True time in microseconds.
    pub t: u64,
    /// The id of its node. A change of the links has none.
    pub node: Option<u32>,
    /// What has caused it: `desk receives Reply(…) from hotel`.
    pub head: Line,
    /// The changes of the node's fields.
    pub changes: Vec<String>,
    /// What the handler has done, or what the crash has destroyed.
    pub lines: Vec<Line>,
    /// For each lane, the number of the last step there that has happened before this one, in Lamport's sense; 0 if there is none.
    pub clock: Vec<usize>,
}

impl Description {
    /// The step with this number, with whole values; `None` if the run has no such step.
    pub fn whole(run: &Run, number: usize) -> Option<Description> {
        let step = run.step_with_number(number)?;
        Some(Describer::verbose(run, &Subject::default()).step(step))
    }
}

/// One thing that happens in a step.
#[derive(Serialize)]
pub struct Line {
    /// The kind of its event.
    pub kind: Kind,
    /// Long values are cut down.
    pub text: String,
    /// The message, operation, answer or timer in `text`, which the page shows in bold; empty if it has none.
    pub value: String,
    /// The beginning of `text`, up to `value`.
    pub lead: String,
    /// A part of `text` that the page's list of steps leaves out; empty if it has none.
    pub aside: String,
    /// Its message, operation, answer or saved changes in full; empty if it has none.
    pub whole: String,
    /// `file:line` of the code that has asked for it, or has set the timer that fires; empty if that is not known.
    pub at: String,
    /// Whether something has gone wrong: a loss, a delay, an answer to a client who has left.
    pub is_unusual: bool,
}

impl Line {
    /// A line that stands for no single event.
    fn plain(kind: Kind, text: String) -> Line {
        Line {
            kind,
            text,
            value: String::new(),
            lead: String::new(),
            aside: String::new(),
            whole: String::new(),
            at: String::new(),
            is_unusual: false,
        }
    }
}

/// Puts steps and values into words.
#[derive(Clone, Copy)]
pub(crate) struct Describer<'r> {
    pub(crate) run: &'r Run,
    /// Decides which parts of a long value or step stay.
    pub(crate) subject: &'r Subject,
    /// If set, nothing is left out of a step.
    pub(crate) is_verbose: bool,
}

impl<'r> Describer<'r> {
    pub(crate) fn verbose(run: &'r Run, subject: &'r Subject) -> Self {
        Describer {
            run,
            subject,
            is_verbose: true,
        }
    }

    pub(crate) fn step(&self, step: usize) -> Description {
        let run = self.run;
        let head = run.head(step);
        let mut changes = self.changes(step);
        let mut lines = self.effects(step);
        if !self.is_verbose {
            self.limit_changes(&mut changes);
            self.limit_lines(&mut lines);
        }

        if run.steps[step].ends_timers {
            lines.push(Line::plain(Kind::Unset, "no timer is pending now".into()));
        }
        lines.extend(
            self.absences(step)
                .into_iter()
                .map(|text| Line::plain(Kind::Note, text)),
        );

        Description {
            number: step + 1,
            t: head.time(),
            node: run.lane(step).map(|lane| run.trace().nodes[lane].id),
            head: self.head(step),
            changes,
            lines,
            clock: run.steps[step].clock.clone(),
        }
    }

    /// What has not happened: a repair of a torn file, a save, the handling of a call.
    fn absences(&self, step: usize) -> Vec<String> {
        let run = self.run;
        let mut texts = Vec::new();
        if let Some(file) = run.torn_file(step) {
            texts.push(format!("a torn record is still at the end of {file:?}"));
        }

        if !run.is_fault_or_start(step)
            && !run.has(step, Kind::Write)
            && let Some(change) = run
                .changes(step)
                .iter()
                .find(|change| run.is_ever_saved(change))
            && run.is_complete(step)
        {
            texts.push(format!(
                "{} is not saved in this step",
                self.with_names(&change.path)
            ));
        }

        for call in &run.file().facts.held_calls {
            // A call without a label is the test's own.
            if !call.label.is_empty() && run.pause_of(call) == Some(step) {
                let label = self.abridge(&call.label);
                let id = call.id;
                let at = format_time(call.time);
                texts.push(format!(
                    "at {at}, {label} (call#{id}) arrives, and waits for this node"
                ));
            }
        }
        texts
    }

    /// The changes of the node's fields, or of its view if the trace does not have the fields.
    fn changes(&self, step: usize) -> Vec<String> {
        let head = self.run.head(step);
        let mut changes: Vec<String> = head
            .changes()
            .iter()
            .flat_map(Change::split)
            .map(|change| self.change(&change))
            .collect();
        if !self.run.has_fields(step) {
            for (field, value) in head.view_changes() {
                changes.push(format!("{field} = {}", self.abridge(&value.to_string())));
            }
        }
        changes
    }

    /// The first change of each field comes before the second of any. A change about the subject ranks second at worst.
    fn limit_changes(&self, changes: &mut Vec<String>) {
        // The note on the hidden changes takes a line too.
        if changes.len() <= MAX_CHANGES + 1 {
            return;
        }

        // A field's first change has rank 1, its second has rank 2, and so on. A change about the
        // subject has rank 2 at worst.
        let mut counts: HashMap<String, usize> = HashMap::new();
        let mut ranked = Vec::new();
        for change in changes.drain(..) {
            let field = change.split(['[', ':']).next().unwrap_or_default();
            let count = counts.entry(field.to_string()).or_default();
            *count += 1;
            let rank = if self.subject.may_be_in(&change) {
                usize::min(*count, 2)
            } else {
                *count
            };
            ranked.push((rank, change));
        }
        ranked.sort_by_key(|(rank, _)| *rank);

        let hidden = ranked.len() - MAX_CHANGES;
        ranked.truncate(MAX_CHANGES);
        changes.extend(ranked.into_iter().map(|(_, change)| change));
        changes.push(format!("… and {hidden} more changes"));
    }

    /// Replaces the middle of a long list of effects with a count at the end.
    fn limit_lines(&self, lines: &mut Vec<Line>) {
        let total = lines.len();
        if total <= MAX_LINES {
            return;
        }

        let middle = FIRST_LINES..total - LAST_LINES;
        let is_hidden = |line: &mut Line| {
            line.kind != Kind::Print
                && (total >= HARD_LINE_LIMIT || !self.subject.may_be_in(&line.text))
        };
        let hidden = lines.extract_if(middle, is_hidden).count();
        if hidden > 0 {
            let text = format!("… and {} like these", pluralize(hidden, "more effect"));
            lines.push(Line::plain(Kind::Note, text));
        }
    }

    /// The text with the names of nodes in the place of their addresses.
    pub(crate) fn with_names(&self, text: &str) -> String {
        with_names(text, &self.run.trace().nodes)
    }

    /// A value as it stands in a line.
    pub(crate) fn abridge(&self, value: &str) -> String {
        self.abridge_to(VALUE_BYTES, value)
    }

    /// Shortens a value to about `width` bytes. A verbose describer ignores `width`.
    pub(crate) fn abridge_to(&self, width: usize, value: &str) -> String {
        let width = if self.is_verbose {
            VERBOSE_VALUE_BYTES
        } else {
            width
        };
        let matters = |item: &str| self.subject.may_be_in(item);
        self.with_names(&abridge(value, width, &matters))
    }

    /// A value as it stands in a sentence. The id that begins the verdict says more than its other numbers.
    pub(crate) fn terse(&self, width: usize, value: &str) -> String {
        // If the value has the ID that the failure is about, that beats the subject's other values.
        let id = self
            .subject
            .key()
            .filter(|key| self.subject.has_id_in_text(key) && has_phrase(value, key));
        let matters = |item: &str| match id {
            Some(id) => has_phrase(item, id),
            None => self.subject.may_be_in(item),
        };
        self.with_names(&terse(value, width, &matters))
    }

    /// Such as `trips[7].phase: Held → Booked`.
    pub(crate) fn change(&self, change: &Change) -> String {
        let text = change_text(change, &|value| self.abridge(value));
        if change.path.is_empty() {
            text
        } else {
            format!("{}: {text}", self.with_names(&change.path))
        }
    }

    /// Creates a line for `event`, with its source location and its full value.
    fn line(&self, event: &Event, text: String) -> Line {
        let kind = event.kind();
        let value = match kind {
            Kind::Send | Kind::Recv | Kind::Op | Kind::Ret => self.run.source(event).full_text(),
            _ => "",
        };
        Line {
            whole: self.with_names(value),
            at: event.location().into(),
            is_unusual: matches!(kind, Kind::Crash | Kind::Loss | Kind::Pause | Kind::Part),
            ..Line::plain(kind, text)
        }
    }

    /// A line that has the event's message, operation, answer or timer between `lead` and `rest`.
    fn value_line(&self, event: &Event, lead: &str, rest: &str) -> Line {
        let value = self.abridge(self.run.source(event).label());
        let text = format!("{lead}{value}{rest}");
        Line {
            value,
            lead: lead.to_string(),
            ..self.line(event, text)
        }
    }

    fn client(&self, call: Option<u64>) -> &str {
        let client = self.run.request(call).and_then(Event::client);
        client.unwrap_or("the caller")
    }

    /// What a call asks, and which call it is: `Read (call#8, try 2)`. It is empty if the trace does not have the call.
    fn request(&self, call: Option<u64>) -> String {
        match self.run.request(call) {
            Some(request) => self.abridge(request.label()) + &self.call_suffix(call),
            None => String::new(),
        }
    }

    fn call_suffix(&self, call: Option<u64>) -> String {
        match call.and_then(|id| self.run.calls.get_key_value(&id)) {
            Some((id, call)) if call.try_number > 1 => {
                format!(" (call#{id}, try {})", call.try_number)
            }
            Some((id, _)) => format!(" (call#{id})"),
            None => String::new(),
        }
    }
}
