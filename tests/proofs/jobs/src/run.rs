//! Runs one job, and writes its log.

use crate::git;
use crate::machine::Machine;
use crate::passes::Passes;
use crate::table::{Job, Kind, Table};
use lab_base::error::Error;
use std::fs::{self, File, TryLockError};
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::{Child, ExitStatus};
use std::thread;
use std::time::{Duration, Instant};

/// The exit code of a step that cannot run here, after it has printed why. Automake's tests use the same code.
const CANNOT_RUN: i32 = 77;

const TREE_CHANGED: &str = "the files or the commit changed during the run: run it again";

/// How a job ended.
#[derive(PartialEq, Eq)]
pub enum Verdict {
    /// Every step succeeded.
    Passed,
    /// An earlier pass counts. The text is its commit.
    Cached(String),
    /// A step failed. The text says which one.
    Failed(String),
    /// The job cannot run here. The text says why.
    NotRun(String),
}

/// Runs the jobs of one table.
pub struct Runner<'a> {
    table: &'a Table,
    machine: &'a Machine,
    passes: &'a Passes,
    /// Has the logs.
    folder: PathBuf,
    /// How long one step may take.
    timeout: Option<Duration>,
    /// A second runner would not know which locks this one's jobs hold.
    _lock: File,
}

impl<'a> Runner<'a> {
    /// Fails while another runner works in the same target folder.
    pub fn new(
        table: &'a Table,
        machine: &'a Machine,
        passes: &'a Passes,
        timeout: Option<Duration>,
    ) -> Result<Self, Error> {
        let folder = machine.target.join("jobs");
        fs::create_dir_all(&folder).map_err(Error::file("create", &folder))?;
        let path = folder.join("lock");
        let lock = File::create(&path).map_err(Error::file("create", &path))?;
        // A file system without locks gives another error. Cargo then works without a lock, too.
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            return Err(Error::Environment(
                "another `cargo jobs` is running here: wait until it has ended".into(),
            ));
        }
        Ok(Runner {
            table,
            machine,
            passes,
            folder,
            timeout,
            _lock: lock,
        })
    }

    /// The file with the output of the job's last run.
    pub fn log(&self, job: &Job) -> PathBuf {
        self.folder.join(format!("{}.log", job.name))
    }

    /// Runs the job; if `fresh` is set, even one that has passed before. Calls `on_start` before the first step.
    pub fn run(&self, job: &Job, fresh: bool, on_start: impl FnOnce()) -> Result<Verdict, Error> {
        // An occasional job runs each time, and it may write files.
        let is_recorded = job.kind != Kind::Occasional;
        if is_recorded && self.passes.has_tree_changed()? {
            return Ok(Verdict::NotRun(TREE_CHANGED.into()));
        }
        if !fresh && let Some(commit) = self.passes.find(job) {
            return Ok(Verdict::Cached(commit));
        }
        if let Some(why) = self.obstacle(job)? {
            return Ok(Verdict::NotRun(why));
        }
        // An earlier pass must not hide a failure of this run.
        self.passes.forget(job)?;
        on_start();
        let start = Instant::now();
        let verdict = self
            .steps(job)
            .map_err(Error::file("write", &self.log(job)))?;
        if verdict == Verdict::Passed {
            self.delete_scratch(job)?;
        }
        if verdict == Verdict::Passed && is_recorded {
            if self.passes.has_tree_changed()? {
                return Ok(Verdict::NotRun(TREE_CHANGED.into()));
            }
            self.passes.record(job, start.elapsed().as_secs())?;
        }
        Ok(verdict)
    }

    fn delete_scratch(&self, job: &Job) -> Result<(), Error> {
        for name in &job.scratch {
            let folder = self.machine.target.join(name);
            if folder.exists() {
                fs::remove_dir_all(&folder).map_err(Error::file("remove", &folder))?;
            }
        }
        Ok(())
    }

    /// Why the job cannot start, if there is a reason.
    fn obstacle(&self, job: &Job) -> Result<Option<String>, Error> {
        if job.clones
            && let Some(path) = git::uncommitted(&self.machine.root)?
        {
            return Ok(Some(format!(
                "it tests the last commit: commit {path} first"
            )));
        }
        Ok(self.machine.complaint(self.table, job))
    }

    /// Runs the steps until one does not succeed.
    fn steps(&self, job: &Job) -> io::Result<Verdict> {
        let mut log = File::create(self.log(job))?;
        for step in &job.run {
            writeln!(log, "$ {step}")?;
            let start = Instant::now();
            let child = match self.start_step(job, step, &log) {
                Ok(child) => child,
                Err(error) => {
                    return Ok(Verdict::Failed(format!("cannot start `{step}`: {error}")));
                }
            };
            let Some(status) = self.wait(child)? else {
                return Ok(Verdict::Failed(format!("`{step}` timed out")));
            };
            writeln!(log, "({status}, after {} s)", start.elapsed().as_secs())?;
            match status.code() {
                Some(0) => {}
                Some(CANNOT_RUN) => {
                    return Ok(Verdict::NotRun(format!("`{step}` cannot run here")));
                }
                _ => return Ok(Verdict::Failed(format!("`{step}`"))),
            }
        }
        Ok(Verdict::Passed)
    }

    /// Returns `None` if the step was killed at the timeout. The processes that it has started may run on.
    fn wait(&self, mut child: Child) -> io::Result<Option<ExitStatus>> {
        let Some(timeout) = self.timeout else {
            return child.wait().map(Some);
        };
        let start = Instant::now();
        while start.elapsed() < timeout {
            if let Some(status) = child.try_wait()? {
                return Ok(Some(status));
            }
            thread::sleep(Duration::from_millis(100));
        }
        child.kill()?;
        child.wait()?;
        Ok(None)
    }

    fn start_step(&self, job: &Job, step: &str, log: &File) -> io::Result<Child> {
        let mut words = Vec::new();
        if job.nice && cfg!(unix) {
            words.extend(["nice", "-n", "5"]);
        }
        words.extend(step.split_whitespace());
        let mut command = self.machine.command(words[0]);
        command.args(&words[1..]);
        for (name, value) in &job.env {
            command.env(
                name,
                value.replace("{target}", &self.machine.target.to_string_lossy()),
            );
        }
        command
            .stdout(log.try_clone()?)
            .stderr(log.try_clone()?)
            .spawn()
    }
}
