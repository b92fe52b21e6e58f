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
        // A repeated call stands at its last place.
        let mut calls: Vec<(&ServiceCall<'_>, usize)> = Vec::new();
        for call in &task.calls {
            let is_same = |(other, _): &mut (&ServiceCall<'_>, usize)| {
                (other.label, other.result) == (call.label, call.result)
            };
            let earlier = calls.extract_if(.., is_same).next();
            calls.push((call, earlier.map_or(1, |(_, times)| times + 1)));
        }
        let hidden = calls.len().saturating_sub(self.brevity.calls());
        let mut clauses = Vec::from_iter((hidden > 0 || !task.is_request).then(|| "…".to_string()));
        clauses.extend(calls.drain(hidden..).map(|(call, times)| match times {
            1 => self.call_text(call),
            _ => format!("{} ({times} times)", self.call_text(call)),
        }));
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
