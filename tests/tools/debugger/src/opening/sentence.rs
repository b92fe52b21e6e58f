//! [`Sentence`]: who acts in a step, on what, and the fact for which the step was chosen.
//!
//! It has an *input* (`server gets Request`), a *deed* (`counter 0 → 1`) and at most one *remark* (`Its Reply is lost.`).

use super::Pointer;
use super::fields::field;
use super::lines::LineLayout;
use crate::describe::Describer;
use crate::format::{Event, Kind};
use crate::look::Finding;
use crate::prior_state::Part;
use crate::task::Task;
use crate::words::{leading_words, outside_brackets};
use std::collections::BTreeSet;

/// How much a sentence says.
#[derive(Clone, Copy)]
pub(super) struct Brevity {
    /// The columns of the value that the step handles.
    pub(super) input: usize,
    /// The columns of any other value.
    pub(super) value: usize,
    /// Whether it names the sender and the time.
    pub(super) has_context: bool,
}

const fn brevity(input: usize, value: usize, has_context: bool) -> Brevity {
    Brevity {
        input,
        value,
        has_context,
    }
}

/// From the longest form to the shortest.
const BREVITIES: [Brevity; 14] = [
    brevity(54, 54, true),
    brevity(54, 36, true),
    brevity(54, 54, false),
    brevity(54, 36, false),
    brevity(54, 24, true),
    brevity(54, 24, false),
    brevity(42, 36, false),
    brevity(42, 24, false),
    brevity(30, 36, false),
    brevity(30, 24, false),
    brevity(24, 24, false),
    brevity(24, 0, false),
    brevity(0, 24, false),
    brevity(0, 0, false),
];
/// A background may shorten the input to these columns.
const ROOMY: usize = 30;
/// A line that sends more kinds of messages is in a helper, and says less than the handler's name.
const MAX_KINDS_OF_A_LINE: usize = 2;

pub(super) struct Sentence<'r> {
    pub(super) describer: Describer<'r>,
    pub(super) finding: &'r Finding,
    /// The findings above it in the list.
    pub(super) earlier: &'r [Finding],
    pub(super) brevity: Brevity,
    pub(super) shows_times: bool,
    /// See [`field`].
    pub(super) field: Option<&'r Part>,
}

/// The longest form of a finding that fits on two lines.
pub(super) fn pointer(
    describer: Describer<'_>,
    finding: &Finding,
    earlier: &[Finding],
    shows_times: bool,
    lines: LineLayout,
) -> Pointer {
    let field = field(describer, finding);
    let forms = BREVITIES.map(|brevity| Sentence {
        describer,
        finding,
        earlier,
        brevity,
        shows_times,
        field: field.as_ref(),
    });
    let [longest, .., shortest] = &forms;
    let place = longest.place();
    let task = Task::at(describer.run, finding.step);
    let transcripts = task.iter().flat_map(|task| longest.transcripts(task));
    let roomy = forms.iter().filter(|it| it.brevity.input >= ROOMY);
    let text = transcripts
        .chain(roomy.filter_map(Sentence::with_background))
        .chain(forms.iter().map(Sentence::with_reason))
        .chain(forms.iter().map(|it| it.joined(None, it.reason())))
        .find(|text| lines.broken(text, place).is_some());
    Pointer {
        number: finding.step + 1,
        text: text.unwrap_or_else(|| leading_words(&shortest.input(), lines.width())),
        place: place.into(),
    }
}

impl Sentence<'_> {
    fn with_background(&self) -> Option<String> {
        let background = self.background().filter(|_| self.reason().is_none())?;
        Some(self.joined(self.deed(), Some(background)))
    }

    fn with_reason(&self) -> String {
        self.joined(self.deed(), self.reason())
    }

    fn joined(&self, deed: Option<String>, remark: Option<String>) -> String {
        let mut text = self.input();
        text.extend(deed.map(|deed| format!("; {deed}")));
        text.extend(remark.map(|remark| format!(". {remark}.")));
        text
    }

    fn deed(&self) -> Option<String> {
        let (run, step) = (self.describer.run, self.finding.step);
        let has_panicked = run
            .violation()
            .is_some_and(|it| it.invariant.ends_with("no panic") && it.t == run.head(step).time());
        if has_panicked && step + 1 == run.length() {
            return Some("it panics".into());
        }
        if self.describes_output() {
            self.output().map(|it| format!("it {it}"))
        } else {
            self.change().or_else(|| self.idleness())
        }
    }

    /// Whether what the step sends or answers says more than what it changes.
    pub(super) fn describes_output(&self) -> bool {
        let finding = self.finding;
        let Some(output) = self.best_output() else {
            return false;
        };
        let Some(change) = self.best_change().filter(|_| !finding.is_plain_response) else {
            return true;
        };
        // A new entry is often only the note that a message is on its way.
        let is_bookkeeping = change.values().count() == 1 || change.is_about_calls();
        finding.path.is_none()
            && (finding.is_decision || is_bookkeeping || output.kind() == Kind::Ret)
    }

    /// A remark that says why the step was chosen.
    fn reason(&self) -> Option<String> {
        let note = self.finding.note.as_ref();
        self.damage()
            .or_else(|| self.unfinished_write())
            .or_else(|| Some(format!("It writes {:?}", self.finding.file.as_ref()?)))
            .or_else(|| note.map(|it| self.describer.with_names(it)))
            .or_else(|| self.finding.lost.and_then(|_| self.loss()))
    }

    /// A remark that is left out if it would displace the values.
    fn background(&self) -> Option<String> {
        let has_answer = self.describer.run.has(self.finding.step, Kind::Ret);
        if has_answer && !self.describes_output() {
            return self.output().map(|it| format!("It {it}"));
        }
        self.prior_state()
            .or_else(|| self.loss())
            .or_else(|| self.timer())
    }

    pub(super) fn value(&self, text: &str) -> String {
        self.describer.terse(self.brevity.value, text)
    }

    /// A message, an operation, an answer or a timer. A label in words is quoted, because it would run into the sentence.
    pub(super) fn label(&self, width: usize, event: &Event) -> String {
        let text = self.describer.terse(width, event.label());
        if text.starts_with(char::is_lowercase) || !outside_brackets(&text, " ").is_empty() {
            format!("`{text}`")
        } else {
            text
        }
    }

    fn place(&self) -> &str {
        let (run, step) = (self.describer.run, self.finding.step);
        // Truncating a file is routine in a restart.
        let is_routine =
            |it: &Event| run.is_restart(step) && it.file().is_some() && !it.details().is_save;
        let unsynced = run.events(step).filter(|it| it.details().is_unsynced);
        let others = run
            .events(step)
            .filter(|it| !matches!(it.kind(), Kind::Set | Kind::Unset));
        let chosen = run
            .events(step)
            .filter(|it| it.file().is_some() && it.file() == self.finding.file.as_deref());
        let in_task = others.clone().filter(|it| run.is_in_task(it));
        let best = chosen
            .chain(unsynced)
            .chain(self.best_output().filter(|it| run.is_in_task(it)))
            .chain(in_task)
            .chain(self.best_output())
            .chain(others)
            .find(|it| !it.details().at.is_empty() && !is_routine(it) && !self.is_in_helper(it));
        let head = run.head(step);
        match (best, head.kind()) {
            (Some(effect), _) => effect
                .details()
                .at
                .rsplit(['/', '\\'])
                .next()
                .unwrap_or_default(),
            // Only a handler has read its node's clock.
            _ if head.details().time.is_none() => "",
            (_, Kind::Recv) => "on_message",
            (_, Kind::Op) => "on_op",
            (_, Kind::Timer) => "on_timer",
            (_, Kind::Up) => "boot",
            _ => "on_cancel",
        }
    }

    /// Whether the line says less than the handler's name. Async code has no handler that could be named instead.
    fn is_in_helper(&self, effect: &Event) -> bool {
        let run = self.describer.run;
        let is_there =
            |it: &&Event| it.kind() == Kind::Send && it.details().at == effect.details().at;
        let sends = run.trace().events.iter().filter(is_there);
        let kinds = BTreeSet::from_iter(sends.map(|it| run.label_kind(it.label())));
        (kinds.len() > MAX_KINDS_OF_A_LINE || run.is_provided(effect)) && !run.has_chosen_steps()
    }
}
