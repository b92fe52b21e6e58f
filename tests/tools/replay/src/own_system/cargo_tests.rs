//! Runs a crate's tests for the replay page, using plain `cargo test`. Environment variables
//! (`LAB_…`) tell the simulator which run to repeat and where to write its trace.
//!
//! The traces go in `replayed`, a directory of our own in the crate's target directory:
//!
//! - `failure.json` is the last failure that the tests found.
//! - `last.json` is the detailed rerun that the page shows.
//! - `beside.json`, if it exists, is the earlier run that the page compares it with.

use crate::page::{Change, Task, TaskResult, Tests};
use lab_base::sources;
use lab_debugger::format::Replay;
use lab_debugger::{Run, Trace, TraceFile};
use serde::Deserialize;
use std::error::Error;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::{env, io};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

struct TestRun {
    passed: bool,
    /// Standard output and standard error, interleaved.
    output: String,
}

/// The tests of a learner's own crate.
pub struct CargoTests {
    /// The directory of the crate under test.
    pub package: PathBuf,
    /// The workspace's root, which the source paths in a trace are relative to.
    workspace: PathBuf,
    features: Vec<String>,
    /// The path of `last.json`.
    trace: PathBuf,
    /// Allows one task at a time, since they all use the same files.
    run_lock: Mutex<()>,
}

impl CargoTests {
    /// Prepares to test the crate that cargo is running this program from.
    pub fn new(features: Vec<String>) -> Result<Self> {
        let package: PathBuf = env::var_os("CARGO_MANIFEST_DIR")
            .ok_or("start this program with `cargo replay`")?
            .into();
        let metadata = read_metadata(&package)?;
        let dir = metadata.target_directory.join("replayed");
        fs::create_dir_all(&dir)?;
        Ok(CargoTests {
            workspace: metadata.workspace_root,
            package,
            features,
            trace: dir.join("last.json"),
            run_lock: Mutex::default(),
        })
    }

    /// Returns the path for `name` in the trace directory, after deleting any old file there.
    fn fresh_path(&self, name: &str) -> io::Result<PathBuf> {
        let path = self.trace.with_file_name(name);
        if path.exists() {
            fs::remove_file(&path)?;
        }
        Ok(path)
    }

    /// Returns a `cargo test` command. Any further arguments go to the test binaries.
    fn cargo_test(&self) -> Command {
        let mut command = cargo(&self.package);
        command
            .args(["test", "--quiet", "--tests"])
            .args(
                self.features
                    .iter()
                    .flat_map(|feature| ["--features", feature]),
            )
            .arg("--");
        command
    }

    /// Returns the tests' full names. If they don't compile, the error has the compiler's output.
    fn list_tests(&self) -> Result<Vec<String>> {
        let output = self.cargo_test().arg("--list").output()?;
        if !output.status.success() {
            return Err(String::from_utf8_lossy(&output.stderr).into());
        }
        Ok(String::from_utf8_lossy(&output.stdout)
            .lines()
            .filter_map(|line| line.strip_suffix(": test"))
            .map(String::from)
            .collect())
    }

    /// Runs the test with exactly this name. `configure` can add arguments and variables.
    fn run_test(
        &self,
        name: &str,
        configure: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Result<TestRun> {
        // The simulator reads the test's output back, so it has to go to a file.
        let path = self.fresh_path("output.txt")?;
        let file = File::create_new(&path)?;

        let mut command = self.cargo_test();
        command
            .args(["--exact", name, "--nocapture"])
            .env("LAB_TEST", name)
            .env("LAB_OUTPUT_IS_FILE", "1");
        let status = configure(&mut command)
            .stdout(file.try_clone()?)
            .stderr(file)
            .status()?;

        let output = String::from_utf8_lossy(&fs::read(path)?).into();
        Ok(TestRun {
            passed: status.success(),
            output,
        })
    }

    /// Runs the tests that match `filter` until one fails, and saves its trace for
    /// [`Task::Newest`]. Returns false if they all pass.
    pub fn find_failure(&self, filter: &str) -> Result<bool> {
        let names = self.list_tests()?;
        let failure = self.fresh_path("failure.json")?;

        let is_exact = names.iter().any(|name| name == filter);
        let matching: Vec<&String> = names
            .iter()
            .filter(|name| *name == filter || (!is_exact && name.contains(filter)))
            .collect();
        if matching.is_empty() {
            let all = names.join(", ");
            return Err(format!("no test's name contains {filter:?}. The tests are: {all}").into());
        }

        for name in matching {
            // Failure reports print a test's name without its module, so accept that form too.
            let is_named = is_exact || name.ends_with(&format!("::{filter}"));
            let include_ignored = is_named.then_some("--include-ignored");
            let TestRun { passed, output } = self.run_test(name, |command| {
                command.args(include_ignored).env("LAB_FAILURE", &failure)
            })?;
            if passed {
                continue;
            }
            if failure.exists() {
                return Ok(true);
            }
            return Err(
                format!("{name} fails, but not in a run that can be replayed:\n{output}").into(),
            );
        }
        Ok(false)
    }

    /// Reruns `failed` with only the faults in `kept`, and returns a detailed trace. `takeover` is
    /// either empty, or the number of events to replay followed by the reader's choices.
    fn record(&self, failed: &Trace, kept: &[String], takeover: &[usize]) -> Result<TraceFile> {
        let path = self.fresh_path("recorded.json")?;
        let sources = sources::read(&self.workspace, &self.package.join("src"));
        let mut vars = vec![
            ("LAB_DETAILED", "1".to_string()),
            ("LAB_PART", failed.part.to_string()),
        ];
        if let Some(seed) = failed.seed {
            let keep = if kept.is_empty() {
                "none".into()
            } else {
                kept.join(",")
            };
            vars.extend([("LAB_SEED", seed.to_string()), ("LAB_KEEP", keep)]);
        }
        if !takeover.is_empty() {
            let numbers: Vec<String> = takeover.iter().map(usize::to_string).collect();
            vars.push(("LAB_TAKEOVER", numbers.join(",")));
        }

        let TestRun { output, .. } = self.run_test(&failed.test, |command| {
            command
                .arg("--include-ignored")
                .envs(vars)
                .env("LAB_TRACE", &path)
        })?;
        if !path.exists() {
            return Err(output.into());
        }

        let mut file = TraceFile::from_json(&fs::read_to_string(path)?)?;
        file.sources = sources;
        file.trace.replay = Some(Replay {
            can_take_over: true,
            ..Replay::default()
        });
        Ok(file)
    }

    /// Reruns `failed` with `change`, and returns a detailed trace that records the change.
    fn rerun(&self, failed: &Trace, change: Change) -> Result<TraceFile> {
        let kept = match change.without {
            Some(fault) => failed.kept_without(fault)?,
            None => failed.kept.clone(),
        };

        let mut file = self.record(failed, &kept, &[])?;
        if let Some(step) = change.from {
            // The simulator counts events instead of steps, so we need the first run to convert.
            let events = Run::new(file)
                .events_until(step)
                .ok_or("this run has no such step")?;
            let takeover = [&[events], &change.choices[..]].concat();
            file = self.record(failed, &kept, &takeover)?;
        }

        let replay = file.trace.replay.get_or_insert_default();
        replay.without = change.without;
        replay.from = change.from;
        replay.choices = change.choices;
        Ok(file)
    }

    /// Makes `file` the run that the page shows, and compares it with `earlier` if they differ.
    fn show(&self, file: &TraceFile, earlier: Option<&TraceFile>) -> Result<()> {
        let earlier_path = self.fresh_path("beside.json")?;
        let temp_path = self.fresh_path("new.json")?;
        if let Some(earlier) = earlier
            && file.trace != earlier.trace
        {
            fs::write(earlier_path, earlier.to_json())?;
        }
        sim::internal::replace_file(&self.trace, &temp_path, &file.to_json())?;
        Ok(())
    }

    /// Carries out `task`, and returns true if a test failed.
    fn run_task(&self, task: Task<'_>) -> Result<bool> {
        match task {
            Task::Again(failed, change) => {
                let file = self.rerun(&failed.trace, change)?;
                self.show(&file, Some(failed))?;
                Ok(file.trace.violation.is_some())
            }
            Task::All(_) => self.find_failure(""),
            Task::Newest => {
                let json = fs::read_to_string(self.trace.with_file_name("failure.json"))?;
                let failed = TraceFile::from_json(&json)?;
                let file = self.rerun(&failed.trace, Change::default())?;
                self.show(&file, None)?;
                Ok(file.trace.violation.is_some())
            }
        }
    }
}

fn cargo(package: &Path) -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or("cargo".into()));
    command.current_dir(package).stdin(Stdio::null());
    command
}

/// The part of `cargo metadata` that we need.
#[derive(Deserialize)]
struct Metadata {
    workspace_root: PathBuf,
    target_directory: PathBuf,
}

fn read_metadata(package: &Path) -> Result<Metadata> {
    let output = cargo(package)
        .args(["metadata", "--no-deps", "--format-version=1"])
        .output()?;
    if !output.status.success() {
        return Err(String::from_utf8_lossy(&output.stderr).into());
    }
    Ok(serde_json::from_slice(&output.stdout)?)
}

impl Tests for CargoTests {
    fn root(&self) -> &Path {
        &self.workspace
    }

    fn trace(&self) -> &Path {
        &self.trace
    }

    fn run(&self, task: Task<'_>) -> std::result::Result<TaskResult, String> {
        let _guard = self.run_lock.lock();
        let failed = self.run_task(task).map_err(|err| err.to_string())?;
        Ok(TaskResult {
            code: Some(failed.into()),
            output: String::new(),
        })
    }
}
