//! Writes and reads the file of a trace.
//!
//! The simulator and the debugger (`tests/tools/debugger`) both compile this file.

use super::facts::Facts;
use super::format::{Trace, VERSION};
use serde::Deserialize;

impl Trace {
    /// A copy without the events.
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
            events: Vec::new(),
            ..*self
        }
    }

    /// The file's text: one line an event, so that a change of a committed trace can be read as a diff.
    pub fn to_json(&self) -> String {
        let expect_json =
            |result: Result<String, serde_json::Error>| result.expect("a trace is plain data");
        let head = expect_json(serde_json::to_string(&self.head()));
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

    /// As [`Trace::to_json`], with the further member `facts`. [`Trace::from_json`] skips that member, in every release.
    pub fn to_json_with(&self, facts: &Facts) -> String {
        let facts = serde_json::to_string(facts).expect("facts are plain data");
        let trace = self.to_json();
        let members = trace.strip_prefix('{').expect("a trace is an object");
        format!("{{\"facts\":{facts},{members}")
    }

    /// Reads what [`Trace::to_json`] wrote.
    // Inline, so that only a program that reads traces compiles their parser. The first result waits for this crate.
    #[inline]
    pub fn from_json(text: &str) -> Result<Self, TraceError> {
        let trace: Self =
            serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        if trace.v != VERSION {
            return Err(TraceError::Version(trace.v));
        }
        Ok(trace)
    }
}

impl Facts {
    /// Reads the facts from the file of a trace; `None` if it has none.
    // Inline for the same reason as `Trace::from_json`.
    #[inline]
    pub fn from_json(text: &str) -> Result<Option<Self>, TraceError> {
        #[derive(Deserialize)]
        struct File {
            facts: Option<Facts>,
        }
        let file: File =
            serde_json::from_str(text).map_err(|error| TraceError::Json(error.to_string()))?;
        Ok(file.facts)
    }
}

/// Why a text is not a trace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TraceError {
    /// It is not JSON of that shape.
    Json(String),
    /// It has another version of the format.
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
