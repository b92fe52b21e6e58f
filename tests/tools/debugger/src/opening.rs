//! [`Opening`]: what follows the verdict in a report, in the window, in a replay and on its page.

mod changes;
mod effects;
mod fields;
mod input;
mod lines;
mod sentence;
mod transcript;

use crate::describe::Describer;
use crate::focus::{Focus, Operation};
use crate::format::{Kind, Violation};
use crate::look::{Finding, Rank, findings};
use crate::run::Run;
use crate::story::name_of;
use crate::words::format_time;
use lines::LineLayout;
use serde::Serialize;

/// The most steps to look at.
pub(crate) const MAX_POINTERS: usize = 4;
/// Up to this number, steps that only belong to the story are added.
const MIN_POINTERS: usize = 2;
/// The most operations that are listed: the last ones.
const MAX_OPERATIONS: usize = 6;
/// The characters of an operation or an answer in that list.
const VALUE_WIDTH: usize = 50;

/// Where to begin with a failed run.
#[derive(Serialize)]
pub struct Opening {
    /// At most four steps, in the order of the run. A run that passes has none.
    pub look_at: Vec<Pointer>,
    /// The operations that the verdict names, each with its first and its last step.
    pub operations: Vec<String>,
    /// In the order of their numbers.
    pub faults: Vec<ListedFault>,
    /// How to see more, if the trace lacks the nodes' fields.
    pub advice: Option<&'static str>,
}

/// A step to look at.
#[derive(Serialize)]
pub struct Pointer {
    /// Its number.
    pub number: usize,
    /// What happens in it, in one or two sentences.
    pub text: String,
    /// `file:line` of its most telling effect, or else the name of its handler. It is empty for a step that runs no code.
    pub place: String,
}

/// One fault of the run.
#[derive(Serialize)]
pub struct ListedFault {
    /// The number of the step in which it shows; `None` for one that holds for the whole run.
    pub step: Option<usize>,
    /// With its time.
    pub text: String,
}

impl Opening {
    /// The opening alone. A [`Story`](crate::Story) has it too.
    pub fn of(run: &Run) -> Opening {
        let focus = Focus::new(run, None);
        Opening::with(run, &focus, &findings(run, &focus))
    }

    pub(crate) fn with(run: &Run, focus: &Focus, findings: &[Finding]) -> Opening {
        let describer = Describer::verbose(run, &focus.subject);
        let operations = focus.operations(run);
        let listed = &operations[operations.len().saturating_sub(MAX_OPERATIONS)..];
        let faults = (1..).zip(&run.trace().faults).map(|(number, fault)| {
            let step = run.steps.iter().position(|it| it.faults.contains(&number));
            ListedFault {
                step: step.map(|step| step + 1),
                text: format!(
                    "at {}, {}",
                    format_time(fault.t),
                    describer.with_names(&fault.text)
                ),
            }
        });
        // The times in a verdict on progress are only its deadline.
        let shows_times = run.is_about_time() && !operations.iter().any(|it| it.is_open(run));
        Opening {
            look_at: pointers(describer, findings, shows_times),
            operations: listed
                .iter()
                .map(|it| operation_text(describer, it))
                .collect(),
            faults: faults.collect(),
            advice: advice(run),
        }
    }

    /// The steps below their heading, with at most two lines of 76 columns for each.
    pub fn look_at_text(&self) -> String {
        if self.look_at.is_empty() {
            return String::new();
        }
        let lines = LineLayout::for_numbers(self.look_at.iter().map(|it| it.number));
        let steps: String = self.look_at.iter().map(|it| lines.text(it)).collect();
        format!("Look at\n{steps}")
    }

    /// The advice, the operations and the faults, with one line for each.
    pub fn context_text(&self) -> String {
        let mut lines = Vec::from_iter(self.advice.map(String::from));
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

/// How many of the first findings become steps to look at, if there are that many.
pub(crate) fn shown_count(findings: &[Finding]) -> usize {
    let telling = findings.iter().take_while(|it| it.rank < Rank::Context);
    telling.count().clamp(MIN_POINTERS, MAX_POINTERS)
}

/// The best findings, in the order of the run.
fn pointers(describer: Describer<'_>, findings: &[Finding], shows_times: bool) -> Vec<Pointer> {
    // These verdicts are about several runs, so no step of this one shows them.
    let is_about_steps =
        |it: &&Violation| !["determinism", "independent clones"].contains(&name_of(&it.invariant));
    if describer.run.violation().filter(is_about_steps).is_none() {
        return Vec::new();
    }
    let mut best = Vec::from_iter(findings.iter().take(shown_count(findings)).cloned());
    best.sort_by_key(|it| it.step);
    let lines = LineLayout::for_numbers(best.iter().map(|it| it.step + 1));
    (0..best.len())
        .map(|nth| sentence::pointer(describer, &best[nth], &best[..nth], shows_times, lines))
        .collect()
}

/// Such as `client 1: Read (#3) → Value(4) (#9), 2 tries`.
fn operation_text(describer: Describer<'_>, operation: &Operation<'_>) -> String {
    let run = describer.run;
    let request = run.head(operation.first.asked_in);
    let client = request.client().unwrap_or("the caller");
    let asked = describer.terse(VALUE_WIDTH, request.label());
    let mut text = format!("{client}: {asked} (#{}) → ", operation.first.asked_in + 1);
    match operation.answer(run) {
        Some(answer) => {
            let answer = describer.terse(VALUE_WIDTH, answer.label());
            text += &format!("{answer} (#{})", operation.last_step() + 1);
        }
        None => text += "no answer",
    }
    match operation.tries(run) {
        _ if operation.first.nth > 1 => text + ", a retry",
        1 => text,
        tries => text + &format!(", {tries} tries"),
    }
}

fn advice(run: &Run) -> Option<&'static str> {
    let events = &run.trace().events;
    let is_detailed = events
        .iter()
        .any(|it| it.kind() == Kind::Up && it.details().time.is_some());
    let has_views = events.iter().any(|it| !it.view_changes().is_empty());
    (is_detailed && !has_views && run.nodes_with_fields.is_empty())
        .then_some("To see your node's fields here, put #[derive(Debug)] on its type.")
}
