//! Records the commit at which each job has last passed, and decides whether that pass counts.

use crate::git;
use crate::table::Job;
use lab::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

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

/// The recorded passes, as one run sees them.
pub struct Passes {
    /// What the run tests, as of its start.
    pub tested: Tested,
    /// The candidate, if the run is for a release.
    pub candidate: Option<String>,
    root: PathBuf,
    /// Has a file for each job that has passed: a line with the commit, and then the job's row.
    folder: PathBuf,
}

impl Passes {
    /// For a run that starts now in the repository at `root`.
    pub fn open(root: &Path, candidate: Option<String>) -> Result<Passes, Error> {
        Ok(Passes {
            tested: Tested::now(root)?,
            candidate,
            root: root.into(),
            folder: git::folder(root)?.join("jobs-passed"),
        })
    }

    /// The commit of the job's pass, if that pass counts.
    ///
    /// A pass of the tested commit counts. A release also counts an earlier pass from its candidate
    /// on, unless the job's subject has changed since.
    pub fn find(&self, job: &Job) -> Result<Option<String>, Error> {
        let (Tested::Commit(head), Some(commit)) = (&self.tested, self.read(job)) else {
            return Ok(None);
        };
        if commit == *head {
            return Ok(Some(commit));
        }
        let Some(candidate) = &self.candidate else {
            return Ok(None);
        };
        let root = &self.root;
        if !git::is_ancestor(root, candidate, &commit) || !git::is_ancestor(root, &commit, head) {
            return Ok(None);
        }
        let fixed = git::changed(root, &commit)?;
        let must_repeat = fixed.iter().any(|path| job.is_about(path));
        Ok((!must_repeat).then_some(commit))
    }

    /// Whether the run began with a commit, and the working tree is no longer that commit.
    pub fn has_tree_changed(&self) -> Result<bool, Error> {
        Ok(matches!(self.tested, Tested::Commit(_)) && Tested::now(&self.root)? != self.tested)
    }

    /// Records that the job has passed, if the run tests a commit.
    pub fn record(&self, job: &Job) -> Result<(), Error> {
        let Tested::Commit(commit) = &self.tested else {
            return Ok(());
        };
        fs::create_dir_all(&self.folder).map_err(Error::file("create", &self.folder))?;
        let path = self.folder.join(&job.name);
        fs::write(&path, format!("{commit}\n{}", row(job))).map_err(Error::file("write", &path))
    }

    /// Deletes the job's pass, if the run tests a commit.
    pub fn forget(&self, job: &Job) -> Result<(), Error> {
        let Tested::Commit(_) = self.tested else {
            return Ok(());
        };
        let path = self.folder.join(&job.name);
        match fs::remove_file(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            result => result.map_err(Error::file("remove", &path)),
        }
    }

    /// The recorded commit, unless the record is missing, incomplete, or of another row.
    fn read(&self, job: &Job) -> Option<String> {
        let text = fs::read_to_string(self.folder.join(&job.name)).ok()?;
        let (commit, recorded_row) = text.split_once('\n')?;
        (recorded_row == row(job)).then(|| commit.into())
    }
}

/// The job as it runs. The steps of a gate job depend on the base, so the commit does not imply them.
fn row(job: &Job) -> String {
    format!("{job:?}\n")
}
