//! [`Story`]: all that the terminal prints and the page draws of a run.

mod compare;
mod rows;
mod selection;

pub use compare::Parting;
pub use rows::Row;
pub use selection::Selection;

use crate::chart::Chart;
use crate::describe::Describer;
use crate::diagram::Diagram;
use crate::focus::Focus;
use crate::format::Trace;
use crate::look::findings;
use crate::opening::Opening;
use crate::run::{Run, name_of};
use crate::state::{NodeState, final_states};
use crate::words::with_names;
use serde::Serialize;
use std::collections::BTreeSet;

/// A run for a reader.
#[derive(Serialize)]
pub struct Story {
    /// The trace without its events: the title, the seed, the faults and the nodes.
    pub head: Trace,
    /// What the page draws between the rows.
    pub diagram: Diagram,
    /// `None` if the run has passed.
    pub verdict: Option<Verdict>,
    /// Where to begin.
    pub opening: Opening,
    /// Whether the debugger has chosen the steps. The text then leaves out routine lines too.
    pub is_brief: bool,
    /// The number of all steps.
    pub length: usize,
    /// In order.
    pub rows: Vec<Row>,
    /// Where the run leaves the one that it is compared with; `None` if they are the same, or if there is no other run.
    pub parting: Option<Parting>,
    /// For a failure of a budget or of overload.
    pub chart: Option<Chart>,
    /// The nodes after the last step. Long values are cut down.
    pub end: Vec<NodeState>,
}

/// A broken invariant.
#[derive(Serialize)]
pub struct Verdict {
    /// True time in microseconds.
    pub t: u64,
    /// Its name, without a code.
    pub invariant: String,
    /// What was seen.
    pub message: String,
    /// For each operation that it names, the step with its last answer, or else with its last try.
    pub steps: BTreeSet<usize>,
}

impl Story {
    /// Explains `run`, optionally comparing it with an `earlier` run that failed. If `run` passed,
    /// the story follows the operations and values of that earlier failure.
    pub fn of(run: &Run, earlier: Option<&Run>, selection: &Selection) -> Story {
        let mut focus = Focus::new(run, earlier);
        let findings = findings(run, &focus);
        let opening = Opening::from_findings(run, &focus, &findings);

        // A filter changes the subject for the rows, but not for the opening.
        if let Some(filter) = selection.filter() {
            focus.follow(run, filter);
        }
        let describer = Describer {
            run,
            subject: &focus.subject,
            is_verbose: selection.whole,
        };
        let parting = earlier.and_then(|other| Parting::find(describer, other));
        let parting_step = parting.as_ref().map(|parting| parting.number - 1);
        let shown = selection.steps(describer, &focus, &findings, parting_step);

        Story {
            head: head(describer),
            diagram: Diagram::new(run, &shown),
            verdict: Verdict::new(run, &focus),
            opening,
            is_brief: !selection.whole && selection.filter().is_none(),
            length: run.length(),
            rows: rows::rows(describer, &shown),
            parting,
            chart: run.is_about_load().then(|| Chart::new(run)),
            end: final_states(describer),
        }
    }
}

impl Verdict {
    fn new(run: &Run, focus: &Focus) -> Option<Verdict> {
        let violation = run.violation()?;
        Some(Verdict {
            t: violation.t,
            invariant: name_of(&violation.invariant).into(),
            message: with_names(&violation.message, &run.trace().nodes),
            steps: focus
                .operations(run)
                .iter()
                .map(|operation| operation.last_step() + 1)
                .collect(),
        })
    }
}

/// Returns the trace without its events, and with node names instead of addresses.
fn head(describer: Describer<'_>) -> Trace {
    let mut head = describer.run.trace().head();
    for fault in &mut head.faults {
        fault.text = describer.with_names(&fault.text);
    }
    for offer in head.offers.iter_mut().chain(&mut head.chosen) {
        offer.subject = describer.abridge(&offer.subject);
    }
    head
}
