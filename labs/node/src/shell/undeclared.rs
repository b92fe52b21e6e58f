//! Lazily loads the files in a data directory that a server didn't declare.
//!
//! Most of them belong to somebody else. But a server also runs a learner's code, which may keep
//! its state under a name that the server can't know. If that file looked absent after a restart,
//! the node would forget its promises, so we load such a file when the node first asks for it.

use super::files::TEMP_SUFFIX;
use super::{ShellError, folder};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

pub(super) struct Undeclared {
    dir: PathBuf,
    /// The files that we don't need to look for on disk again. `None` means that the file doesn't
    /// exist, or that the [`Image`](super::image::Image) is in charge of it.
    known: RefCell<BTreeMap<String, Option<&'static [u8]>>>,
}

impl Undeclared {
    pub fn new(dir: &Path, declared: &[&str]) -> Undeclared {
        let known = declared.iter().map(|name| (name.to_string(), None));
        Undeclared {
            dir: dir.to_path_buf(),
            known: RefCell::new(known.collect()),
        }
    }

    /// Returns the contents of an undeclared file, unless the node has changed it since it started.
    pub fn read(&self, file: &str) -> Option<&[u8]> {
        let load = || {
            let content = or_stop(folder::read_named(&self.dir, file))?;
            // A handler borrows the contents through `&self`, so they have to outlive the borrow
            // of the `RefCell`. Each file is leaked at most once.
            Some(&*content.leak())
        };
        let mut known = self.known.borrow_mut();
        *known.entry(file.into()).or_insert_with(load)
    }

    /// Hands over a file that the node is about to change.
    pub fn take(&mut self, file: &str) -> Option<Vec<u8>> {
        let content = self.read(file).map(<[u8]>::to_vec);
        self.known.get_mut().insert(file.into(), None);
        content
    }

    /// Returns the file names that start with `prefix`, in no particular order, without reading the
    /// files. It leaves out the ones that were declared or [taken](Self::take).
    pub fn list(&self, prefix: &str) -> Vec<String> {
        let (subdir, _) = prefix.rsplit_once('/').unwrap_or_default();
        let start = self.dir.join(subdir);
        if !start.is_dir() {
            return Vec::new();
        }
        let known = self.known.borrow();
        let mut names = or_stop(folder::list(&self.dir, &start));
        names.retain(|name| name.starts_with(prefix) && !name.ends_with(TEMP_SUFFIX));
        names.retain(|name| known.get(name).is_none_or(Option::is_some));
        names
    }
}

/// A handler's read can't return an error, so we stop the node with a panic.
fn or_stop<T>(result: Result<T, ShellError>) -> T {
    result.unwrap_or_else(|err| panic!("{err}"))
}
