//! Remembers the size and the modification time of the files that something was built from.
//!
//! Cargo only recompiles a file that's *newer* than the last build, so it misses one that was
//! restored with `mv` or `cp -p`. That can't happen to the copies that we test, but their
//! dependencies, the runner's programs and the exercises are built from the files themselves.

use crate::error::Error;
use crate::stamp;
use std::collections::BTreeSet;
use std::fs::{self, FileTimes};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

/// A file with one line for each source: its size and time, a tab, and its path.
pub struct BuiltFrom(PathBuf);

/// The subdirectory of a build directory that has the records.
const RECORDS_DIR: &str = "sources";

/// Sets the time of each changed file that cargo would miss to now. Call this before any build in
/// `dir`. It looks at every record, because the builds share compiled crates.
pub fn touch_missed(dir: &Path) -> Result<(), Error> {
    for (record, _, last_build) in stamp::below(vec![dir.join(RECORDS_DIR)]) {
        for path in BuiltFrom(record).changed().unwrap_or_default() {
            if path.is_file() && modified(&path) <= last_build {
                fs::set_times(&path, FileTimes::new().set_modified(SystemTime::now()))
                    .map_err(Error::file("set the time of", &path))?;
            }
        }
    }
    Ok(())
}

impl BuiltFrom {
    /// Returns the record for the thing called `name` in the build directory `dir`.
    pub fn new(dir: &Path, name: &str) -> BuiltFrom {
        BuiltFrom(dir.join(RECORDS_DIR).join(name))
    }

    /// Returns the recorded files that have changed since, or `None` if there's no record.
    pub fn changed(&self) -> Option<Vec<PathBuf>> {
        let text = fs::read_to_string(&self.0).ok()?;
        let changed = text
            .lines()
            .filter_map(|line| line.split_once('\t'))
            .filter(|(state, path)| *state != state_of(Path::new(path)))
            .map(|(_, path)| path.into())
            .collect();
        Some(changed)
    }

    /// Records `sources` after a build that began at `start`. A file that was saved during the
    /// build counts as changed, because we don't know which version was compiled.
    pub fn record(&self, sources: &[PathBuf], start: SystemTime) -> Result<(), Error> {
        let build = start..SystemTime::now();
        // A build that failed or was canceled may not have got to all of its sources.
        let earlier = fs::read_to_string(&self.0).unwrap_or_default();
        let earlier = earlier
            .lines()
            .filter_map(|line| Some(Path::new(line.split_once('\t')?.1)));
        let all: BTreeSet<&Path> = earlier
            .chain(sources.iter().map(PathBuf::as_path))
            .collect();

        let mut text = String::new();
        for path in all {
            let state = match modified(path) {
                Some(time) if build.contains(&time) => "unknown".into(),
                _ => state_of(path),
            };
            text += &format!("{state}\t{}\n", path.display());
        }

        // A record that's cut short would hide the changes to the other files.
        let staging = self.0.with_file_name(".new");
        fs::create_dir_all(self.0.with_file_name(""))
            .and_then(|()| fs::write(&staging, text))
            .and_then(|()| crate::portable::rename(&staging, &self.0))
            .map_err(Error::file("write", &self.0))
    }
}

fn modified(path: &Path) -> Option<SystemTime> {
    fs::metadata(path).ok()?.modified().ok()
}

fn state_of(path: &Path) -> String {
    let metadata = fs::metadata(path).ok();
    format!(
        "{:?}",
        metadata.map(|file| (file.len(), file.modified().ok()))
    )
}
