//! Turns a selection of steps into the rows of a story. Each selected step gets a row, and each gap
//! between them is *folded* into a one-line summary.

use crate::describe::{Describer, Description};
use crate::format::Kind;
use crate::run::Run;
use crate::words::pluralize;
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// How many kinds of step a fold's summary lists.
const MAX_KINDS: usize = 4;

/// A step that's shown, or a range of hidden steps.
#[derive(Serialize)]
#[serde(tag = "row", rename_all = "lowercase")]
#[expect(clippy::large_enum_variant, reason = "most rows are steps")]
pub enum Row {
    /// A step that's shown.
    Step(Description),
    /// Consecutive steps that are hidden.
    Fold {
        /// The number of the first hidden step, counting from 1.
        from: usize,
        /// The number of the last hidden step.
        to: usize,
        /// A summary of the hidden steps, such as `14 steps: 9 × Tick, 5 × Ack`.
        text: String,
    },
}

/// Returns rows that cover the whole run, with every step that's not in `shown` folded.
pub(super) fn rows(describer: Describer<'_>, shown: &BTreeSet<usize>) -> Vec<Row> {
    let run = describer.run;
    let mut rows = Vec::new();
    let mut next_step = 0;
    for &step in shown {
        if next_step < step {
            rows.push(fold(run, next_step..step));
        }
        rows.push(Row::Step(describer.step(step)));
        next_step = step + 1;
    }
    if next_step < run.length() {
        rows.push(fold(run, next_step..run.length()));
    }
    rows
}

/// Summarizes `steps` by their most frequent kinds.
fn fold(run: &Run, steps: Range<usize>) -> Row {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for step in steps.clone() {
        *counts.entry(kind_text(run, step)).or_default() += 1;
    }
    let mut kinds: Vec<_> = counts.into_iter().collect();
    kinds.sort_by_key(|(_, times)| Reverse(*times));

    let mut texts: Vec<String> = kinds
        .iter()
        .take(MAX_KINDS)
        .map(|(kind, times)| format!("{times} × {kind}"))
        .collect();
    if kinds.len() > MAX_KINDS {
        texts.push("…".into());
    }

    Row::Fold {
        from: steps.start + 1,
        to: steps.end,
        text: format!("{}: {}", pluralize(steps.len(), "step"), texts.join(", ")),
    }
}

/// Returns the name that a step is counted under, such as `Ack`, `timer Tick` or `crash`.
fn kind_text(run: &Run, step: usize) -> String {
    let head = run.head(step);
    match head.kind() {
        Kind::Recv | Kind::Op | Kind::Send => run.input_kind(step),
        Kind::Timer => format!("timer {}", run.input_kind(step)),
        Kind::Crash if run.is_retirement(step) => "switch-off".into(),
        Kind::Up => "start".into(),
        Kind::Part | Kind::Heal => "change of the links".into(),
        Kind::Note if head.abandoned_call().is_some() => "client stops waiting".into(),
        other => format!("{other:?}").to_lowercase(),
    }
}
