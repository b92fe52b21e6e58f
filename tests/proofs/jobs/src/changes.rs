//! What has changed since a commit, and which jobs are about it.

use crate::git;
use crate::table::{Job, Table};
use lab_base::error::Error;
use std::collections::BTreeSet;
use std::path::Path;

/// How the working tree differs from a commit.
pub struct Changes {
    files: BTreeSet<String>,
    /// The commit's table. It is empty if it cannot be read, so that every job counts as new.
    earlier: Table,
}

impl Changes {
    /// Compares the working tree with `commit`.
    pub fn since(root: &Path, commit: &str) -> Result<Changes, Error> {
        let files = git::changed(root, commit)?;
        let earlier = Table::at(root, commit);
        Ok(Changes { files, earlier })
    }

    /// The changed files that the job is about.
    pub fn in_subject_of(&self, job: &Job) -> Vec<&str> {
        let files = self.files.iter().map(String::as_str);
        files.filter(|path| job.is_about(path)).collect()
    }

    /// Why the changes select the job, if they do.
    pub fn reason_for(&self, job: &Job) -> Option<String> {
        if let Some(path) = self.in_subject_of(job).first() {
            return Some(format!("{path} has changed"));
        }
        (self.earlier.job(&job.name) != Some(job)).then(|| "its row has changed".into())
    }
}
