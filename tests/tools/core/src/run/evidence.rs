//! Runs one test in its own process and folder, and collects how the process ended, what it printed, and the test's record.

use crate::run::channel;
use crate::run::launcher::Limits;
use crate::run::output::Output;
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
const HARNESS_VARS: [&str; 16] = [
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
    "LAB_WHOLE",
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
    /// The test's function in the program, with its modules.
    pub path: &'a str,
    /// The test's name in its record and its traces.
    pub test: &'a str,
}

pub struct Evidence {
    pub ran: ProcessOutput,
    pub record: Option<Record>,
    /// Its name in the program.
    name: String,
    lab: String,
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
        let name = self.path.to_string();
        let test_dir = TestFolder::new()?;
        let report = test_dir.join("report");
        let nonce = process::random_hex();
        channel::prepare(&report, &nonce)?;

        let ran = process::run(self.program, limits, cancel, |command| {
            test_dir.give_to(command, self.folder);
            command
                .args(["--exact", &name, "--nocapture", "--test-threads=1"])
                .env("LAB_REPORT", &report)
                .env("LAB_TEST", self.test)
                .env("LAB_NAME", self.lab);
            for name in HARNESS_VARS {
                command.env_remove(name);
            }
            // The runner decides whether a backtrace is worth its time.
            command
                .env("RUST_BACKTRACE", "0")
                .env_remove("RUST_LIB_BACKTRACE");
            set_environment(command);
        })?;

        let record = channel::read(&report, &nonce, self.test);
        Ok(Evidence {
            ran,
            record,
            name,
            lab: self.lab.to_string(),
            limits: *limits,
        })
    }
}

impl Evidence {
    /// The verdict of a graded test, which cannot pass without its record.
    pub fn verdict(&self) -> (Verdict, String) {
        let max_bytes = self.limits.output_bytes;
        // The system's limit is one for each file, what is printed being one of them.
        if self.ran.end == End::OutputLimit && (self.ran.output.len() as u64) < max_bytes {
            let message = format!(
                "wrote a file of more than {} MiB, the limit for a test: is something writing in \
                 an infinite loop?",
                max_bytes >> 20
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
        if let Some(record) = &self.record {
            return record.location.as_deref();
        }
        let (_, location) = self
            .ran
            .output
            .lines()
            .find_map(|line| line.split_once(" panicked at "))?;
        Some(location.trim_end_matches(':'))
    }

    /// What the process has written, fit for a terminal.
    pub fn output(&self) -> Output {
        Output::parse(&style::visible(&self.ran.output), &self.name, &self.lab)
    }

    /// What the code printed, and no more.
    pub fn printed(&self) -> String {
        self.output().printed
    }
}
