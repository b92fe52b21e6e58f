//! Detects saved files by polling their sizes and modification times. A lab has few files, and
//! polling doesn't need any support from the file system.

use lab_base::stamp::{self, Stamp};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy)]
pub enum Change {
    /// The learner saved a file in the lab.
    Saved,
    /// The progress file changed, so another command may have chosen a different stage.
    Progress,
}

/// The directory of the lab to watch. It's shared with the polling thread, so that we can switch
/// labs without restarting it.
#[derive(Clone)]
pub struct WatchedDir(Arc<Mutex<PathBuf>>);

impl WatchedDir {
    pub fn new(path: PathBuf) -> WatchedDir {
        WatchedDir(Arc::new(Mutex::new(path)))
    }

    pub fn set(&self, path: PathBuf) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = path;
    }

    fn get(&self) -> PathBuf {
        self.0
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }
}

/// Starts a thread that calls `on_change` when a poll finds a change in the lab's `src` or `tests`,
/// or in `progress_file`. The thread ends when `on_change` returns false.
pub fn start(
    watched: &WatchedDir,
    progress_file: PathBuf,
    on_change: impl Fn(Change) -> bool + Send + 'static,
) {
    let watched = watched.clone();
    let mut last_dir = watched.get();
    let mut last_sources = stamp_sources(&last_dir);
    let mut last_progress = stamp::file(&progress_file);

    thread::spawn(move || {
        loop {
            thread::sleep(POLL_INTERVAL);

            let progress = stamp::file(&progress_file);
            if progress != last_progress && !on_change(Change::Progress) {
                return;
            }
            last_progress = progress;

            let dir = watched.get();
            let sources = stamp_sources(&dir);
            // Switching labs isn't a save, and has already triggered a test run.
            let is_saved = dir == last_dir && sources != last_sources;
            last_dir = dir;
            last_sources = sources;
            if is_saved && !on_change(Change::Saved) {
                return;
            }
        }
    });
}

/// Returns the stamp of the files that a learner edits.
fn stamp_sources(lab: &Path) -> Stamp {
    stamp::below(vec![lab.join("src"), lab.join("tests")])
}
