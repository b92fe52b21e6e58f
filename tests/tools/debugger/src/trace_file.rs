//! [`TraceFile`]: all that the simulator has recorded of a run.

use crate::{Facts, Trace, TraceError, legacy};

/// A trace and the facts beside it. A program that copies a trace's file reads and writes it as this type, so that no fact is lost.
#[derive(Clone, Debug)]
pub struct TraceFile {
    /// The events.
    pub trace: Trace,
    /// What the events say only in words.
    pub facts: Facts,
}

impl TraceFile {
    /// Reads a file of this release, or of an earlier one.
    pub fn from_json(text: &str) -> Result<TraceFile, TraceError> {
        let trace = Trace::from_json(text)?;
        let facts = Facts::from_json(text)?.unwrap_or_else(|| legacy::facts_of(&trace));
        Ok(TraceFile { trace, facts })
    }

    /// The file's text.
    pub fn to_json(&self) -> String {
        self.trace.to_json_with(&self.facts)
    }
}
