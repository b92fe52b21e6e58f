//! Reads and writes the file in which the simulator records a run.

use crate::outline::Function;
use crate::{Facts, Trace, TraceError, legacy};
use serde::Deserialize;

/// A trace together with its facts. To copy a trace file, use this type rather than [`Trace`],
/// which would drop the facts.
#[derive(Clone, Debug)]
pub struct TraceFile {
    /// The run's nodes, events and violation.
    pub trace: Trace,
    /// Typed data about things that the events only describe in words.
    pub facts: Facts,
    /// The functions that the learner wrote. The simulator leaves this empty, and `cargo lab` fills
    /// it in.
    pub outline: Vec<Function>,
}

/// The members of a trace file that aren't part of the [`Trace`].
#[derive(Deserialize)]
struct Extras {
    facts: Option<Facts>,
    #[serde(default)]
    outline: Vec<Function>,
}

impl TraceFile {
    /// Parses a trace file. If it's from an older release and has no facts, some of them are
    /// recovered from its text.
    pub fn from_json(text: &str) -> Result<TraceFile, TraceError> {
        let trace = Trace::from_json(text)?;
        let Extras { facts, outline } =
            serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        Ok(TraceFile {
            facts: facts.unwrap_or_else(|| legacy::facts_of(&trace)),
            trace,
            outline,
        })
    }

    /// Serializes the trace, its facts and the outline as one file.
    pub fn to_json(&self) -> String {
        let json = self.trace.to_json_with(&self.facts);
        if self.outline.is_empty() {
            return json;
        }
        let outline = serde_json::to_string(&self.outline).expect("an outline is plain data");
        json.replacen('{', &format!("{{\"outline\":{outline},"), 1)
    }
}
