//! Words an entry under "Look at" for async code. There are no fields to report, so it lists the
//! task's last service calls and their results:
//!
//! ```text
//! shop-1 for ann-1: …; void payment/ann-1 → Paid(25); it answers Failed
//! ```

use super::sentence::{NAME_ONLY, Sentence};
use crate::format::Kind;
use crate::task::{ServiceCall, Task};

/// The versions to try, as `(number of calls, columns per label or result)`.
const VERSIONS: [(usize, usize); 6] = [(3, 50), (3, 30), (2, 50), (2, 30), (1, 40), (1, NAME_ONLY)];

impl Sentence<'_> {
    /// Returns every version of the task's transcript, most detailed first.
    pub(super) fn transcripts(&self, task: &Task<'_>) -> Vec<String> {
        VERSIONS
            .map(|(calls, width)| self.transcript(task, calls, width))
            .into()
    }

    fn transcript(&self, task: &Task<'_>, max_calls: usize, width: usize) -> String {
        // Consecutive identical calls only count once.
        let groups: Vec<_> = task
            .calls
            .chunk_by(|a, b| a.label == b.label && a.result == b.result)
            .collect();
        let hidden = groups.len().saturating_sub(max_calls);

        let mut clauses = Vec::new();
        if hidden > 0 {
            clauses.push("…".into());
        }
        for calls in &groups[hidden..] {
            if calls.iter().any(|call| call.follows_gap) {
                clauses.push("…".into());
            }
            let text = self.call_text(&calls[0], width);
            clauses.push(match calls.len() {
                1 => text,
                times => format!("{text} ({times} times)"),
            });
        }
        clauses.dedup();

        if let Some(output) = self.best_output()
            && output.kind() == Kind::Ret
        {
            let response = self.describer.terse(width, output.label());
            clauses.push(format!("it answers {response}"));
        }

        let node = self.run.name(self.run.head(self.step).node());
        format!("{node} {}: {}", task.name, clauses.join("; "))
    }

    fn call_text(&self, call: &ServiceCall<'_>, width: usize) -> String {
        let mut text = self.describer.terse(width, call.label);
        if let Some(result) = call.result {
            let result = self.describer.terse(width, result).replace('"', "");
            text += &format!(" → {result}");
        }
        text
    }
}
