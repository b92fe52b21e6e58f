//! Words one entry under "Look at". A sentence has up to three parts:
//!
//! ```text
//! server gets Request; counter 0 → 1. Its Reply is lost.
//! └───── input ─────┘  └─ outcome ─┘  └──── remark ────┘
//! ```
//!
//! It has to fit on two lines, so [`pointer()`] tries shorter and shorter versions until one does.
//! This file decides which clauses to use, and the sibling modules write them.

use super::Pointer;
use super::code::Target;
use super::fields::prior_field;
use super::lines::LineLayout;
use crate::change::ChangeExt;
use crate::describe::Describer;
use crate::format::{Event, Kind};
use crate::look::Finding;
use crate::prior_state::Part;
use crate::run::Run;
use crate::task::Task;
use crate::words::{leading_words, outside_brackets};

/// The width that reduces a value to its name: `Vote` for `Vote { term: 3 }`.
pub(super) const NAME_ONLY: usize = 0;

/// How much detail a version of a sentence has.
#[derive(Clone, Copy)]
pub(super) struct Brevity {
    /// The width of the message, request or timer that the step handles.
    pub(super) input_columns: usize,
    /// The width of every other value.
    pub(super) value_columns: usize,
    /// Whether to include the sender, the time, a reply's receiver and a remark about a timer.
    pub(super) has_context: bool,
}

impl Brevity {
    const fn new(input_columns: usize, value_columns: usize) -> Brevity {
        Brevity {
            input_columns,
            value_columns,
            has_context: false,
        }
    }

    const fn with_context(mut self) -> Brevity {
        self.has_context = true;
        self
    }
}

/// The versions to try, most detailed first.
const BREVITIES: [Brevity; 14] = [
    Brevity::new(54, 54).with_context(),
    Brevity::new(54, 36).with_context(),
    Brevity::new(54, 54),
    Brevity::new(54, 36),
    Brevity::new(54, 24).with_context(),
    Brevity::new(54, 24),
    Brevity::new(42, 36),
    Brevity::new(42, 24),
    Brevity::new(30, 36),
    Brevity::new(30, 24),
    Brevity::new(24, 24),
    Brevity::new(24, NAME_ONLY),
    Brevity::new(NAME_ONLY, 24),
    Brevity::new(NAME_ONLY, NAME_ONLY),
];
/// We'd rather drop an optional remark than shorten the input to less than this.
const MIN_INPUT_COLUMNS_WITH_REMARK: usize = 30;

/// One version of the sentence for a finding.
pub(super) struct Sentence<'r> {
    pub(super) run: &'r Run,
    pub(super) step: usize,
    pub(super) describer: Describer<'r>,
    pub(super) finding: &'r Finding,
    /// The findings that are listed above this one.
    pub(super) earlier: &'r [Finding],
    pub(super) brevity: Brevity,
    /// The failure is about timing, so times and timers are worth mentioning.
    pub(super) shows_times: bool,
    /// The field for the "It had …" remark.
    pub(super) prior_field: Option<&'r Part>,
}

/// Returns the most detailed entry for `finding` that fits `layout`. It gives up the optional
/// remark first, and then the outcome. If the essential remark still doesn't fit, only the input is
/// left.
pub(super) fn pointer(
    describer: Describer<'_>,
    finding: &Finding,
    earlier: &[Finding],
    shows_times: bool,
    layout: LineLayout,
) -> Pointer {
    let prior_field = prior_field(describer, finding);
    let versions = BREVITIES.map(|brevity| Sentence {
        run: describer.run,
        step: finding.step,
        describer,
        finding,
        earlier,
        brevity,
        shows_times,
        prior_field: prior_field.as_ref(),
    });
    let [longest, .., shortest] = &versions;
    let Target { label, location } = longest.target(describer.run);

    // For async code, a list of the task's service calls takes the sentence's place.
    let task = Task::at(describer.run, finding.step);
    let transcripts = task.iter().flat_map(|task| longest.transcripts(task));
    let text = transcripts
        .chain(versions.iter().filter_map(Sentence::with_optional_remark))
        .chain(versions.iter().map(Sentence::with_outcome))
        .chain(versions.iter().map(Sentence::without_outcome))
        .find(|text| layout.fit(text, &label).is_some())
        .unwrap_or_else(|| leading_words(&shortest.input_clause(), layout.width()));

    Pointer {
        number: finding.step + 1,
        text,
        place: label,
        location,
    }
}

impl Sentence<'_> {
    fn with_optional_remark(&self) -> Option<String> {
        if self.brevity.input_columns < MIN_INPUT_COLUMNS_WITH_REMARK {
            return None;
        }
        // A sentence only has one remark.
        let remark = self.optional_remark()?;
        if self.essential_remark().is_some() {
            return None;
        }
        Some(self.assemble(self.outcome(), Some(remark)))
    }

    fn with_outcome(&self) -> String {
        self.assemble(self.outcome(), self.essential_remark())
    }

    fn without_outcome(&self) -> String {
        self.assemble(None, self.essential_remark())
    }

    fn assemble(&self, outcome: Option<String>, remark: Option<String>) -> String {
        let mut text = self.input_clause();
        text.extend(outcome.map(|outcome| format!("; {outcome}")));
        text.extend(remark.map(|remark| format!(". {remark}.")));
        text
    }

    /// Describes the main thing that the step did.
    fn outcome(&self) -> Option<String> {
        let Self { run, step, .. } = *self;
        let panics_now = run.violation().is_some_and(|violation| {
            violation.invariant.ends_with("no panic") && violation.t == run.time(step)
        });

        if panics_now && step + 1 == run.length() {
            Some("it panics".into())
        } else if self.describes_output() {
            self.output_clause().map(|clause| format!("it {clause}"))
        } else {
            self.change_clause().or_else(|| self.idle_clause())
        }
    }

    /// Returns true if the outcome should be what the step sent or answered, not what it changed.
    pub(super) fn describes_output(&self) -> bool {
        let finding = self.finding;
        let Some(output) = self.best_output() else {
            return false;
        };
        if finding.is_plain_response {
            return true;
        }
        let Some(change) = self.best_change() else {
            return true;
        };

        // Adding or removing an entry often only records that a message is in flight.
        let is_minor_change = change.values().count() == 1 || change.is_about_calls();
        finding.path.is_none()
            && (finding.is_decision || is_minor_change || output.kind() == Kind::Ret)
    }

    /// Returns the remark that explains why the step was chosen, if it needs one.
    pub(super) fn essential_remark(&self) -> Option<String> {
        let finding = self.finding;
        self.damage_remark()
            .or_else(|| self.durability_remark())
            .or_else(|| Some(format!("It writes {:?}", finding.file.as_ref()?)))
            .or_else(|| Some(self.describer.with_names(finding.note.as_ref()?)))
            .or_else(|| finding.lost_message.and_then(|_| self.loss_remark()))
    }

    /// Returns a remark to add if there's room for it.
    fn optional_remark(&self) -> Option<String> {
        if self.run.responds(self.step) && !self.describes_output() {
            return self.output_clause().map(|clause| format!("It {clause}"));
        }
        self.prior_state_remark()
            .or_else(|| self.loss_remark())
            .or_else(|| self.timer_remark())
    }

    pub(super) fn value(&self, text: &str) -> String {
        self.describer.terse(self.brevity.value_columns, text)
    }

    /// Shortens an event's label. A label in plain words is quoted, so that it stands out from the
    /// sentence around it.
    pub(super) fn label(&self, width: usize, event: &Event) -> String {
        let text = self.describer.terse(width, event.label());
        if text.starts_with(char::is_lowercase) || !outside_brackets(&text, " ").is_empty() {
            format!("`{text}`")
        } else {
            text
        }
    }
}
