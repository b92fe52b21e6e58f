//! What a run of jobs prints.

use lab_base::error::{ENVIRONMENT, GOOD, NOT_GREEN};
use lab_base::style::put;
use lab_jobs::run::Verdict;
use std::fs;
use std::path::PathBuf;

/// Words that mark the reason of a failure in a log.
const REASONS: [&str; 6] = [
    "FAILED",
    "NOT RUN",
    "not ok",
    "panicked at",
    "error:",
    "error[",
];

/// The summary repeats this many such lines, and this many of a log's last lines.
const EXCERPT_LINES: usize = 25;

/// A job that has ended.
pub struct Ended<'a> {
    pub name: &'a str,
    pub verdict: Verdict,
    pub seconds: u64,
    /// Its log, if a step was started.
    pub log: Option<PathBuf>,
}

impl Ended<'_> {
    pub fn line(&self) -> String {
        let (word, note) = match &self.verdict {
            Verdict::Passed => ("ok", String::new()),
            Verdict::Cached(commit) => ("cached", passed_at(commit)),
            Verdict::Failed(why) => ("FAILED", why.clone()),
            Verdict::NotRun(why) => ("NOT RUN", why.clone()),
        };
        let line = format!("{word:<8} {:<28} {:>4} s  {note}", self.name, self.seconds);
        format!("{}\n", line.trim_end())
    }

    pub fn output(&self) -> String {
        match self.log.as_ref().map(fs::read) {
            Some(Ok(bytes)) => String::from_utf8_lossy(&bytes).into(),
            Some(Err(error)) => format!("cannot read the log: {error}\n"),
            None => String::new(),
        }
    }

    fn has_passed(&self) -> bool {
        matches!(self.verdict, Verdict::Passed | Verdict::Cached(_))
    }

    fn excerpt(&self) -> String {
        let output = self.output();
        let lines: Vec<&str> = output.split_inclusive('\n').collect();
        let (earlier, last) = lines.split_at(lines.len().saturating_sub(EXCERPT_LINES));
        let reasons = earlier
            .iter()
            .filter(|line| REASONS.iter().any(|word| line.contains(word)));
        reasons.take(EXCERPT_LINES).chain(last).copied().collect()
    }
}

pub fn passed_at(commit: &str) -> String {
    format!("has passed at {commit:.8}")
}

/// Prints why jobs did not pass, and then a line for each job. Returns the exit code.
pub fn summarize(jobs: &[Ended<'_>], seconds: u64) -> u8 {
    for job in jobs.iter().filter(|job| !job.has_passed()) {
        if let Some(log) = &job.log {
            put(&format!("\n=== from {}\n{}", log.display(), job.excerpt()));
        }
    }
    put(&format!("\n=== summary after {seconds} s\n"));
    for job in jobs {
        put(&job.line());
    }
    let passed = jobs.iter().filter(|job| job.has_passed()).count();
    let failed = jobs
        .iter()
        .filter(|job| matches!(job.verdict, Verdict::Failed(_)))
        .count();
    let not_run = jobs.len() - passed - failed;
    put(&format!(
        "jobs: {passed} passed, {failed} failed, {not_run} not run\n"
    ));
    match (failed, not_run) {
        (0, 0) => GOOD,
        (0, _) => ENVIRONMENT,
        _ => NOT_GREEN,
    }
}
