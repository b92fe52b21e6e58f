//! Assembles the complete explanation of a run, which we call its *story*.
//!
//! [`Story::of`] is the crate's main entry point. The terminal prints the result with
//! [`Story::text`]. The replay page gets it as JSON, so its JavaScript depends on the field names.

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

/// Everything that a replay shows about a run.
#[derive(Serialize)]
pub struct Story {
    /// The trace without its events: the title, the seed, the faults and the nodes.
    pub head: Trace,
    /// The messages and outages for the page's time diagram.
    pub diagram: Diagram,
    /// The violation, or `None` if the run passed.
    pub verdict: Option<Verdict>,
    /// The summary, with the steps to look at first.
    pub opening: Opening,
    /// True if the debugger chose the steps, rather than the reader. The text then also leaves out
    /// routine lines.
    pub is_brief: bool,
    /// The number of steps in the run, including folded ones.
    pub length: usize,
    /// The shown steps and the folds between them, in chronological order.
    pub rows: Vec<Row>,
    /// Where this run diverges from the earlier one, if there is one and they differ.
    pub parting: Option<Parting>,
    /// Event counts over time, if the failure is an exceeded budget or an overload.
    pub chart: Option<Chart>,
    /// The nodes' state after the last step, with long values shortened.
    pub end: Vec<NodeState>,
}

/// The run's violation, formatted for a reader.
#[derive(Serialize)]
pub struct Verdict {
    /// True time in microseconds.
    pub t: u64,
    /// The invariant's name, without a code such as `D-I2`.
    pub invariant: String,
    /// What went wrong, with node names instead of addresses.
    pub message: String,
    /// The first rule that a step broke, and the task that states it, if the referee found one.
    pub broken_rule: Option<String>,
    /// For each operation that the violation names, the number of the step that answered its last
    /// try or, if none did, that received it.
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
            broken_rule: run.broken_rule().map(|(_, finding)| {
                let sentence = with_names(&finding.to_string(), &run.trace().nodes);
                format!(
                    "{sentence} Task {} states the rule.",
                    finding.tasks.join(" or ")
                )
            }),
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
