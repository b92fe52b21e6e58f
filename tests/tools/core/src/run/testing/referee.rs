//! Asks the simulator's referee which rule a failed test's run broke first.
//!
//! The test runs a second time for that, so its verdict never depends on the referee.

use super::{Referee, StageRunner};
use crate::limits::Limits;
use crate::protocol::{EffectOrigin, Finding};
use crate::run::channel::sanitize_message;
use crate::run::evidence::TestProcess;
use crate::run::regressions::keep_option;
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::verdict::{BrokenRule, TestResult};
use lab_base::error::Error;
use lab_source::route::Route;
use std::collections::BTreeSet;

/// The result is already in, so an explanation isn't worth a long wait.
const MAX_CPU_SECONDS: u64 = 10;

impl StageRunner<'_> {
    /// Returns true if a failure should come with the rule that it broke.
    pub(super) fn explains_failures(&self) -> bool {
        // In a hunt and on the short course, finding the mistake is the exercise.
        self.settings.referee == Referee::Explains
            && self.lab.original.is_none()
            && self.lab.lent.is_empty()
    }

    /// Returns what the referee finds in the run that gave `result`.
    pub(super) fn ask_referee(
        &self,
        process: &TestProcess<'_>,
        limits: &Limits,
        result: &TestResult,
    ) -> Result<Vec<Finding>, Error> {
        if result.is_slow_to_rerun() {
            return Ok(Vec::new());
        }

        let limits = Limits {
            cpu_seconds: limits.cpu_seconds.min(MAX_CPU_SECONDS),
            ..*limits
        };
        let evidence = process.run(&limits, self.cancel, |command| {
            self.set_environment(command);
            command
                .env("LAB_REFEREE", "explain")
                .env_remove("LAB_TRACE");
            if let Some(seed) = result.seed {
                command.env("LAB_SEED", seed.to_string());
                command.env("LAB_KEEP", keep_option(&result.kept));
            }
        })?;
        // If the test passes now, the referee has watched some other run.
        let has_failed_again = evidence.verdict().0 == result.verdict;
        let record = evidence.record.filter(|_| has_failed_again);
        Ok(record.map_or_default(|record| record.findings))
    }
}

/// Gives each test the first of its findings that's about its own task or an earlier one. Unfinished
/// code breaks rules all the time, so a later task only counts if it's among the `written` ones.
///
/// If a test fails that has `passed_before`, the task after those may be half written. Without a
/// better finding, we offer one about that task, and say that it depends on this.
pub(super) fn choose_findings(
    lab: &Lab,
    stage: &Stage,
    written: usize,
    passed_before: &BTreeSet<String>,
    tests: &mut [TestResult],
) {
    let earlier_tasks: Vec<&String> = lab
        .stages
        .iter()
        .filter(|other| other.number() < stage.number())
        .flat_map(|other| &other.tasks)
        .collect();

    for test in tests {
        let first_within = |count: usize| {
            let mut tasks = earlier_tasks.clone();
            tasks.extend(stage.tasks.iter().take(count));
            test.findings.iter().find_map(|finding| {
                let task = finding.tasks.iter().find(|task| tasks.contains(task))?;
                Some(to_broken_rule(finding, task))
            })
        };
        let in_next_task = || {
            let rule = first_within(written + 1).filter(|_| passed_before.contains(&test.name))?;
            Some(BrokenRule {
                may_be_unwritten: true,
                ..rule
            })
        };
        test.broken_rule = match stage.route {
            Route::Guided => first_within(written),
            Route::Whole => first_within(test.task_index + 1)
                .or_else(|| first_within(written))
                .or_else(in_next_task),
        };
    }
}

fn to_broken_rule(finding: &Finding, task: &str) -> BrokenRule {
    BrokenRule {
        deed: sanitize_message(&finding.deed),
        rule: sanitize_message(&finding.rule),
        task: task.into(),
        may_be_unwritten: false,
        effect: finding.effect.as_ref().map(|effect| EffectOrigin {
            action: sanitize_message(&effect.action),
            location: sanitize_message(&effect.location),
        }),
        step: None,
    }
}
