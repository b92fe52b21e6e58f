//! Runs one test in its own process and folder, and collects how the process ended, what it printed, and the test's record.

use crate::report::readable::BUILT_IN;
use crate::run::channel;
use crate::run::launcher::Limits;
use crate::run::process::{self, End, PrivateFolder, ProcessOutput};
use crate::run::protocol::Record;
use crate::workbook::verdict::Verdict;
use lab::error::Error;
use lab::style;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::AtomicBool;

/// The environment variables that the test harness reads. The runner removes them, and sets only those that it needs.
const CHOICES: [&str; 15] = [
    "LAB_SEEDS",
    "LAB_SEED",
    "LAB_KEEP",
    "LAB_SEED_KEY",
    "LAB_TRACE",
    "LAB_FAILURE",
    "LAB_BUG",
    "LAB_SCHEDULE",
    "LAB_COUNT",
    "LAB_DETAILED",
    "LAB_PART",
    "LAB_TAKEOVER",
    "LAB_BREADCRUMB",
    "LAB_PLANTED",
    "LAB_TITLE",
];

/// One test of a program.
pub struct TestProcess<'a> {
    pub program: &'a Path,
    /// Its package.
    pub folder: &'a Path,
    pub lab: &'a str,
    /// The prefix of the test's name in the program: empty, or a module with its `::`.
    pub module: &'a str,
    pub test: &'a str,
}

pub struct Evidence {
    pub ran: ProcessOutput,
    pub record: Option<Record>,
    /// Its name in the program.
    name: String,
    limits: Limits,
}

/// A temporary folder for one run of a program, so that no run sees the files of another.
pub struct TestFolder {
    private: PrivateFolder,
}

impl TestFolder {
    pub fn new() -> Result<TestFolder, Error> {
        let private = PrivateFolder::new()?;
        let work = private.join("work");
        fs::create_dir(&work).map_err(Error::file("create", &work))?;
        Ok(TestFolder { private })
    }

    /// A path next to the program's working directory.
    pub fn join(&self, name: &str) -> PathBuf {
        self.private.join(name)
    }

    /// Makes this the working directory of `command`, and tells the simulator where the package is.
    pub fn give_to(&self, command: &mut Command, package: &Path) {
        let work = self.private.join("work");
        command.current_dir(&work).env("LAB_FOLDER", package);
        for name in ["TMPDIR", "TMP", "TEMP"] {
            command.env(name, &work);
        }
    }
}

impl TestProcess<'_> {
    pub fn run(
        &self,
        limits: &Limits,
        cancel: &AtomicBool,
        set_environment: impl FnOnce(&mut Command),
    ) -> Result<Evidence, Error> {
        let name = format!("{}{}", self.module, self.test);
        let place = TestFolder::new()?;
        let report = place.join("report");
        let nonce = process::random_hex();
        channel::prepare(&report, &nonce)?;
        let ran = process::run(self.program, limits, cancel, |command| {
            place.give_to(command, self.folder);
            command
                .args(["--exact", &name, "--nocapture", "--test-threads=1"])
                .env("LAB_REPORT", &report)
                .env("LAB_TEST", self.test)
                .env("LAB_NAME", self.lab);
            for name in CHOICES {
                command.env_remove(name);
            }
            set_environment(command);
        })?;
        let record = channel::read(&report, &nonce, self.test);
        Ok(Evidence {
            ran,
            record,
            name,
            limits: *limits,
        })
    }
}

impl Evidence {
    /// The verdict of a graded test, which cannot pass without its record.
    pub fn verdict(&self) -> (Verdict, String) {
        let most = self.limits.output_bytes;
        // The system's limit is one for each file, what is printed being one of them.
        if self.ran.end == End::OutputLimit && (self.ran.output.len() as u64) < most {
            let message = format!(
                "wrote a file of more than {} MiB, which a test may not: does something write without end?",
                most >> 20
            );
            return (Verdict::Resource, message);
        }
        let (verdict, message) = channel::judge(&self.ran, self.record.as_ref());
        (verdict, channel::short(&message))
    }

    /// The verdict of one of the learner's own tests. For a plain `#[test]`, the exit code decides.
    pub fn own_verdict(&self) -> (Verdict, String) {
        match (self.ran.end, &self.record) {
            (End::Exited(0), None) => (Verdict::Passed, String::new()),
            _ => self.verdict(),
        }
    }

    /// Where it failed: the file and the line, as the test's record or the panic says.
    pub fn place(&self) -> Option<&str> {
        let panicked = || {
            let mut lines = self.ran.output.lines();
            let (_, place) = lines.find_map(|line| line.split_once(" panicked at "))?;
            Some(place.trim_end_matches(':'))
        };
        let recorded = self.record.as_ref().map(|record| &record.location);
        match recorded {
            Some(location) => location.as_deref(),
            None => panicked(),
        }
    }

    /// What the code printed, and no more.
    pub fn printed(&self) -> String {
        let printed = learners_part(&self.ran.output, &self.name);
        let printed = match &self.record {
            Some(record) => without_verdict(&printed, &record.invariant),
            None => printed,
        };
        let is_to_do = |record: &Record| record.outcome == crate::run::protocol::Verdict::Todo;
        let printed = match self.record.as_ref().is_some_and(is_to_do) {
            true => without_schedule(&printed),
            false => printed,
        };
        // The backtrace of a failed allocation is long, and says less than the verdict.
        let end = printed
            .find("memory allocation of ")
            .filter(|_| self.record.is_none());
        style::visible(&printed[..end.unwrap_or(printed.len())])
    }
}

/// What the code printed, without the lines of Rust's test harness.
pub fn learners_part(output: &str, test: &str) -> String {
    let prefix = format!("test {test} ... ");
    let harness = |line: &str| {
        line.is_empty()
            || line == "running 1 test"
            || line == "failures:"
            || line.trim() == test
            || line == "ok"
            || line == "FAILED"
            || line.starts_with("test result: ")
            || line.starts_with("note: run with `RUST_BACKTRACE=1`")
            || line == "error: test failed"
    };
    output
        .lines()
        .map(|line| line.strip_prefix(&prefix).unwrap_or(line))
        .filter(|line| !harness(line))
        .map(|line| format!("{line}\n"))
        .collect()
}

/// Removes the panic message that only repeats the test's record.
fn without_verdict(output: &str, invariant: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    let start = format!("{}: ", invariant.trim_start_matches(BUILT_IN));
    let last = (1..lines.len())
        .rev()
        .find(|at| lines[*at].starts_with(&start) && lines[at - 1].contains("panicked at "));
    let kept = &lines[..last.map_or(lines.len(), |at| at - 1)];
    kept.iter().map(|line| format!("{line}\n")).collect()
}

/// Removes the schedule with which the explorer reached a `todo!`, because it shows no bug.
fn without_schedule(printed: &str) -> String {
    let start = "the kit: no panic: ";
    let Some(from) = printed.find(start) else {
        return printed.to_string();
    };
    let (before, schedule) = printed.split_at(from);
    // Its last line names the nodes.
    let after = schedule
        .split_once("\nin which ")
        .map_or("", |(_, rest)| rest);
    let after = after.split_once('\n').map_or("", |(_, rest)| rest);
    format!("{before}{after}")
}

#[cfg(test)]
mod tests {
    use super::without_schedule;

    #[test]
    fn of_a_test_that_is_to_do_only_the_learners_words_are_shown() {
        let schedule =
            "the kit: no panic: n1 panicked, after 1 steps:\n   1  ask\nin which 1 is client A\n";
        assert_eq!(
            without_schedule(&format!("mine\n{schedule}more\n")),
            "mine\nmore\n"
        );
        assert_eq!(without_schedule("mine\n"), "mine\n");
    }
}
