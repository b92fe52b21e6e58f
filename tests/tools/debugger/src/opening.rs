//! [`Opening`]: what follows the verdict in a report, in the window, in a replay and on its page.

mod effects;
mod fields;
mod sentence;
mod transcript;

use crate::describe::Describer;
use crate::focus::{Focus, Operation};
use crate::format::{Kind, Violation};
use crate::look::{Finding, Rank, findings};
use crate::run::Run;
use crate::story::name_of;
use crate::words::{time, wrapped};
use sentence::{BREVITIES, Sentence};
use serde::Serialize;

/// The most steps to look at.
pub(crate) const MAX_POINTERS: usize = 4;
/// Up to this number, steps that only belong to the story are added.
const MIN_POINTERS: usize = 2;
/// A window of 80 × 24 has these columns and rows for the test's name, the verdict and the steps.
const COLUMNS: usize = 78;
const ROWS: usize = 17;
/// The rows if the window also has a backtrace or hints.
const FEWER_ROWS: usize = 12;
/// The most rows for the steps of a panic, whose backtrace says more.
const ROWS_BESIDE_BACKTRACE: usize = 7;
/// A longer verdict is cut there.
const MAX_VERDICT_ROWS: usize = 5;
/// The sentence of the best finding, or of a decision, is this number of turns ahead of the others.
const HEAD_START: usize = 1;
/// The sentence of an answer that the verdict has told is this number of turns behind.
const DELAY: usize = 4;
/// The most operations that are listed: the last ones.
const MAX_OPERATIONS: usize = 6;
/// The characters of an operation or an answer in that list.
const VALUE_WIDTH: usize = 50;

/// Where to begin with a failed run.
#[derive(Serialize)]
pub struct Opening {
    /// At most four steps, in the order of the run. A run that passes has none.
    pub look_at: Vec<Pointer>,
    /// The same in fewer words.
    #[serde(skip)]
    shorter: Vec<Pointer>,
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
    /// What happens in it, as one sentence.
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
        let focus = Focus::of(run, None);
        Opening::with(run, &focus, &findings(run, &focus))
    }

    pub(crate) fn with(run: &Run, focus: &Focus, findings: &[Finding]) -> Opening {
        let describer = Describer::whole(run, &focus.subject);
        let operations = focus.operations(run);
        let listed = &operations[operations.len().saturating_sub(MAX_OPERATIONS)..];
        let faults = (1..).zip(&run.trace().faults).map(|(number, fault)| {
            let step = run.steps.iter().position(|it| it.faults.contains(&number));
            ListedFault {
                step: step.map(|step| step + 1),
                text: format!("at {}, {}", time(fault.t), describer.named(&fault.text)),
            }
        });
        let mut changes = findings
            .iter()
            .take(MAX_POINTERS)
            .flat_map(|it| run.changes(it.step));
        let changes_a_time = changes.any(|it| it.is_about_time());
        // The times in a verdict on progress are only its deadline.
        let shows_times =
            (run.is_about_time() || changes_a_time) && !operations.iter().any(|it| it.is_open(run));
        Opening {
            look_at: pointers(describer, findings, shows_times, ROWS),
            shorter: pointers(describer, findings, shows_times, FEWER_ROWS),
            operations: listed
                .iter()
                .map(|it| operation_text(describer, it))
                .collect(),
            faults: faults.collect(),
            advice: advice(run),
        }
    }

    /// The steps below their heading, with one line for each.
    pub fn look_at_text(&self) -> String {
        list_text(&self.look_at)
    }

    /// The same for a window with less room.
    pub fn shorter_look_at_text(&self) -> String {
        list_text(&self.shorter)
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

impl Pointer {
    fn line(&self, width: usize) -> String {
        let Pointer {
            number,
            text,
            place,
        } = self;
        match place.as_str() {
            "" => format!("  #{number:<width$}  {text}\n"),
            _ => format!("  #{number:<width$}  {text} [{place}]\n"),
        }
    }
}

fn list_text(pointers: &[Pointer]) -> String {
    if pointers.is_empty() {
        return String::new();
    }
    let width = number_width(pointers);
    let lines: String = pointers.iter().map(|it| it.line(width)).collect();
    format!("Look at\n{lines}")
}

fn number_width(pointers: &[Pointer]) -> usize {
    let widths = pointers.iter().map(|it| it.number.to_string().len());
    widths.max().unwrap_or(0)
}

fn rows(text: &str) -> usize {
    wrapped(text, COLUMNS).lines().count()
}

/// The rows that the test's name and the verdict leave for the steps.
fn room(describer: Describer<'_>, violation: &Violation, height: usize) -> usize {
    let trace = describer.run.trace();
    let mut verdict = format!(
        "  {}: {}",
        violation.invariant,
        describer.named(&violation.message)
    );
    // The report of a random run adds the time, unless it lists operations.
    if trace.seed.is_some() && violation.calls.is_empty() {
        verdict += &format!(" (at {})", time(violation.t));
    }
    let title_rows = rows(&format!("FAILED {}", trace.title)).min(2);
    let mut room = height - title_rows - rows(&verdict).min(MAX_VERDICT_ROWS);
    if name_of(&violation.invariant) == "a panic" {
        room = room.min(ROWS_BESIDE_BACKTRACE);
    }
    room
}

/// The sentences grow in turns, the best finding first, as long as all fit into the window.
fn pointers(
    describer: Describer<'_>,
    findings: &[Finding],
    shows_times: bool,
    height: usize,
) -> Vec<Pointer> {
    // These verdicts are about several runs, so no step of this one shows them.
    let is_about_steps =
        |it: &&Violation| !["determinism", "independent clones"].contains(&name_of(&it.invariant));
    let Some(violation) = describer.run.violation().filter(is_about_steps) else {
        return Vec::new();
    };
    let room = room(describer, violation, height);
    let telling = findings
        .iter()
        .take_while(|it| it.rank < Rank::Context)
        .count();
    let best = &findings[..findings
        .len()
        .min(telling.clamp(MIN_POINTERS, MAX_POINTERS))];
    let fields = Vec::from_iter(best.iter().map(|it| fields::fields(describer, it)));
    let pointer = |index: usize, level: usize| {
        let sentence = Sentence {
            describer,
            finding: &best[index],
            fields: &fields[index],
            brevity: BREVITIES[level.min(BREVITIES.len() - 1)],
            shows_times,
        };
        sentence.pointer()
    };
    let fit = |pointers: &[Pointer]| {
        let width = number_width(pointers);
        pointers
            .iter()
            .map(|it| rows(&it.line(width)))
            .sum::<usize>()
            <= room
    };
    let mut shown = Vec::from_iter(0..best.len());
    let mut pointers = Vec::from_iter(shown.iter().map(|index| pointer(*index, 0)));
    // The window would cut off the last step, which is that of the verdict.
    let last = best.iter().map(|it| it.step).max();
    while !fit(&pointers)
        && shown.len() > MIN_POINTERS
        && let Some(place) = shown.iter().rposition(|it| Some(best[*it].step) != last)
    {
        shown.remove(place);
        pointers.remove(place);
    }
    for turn in 0..BREVITIES.len() + DELAY {
        for (place, &index) in shown.iter().enumerate() {
            let level = match index {
                0 => turn + HEAD_START,
                _ if best[index].is_told => turn.saturating_sub(DELAY),
                _ if best[index].is_decision => turn + HEAD_START,
                _ => turn,
            };
            let shorter = std::mem::replace(&mut pointers[place], pointer(index, level));
            if !fit(&pointers) {
                pointers[place] = shorter;
            }
        }
    }
    pointers.sort_by_key(|it| it.number);
    pointers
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
