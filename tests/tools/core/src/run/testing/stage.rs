//! The tests of one stage, as many at a time as there are processors.

use super::{StageRunner, blank, names};
use crate::build::cargo::Built;
use crate::workbook::manifest::{Kind, Stage, Test};
use crate::workbook::points::Points;
use crate::workbook::verdict::{StageResult, TestResult, Verdict};
use lab::error::Error;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

/// A test with its points; `None` for a step that earns a star.
type Row<'t> = (&'t Test, Option<Points>);

impl StageRunner<'_> {
    pub(super) fn run_stage(&self, stage: &Stage, built: &Built) -> Result<StageResult, Error> {
        let points = stage.test_points().into_iter().map(Some);
        let rows = stage.all_tests().zip(points.chain(std::iter::repeat(None)));
        let rows: Vec<Row<'_>> = rows
            .filter(|(test, _)| self.settings.filter.takes(test))
            .collect();
        let mut tests = match built.program(&stage.target()) {
            Some(program) => self.run_all(stage, program, &rows)?,
            None => {
                let reason = built.error_of(&stage.target());
                let not_built = |(test, max): &Row<'_>| {
                    blank(
                        test,
                        max.unwrap_or_default(),
                        Verdict::NotBuilt,
                        reason.clone(),
                    )
                };
                rows.iter().map(not_built).collect()
            }
        };
        let is_star = |test: &mut TestResult| stage.stars.iter().any(|it| it.name == test.name);
        let mut stars: Vec<TestResult> = tests.extract_if(.., is_star).collect();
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

    /// The results are in the manifest's order.
    fn run_all(
        &self,
        stage: &Stage,
        program: &Path,
        rows: &[Row<'_>],
    ) -> Result<Vec<TestResult>, Error> {
        let present = names(program, &self.package.folder, self.cancel)?;
        let run = |test: &Test, max: Points| match module_of(
            &present,
            &stage.target(),
            test.function(),
        ) {
            Some(module) => self.run_graded(program, module, (test, max)),
            None => Ok(blank(test, max, Verdict::NotBuilt, absent(&test.name))),
        };
        let (next, failed) = (AtomicUsize::new(0), AtomicBool::new(false));
        let take = || {
            let index = next.fetch_add(1, Ordering::Relaxed);
            let (test, max) = rows.get(index)?;
            let is_needless = self.settings.until_one_fails || max.is_none();
            if is_needless && failed.load(Ordering::Relaxed) {
                return None;
            }
            let result = run(test, max.unwrap_or_default());
            let has_passed = matches!(&result, Ok(test) if test.verdict == Verdict::Passed);
            failed.fetch_or(max.is_some() && !has_passed, Ordering::Relaxed);
            Some((index, result))
        };
        let (finished, results) = mpsc::channel();
        let (mut done, mut announce) = (Vec::new(), self.settings.first_failure);
        let workers = thread::available_parallelism().map_or(1, usize::from);
        thread::scope(|scope| {
            for finished in vec![finished; workers] {
                scope.spawn(move || std::iter::from_fn(take).all(|it| finished.send(it).is_ok()));
            }
            for (index, result) in results {
                let (test, max) = rows[index];
                if let Ok(result) = &result
                    && result.verdict == Verdict::Failed
                    && (test.kind == Kind::Judged && max.is_some() && done.len() + 1 < rows.len())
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

/// The path in front of a test's name in its program. The stage's file is a module of the program or its root, and a long stage
/// has a module for each subject.
fn module_of<'n>(names: &'n BTreeSet<String>, stage: &str, test: &str) -> Option<&'n str> {
    let stage = format!("{stage}::");
    let paths = names.iter().filter_map(|name| name.strip_suffix(test));
    let in_stage = paths.filter(|path| path.starts_with(&stage) && path.ends_with("::"));
    let outermost = in_stage.min_by_key(|path| path.len());
    outermost.or_else(|| names.contains(test).then_some(""))
}

fn absent(name: &str) -> String {
    format!("the stage's file has no test `{name}`: restore tests/graded, or correct lab.toml")
}
