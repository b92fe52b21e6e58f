//! Works out which route each of a learner's files belongs to, so that a command on one route can
//! leave the other one alone.
//!
//! A file belongs to a route if that route's block in `lib.rs` leads to it, either in the learner's
//! code or in the starter code. So does everything in the directory of its submodules. If the
//! current route borrows one of the other's starter files, that file stays the other's.

use super::{Route, block};
use crate::modules::{self, LIBRARY, is_within};
use crate::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    Only(Route),
    Both,
    /// Nothing refers to the file, so it could be the learner's notes for either route.
    Unknown,
}

pub struct Ownership {
    guided: BTreeSet<PathBuf>,
    whole: BTreeSet<PathBuf>,
    shared: BTreeSet<PathBuf>,
}

impl Ownership {
    pub fn new(yours: &Sources, starter: &Sources, current: Route) -> Ownership {
        let files_of = |route, sources| used_by(block::code(library(sources), route), sources);
        let shared_files = |sources| used_by(&block::shared_code(library(sources)), sources);

        let others = files_of(current.other(), starter);
        let mut shared = shared_files(yours);
        shared.retain(|path| !covers(&others, path));
        // Without the markers, the route's own modules are among the shared lines.
        if block::find(library(yours), current).is_none() {
            let own = files_of(current, starter);
            shared.retain(|path| !covers(&own, path));
        }

        let owned_by = |route| {
            let mut files = &files_of(route, yours) | &files_of(route, starter);
            files.retain(|path| route != current || !covers(&others, path));
            files
        };
        Ownership {
            guided: owned_by(Route::Guided),
            whole: owned_by(Route::Whole),
            shared: &shared | &shared_files(starter),
        }
    }

    pub fn owner(&self, path: &Path) -> Owner {
        if path == Path::new(LIBRARY) || covers(&self.shared, path) {
            return Owner::Both;
        }
        match (covers(&self.guided, path), covers(&self.whole, path)) {
            (true, true) => Owner::Both,
            (true, false) => Owner::Only(Route::Guided),
            (false, true) => Owner::Only(Route::Whole),
            (false, false) => Owner::Unknown,
        }
    }

    /// Returns the files of `owner` in `yours` that `ours` has in another version, or not at all.
    /// Only the owner's part of `lib.rs` is compared.
    pub fn differences(&self, owner: Owner, yours: &Sources, ours: &Sources) -> BTreeSet<PathBuf> {
        let part_of_library = |sources| match owner {
            Owner::Only(route) => block::code(library(sources), route).to_string(),
            Owner::Both => block::shared_code(library(sources)),
            Owner::Unknown => String::new(),
        };
        let differs = |(path, text): &(&PathBuf, &String)| {
            if *path == Path::new(LIBRARY) {
                let part = part_of_library(yours);
                return !part.trim().is_empty() && !is_same(&part, &part_of_library(ours));
            }
            self.owner(path) == owner && ours.get(*path).is_none_or(|our| !is_same(text, our))
        };
        let files = yours.iter().filter(differs);
        files.map(|(path, _)| path.clone()).collect()
    }
}

/// Returns the text of `lib.rs`, which is empty if the file is missing.
pub fn library(sources: &Sources) -> &str {
    sources.get(Path::new(LIBRARY)).map_or("", String::as_str)
}

/// Returns the files that the compiler would look for if `code` were all of `lib.rs`.
pub fn used_by(code: &str, sources: &Sources) -> BTreeSet<PathBuf> {
    let mut sources = sources.clone();
    sources.insert(LIBRARY.into(), code.into());
    let inclusions = modules::inclusions(&sources).into_iter();
    inclusions
        .filter_map(|inclusion| inclusion.target)
        .collect()
}

fn covers(modules: &BTreeSet<PathBuf>, path: &Path) -> bool {
    modules.iter().any(|module| is_within(path, module))
}

/// Ignores whitespace, which editors and git change on their own.
fn is_same(a: &str, b: &str) -> bool {
    a.split_whitespace().eq(b.split_whitespace())
}
