//! Identifies what the replay page is showing: a run, and the learner's code as it is now. The page
//! only shows a message for as long as the version that it was about is the current one.

use lab_base::stamp::Stamp;
use lab_debugger::Run;
use serde::Serialize;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

#[derive(Serialize)]
pub(super) struct Version {
    /// Changes whenever the trace file is written.
    run: String,
    /// Identifies the learner's edits since the run was made, or is `None` if there are none.
    edits: Option<String>,
}

impl Version {
    /// `stamp` is that of the run's trace file, and its source paths are relative to `root`.
    pub(super) fn new(run: &Run, stamp: &Stamp, root: &Path) -> Version {
        let mut edited = Vec::new();
        for (path, recorded) in &run.file().sources {
            // A file that's gone counts as edited.
            let current = fs::read_to_string(root.join(path)).ok();
            if current.as_ref() != Some(recorded) {
                edited.push((path, current));
            }
        }

        Version {
            run: digest(stamp),
            edits: (!edited.is_empty()).then(|| digest(&edited)),
        }
    }
}

/// Returns a hash as text, because JavaScript would round a 64-bit number.
fn digest(value: &impl Hash) -> String {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}
