//! [`Findings`]: the verdict on each promise.

use crate::challenge::{Promise, is_try_again};
use serde::Serialize;
use serde_json::Value;

#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    Unchecked,
    Kept,
    /// A time limit was missed, but the promise holds now.
    Late,
    /// A time limit was missed, and the promise does not hold yet.
    Overdue,
    /// The history has too many orders to try.
    Undecided,
    Broken,
}

#[derive(Clone, Serialize)]
pub struct Row {
    #[serde(skip)]
    pub promise: Promise,
    pub name: &'static str,
    pub sentence: &'static str,
    /// Whether the promise can only be found kept while the system is at rest.
    pub needs_rest: bool,
    pub verdict: Verdict,
    /// The verdict in words.
    pub status: &'static str,
    pub reasons: Vec<String>,
}

#[derive(Clone, Default, Serialize)]
pub struct Findings {
    pub rows: Vec<Row>,
    /// The number of answers, apart from `TryAgain`.
    pub answers: u64,
    /// Whether the system is at rest, and has kept its promises for the end.
    pub is_settled: bool,
}

impl Row {
    pub fn new(promise: Promise) -> Row {
        let (name, sentence, status) = match promise {
            Promise::Always(name, sentence)
            | Promise::After(name, sentence, _)
            | Promise::AtRest(name, sentence) => (name, sentence, "not checked yet"),
            Promise::NotChecked(name, sentence) => (name, sentence, "not checked"),
        };
        Row {
            promise,
            name,
            sentence,
            needs_rest: matches!(promise, Promise::AtRest(..)),
            verdict: Verdict::Unchecked,
            status,
            reasons: Vec::new(),
        }
    }

    /// The promise holds now. A missed limit stays on record.
    pub fn holds(&mut self) {
        match self.verdict {
            Verdict::Unchecked | Verdict::Undecided => self.set(Verdict::Kept, Vec::new()),
            Verdict::Overdue => self.set(Verdict::Late, self.reasons.clone()),
            Verdict::Kept | Verdict::Late | Verdict::Broken => {}
        }
    }

    pub fn set(&mut self, verdict: Verdict, reasons: Vec<String>) {
        (self.verdict, self.reasons) = (verdict, reasons);
        self.status = match verdict {
            Verdict::Unchecked => "not checked",
            Verdict::Kept => "kept",
            Verdict::Late => "kept, but late",
            Verdict::Overdue => "overdue",
            Verdict::Undecided => "undecided",
            Verdict::Broken => "BROKEN",
        };
    }
}

impl Findings {
    /// Notes an answer.
    pub fn count(&mut self, ret: &Value) {
        self.answers += u64::from(!is_try_again(ret));
        for row in &mut self.rows {
            if let Promise::After(name, sentence, is_tested_by) = row.promise
                && is_tested_by(ret)
            {
                row.promise = Promise::Always(name, sentence);
            }
        }
    }

    /// Withdraws every verdict but `Broken`, because the checks that gave them have stopped.
    pub fn stop_checking(&mut self) {
        for row in &mut self.rows {
            if row.verdict != Verdict::Broken {
                row.set(Verdict::Unchecked, Vec::new());
            }
        }
    }

    pub fn has(&self, verdict: Verdict) -> bool {
        self.rows.iter().any(|it| it.verdict == verdict)
    }

    pub fn row(&mut self, name: &str) -> &mut Row {
        self.rows
            .iter_mut()
            .find(|it| it.name == name)
            .expect("a challenge lists each promise of its checkers")
    }
}
