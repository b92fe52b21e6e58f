//! Finds the code that an entry under "Look at" points to. That's the line behind the effect or the
//! change that its [`Sentence`] talks about or, failing that, one of the functions that ran. A step
//! without an entry gets its code from [`Run::own_location`].

use super::sentence::Sentence;
use crate::format::{Change, Event, Kind};
use crate::outline::Function;
use crate::run::Run;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// A source line that sends more kinds of message than this is assumed to be in a helper function.
const MAX_KINDS_PER_SOURCE_LINE: usize = 2;

/// Where an entry sends the reader.
pub(super) struct Target {
    /// A short `file:line`, or the name of a function.
    pub(super) label: String,
    /// The full `file:line` to open, or an empty string.
    pub(super) location: String,
}

impl Sentence<'_> {
    /// Returns the code that best accounts for what the sentence says.
    pub(super) fn target(&self, run: &Run) -> Target {
        let step = self.step;
        let functions = run.suspects(step);
        let mut locations = self.locations(&functions).into_iter();
        let line = locations.find(|location| {
            functions.is_empty() || functions.iter().any(|function| function.contains(location))
        });
        match (line, longest(&functions)) {
            (Some(location), _) => Target {
                label: location.rsplit(['/', '\\']).take(1).collect(),
                location,
            },
            (None, Some(function)) => Target {
                label: function.name.clone(),
                location: function.location(function.first_line),
            },
            (None, None) => Target {
                label: self.handler_name().into(),
                location: String::new(),
            },
        }
    }

    /// Returns the lines behind the step's effects, and the lines of `functions` behind its
    /// changes. The ones that the sentence talks about come first.
    fn locations(&self, functions: &[&Function]) -> Vec<String> {
        let Self { run, step, .. } = *self;
        let file = self.finding.file.as_deref();
        let on_file = run
            .events(step)
            .filter(|event| file.is_some() && event.file() == file);
        let mentions_durability = self.durability_remark().is_some();
        let unsynced = run
            .events(step)
            .filter(|event| mentions_durability && event.details().is_unsynced);
        let non_timers = run.events(step).filter(|event| !event.changes_timer());
        // An essential remark is about an effect, and may take the change's place in the sentence.
        // The one for the first wrong step is about the whole step.
        let is_first_wrong = run.file().first_wrong_step == Some(step);
        let is_about_effect =
            self.describes_output() || (self.essential_remark().is_some() && !is_first_wrong);
        let shown_change = self.best_change().filter(|_| !is_about_effect);

        // Checking a line takes a pass over the trace, and a loop has thousands of effects on one.
        let mut seen = BTreeSet::new();
        let mut of_effect = |effect: &Event| {
            let location = effect.location().to_string();
            let is_new = !self.is_routine(effect) && seen.insert(location.clone());
            (is_new && self.is_worth_locating(effect)).then_some(location)
        };
        let on_disk = on_file.chain(unsynced);
        let mut locations: Vec<String> = on_disk.filter_map(&mut of_effect).collect();
        locations.extend(shown_change.and_then(|change| line_of_change(functions, change)));
        let effects = self.best_output().into_iter().chain(non_timers);
        locations.extend(effects.filter_map(of_effect));
        locations
    }

    /// Returns true if `effect` only truncates a file on a restart.
    fn is_routine(&self, effect: &Event) -> bool {
        self.run.is_restart(self.step) && effect.file().is_some() && !effect.details().is_save
    }

    /// Returns false if the line of `effect` is unknown, or in a shared helper or provided code. In
    /// that case, a function's name is more useful.
    fn is_worth_locating(&self, effect: &Event) -> bool {
        let run = self.run;
        if effect.location().is_empty() {
            return false;
        }
        // Async code has no handler that we could name instead.
        if run.has_steps_chosen_by_lab() {
            return true;
        }

        let kinds: BTreeSet<String> = run
            .trace()
            .events
            .iter()
            .filter(|event| event.kind() == Kind::Send && event.location() == effect.location())
            .map(|send| run.label_kind(send.label()))
            .collect();
        kinds.len() <= MAX_KINDS_PER_SOURCE_LINE && !run.is_provided(effect)
    }

    /// Names the code of a step in which we saw none of the learner's functions run.
    fn handler_name(&self) -> &'static str {
        let Self { run, step, .. } = *self;
        match run.kind(step) {
            _ if !run.head(step).calls_handler() => "",
            _ if run.runs_only_our_code(step) => "our code",
            Kind::Recv => "on_message",
            Kind::Op => "on_op",
            Kind::Timer => "on_timer",
            Kind::Up => "boot",
            _ => "on_cancel",
        }
    }
}

impl Run {
    /// Returns the `file:line` in the learner's functions that best accounts for step `number`, or
    /// `None` if it ran none of them. We prefer code that changed a field, and then code that sent
    /// a message or a response.
    pub fn own_location(&self, number: usize) -> Option<String> {
        let step = self.step_with_number(number)?;
        let functions: Vec<&Function> = self.functions(step).collect();
        let start = |function: &Function| function.location(function.first_line);

        let of_change = self.changes(step).iter().find_map(|change| {
            let writer = functions
                .iter()
                .copied()
                .find(|function| !function.lines_writing(change).is_empty())?;
            Some(line_of_change(&functions, change).unwrap_or_else(|| start(writer)))
        });
        let of_output = self
            .events(step)
            .filter(|event| event.is_output())
            .map(Event::location)
            .find(|location| functions.iter().any(|function| function.contains(location)));
        of_change
            .or(of_output.map(String::from))
            .or(longest(&functions).map(start))
    }
}

/// Returns the longest function, which is usually the one that calls the others.
fn longest<'f>(functions: &[&'f Function]) -> Option<&'f Function> {
    functions
        .iter()
        .copied()
        .min_by_key(|function| Reverse(function.last_line.abs_diff(function.first_line)))
}

/// Returns the `file:line` that made `change`, if only one line of `functions` could have.
fn line_of_change(functions: &[&Function], change: &Change) -> Option<String> {
    let mut locations = functions.iter().flat_map(|function| {
        let lines = function.lines_writing(change).into_iter();
        lines.map(|line| function.location(line))
    });
    locations.next().filter(|_| locations.next().is_none())
}
