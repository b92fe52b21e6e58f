//! Records the commit at which each job last passed in this clone, so that a stopped run can continue.

use crate::git;
use crate::machine::Machine;
use crate::table::Job;
use lab_base::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fmt, fs};

/// What a run of jobs tests.
#[derive(PartialEq, Eq)]
pub enum Tested {
    /// Exactly this commit.
    Commit(String),
    /// Something that no commit describes, for this reason. The run records no pass, and counts none.
    Other(String),
}

impl Tested {
    fn now(root: &Path) -> Result<Tested, Error> {
        if let Some(name) = setting() {
            return Ok(Tested::Other(format!("{name} is set")));
        }
        Ok(match git::uncommitted(root)? {
            Some(path) => Tested::Other(format!("{path} is not committed")),
            None => Tested::Commit(git::commit(root, "HEAD")?),
        })
    }
}

/// The name of a variable that is set and changes what a test runs, such as `LAB_SEEDS`.
fn setting() -> Option<String> {
    env::vars_os()
        .map(|(name, _)| name.to_string_lossy().into_owned())
        .find(|name| name.starts_with("LAB_") || name.ends_with("RUSTFLAGS"))
}

/// One pass of a job.
pub struct Pass {
    /// What was tested.
    pub commit: String,
    /// How long the job took.
    pub seconds: u64,
}

impl Pass {
    /// Reads what `Display` writes.
    fn parse(line: &str) -> Option<Pass> {
        let (commit, seconds) = line.split_once(' ')?;
        Some(Pass {
            commit: commit.into(),
            seconds: seconds.parse().ok()?,
        })
    }
}

impl fmt::Display for Pass {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} {}", self.commit, self.seconds)
    }
}

/// The recorded passes, as one run sees them.
pub struct Passes {
    /// What the run tests, as of its start.
    pub tested: Tested,
    root: PathBuf,
    /// Has a file for each job that has passed: a line with the [`Pass`], and then the job's row.
    /// The file is empty if the job's last run didn't pass.
    folder: PathBuf,
}

impl Passes {
    /// For a run that starts now.
    pub fn open(machine: &Machine) -> Result<Passes, Error> {
        let root = &machine.root;
        let tested = match &machine.chosen_toolchain {
            Some(name) => Tested::Other(format!("{name} isn't the default toolchain")),
            None => Tested::now(root)?,
        };
        Ok(Passes {
            tested,
            root: root.into(),
            folder: git::folder(root)?.join("jobs-passed"),
        })
    }

    /// Returns the tested commit if the job has already passed at it.
    pub fn find(&self, job: &Job) -> Option<String> {
        let Tested::Commit(head) = &self.tested else {
            return None;
        };
        let pass = self.last(job)?;
        (pass.commit == *head).then_some(pass.commit)
    }

    /// Whether the run began with a commit, and the working tree is no longer that commit.
    pub fn has_tree_changed(&self) -> Result<bool, Error> {
        Ok(matches!(self.tested, Tested::Commit(_)) && Tested::now(&self.root)? != self.tested)
    }

    /// Records that the job has passed, if the run tests a commit.
    pub fn record(&self, job: &Job, seconds: u64) -> Result<(), Error> {
        let Tested::Commit(commit) = &self.tested else {
            return Ok(());
        };
        let pass = Pass {
            commit: commit.clone(),
            seconds,
        };
        self.write(job, &format!("{pass}\n{}", row(job)))
    }

    /// Deletes the job's pass, if the run tests a commit.
    pub fn forget(&self, job: &Job) -> Result<(), Error> {
        let Tested::Commit(_) = self.tested else {
            return Ok(());
        };
        self.write(job, "")
    }

    /// The job's recorded pass, whether or not it counts. `None` if the record is missing, incomplete, or for another row.
    pub fn last(&self, job: &Job) -> Option<Pass> {
        let text = fs::read_to_string(self.folder.join(&job.name)).ok()?;
        let (pass, recorded_row) = text.split_once('\n')?;
        Pass::parse(pass).filter(|_| recorded_row == row(job))
    }

    fn write(&self, job: &Job, text: &str) -> Result<(), Error> {
        fs::create_dir_all(&self.folder).map_err(Error::file("create", &self.folder))?;
        let path = self.folder.join(&job.name);
        fs::write(&path, text).map_err(Error::file("write", &path))
    }
}

/// The job as it runs. The steps of a gate job depend on the base, so the commit does not imply them.
fn row(job: &Job) -> String {
    format!("{job:?}\n")
}
