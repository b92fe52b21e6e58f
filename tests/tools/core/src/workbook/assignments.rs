//! Tracks which stages a course has assigned so far.
//!
//! A handout records its assignment in `catalogue.toml`, and each update adds to that.

use super::stage_set::StageSet;
use lab_base::error::Error;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A course's assignments, by lab. Outside a course, this is empty.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Assignments {
    /// The stages in each lab's latest assignment. If a lab isn't listed, all its stages count.
    #[serde(rename = "assignment")]
    pub current: BTreeMap<String, StageSet>,
    /// The stages in all of each lab's previous assignments.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub earlier: BTreeMap<String, StageSet>,
    pub due: Option<Due>,
}

/// The assignment that is due now. Its name and its date may be empty.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Due {
    pub name: String,
    pub lab: String,
    pub date: String,
}

impl Assignments {
    /// Makes these stages the lab's latest assignment.
    pub fn assign(&mut self, lab: &str, stages: StageSet) {
        let previous = self.current.insert(lab.to_string(), stages.clone());
        if let Some(previous) = previous.filter(|previous| *previous != stages) {
            self.add_earlier(lab, previous);
        }
    }

    fn add_earlier(&mut self, lab: &str, stages: StageSet) {
        let merged = match self.earlier.remove(lab) {
            Some(earlier) => stages.union(earlier),
            None => stages,
        };
        self.earlier.insert(lab.to_string(), merged);
    }

    /// Adds the assignments of the next handout.
    pub fn extend(&mut self, next: Assignments) {
        for (lab, stages) in next.earlier {
            self.add_earlier(&lab, stages);
        }
        for (lab, stages) in next.current {
            self.assign(&lab, stages);
        }
        self.due = next.due;
    }

    /// Returns true if the stage's points count, in the lab's latest assignment or an earlier one.
    pub fn counts(&self, lab: &str, stage: u32) -> bool {
        let has_stage = |stages: &StageSet| stages.contains(stage);
        self.current.get(lab).is_none_or(has_stage) || self.earlier.get(lab).is_some_and(has_stage)
    }

    /// Returns the label to show next to a stage in the list of stages, if it needs one.
    pub fn label(&self, lab: &str, stage: u32) -> Option<&'static str> {
        if self.current.get(lab)?.contains(stage) {
            let is_due = self.due.as_ref().is_some_and(|due| due.lab == lab);
            return is_due.then_some("due now");
        }

        (!self.counts(lab, stage)).then_some("not assigned")
    }

    /// Returns a line such as "Due now: week-2, stages 1-4 of `lock`, by 16 October".
    pub fn describe_due(&self) -> Option<String> {
        let Due { name, lab, date } = self.due.as_ref()?;
        let stages = self.current.get(lab)?;

        let mut parts = Vec::new();
        if !name.is_empty() {
            parts.push(name.clone());
        }
        parts.push(format!("{} of `{lab}`", stages.describe()));
        if !date.is_empty() {
            parts.push(format!("by {date}"));
        }
        Some(lab_base::style::visible(&format!(
            "Due now: {}",
            parts.join(", ")
        )))
    }

    /// Serializes the assignments for `catalogue.toml`.
    pub fn to_table(&self) -> Result<toml::Table, Error> {
        toml::Table::try_from(self)
            .map_err(|error| Error::Environment(format!("cannot write the assignments: {error}")))
    }
}
