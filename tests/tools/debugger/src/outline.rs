//! The functions that the learner wrote. `cargo lab` finds them in the lab's source files, and
//! stores them next to the trace.

use crate::change::ChangeExt;
use crate::format::Change;
use serde::{Deserialize, Serialize};

/// One of the learner's functions.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Function {
    /// Its file, relative to the workbook, such as `labs/raft/src/election.rs`.
    pub file: String,
    /// The line of its `fn`, counting from 1.
    pub first_line: usize,
    /// The line of its closing brace.
    pub last_line: usize,
    /// What to call it, such as `advance_commit` or `Walk::next`.
    pub name: String,
    /// Whether the mistake is likely to be in it. Until `cargo lab` has found the faulty function,
    /// that's true of all functions of the stage whose test failed.
    pub is_suspect: bool,
    /// The name of each field that it changes directly, and the line that does it.
    pub writes: Vec<(String, usize)>,
}

impl Function {
    /// Returns true if `location`, a `file:line`, is in this function.
    pub(crate) fn contains(&self, location: &str) -> bool {
        let line = location
            .strip_prefix(&self.file)
            .and_then(|rest| rest.strip_prefix(':')?.parse().ok());
        line.is_some_and(|line| (self.first_line..=self.last_line).contains(&line))
    }

    /// Returns the `file:line` of one of its lines.
    pub(crate) fn location(&self, line: usize) -> String {
        format!("{}:{line}", self.file)
    }

    /// Returns the lines that could have made `change`. We only know the fields' names, so for
    /// `locks[7].token`, these are the lines that write any `token`.
    pub(crate) fn lines_writing(&self, change: &Change) -> Vec<usize> {
        let path = change.field();
        let field = path.rsplit('.').next();
        self.writes
            .iter()
            .filter(|(name, _)| Some(name.as_str()) == field)
            .map(|(_, line)| *line)
            .collect()
    }
}
