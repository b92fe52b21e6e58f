//! What an update does with each file, before any is touched.

use crate::lab_files;
use crate::originals::Originals;
use crate::own_labs::OwnLabs;
use lab::archive::{File, PIN};
use lab::bundle::Release;
use lab::error::Error;
use lab_core::workbook::checksums::hash_of;
use lab_core::workbook::generated::contents;
use lab_core::workbook::pin::{self, MINIMUM_RUST, Pin};
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

/// Path below the workbook's folder → what becomes of the file. A file that is the same in both releases has no step.
pub type Plan = BTreeMap<String, Step>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    Kept,
    Merged,
    Replaced,
    Added,
    Removed,
}

impl Action {
    pub fn as_str(self) -> &'static str {
        match self {
            Action::Kept => "kept",
            Action::Merged => "merged",
            Action::Replaced => "replaced",
            Action::Added => "added",
            Action::Removed => "removed",
        }
    }
}

pub struct Step {
    pub action: Action,
    /// The file's new content, if it changes. `None` if the file is removed.
    pub file: Option<File>,
    /// An explanation, if the learner has changed or added the file.
    pub note: Option<String>,
}

impl Step {
    pub fn new(action: Action, file: Option<File>) -> Step {
        Step {
            action,
            file,
            note: None,
        }
    }

    pub fn with_note(mut self, note: impl Into<String>) -> Step {
        self.note = Some(note.into());
        self
    }
}

pub fn of(root: &Path, release: &mut Release) -> Result<Plan, Error> {
    let originals = Originals::read(root, release)?;
    let own_labs = OwnLabs::find(root, release, &originals.baseline.hashes)?;
    let release = &*release;
    let mut plan = Plan::new();
    let ours = |path: &String| !release.is_learners(path) && !own_labs.contains(path);
    for (path, file) in release.files.iter().filter(|(path, _)| ours(path)) {
        let step = match read(root, path)? {
            None => Step::new(Action::Added, Some(file.clone())),
            Some(old) if same_contents(&old, &file.bytes) => continue,
            Some(old) => originals.replace(path, &old, file),
        };
        plan.insert(path.clone(), step);
    }
    // Finished code may use features of the pinned Rust, and a class has to stay on one compiler.
    let is_dropped =
        |path: &&String| ours(path) && !release.files.contains_key(*path) && *path != PIN;
    for path in originals.paths().filter(is_dropped) {
        if let Some(old) = read(root, path)? {
            plan.insert(path.clone(), originals.remove(path, &old));
        }
    }
    explain_pin(root, release, &mut plan)?;
    if let Some(step) = own_labs.contents(root, release)? {
        plan.insert(contents::FILE.to_string(), step);
    }
    for lab in &release.labs {
        plan.extend(lab_files::plan(root, release, &originals, lab)?);
    }
    Ok(plan)
}

/// Adds a note if the workbook keeps its own pin, or if a handout changes its Rust.
fn explain_pin(root: &Path, release: &Release, plan: &mut Plan) -> Result<(), Error> {
    let old = Pin::read(root)?;
    let new = release.files.get(PIN);
    let new = new.map(|file| Pin::parse(PIN, &String::from_utf8_lossy(&file.bytes)));
    match (old, new) {
        (None, None) => {}
        (Some(old), None) => {
            let note = match old.version() {
                Some(version) if pin::is_too_old(&version) => format!(
                    "it pins Rust {version}, but this release needs {MINIMUM_RUST} or later. \
                     Change its version, or delete it"
                ),
                _ => "your code or your class may depend on the Rust that it pins".into(),
            };
            plan.insert(
                old.file.into(),
                Step::new(Action::Kept, None).with_note(note),
            );
        }
        (old, Some(new)) => {
            let old_version = old.as_ref().and_then(Pin::version);
            let newer = old_version.filter(|old| new.version().is_some_and(|new| new < *old));
            let old_channel = old.and_then(|old| old.channel);
            if let Some(channel) = new.channel.filter(|new| Some(new) != old_channel.as_ref())
                && let Some(step) = plan.get_mut(PIN)
            {
                let mut news = format!("your course uses Rust {channel}");
                if let Some(newer) = newer {
                    news += &format!(
                        ", which is older than your {newer}. Tell your instructor if your code \
                         stops compiling"
                    );
                }
                step.note = Some(match step.note.take() {
                    Some(note) => format!("{news}; {note}"),
                    None => news,
                });
            }
        }
    }
    Ok(())
}

pub fn read(root: &Path, path: &str) -> Result<Option<Vec<u8>>, Error> {
    let path = root.join(path);
    match fs::read(&path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if is_missing(&error) => Ok(None),
        Err(error) => Err(Error::file("read", &path)(error)),
    }
}

/// Whether the path is missing, or is a folder that disappears with its files.
pub fn is_missing(error: &io::Error) -> bool {
    use ErrorKind::{IsADirectory, NotADirectory, NotFound};
    matches!(error.kind(), NotFound | NotADirectory | IsADirectory)
}

/// Compares without line ends, because git may have converted them.
pub fn same_contents(old: &[u8], new: &[u8]) -> bool {
    old == new || hash_of(old) == hash_of(new)
}
