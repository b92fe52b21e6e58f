//! Reads and writes the file in which the simulator records a run.

use crate::outline::Function;
use crate::{Trace, TraceError};
use serde::Deserialize;

/// A trace, together with what `cargo lab` knows about the code that made it.
#[derive(Clone, Debug)]
pub struct TraceFile {
    /// The run's nodes, events and violation.
    pub trace: Trace,
    /// The functions that the learner wrote. The simulator leaves this empty, and `cargo lab` fills
    /// it in.
    pub outline: Vec<Function>,
}

/// The members of a trace file that aren't part of the [`Trace`].
#[derive(Deserialize)]
struct Extras {
    #[serde(default)]
    outline: Vec<Function>,
}

impl TraceFile {
    /// Parses a trace file.
    pub fn from_json(text: &str) -> Result<TraceFile, TraceError> {
        let trace = Trace::from_json(text)?;
        let Extras { outline } =
            serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        Ok(TraceFile { trace, outline })
    }

    /// Serializes the trace and the outline as one file.
    pub fn to_json(&self) -> String {
        let json = self.trace.to_json();
        if self.outline.is_empty() {
            return json;
        }
        let outline = serde_json::to_string(&self.outline).expect("an outline is plain data");
        json.replacen('{', &format!("{{\"outline\":{outline},"), 1)
    }
}
