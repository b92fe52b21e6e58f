//! Runs the tests of one stage in parallel, with one worker thread per CPU.

use super::{Settings, StageRunner, blank_result, referee, test_names};
use crate::build::cargo::{self, Built};
use crate::workbook::manifest::{Extra, Kind, Stage, Test};
use crate::workbook::points::Points;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab_base::error::Error;
use lab_source::route::Route;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::{slice, thread};

/// A test to run, and what it's worth.
struct Job<'t> {
    test: &'t Test,
    max: Points,
    /// Whether it's a bonus test, which earns a star instead of points.
    is_star: bool,
}

impl Job<'_> {
    fn reject(&self, reason: &str) -> TestResult {
        TestResult {
            untried: true,
            ..blank_result(self.test, self.max, Verdict::Failed, reason.to_string())
        }
    }
}

/// Returns the result of a stage that we don't run, because an earlier one timed out.
pub fn skip_stage(stage: &Stage) -> StageResult {
    let points = stage.test_points();
    let tests = stage.tests().iter().zip(&points);
    StageResult {
        stage: stage.number(),
        title: stage.title.clone(),
        points: Points::default(),
        max: points.iter().copied().sum(),
        hints_used: 0,
        tests: tests.map(|(test, max)| skip_test(test, *max)).collect(),
        stars: Vec::new(),
    }
}

fn skip_test(test: &Test, max: Points) -> TestResult {
    let reason = "skipped, because an earlier test ran out of time";
    TestResult {
        untried: true,
        ..blank_result(test, max, Verdict::Unknown, reason.to_string())
    }
}

impl StageRunner<'_> {
    /// Runs the stage's tests that match the filter. Star tests are only reported if all the others
    /// pass.
    pub(super) fn run_stage(&self, stage: &Stage, built: &Built) -> Result<StageResult, Error> {
        let points = stage.test_points();
        let (extra, jobs): (Vec<_>, Vec<_>) = stage
            .all_tests()
            .enumerate()
            .map(|(index, test)| Job {
                test,
                max: points.get(index).copied().unwrap_or_default(),
                is_star: index >= points.len(),
            })
            .filter(|job| self.settings.filter.matches(job.test))
            .partition(|job| job.test.extra.is_some());

        let mut tests = match self.settings.rejected.get(&stage.number()) {
            Some(reason) => jobs.iter().map(|job| job.reject(reason)).collect(),
            None => self.run_jobs(&stage.target(), built, &jobs)?,
        };
        let written = self.count_written_tasks(stage, &tests);
        let passed_before = &self.settings.passed_before;
        referee::choose_findings(self.lab, stage, written, passed_before, &mut tests);
        for test in &mut tests {
            test.may_be_unwritten = stage.route == Route::Whole && test.task_index >= written;
        }

        let is_star = |test: &mut TestResult| stage.stars.iter().any(|star| star.name == test.name);
        let mut stars: Vec<TestResult> = tests.extract_if(.., is_star).collect();

        // A test that the short course borrows from a later stage needs another build, so only make
        // the learner wait for it once the stage's own tests pass.
        if tests.iter().all(|test| test.verdict == Verdict::Passed) {
            tests.extend(self.run_extra(built, &extra)?);
        }
        if tests.iter().any(|test| test.verdict != Verdict::Passed) {
            stars.clear();
        }

        Ok(StageResult {
            stage: stage.number(),
            title: stage.title.clone(),
            points: tests.iter().map(|test| test.points).sum(),
            max: tests.iter().map(|test| test.max).sum(),
            hints_used: 0,
            tests,
            stars,
        })
    }

    /// Returns how many of the stage's tasks can't fail just because they're still missing.
    ///
    /// On the guided route, that's all of them, since a missing task stops at its `todo!`. On the
    /// whole route, we go by the last task whose tests have all passed, now or earlier.
    fn count_written_tasks(&self, stage: &Stage, results: &[TestResult]) -> usize {
        if stage.route == Route::Guided {
            return stage.tasks.len();
        }

        let has_passed = |test: &Test| {
            let is_pass =
                |result: &TestResult| result.name == test.name && result.verdict == Verdict::Passed;
            results.iter().any(is_pass) || self.settings.passed_before.contains(&test.name)
        };
        let is_written = |index: &usize| {
            let mut own = stage
                .tests()
                .iter()
                .filter(|test| test.task_index == *index);
            own.clone().next().is_some() && own.all(has_passed)
        };
        let last = (0..stage.tasks.len()).rfind(is_written);
        last.map_or(0, |index| index + 1)
    }

    /// Runs the extra tests of a short course step, building any program that `built` doesn't have.
    fn run_extra(&self, built: &Built, jobs: &[Job<'_>]) -> Result<Vec<TestResult>, Error> {
        // `#[ignore]` keeps a step's own tests out of a plain `cargo test`.
        let settings = &Settings {
            includes_ignored: true,
            ..self.settings.clone()
        };
        let runner = StageRunner { settings, ..*self };

        let mut built = Cow::Borrowed(built);
        let mut results: Vec<TestResult> = Vec::new();
        for job in jobs {
            let has_timed_out = results.iter().any(|test| test.verdict == Verdict::Timeout);
            if has_timed_out && settings.stops_after_timeout {
                results.push(skip_test(job.test, job.max));
                continue;
            }
            let Some(Extra { target, note }) = &job.test.extra else {
                continue;
            };
            if built.program(target).is_none() {
                let targets = slice::from_ref(target);
                built = Cow::Owned(cargo::build_tests(self.package, targets, self.cancel)?);
            }
            for mut result in runner.run_jobs(target, &built, slice::from_ref(job))? {
                if !matches!(result.verdict, Verdict::Passed | Verdict::NotBuilt)
                    && let Some(note) = note
                {
                    result.message += &format!("\n{note}");
                }
                results.push(result);
            }
        }
        Ok(results)
    }

    /// Runs tests that all belong to `target`, or marks them as not built if it didn't compile.
    fn run_jobs(
        &self,
        target: &str,
        built: &Built,
        jobs: &[Job<'_>],
    ) -> Result<Vec<TestResult>, Error> {
        if let Some(program) = built.program(target) {
            return self.run_in_parallel(target, program, jobs);
        }

        let reason = built.error_for(target);
        let not_built =
            |job: &Job<'_>| blank_result(job.test, job.max, Verdict::NotBuilt, reason.clone());
        Ok(jobs.iter().map(not_built).collect())
    }

    /// Returns the results in the order of `jobs`. Once a regular test hasn't passed, we don't
    /// start any more star tests, or any tests at all with [`Settings::fail_fast`]. Unlike those,
    /// the tests that [`Settings::stops_after_timeout`] skips do get a result.
    fn run_in_parallel(
        &self,
        target: &str,
        program: &Path,
        jobs: &[Job<'_>],
    ) -> Result<Vec<TestResult>, Error> {
        let present = test_names(program, &self.package.dir, self.cancel)?;
        let run = |&Job { test, max, .. }: &Job<'_>| {
            let Some(module) = module_prefix(&present, target, test.function()) else {
                let reason = missing_test_message(&test.name);
                return Ok(blank_result(test, max, Verdict::NotBuilt, reason));
            };
            self.run_graded(program, module, test, max)
        };

        let next_index = AtomicUsize::new(0);
        let failed = AtomicBool::new(false);
        let timed_out = AtomicBool::new(false);
        let run_next = || {
            let index = next_index.fetch_add(1, Ordering::Relaxed);
            let job = jobs.get(index)?;
            let skip_after_failure = self.settings.fail_fast || job.is_star;
            if skip_after_failure && failed.load(Ordering::Relaxed) {
                return None;
            }
            if self.settings.stops_after_timeout && timed_out.load(Ordering::Relaxed) {
                return Some((index, Ok(skip_test(job.test, job.max))));
            }

            let result = run(job);
            if !job.is_star {
                let verdict = result.as_ref().ok().map(|test| test.verdict);
                failed.fetch_or(verdict != Some(Verdict::Passed), Ordering::Relaxed);
                timed_out.fetch_or(verdict == Some(Verdict::Timeout), Ordering::Relaxed);
            }
            Some((index, result))
        };

        let (sender, results) = mpsc::channel();
        let mut done = Vec::new();
        let mut announce = self.settings.on_first_failure;
        let workers = thread::available_parallelism().map_or(1, usize::from);
        thread::scope(|scope| {
            for sender in vec![sender; workers] {
                scope.spawn(move || {
                    while let Some(finished) = run_next() {
                        if sender.send(finished).is_err() {
                            break;
                        }
                    }
                });
            }

            for (index, result) in results {
                let job = &jobs[index];
                let others_pending = done.len() + 1 < jobs.len();
                if let Ok(result) = &result
                    && matches!(
                        (result.verdict, job.test.kind),
                        (Verdict::Timeout, _) | (Verdict::Failed, Kind::Judged)
                    )
                    && !job.is_star
                    && others_pending
                    && let Some(announce) = announce.take()
                {
                    announce(result);
                }
                done.push((index, result));
            }
        });

        done.sort_by_key(|(index, _)| *index);
        done.into_iter().map(|(_, result)| result).collect()
    }
}

/// Returns the module path that comes before `test` among a program's test `names`, such as
/// `s3_fencing::runs::`. A stage's file is either the program's root or one of its modules, and a
/// long stage has a submodule for each topic.
fn module_prefix<'n>(names: &'n BTreeSet<String>, stage: &str, test: &str) -> Option<&'n str> {
    let stage = format!("{stage}::");
    let outermost = names
        .iter()
        .filter_map(|name| name.strip_suffix(test))
        .filter(|path| path.starts_with(&stage) && path.ends_with("::"))
        .min_by_key(|path| path.len());
    outermost.or_else(|| names.contains(test).then_some(""))
}

fn missing_test_message(name: &str) -> String {
    format!("the stage's file has no test `{name}`: restore tests/graded, or correct lab.toml")
}
