//! The summary that follows the violation in a failure report, both in the terminal and on the
//! replay page. It lists the steps to look at, the violation's operations, and the faults:
//!
//! ```text
//! Look at
//!   #33  server 3 restarts; value 101 → 0                                 boot
//! reader B: Read (#22) → 0 (#39), 2 tries
//! fault 1 (#30): at 405.380 ms, server 3 crashes
//! ```
//!
//! [`crate::look`] chooses the steps, [`sentence`] words them, [`code`] finds the learner's code
//! behind them, and [`lines`] lays them out.

mod changes;
mod code;
mod effects;
mod fields;
mod input;
mod lines;
mod sentence;
mod transcript;

use crate::describe::Describer;
use crate::focus::{Focus, Operation};
use crate::format::Kind;
use crate::look::{Finding, findings, shown_count};
use crate::run::{Run, name_of};
use crate::words::format_time;
use lines::LineLayout;
use serde::Serialize;

/// These invariants compare several runs, so no step of a single run can show the mistake.
const CROSS_RUN_INVARIANTS: [&str; 2] = ["determinism", "independent clones"];
/// If the violation names more operations than this, only the last ones are listed.
const MAX_OPERATIONS: usize = 6;
/// The width of a request or a response in the list of operations.
const VALUE_COLUMNS: usize = 50;

/// A summary that tells a reader where to start with a failed run.
#[derive(Serialize)]
pub struct Opening {
    /// At most four steps, in chronological order. Empty if the run passed, or if the violation
    /// comes from comparing several runs.
    pub look_at: Vec<Pointer>,
    /// The last six operations that the failure is about, each with the steps of its request and
    /// its response.
    pub operations: Vec<String>,
    /// The trace's faults, starting with fault 1.
    pub faults: Vec<ListedFault>,
    /// A note on what the trace is missing, such as the nodes' fields or the end of the run.
    pub advice: Option<&'static str>,
}

/// An entry under "Look at".
#[derive(Serialize)]
pub struct Pointer {
    /// The step's number, counting from 1.
    pub number: usize,
    /// What happens in the step, in one or two sentences.
    pub text: String,
    /// The code behind it, as a short `file:line`, the name of a function, or `our code`. Empty if
    /// the step runs no code, or if the trace isn't detailed.
    pub place: String,
    /// The full `file:line` for `place`, or an empty string if we don't know one.
    pub location: String,
}

/// One fault of the run.
#[derive(Serialize)]
pub struct ListedFault {
    /// The number of the step in which it takes effect, or `None` if it has no step, such as a
    /// fault that lasts for the whole run.
    pub step: Option<usize>,
    /// What happened, and when.
    pub text: String,
}

impl Opening {
    /// Builds only the opening. A [`Story`](crate::Story) includes one too.
    pub fn of(run: &Run) -> Opening {
        let focus = Focus::new(run, None);
        Opening::from_findings(run, &focus, &findings(run, &focus))
    }

    pub(crate) fn from_findings(run: &Run, focus: &Focus, findings: &[Finding]) -> Opening {
        let describer = Describer::verbose(run, &focus.subject);
        let mut operations = focus.operations(run);
        // An operation may have been answered in the part that's missing.
        operations.retain(|operation| !(run.trace().facts.is_cut && operation.is_open(run)));
        let listed = &operations[operations.len().saturating_sub(MAX_OPERATIONS)..];

        // If an operation never finished, the times in the violation are only its deadline.
        let shows_times = run.is_about_time() && !operations.iter().any(|op| op.is_open(run));
        Opening {
            look_at: pointers(describer, findings, shows_times),
            operations: listed
                .iter()
                .map(|operation| operation_text(describer, operation))
                .collect(),
            faults: listed_faults(describer),
            advice: advice(run),
        }
    }

    /// Formats the "Look at" list, in lines of at most 76 columns.
    pub fn look_at_text(&self) -> String {
        if self.look_at.is_empty() {
            return String::new();
        }
        let layout = LineLayout::for_numbers(self.look_at.iter().map(|pointer| pointer.number));
        let steps: String = self
            .look_at
            .iter()
            .map(|pointer| layout.text(pointer))
            .collect();
        format!("Look at\n{steps}")
    }

    /// Formats the advice, the operations and the faults, one per line.
    pub fn context_text(&self) -> String {
        let mut lines = Vec::new();
        lines.extend(self.advice.map(String::from));
        lines.extend(self.operations.iter().cloned());
        for (number, fault) in (1..).zip(&self.faults) {
            let step = fault
                .step
                .map_or(String::new(), |step| format!(" (#{step})"));
            lines.push(format!("fault {number}{step}: {}", fault.text));
        }
        lines.into_iter().map(|line| line + "\n").collect()
    }
}

/// Describes the best findings, in chronological order.
fn pointers(describer: Describer<'_>, findings: &[Finding], shows_times: bool) -> Vec<Pointer> {
    let Some(violation) = describer.run.violation() else {
        return Vec::new();
    };
    if CROSS_RUN_INVARIANTS.contains(&name_of(&violation.invariant)) {
        return Vec::new();
    }

    let mut shown = findings[..shown_count(findings)].to_vec();
    if let Some((step, _)) = describer.run.broken_rule() {
        // We know this step, whereas the others are guesses.
        shown.retain(|finding| finding.step == step);
    } else {
        // Until the first wrong step, the run is the same as one that passes.
        shown.retain(|finding| Some(finding.step) >= describer.run.file().first_wrong_step);
    }
    shown.sort_by_key(|finding| finding.step);
    let layout = LineLayout::for_numbers(shown.iter().map(|finding| finding.step + 1));
    (0..shown.len())
        .map(|i| sentence::pointer(describer, &shown[i], &shown[..i], shows_times, layout))
        .collect()
}

fn listed_faults(describer: Describer<'_>) -> Vec<ListedFault> {
    let run = describer.run;
    (1..)
        .zip(&run.trace().faults)
        .map(|(number, fault)| {
            let step = run
                .steps
                .iter()
                .position(|step| step.faults.contains(&number));
            let description = describer.with_names(&fault.text);
            ListedFault {
                step: step.map(|step| step + 1),
                text: format!("at {}, {description}", format_time(fault.t)),
            }
        })
        .collect()
}

/// Describes an operation, as in `client 1: Read (#3) → Value(4) (#9), 2 tries`.
fn operation_text(describer: Describer<'_>, operation: &Operation<'_>) -> String {
    let run = describer.run;
    let request = run.head(operation.first.asked_in);
    let client = request.client().unwrap_or("the caller");
    let label = describer.terse(VALUE_COLUMNS, request.label());
    let mut text = format!("{client}: {label} (#{}) → ", operation.first.asked_in + 1);

    match operation.response(run) {
        Some(response) => {
            let label = describer.terse(VALUE_COLUMNS, response.label());
            text += &format!("{label} (#{})", operation.last_step() + 1);
        }
        None => text += "no answer",
    }

    let tries = operation.tries(run);
    if operation.first.try_number > 1 {
        text += ", a retry";
    } else if tries > 1 {
        text += &format!(", {tries} tries");
    }
    text
}

/// Explains why the trace shows less than the reader expects.
fn advice(run: &Run) -> Option<&'static str> {
    if run.misses_its_failure() {
        return Some("This run is too long to record, so the steps end before the failure.");
    }

    let events = &run.trace().events;
    let is_detailed = events
        .iter()
        .any(|event| event.kind() == Kind::Up && event.calls_handler());
    let has_views = events.iter().any(|event| !event.view_changes().is_empty());
    (is_detailed && !has_views && run.nodes_with_fields.is_empty())
        .then_some("To see your node's fields here, put #[derive(Debug)] on its type.")
}
