//! The sentence for a step of async code: the last calls of its task, with their results.

use super::sentence::Sentence;
use crate::format::Kind;
use crate::task::{ServiceCall, Task};
use crate::words::short_time;

/// The characters of a call's value that always stay.
const MIN_VALUE_WIDTH: usize = 26;
/// A result gets this many times the characters of a value, because the code decides by it.
const RESULT_FACTOR: usize = 2;

impl Sentence<'_> {
    /// Such as `until 40 ms, shop-1 calls for ann-1: void payment/ann-1 → Paid(25); answers Failed`.
    pub(super) fn transcript(&self, task: &Task<'_>) -> String {
        let (run, step) = (self.describer.run, self.finding.step);
        let is_same = |one: &ServiceCall<'_>, next: &ServiceCall<'_>| {
            (one.label, one.result) == (next.label, next.result)
        };
        let series = Vec::from_iter(task.calls.chunk_by(is_same));
        let hidden = series.len().saturating_sub(self.brevity.calls());
        let mut clauses = Vec::from_iter((hidden > 0 || !task.is_request).then(|| "…".to_string()));
        for calls in &series[hidden..] {
            clauses.extend(
                calls
                    .iter()
                    .any(|it| it.follows_gap)
                    .then(|| "…".to_string()),
            );
            let last = &calls[calls.len() - 1];
            let text = self.call_text(last);
            clauses.push(match (calls.len(), last.served_in) {
                // The result of the step's own call comes after the time in the sentence.
                (_, Some(served)) if last.sent_in == step => {
                    format!("{text} (later, in #{})", served + 1)
                }
                (1, _) => text,
                (times, _) => format!("{text} ({times} times)"),
            });
        }
        clauses.dedup();
        for answer in run.events_of_kind(step, Kind::Ret) {
            clauses.push(format!("answers {}", self.value(answer.label())));
        }
        let head = run.head(step);
        let (time, node) = (short_time(head.time()), run.name(head.node()));
        format!(
            "until {time}, {node} calls {}: {}",
            task.name,
            clauses.join("; ")
        )
    }

    fn call_text(&self, call: &ServiceCall<'_>) -> String {
        let result = call.result.map(|it| {
            format!(
                " → {}",
                self.describer
                    .terse(self.brevity.width * RESULT_FACTOR, it)
                    .replace('"', "")
            )
        });
        let result = result.unwrap_or_default();
        // The verb and the key come first, and the value after them.
        let Some((start, value)) = call.label.split_once(": ") else {
            return format!("{}{result}", call.label);
        };
        match value
            .char_indices()
            .nth(self.brevity.width.max(MIN_VALUE_WIDTH))
        {
            Some((end, _)) => format!("{start}: {}…{result}", &value[..end]),
            None => format!("{}{result}", call.label),
        }
    }
}
