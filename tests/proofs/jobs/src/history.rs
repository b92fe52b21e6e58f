//! When each job last passed, and how long it took.
//!
//! The committed table is the base, and this clone's newer passes replace its rows.

use crate::passes::{Pass, Passes};
use crate::table::Table;
use lab::error::Error;
use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

/// The committed table's path below the repository.
pub const FILE: &str = "tests/proofs/job-times.txt";

const HEADER: &str = "\
# Each job's last pass: its name, commit, date, and seconds on two cores, usually next to one other job.
# `cargo jobs --write-times` writes this file, and so does every release.
";

/// The last known pass of each job.
pub struct History(BTreeMap<String, Pass>);

impl History {
    /// For the jobs of `table` in the repository at `root`.
    pub fn read(root: &Path, table: &Table, passes: &Passes) -> Result<History, Error> {
        let mut committed = committed(root)?;
        let last = table.jobs.iter().filter_map(|job| {
            let known = [committed.remove(&job.name), passes.last(job)];
            let newest = known.into_iter().flatten().max_by_key(|it| it.date.clone());
            Some((job.name.clone(), newest?))
        });
        Ok(History(last.collect()))
    }

    /// The last pass of the job with this name.
    pub fn last(&self, name: &str) -> Option<&Pass> {
        self.0.get(name)
    }

    /// Replaces the committed table.
    pub fn write(&self, root: &Path) -> Result<(), Error> {
        let rows = self.0.iter();
        let rows = String::from_iter(rows.map(|(name, pass)| format!("{name:<28} {pass}\n")));
        let path = root.join(FILE);
        fs::write(&path, format!("{HEADER}{rows}")).map_err(Error::file("write", &path))
    }
}

/// Copies the committed passes into this clone's records, and returns how many it copied.
///
/// It skips jobs that this clone has started itself, and passes at commits that it doesn't have.
pub fn restore(root: &Path, passes: &Passes) -> Result<usize, Error> {
    let mut count = 0;
    for (name, pass) in committed(root)? {
        // We record the job as it was defined then, so the pass won't count if its row has changed.
        let table = Table::at(root, &pass.commit);
        if let Some(job) = table.job(&name)
            && !passes.has_record(job)
        {
            passes.insert(job, &pass)?;
            count += 1;
        }
    }
    Ok(count)
}

fn committed(root: &Path) -> Result<BTreeMap<String, Pass>, Error> {
    let path = root.join(FILE);
    let text = match fs::read_to_string(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        result => result.map_err(Error::file("read", &path))?,
    };
    let rows = text.lines().filter(|line| !line.starts_with('#'));
    rows.map(|row| {
        let (name, pass) = row.split_once(' ').unwrap_or_default();
        let wrong = || Error::Usage(format!("{FILE}: `{row}` isn't NAME COMMIT DATE SECONDS"));
        Ok((name.to_string(), Pass::parse(pass).ok_or_else(wrong)?))
    })
    .collect()
}
