//! [`CargoTests`]: runs a crate's tests with cargo, and tells the simulator through the environment which run to record.

use crate::page::{Change, Ran, Task, Tests};
use lab_debugger::format::Replay;
use lab_debugger::{Run, Trace, TraceFile};
use std::error::Error;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::{env, io};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

pub struct CargoTests {
    pub package: PathBuf,
    /// The compiler names source files from here.
    workspace: PathBuf,
    features: Vec<String>,
    /// The other files are beside this one.
    trace: PathBuf,
    turn: Mutex<()>,
}

impl CargoTests {
    pub fn here(features: Vec<String>) -> Result<Self> {
        let package: PathBuf = env::var_os("CARGO_MANIFEST_DIR")
            .ok_or("start this program with `cargo replay`")?
            .into();
        let folder = env::current_exe()?.with_file_name("replayed");
        fs::create_dir_all(&folder)?;
        Ok(CargoTests {
            workspace: workspace_of(&package)?,
            package,
            features,
            trace: folder.join("last.json"),
            turn: Mutex::default(),
        })
    }

    /// The path of a file that does not exist now.
    fn fresh(&self, name: &str) -> io::Result<PathBuf> {
        let path = self.trace.with_file_name(name);
        if path.exists() {
            fs::remove_file(&path)?;
        }
        Ok(path)
    }

    fn cargo_test(&self) -> Command {
        let mut command = cargo(&self.package);
        command
            .args(["test", "--quiet", "--tests"])
            .args(self.features.iter().flat_map(|it| ["--features", it]))
            .arg("--");
        command
    }

    /// The full names of the tests. The error has the compiler's messages.
    fn names(&self) -> Result<Vec<String>> {
        let listed = self.cargo_test().arg("--list").output()?;
        if !listed.status.success() {
            return Err(String::from_utf8_lossy(&listed.stderr).into());
        }
        Ok(String::from_utf8_lossy(&listed.stdout)
            .lines()
            .filter_map(|it| it.strip_suffix(": test"))
            .map(String::from)
            .collect())
    }

    /// Runs one test, and returns whether it has passed, and its output. The simulator reads that output back, so it goes to a file.
    fn test(
        &self,
        name: &str,
        settings: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Result<(bool, String)> {
        let path = self.fresh("output.txt")?;
        let (output, mut command) = (File::create_new(&path)?, self.cargo_test());
        command
            .args(["--exact", name, "--nocapture"])
            .env("LAB_TEST", name)
            .env("LAB_OUTPUT_IS_FILE", "1");
        let status = settings(&mut command)
            .stdout(output.try_clone()?)
            .stderr(output)
            .status()?;
        Ok((
            status.success(),
            String::from_utf8_lossy(&fs::read(path)?).into(),
        ))
    }

    /// Runs the tests until one fails, and keeps its run for [`Task::Newest`].
    pub fn find_failure(&self, filter: &str) -> Result<bool> {
        let (names, failure) = (self.names()?, self.fresh("failure.json")?);
        let is_exact = names.iter().any(|it| it == filter);
        let chosen = Vec::from_iter(names.iter().filter(|it| {
            if is_exact {
                *it == filter
            } else {
                it.contains(filter)
            }
        }));
        if chosen.is_empty() {
            return Err(format!(
                "no test's name contains {filter:?}. The tests are: {}",
                names.join(", ")
            )
            .into());
        }
        for name in chosen {
            // A report names a test without its module.
            let is_named = is_exact || name.ends_with(&format!("::{filter}"));
            let ignored_too = is_named.then_some("--include-ignored");
            match self.test(name, |it| it.args(ignored_too).env("LAB_FAILURE", &failure))? {
                (true, _) => {}
                _ if failure.exists() => return Ok(true),
                (_, said) => {
                    return Err(format!(
                        "{name} fails, but not in a run that can be replayed:\n{said}"
                    )
                    .into());
                }
            }
        }
        Ok(false)
    }

    /// The run of `failed` with these faults and all details.
    fn record(&self, failed: &Trace, kept: &[String], takeover: &[usize]) -> Result<TraceFile> {
        let path = self.fresh("recorded.json")?;
        let mut settings = vec![
            ("LAB_DETAILED", "1".to_string()),
            ("LAB_PART", failed.part.to_string()),
        ];
        if let Some(seed) = failed.seed {
            let keep = if kept.is_empty() {
                "none".into()
            } else {
                kept.join(",")
            };
            settings.extend([("LAB_SEED", seed.to_string()), ("LAB_KEEP", keep)]);
        }
        if !takeover.is_empty() {
            settings.push((
                "LAB_TAKEOVER",
                Vec::from_iter(takeover.iter().map(usize::to_string)).join(","),
            ));
        }
        let (_, said) = self.test(&failed.test, |it| {
            it.arg("--include-ignored")
                .envs(settings)
                .env("LAB_TRACE", &path)
        })?;
        if !path.exists() {
            return Err(said.into());
        }
        let mut file = TraceFile::from_json(&fs::read_to_string(path)?)?;
        file.trace.replay = Some(Replay {
            can_take_over: true,
            ..Replay::default()
        });
        Ok(file)
    }

    /// Shows the changed run, and returns whether it fails. `is_shown` compares it with the `earlier` run.
    fn replay(
        &self,
        earlier: &TraceFile,
        Change {
            without,
            from,
            choices,
            ..
        }: Change,
        is_shown: bool,
    ) -> Result<bool> {
        let failed = &earlier.trace;
        let kept = without.map_or(Ok(failed.kept.clone()), |it| failed.kept_without(it))?;
        let mut file = self.record(failed, &kept, &[])?;
        if let Some(step) = from {
            let events = Run::new(file)
                .events_until(step)
                .ok_or("this run has no such step")?;
            file = self.record(failed, &kept, &[&[events], &choices[..]].concat())?;
        }
        let replay = file.trace.replay.get_or_insert_default();
        (replay.without, replay.from, replay.choices) = (without, from, choices);
        let (beside, new) = (self.fresh("beside.json")?, self.fresh("new.json")?);
        if is_shown && file.trace != *failed {
            fs::write(beside, earlier.to_json())?;
        }
        sim::files::replace(&self.trace, &new, &file.to_json())?;
        Ok(file.trace.violation.is_some())
    }

    fn fails(&self, task: Task<'_>) -> Result<bool> {
        match task {
            Task::Again(failed, change) => self.replay(failed, change, true),
            Task::All(_) => self.find_failure(""),
            Task::Newest => {
                let failed = TraceFile::from_json(&fs::read_to_string(
                    self.trace.with_file_name("failure.json"),
                )?)?;
                self.replay(&failed, Change::default(), false)
            }
        }
    }
}

fn cargo(package: &Path) -> Command {
    let mut command = Command::new(env::var_os("CARGO").unwrap_or("cargo".into()));
    command.current_dir(package).stdin(Stdio::null());
    command
}

fn workspace_of(package: &Path) -> Result<PathBuf> {
    let located = cargo(package)
        .args(["locate-project", "--workspace", "--message-format=plain"])
        .output()?;
    let manifest = String::from_utf8(located.stdout)?;
    let folder = Path::new(manifest.trim_end()).parent();
    Ok(folder
        .ok_or_else(|| String::from_utf8_lossy(&located.stderr))?
        .into())
}

impl Tests for CargoTests {
    fn root(&self) -> &Path {
        &self.workspace
    }

    fn trace(&self) -> &Path {
        &self.trace
    }

    fn run(&self, task: Task<'_>) -> std::result::Result<Ran, String> {
        let _turn = self.turn.lock();
        let fails = self.fails(task).map_err(|why| why.to_string())?;
        Ok(Ran {
            code: Some(fails.into()),
            said: String::new(),
        })
    }
}
