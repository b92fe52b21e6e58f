//! Runs a single test in its own process and temporary directory, and collects the [`Evidence`]
//! that its verdict is based on.

use crate::exec::capture::{self, ProcessOutput};
use crate::exec::process::End;
use crate::exec::temporary::{self, PrivateDir};
use crate::limits::Limits;
use crate::protocol::Record;
use crate::run::{channel, harness};
use crate::workbook::verdict::{Output, Verdict};
use lab_base::error::Error;
use lab_base::style;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::AtomicBool;

/// The environment variables that select what a test runs and records. We clear them, so that a
/// test doesn't inherit them from the user's shell.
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
    "LAB_PART",
    "LAB_TAKEOVER",
    "LAB_BREADCRUMB",
    "LAB_PLANTED",
    "LAB_TITLE",
    "LAB_REFEREE",
];

/// Identifies one test in a test program.
pub struct TestProcess<'a> {
    pub program: &'a Path,
    /// The directory of the test's package.
    pub package_dir: &'a Path,
    pub lab: &'a str,
    /// The path of the test function, including its modules.
    pub path: &'a str,
    /// The test's name in its record and its traces.
    pub test: &'a str,
}

/// Everything that we know about a finished test.
pub struct Evidence {
    pub process: ProcessOutput,
    /// What the test reported through the [`channel`], if anything.
    pub record: Option<Record>,
    /// The path of the test function, including its modules.
    name: String,
    lab: String,
    limits: Limits,
}

/// A temporary directory for one run of a program, so that runs can't see each other's files.
pub struct TestDir {
    private: PrivateDir,
}

impl TestDir {
    pub fn new() -> Result<TestDir, Error> {
        let private = PrivateDir::new()?;
        let work = private.join("work");
        fs::create_dir(&work).map_err(Error::file("create", &work))?;
        Ok(TestDir { private })
    }

    /// Returns a path next to the program's working directory.
    pub fn join(&self, name: &str) -> PathBuf {
        self.private.join(name)
    }

    /// Sets the working and temporary directories of `command`, and tells the simulator where the
    /// package is.
    pub fn configure(&self, command: &mut Command, package: &Path) {
        let work = self.private.join("work");
        command.current_dir(&work).env("LAB_FOLDER", package);
        for name in ["TMPDIR", "TMP", "TEMP"] {
            command.env(name, &work);
        }
    }
}

impl TestProcess<'_> {
    /// Runs the test. `set_environment` is called last, so it can override our defaults.
    pub fn run(
        &self,
        limits: &Limits,
        cancel: &AtomicBool,
        set_environment: impl FnOnce(&mut Command),
    ) -> Result<Evidence, Error> {
        let name = self.path.to_string();
        let test_dir = TestDir::new()?;
        let report = test_dir.join("report");
        let nonce = temporary::random_hex();
        channel::prepare(&report, &nonce)?;

        let process = capture::run(self.program, limits, cancel, |command| {
            test_dir.configure(command, self.package_dir);
            command
                .args(["--exact", &name, "--nocapture", "--test-threads=1"])
                .env("LAB_REPORT", &report)
                .env("LAB_TEST", self.test)
                .env("LAB_NAME", self.lab)
                .env("LAB_FILE_BYTES", limits.output_bytes.to_string());
            for name in HARNESS_VARS {
                command.env_remove(name);
            }
            // Backtraces take time, so they're off unless `set_environment` asks for them.
            command
                .env("RUST_BACKTRACE", "0")
                .env_remove("RUST_LIB_BACKTRACE");
            set_environment(command);
        })?;

        let record = channel::read(&report, &nonce, self.test);
        Ok(Evidence {
            process,
            record,
            name,
            lab: self.lab.to_string(),
            limits: *limits,
        })
    }
}

impl Evidence {
    /// Returns the verdict and message for a graded test, which can't pass without a record.
    pub fn verdict(&self) -> (Verdict, String) {
        let max_bytes = self.limits.output_bytes;
        // The size limit applies to every file. If the output is below it, another file hit it.
        if self.process.end == End::OutputLimit && (self.process.output.len() as u64) < max_bytes {
            let message = format!(
                "wrote a file of more than {} MiB, the limit for a test: is something writing in \
                 an infinite loop?",
                max_bytes >> 20
            );
            return (Verdict::Resource, message);
        }

        let (verdict, message) = channel::judge(&self.process, self.record.as_ref());
        (verdict, channel::sanitize_message(&message))
    }

    /// Returns the verdict and message for one of the learner's own tests. A plain `#[test]`
    /// doesn't write a record, so its exit code decides.
    pub fn own_verdict(&self) -> (Verdict, String) {
        match (self.process.end, &self.record) {
            (End::Exited(0), None) => (Verdict::Passed, String::new()),
            _ => self.verdict(),
        }
    }

    /// Returns the file and line of the failure, from the record or, if there's no record, from the
    /// panic message.
    pub fn location(&self) -> Option<&str> {
        if let Some(record) = &self.record {
            return record.location.as_deref();
        }
        harness::fatal_panic(&self.process.output).map(|panic| panic.location)
    }

    /// Returns the process's output, made safe for a terminal and sorted by who wrote it.
    pub fn output(&self) -> Output {
        Output::parse(&style::visible(&self.process.output), &self.name, &self.lab)
    }

    /// Returns only what the learner's code printed.
    pub fn printed(&self) -> String {
        self.output().printed
    }
}
