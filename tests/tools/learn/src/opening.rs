//! Explains a stage's simplest failure right in the test results.
//!
//! Tests normally write a *plain* trace, without the nodes' fields and source lines. After a
//! failure, we rerun that one test with these details, and ask the debugger for the [`Opening`] of
//! its story: the steps to look at, and their context. We skip this if it would keep the learner
//! waiting.

use crate::last_run;
use lab_base::error::Error;
use lab_base::{notes, style};
use lab_core::build::cargo::{Built, Package};
use lab_core::run::regressions::{MAX_EVENTS, best_failure, keep_option};
use lab_core::run::testing::{self, Filter, Referee, Settings};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::verdict::{Explanation, StageResult, TestResult, Verdict};
use lab_debugger::{Opening, Run, Trace, TraceFile};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{panic, slice, thread};

const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Runs and reruns the tests of one stage, which have already been built.
pub struct Replayer<'a> {
    /// The workbook, in whose `.lab` directory we write temporary traces.
    pub workbook: &'a Workbook,
    /// The stage's lab.
    pub lab: &'a Lab,
    /// The stage to test.
    pub stage: &'a Stage,
    /// The code under test.
    pub package: &'a Package,
    /// The package's test programs.
    pub built: &'a Built,
    /// Setting this stops a running test.
    pub cancel: &'a AtomicBool,
}

/// Like [`testing::run_stages`], but tries to add an [`Explanation`] to each stage's simplest
/// failure. With [`Settings::stops_after_timeout`], a timeout also skips the stages that build on
/// it.
pub(crate) fn run_stages(
    workbook: &Workbook,
    package: &Package,
    lab: &Lab,
    stages: &[&Stage],
    settings: &Settings,
    cancel: &AtomicBool,
    mut on_result: impl FnMut(&StageResult),
) -> Result<(Vec<StageResult>, Built), Error> {
    let built = testing::build(package, stages, cancel)?;
    let mut results = Vec::new();
    let mut timed_out = false;
    for stage in stages.iter().filter(|_| !built.cancelled) {
        let replayer = Replayer {
            workbook,
            lab,
            stage,
            package,
            built: &built,
            cancel,
        };
        let mut result = if timed_out && settings.stops_after_timeout && !lab.independent {
            testing::skip_stage(stage)
        } else {
            replayer.run(settings)?
        };
        timed_out |= result.count(Verdict::Timeout) > 0;

        // The result is still valid without an explanation.
        if let Err(error) = replayer.add_explanation(&mut result, settings) {
            notes::say(&format!(
                "can't show the steps that led to this failure: {error}"
            ));
        }
        on_result(&result);
        results.push(result);
    }
    Ok((results, built))
}

impl Replayer<'_> {
    /// Runs the stage's tests.
    pub fn run(&self, settings: &Settings) -> Result<StageResult, Error> {
        let mut results = testing::run_built(
            self.package,
            self.lab,
            &[self.stage],
            self.built,
            settings,
            self.cancel,
            |_| (),
        )?;
        Ok(results.remove(0))
    }

    /// Explains the simplest failure, unless that would take too long.
    fn add_explanation(&self, result: &mut StageResult, settings: &Settings) -> Result<(), Error> {
        if !replayable_failure(result).is_some_and(TestResult::is_slow_to_rerun)
            && self.is_quick(result, settings)?
            && let Some(file) = self.simplest_failure(result, settings)?
        {
            let mut explained = result.clone();
            let work = move || {
                explain(&mut explained, &Run::new(file));
                explained
            };
            if let Some(explained) = run_until_canceled(self.cancel, work) {
                *result = explained;
            }
        }
        Ok(())
    }

    /// Returns true if there's a failure whose run is short enough to explain on every save.
    pub fn is_quick(&self, result: &StageResult, settings: &Settings) -> Result<bool, Error> {
        let Some(test) = replayable_failure(result) else {
            return Ok(false);
        };

        // A plain trace may leave out ("fold") events that are far from the failure. The detailed
        // one will have them all, except in a random run of a lab without its own simulated world.
        let counts_folded = test.seed.is_none() || self.workbook.has_world(&self.lab.name);
        let trace = if counts_folded {
            plain_trace(test, settings)?
        } else {
            None
        };
        Ok(is_short(test.events, trace.as_ref()))
    }

    /// Reruns the simplest failure in `result`, and returns its detailed trace if it fails again.
    /// `settings` have to be the ones that produced `result`.
    pub fn simplest_failure(
        &self,
        result: &StageResult,
        settings: &Settings,
    ) -> Result<Option<TraceFile>, Error> {
        let Some(test) = replayable_failure(result) else {
            return Ok(None);
        };

        let mut settings = detailed_settings(test, settings)?;
        if test.broken_rule.is_some() {
            settings.referee = Referee::Explains;
        }
        let mut file = self.record(settings)?;
        if let Some(file) = &mut file {
            keep_reported_finding(file, test);
        }
        Ok(file.filter(|file| file.trace.violation.is_some()))
    }

    /// Runs a test, and returns its trace if it wrote one.
    pub(crate) fn record(&self, mut settings: Settings) -> Result<Option<TraceFile>, Error> {
        let recorded = last_run::record(self.workbook, |path| {
            settings.trace = Some(path.to_path_buf());
            self.run(&settings)
        });
        // A test that was stopped may have left half a trace.
        if self.cancel.load(Ordering::Relaxed) {
            return Ok(None);
        }
        recorded.map(|(_result, trace)| trace)
    }
}

/// Runs `work` on another thread, and returns `None` as soon as `cancel` is set. The debugger can't
/// be interrupted, so the thread then finishes in the background.
pub(crate) fn run_until_canceled<T: Send + 'static>(
    cancel: &AtomicBool,
    work: impl FnOnce() -> T + Send + 'static,
) -> Option<T> {
    let worker = thread::spawn(work);
    while !worker.is_finished() {
        if cancel.load(Ordering::Relaxed) {
            return None;
        }
        thread::sleep(POLL_INTERVAL);
    }
    Some(
        worker
            .join()
            .unwrap_or_else(|payload| panic::resume_unwind(payload)),
    )
}

/// Returns the settings that record the failed run of `test` in detail. `settings` have to be the
/// ones with which it failed.
pub(crate) fn detailed_settings(test: &TestResult, settings: &Settings) -> Result<Settings, Error> {
    // Recording details is slow, so only do it for the part of the test that failed. A test's
    // scripts and random searches are numbered from 1, and 0 means that the trace doesn't say.
    let part = match test.seed {
        Some(_) => None,
        None => plain_trace(test, settings)?.map(|trace| trace.part),
    };
    Ok(Settings {
        filter: Filter::Named(test.name.clone()),
        seed: test.seed,
        seeds: settings.seeds,
        keep: test.seed.map(|_| keep_option(&test.kept)),
        schedule: settings.schedule.clone(),
        part: part.filter(|part| *part > 0),
        detailed: true,
        ..Settings::default()
    })
}

/// Returns the simplest failure if rerunning it would reproduce it, which rules out a failed
/// determinism check.
fn replayable_failure(result: &StageResult) -> Option<&TestResult> {
    let (_, test) = best_failure(slice::from_ref(result))?;
    let has_run =
        matches!(test.verdict, Verdict::Failed | Verdict::Panicked) && test.replay.is_some();
    (has_run && !test.invariant.ends_with("determinism")).then_some(test)
}

/// Returns true unless a run has more than [`MAX_EVENTS`]. We prefer the count in its `trace`,
/// because the one that the test `reported` leaves out folded events.
fn is_short(reported: Option<usize>, trace: Option<&Trace>) -> bool {
    trace
        .map(|trace| trace.events.len() + trace.folded)
        .or(reported)
        .is_none_or(|events| events <= MAX_EVENTS)
}

/// Reads the trace without details that `test` wrote when it failed.
fn plain_trace(test: &TestResult, settings: &Settings) -> Result<Option<Trace>, Error> {
    let Some(dir) = &settings.failures else {
        return Ok(None);
    };
    last_run::failure_in(dir, &test.name)
}

/// Removes the referee's findings from the trace of `test`, other than the one that we report.
pub(crate) fn keep_reported_finding(file: &mut TraceFile, test: &TestResult) {
    let findings = &mut file.trace.facts.findings;
    let Some(reported) = &test.broken_rule else {
        return findings.clear();
    };
    findings.retain(|(.., finding)| finding.rule == reported.rule);
    for (.., finding) in findings {
        finding.tasks = vec![reported.task.clone()];
    }
}

/// Attaches an [`Explanation`] to the test in `result` that produced `run`.
pub fn explain(result: &mut StageResult, run: &Run) {
    let trace = run.trace();
    let mut tests = result.tests.iter_mut().chain(&mut result.stars);
    if let Some(test) = tests.find(|test| test.name == trace.test)
        && let Some(violation) = &trace.violation
    {
        let opening = Opening::of(run);
        if let Some(rule) = &mut test.broken_rule {
            rule.step = run.broken_rule().map(|(step, _)| step + 1);
        }
        test.explanation = Some(Explanation {
            verdict_lines: violation.message.lines().count(),
            look_at: style::visible(&opening.look_at_text()),
            context: style::visible(&opening.context_text()),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn canceling_does_not_wait_for_the_explanation() {
        assert_eq!(run_until_canceled(&AtomicBool::new(false), || 7), Some(7));

        let (_sender, never) = std::sync::mpsc::channel::<()>();
        let work = move || never.recv();
        assert_eq!(run_until_canceled(&AtomicBool::new(true), work), None);
    }

    #[test]
    fn folded_events_count_towards_the_limit() {
        let trace = Trace {
            folded: MAX_EVENTS + 1,
            ..Trace::default()
        };
        assert!(is_short(Some(60), None));
        assert!(!is_short(Some(60), Some(&trace)));
    }
}
