//! Describes a single step in full, as a replay shows it:
//!
//! ```text
//! #6    4.000 ms  server receives Add(1) from client (sent in #5)
//!         counter: 1 → 2
//!         sends Done to client (#7)  [server.rs:36]
//! ```
//!
//! [`head`] writes the first line, this file lists the changed fields, and [`effects`] and
//! [`writes`] add the rest. The shorter sentences under "Look at" come from [`crate::opening`].

mod effects;
mod head;
mod terminal;
mod writes;

pub(crate) use terminal::{MARGIN, MAX_COLUMNS, TimerLines};

use crate::change::ChangeExt;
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
/// A step with more lines than this only keeps its first and last lines, printed output, and the
/// lines about the subject.
const MAX_LINES: usize = 15;
const FIRST_LINES: usize = 7;
const LAST_LINES: usize = 3;
/// In a step with at least this many lines, being about the subject no longer keeps a line.
const HARD_LINE_LIMIT: usize = 50;

/// A step, described for a reader.
#[derive(Serialize)]
pub struct Description {
    /// The step's position in the whole run, counting from 1.
    pub number: usize,
    /// True time in microseconds.
    pub t: u64,
    /// The ID of its node, or `None` if the step changes links.
    pub node: Option<u32>,
    /// What triggered it, such as `desk receives Reply(…) from hotel`.
    pub head: Line,
    /// The changes to the node's fields.
    pub changes: Vec<String>,
    /// What the handler did, or what the crash destroyed.
    pub lines: Vec<Line>,
    /// A vector clock: for each node, the number of its last step that happened before this one (or
    /// is this one), or 0.
    pub clock: Vec<usize>,
}

impl Description {
    /// Describes step `number` with full values and the learner's functions, or returns `None` if
    /// there's no such step.
    pub fn whole(run: &Run, number: usize) -> Option<Description> {
        let step = run.step_with_number(number)?;
        let mut description = Describer::verbose(run, &Subject::default()).step(step);
        description
            .lines
            .extend(run.functions(step).map(|function| Line {
                at: function.location(function.first_line),
                ..Line::plain(Kind::Note, format!("runs your {}", function.name))
            }));
        Some(description)
    }
}

/// One thing that happens in a step. Strings that don't apply are empty.
#[derive(Serialize)]
pub struct Line {
    /// The kind of its event.
    pub kind: Kind,
    /// The line itself, with long values shortened.
    pub text: String,
    /// The message, request, response or timer in `text`. The page shows it in bold.
    pub value: String,
    /// The part of `text` before `value`.
    pub lead: String,
    /// A part of `text` that the page leaves out of its list of steps.
    pub aside: String,
    /// The full text of the message, request, response or saved changes, as far as the trace has
    /// it.
    pub whole: String,
    /// The `file:line` that requested the effect, or that set the timer that's firing.
    pub at: String,
    /// True if something went wrong, such as a loss, a delay, or a response to a client that left.
    pub is_unusual: bool,
}

impl Line {
    /// Creates a line that has only text.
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

/// Formats the steps and values of a run.
#[derive(Clone, Copy)]
pub(crate) struct Describer<'r> {
    pub(crate) run: &'r Run,
    /// When a value or a step has to be shortened, the parts about this subject are kept.
    pub(crate) subject: &'r Subject,
    /// Show every line of a step, and only shorten huge values.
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

    /// Points out what didn't happen in a step: a torn file wasn't repaired, a durable field wasn't
    /// saved, or a call wasn't handled.
    fn absences(&self, step: usize) -> Vec<String> {
        let run = self.run;
        let mut texts = Vec::new();
        if let Some(file) = run.torn_file(step) {
            texts.push(format!("a torn record is still at the end of {file:?}"));
        }

        if let Some(change) = self.unsaved_change(step) {
            texts.push(format!(
                "{} is not saved in this step",
                self.with_names(&change.path)
            ));
        }

        for call in &run.file().trace.facts.held_calls {
            // A call without a label is internal to the test.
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

    /// If the step's handler writes nothing, finds a change to a field that other steps do save.
    fn unsaved_change(&self, step: usize) -> Option<&Change> {
        let run = self.run;
        if run.is_fault_or_start(step) || run.has(step, Kind::Write) {
            return None;
        }
        let change = run
            .changes(step)
            .iter()
            .find(|change| run.is_ever_saved(change))?;
        // In an incomplete step, the write may only have been held back.
        run.is_complete(step).then_some(change)
    }

    /// Describes the changes to the node's fields, or to its view if the trace has no fields.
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

    /// Shortens a long list of changes, keeping as many different fields as possible.
    fn limit_changes(&self, changes: &mut Vec<String>) {
        // Hiding a single change wouldn't save anything, because saying so takes a line too.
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

    /// Replaces node addresses, such as `n3`, with the nodes' names.
    pub(crate) fn with_names(&self, text: &str) -> String {
        with_names(text, &self.run.trace().nodes)
    }

    /// Shortens a value for a line of the replay.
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

    /// Shortens a value to `width` columns for a sentence under "Look at".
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

    /// Describes a change, as in `trips[7].phase: Held → Booked`.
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

    /// Creates a line that has the event's label between `lead` and `rest`.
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

    /// Describes a call, as in `Read (call#8, try 2)`. Returns an empty string if the trace doesn't
    /// have it.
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
