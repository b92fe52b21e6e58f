//! Reads and writes the file in which the simulator records a run.

use crate::outline::Function;
use crate::{Trace, TraceError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A trace, together with what `cargo lab` knows about the code that made it.
#[derive(Clone, Debug)]
pub struct TraceFile {
    /// The run's nodes, events and violation.
    pub trace: Trace,
    /// The functions that the learner wrote. The simulator leaves this empty, and `cargo lab` fills
    /// it in.
    pub outline: Vec<Function>,
    /// The step in which the faulty function first goes wrong, if `cargo lab` has found it.
    pub first_wrong_step: Option<usize>,
    /// The text of the learner's source files when the run was made, by path. Only a replay fills
    /// this in.
    pub sources: BTreeMap<String, String>,
}

/// The members of a trace file that aren't part of the [`Trace`].
#[derive(Serialize, Deserialize)]
struct Extras {
    #[serde(default)]
    outline: Vec<Function>,
    first_wrong_step: Option<usize>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    sources: BTreeMap<String, String>,
}

impl TraceFile {
    /// Parses a trace file.
    pub fn from_json(text: &str) -> Result<TraceFile, TraceError> {
        let trace = Trace::from_json(text)?;
        let Extras {
            outline,
            first_wrong_step,
            sources,
        } = serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        Ok(TraceFile {
            trace,
            outline,
            first_wrong_step,
            sources,
        })
    }

    /// Serializes everything as one file.
    pub fn to_json(&self) -> String {
        let json = self.trace.to_json();
        if self.outline.is_empty() && self.sources.is_empty() {
            return json;
        }
        let extras = Extras {
            outline: self.outline.clone(),
            first_wrong_step: self.first_wrong_step,
            sources: self.sources.clone(),
        };
        let extras = serde_json::to_string(&extras).expect("an outline is plain data");
        let members = extras.strip_suffix('}').unwrap_or_default();
        json.replacen('{', &format!("{members},"), 1)
    }
}
