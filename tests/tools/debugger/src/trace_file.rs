//! Reads and writes the file in which the simulator records a run.

use crate::{Facts, Trace, TraceError, legacy};

/// A trace together with its facts. To copy a trace file, use this type rather than [`Trace`],
/// which would drop the facts.
#[derive(Clone, Debug)]
pub struct TraceFile {
    /// The run's nodes, events and violation.
    pub trace: Trace,
    /// Typed data about things that the events only describe in words.
    pub facts: Facts,
}

impl TraceFile {
    /// Parses a trace file. If it's from an older release and has no facts, some of them are
    /// recovered from its text.
    pub fn from_json(text: &str) -> Result<TraceFile, TraceError> {
        let trace = Trace::from_json(text)?;
        let facts = Facts::from_json(text)?.unwrap_or_else(|| legacy::facts_of(&trace));
        Ok(TraceFile { trace, facts })
    }

    /// Serializes the trace and its facts as one file.
    pub fn to_json(&self) -> String {
        self.trace.to_json_with(&self.facts)
    }
}
