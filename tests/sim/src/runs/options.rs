//! A builder for the settings of a single run.

use super::RunSpec;
use crate::key::FaultKey;

/// Selects the run that [`run_with`](super::run_with) makes, and what it records.
///
/// Unlike [`RunSpec`] and [`Scenario`](crate::Scenario), this type has private fields, so a release
/// can add a setting without breaking your code.
///
/// ```
/// # use sim::{example::scenario, runs::{RunOptions, run_with}};
/// let without_faults = RunOptions::new(7).keeping([]).traced(true);
/// let finished = run_with(&scenario(), (), &without_faults);
/// assert!(finished.outcome.trace.is_some() && finished.facts.faults.is_empty());
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct RunOptions {
    /// Add new settings next to this field, with defaults that don't change any run.
    spec: RunSpec,
}

impl RunOptions {
    /// Selects the run with this seed and all of its faults, without a trace or a hash.
    pub fn new(seed: u64) -> Self {
        RunOptions::from(RunSpec {
            seed,
            ..RunSpec::default()
        })
    }

    /// Restricts the run to these of the seed's faults.
    pub fn keeping(mut self, faults: impl IntoIterator<Item = FaultKey>) -> Self {
        self.spec.kept = Some(faults.into_iter().collect());
        self
    }

    /// Sets whether to record a trace and its facts, which makes the run several times slower.
    pub fn traced(mut self, enabled: bool) -> Self {
        self.spec.trace = enabled;
        self
    }

    /// Sets whether to compute [`Outcome::hash`](super::Outcome::hash).
    pub fn hashed(mut self, enabled: bool) -> Self {
        self.spec.hash = enabled;
        self
    }

    pub(crate) fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

impl From<RunSpec> for RunOptions {
    fn from(spec: RunSpec) -> Self {
        RunOptions { spec }
    }
}
