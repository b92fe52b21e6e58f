//! [`RunOptions`]: the settings of one run.

use super::RunSpec;
use crate::key::FaultKey;

/// Which run of a scenario [`run_with`](super::run_with) makes, and what it records.
///
/// Its fields are private, so a release can add a setting without breaking your code. [`RunSpec`] and [`Scenario`](crate::Scenario)
/// cannot grow in that way.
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
    /// The settings that a [`RunSpec`] has too. A new setting is a field beside this one, and its default changes no run.
    spec: RunSpec,
}

impl RunOptions {
    /// The run of this seed with all its faults, without a trace and without a hash.
    pub fn new(seed: u64) -> Self {
        RunOptions::from(RunSpec {
            seed,
            ..RunSpec::default()
        })
    }

    /// Of the seed's faults, only these happen.
    pub fn keeping(mut self, faults: impl IntoIterator<Item = FaultKey>) -> Self {
        self.spec.kept = Some(faults.into_iter().collect());
        self
    }

    /// Whether the run records its trace and its facts. That makes it several times slower.
    pub fn traced(mut self, enabled: bool) -> Self {
        self.spec.trace = enabled;
        self
    }

    /// Whether the run computes [`Outcome::hash`](super::Outcome::hash).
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
