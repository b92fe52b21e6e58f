//! Reads and writes trace files. A file is one JSON object, with each event on its own line.

use crate::facts::Facts;
use crate::format::{Trace, VERSION};

impl Trace {
    /// Returns a copy of everything but the events and the facts.
    pub fn head(&self) -> Trace {
        Trace {
            lab: self.lab.clone(),
            title: self.title.clone(),
            kept: self.kept.clone(),
            nodes: self.nodes.clone(),
            violation: self.violation.clone(),
            test: self.test.clone(),
            faults: self.faults.clone(),
            chosen: self.chosen.clone(),
            offers: self.offers.clone(),
            replay: self.replay.clone(),
            facts: Facts::default(),
            events: Vec::new(),
            ..*self
        }
    }

    /// Serializes the trace with one event per line, so that changes to a committed trace make a
    /// readable diff.
    pub fn to_json(&self) -> String {
        self.to_json_after(&Trace {
            facts: self.facts.clone(),
            ..self.head()
        })
    }

    /// Serializes the trace for the book, which has no use for the facts.
    pub fn to_json_without_facts(&self) -> String {
        self.to_json_after(&self.head())
    }

    fn to_json_after(&self, head: &Trace) -> String {
        let expect_json =
            |result: Result<String, serde_json::Error>| result.expect("a trace is plain data");
        let head = expect_json(serde_json::to_string(head));
        let mut out = head
            .strip_suffix("]}")
            .expect("the events come last")
            .to_owned();

        for (i, event) in self.events.iter().enumerate() {
            out.push_str(if i == 0 { "\n" } else { ",\n" });
            out.push_str(&expect_json(serde_json::to_string(event)));
        }
        out.push_str("\n]}\n");
        out
    }

    /// Parses a trace, and checks that it has the current format version.
    pub fn from_json(text: &str) -> Result<Self, TraceError> {
        let trace: Self =
            serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        if trace.v != VERSION {
            return Err(TraceError::Version(trace.v));
        }
        Ok(trace)
    }
}

/// The error for a trace file that can't be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TraceError {
    /// The text isn't JSON, or doesn't have the structure of a trace.
    Json(String),
    /// The trace has this unsupported format version.
    Version(u32),
}

impl std::fmt::Display for TraceError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Json(error) => write!(
                f,
                "this is not a trace: {error}; regenerate it with the command that made it"
            ),
            Self::Version(v) => write!(
                f,
                "this trace has version {v}, but this workbook reads version {VERSION}: \
                 regenerate it with the command that made it"
            ),
        }
    }
}

impl std::error::Error for TraceError {}
