//! Runs one graded test, which can take two runs when an instructor uses secret seeds.

use super::{Settings, StageRunner};
use crate::run::evidence::Evidence;
use crate::workbook::manifest::{Kind, Test};
use crate::workbook::points::Points;
use crate::workbook::verdict::{TestResult, Verdict};
use lab_base::error::Error;
use std::path::Path;

/// The key that selects the public seeds. Like any key, it makes the simulator skip the failures
/// that were recorded on this machine.
const PUBLIC_SEED_KEY: &str = "0";

impl StageRunner<'_> {
    /// Runs `test`, and adds the costs of our designs to its result.
    ///
    /// A random test that passes with secret seeds has to pass with the public ones too, unless the
    /// settings skip those. That way a lucky key can't hide a bug that the public seeds find, and
    /// the reported costs are the ones that the student saw.
    pub(super) fn run_graded(
        &self,
        program: &Path,
        module: &str,
        test: &Test,
        max: Points,
    ) -> Result<TestResult, Error> {
        let mut result = self.run_one(program, module, test, max, Evidence::verdict)?;

        let is_random = matches!(test.kind, Kind::Swarm | Kind::Judged) || !result.costs.is_empty();
        let needs_public = self.settings.seed_key.is_some() && !self.settings.skips_public_seeds;
        if needs_public && is_random && result.verdict == Verdict::Passed {
            let settings = &Settings {
                seed_key: Some(PUBLIC_SEED_KEY.into()),
                ..self.settings.clone()
            };
            let public = StageRunner { settings, ..*self };
            let secret = result;
            result = public.run_one(program, module, test, max, Evidence::verdict)?;

            result.seconds += secret.seconds;
            result.checks += secret.checks;
            if let Some(secret_runs) = secret.runs {
                *result.runs.get_or_insert(0) += secret_runs;
            }
        }

        self.lab.costs.add_to(&test.name, &mut result.costs);
        Ok(result)
    }
}
