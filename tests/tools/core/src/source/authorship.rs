//! Tells the learner's functions from the ones that we provide, by comparing a lab with its
//! skeleton.
//!
//! A function is the learner's if they added or changed it, or if it's theirs to change: a task, or
//! any function in a file with starter code. That includes the tasks that the short course filled
//! in, so callers may have to leave those out.

use crate::text::function_path;
use lab_base::error::Error;
use lab_source::markers;
use lab_source::rust_text::words;
use lab_source::skeleton::{self, Sources};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The code that a learner started with.
#[derive(Default)]
pub struct Skeleton {
    pub sources: Sources,
    /// The files in which the learner also changes code outside of the tasks.
    starter_files: BTreeSet<PathBuf>,
}

/// One of the learner's functions.
pub struct OwnFunction<'s> {
    /// Its type and name, such as `LockTable::renew`.
    pub path: String,
    /// Its bytes, from `fn` to the closing brace.
    pub range: Range<usize>,
    /// The tasks that the skeleton labels it with, such as `1.1`. A helper has none.
    pub tasks: Vec<&'s str>,
    /// Whether it started out as code that we provide, which the learner didn't have to change.
    pub was_provided: bool,
}

impl OwnFunction<'_> {
    /// Returns the function's name without its type.
    pub fn name(&self) -> &str {
        self.path.rsplit("::").next().unwrap_or_default()
    }
}

impl Skeleton {
    /// Derives the skeleton from the reference in `solution`, or from a handout's stand-in for it.
    pub fn read(solution: &Path) -> Result<Skeleton, Error> {
        let reference = skeleton::read_sources(solution)?;
        let sources = skeleton::derive_sources(&reference, solution)?;
        let starter_files = reference
            .into_iter()
            .filter_map(|(file, text)| markers::any(&text).then_some(file))
            .collect();
        Ok(Skeleton {
            sources,
            starter_files,
        })
    }

    /// Returns the learner's functions in `text`, which is their version of `file`, in order.
    pub fn own_functions(&self, file: &Path, text: &str) -> Vec<OwnFunction<'_>> {
        let skeleton = self.sources.get(file).map_or("", String::as_str);
        let is_starter = self.starter_files.contains(file);
        if text == skeleton && !is_starter && skeleton::labels(text).next().is_none() {
            return Vec::new();
        }

        let originals = originals(skeleton);
        let mut own = Vec::new();
        for (path, range) in function_path::all(text) {
            let original = originals.get(&path);
            let source = &text[range.clone()];
            if is_starter || !original.is_some_and(|original| original.provides(source)) {
                let tasks = original.map_or(Vec::new(), |original| original.tasks.clone());
                own.push(OwnFunction {
                    was_provided: original.is_some() && !is_starter && tasks.is_empty(),
                    path,
                    range,
                    tasks,
                });
            }
        }
        own
    }
}

/// The skeleton's functions with one path. A type can have two `from` functions, for example.
#[derive(Default)]
struct Original<'s> {
    sources: Vec<&'s str>,
    tasks: Vec<&'s str>,
}

impl Original<'_> {
    /// Returns true if `source` is provided code, apart from comments and whitespace.
    fn provides(&self, source: &str) -> bool {
        let is_same = |ours: &&str| *ours == source || words(ours) == words(source);
        self.tasks.is_empty() && self.sources.iter().any(is_same)
    }
}

fn originals(skeleton: &str) -> BTreeMap<String, Original<'_>> {
    let mut originals: BTreeMap<String, Original<'_>> = BTreeMap::new();
    let mut previous_end = 0;
    for (path, range) in function_path::all(skeleton) {
        let above = &skeleton[previous_end..range.start];
        previous_end = range.end;

        let original = originals.entry(path).or_default();
        original.tasks.extend(skeleton::labels(above));
        original.sources.push(&skeleton[range]);
    }
    originals
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "src/log.rs";
    const SKELETON: &str = "impl Log {\n\
        /// **Task 1.1**: adds an entry.\n fn push(&mut self) { todo!() }\n\
        /// **Task 1.2**: fix this.\n fn pop(&mut self) { self.len += 1 }\n\
        fn len(&self) -> u8 { self.len } }";

    fn own_functions(text: &str, starter_files: &[&str]) -> Vec<String> {
        let skeleton = Skeleton {
            sources: [(FILE.into(), SKELETON.into())].into(),
            starter_files: starter_files.iter().map(PathBuf::from).collect(),
        };
        let own = skeleton.own_functions(Path::new(FILE), text);
        own.iter()
            .map(|function| format!("{} {:?}", function.path, function.tasks))
            .collect()
    }

    #[test]
    fn tasks_and_helpers_are_the_learners_and_reformatted_code_is_not() {
        let text = "impl Log {\r\n\
            fn push(&mut self) { grow(self) }\r\n\
            fn pop(&mut self) { self.len += 1 }\r\n\
            fn len(&self) -> u8 {\r\n // Mine?\r\n self.len\r\n } }\r\n\
            fn grow(log: &mut Log) {}";
        let expected = [r#"Log::push ["1.1"]"#, r#"Log::pop ["1.2"]"#, "grow []"];
        assert_eq!(own_functions(text, &[]), expected);
    }

    #[test]
    fn starter_code_is_the_learners_before_they_change_it() {
        assert_eq!(own_functions(SKELETON, &[]).len(), 2);
        assert_eq!(own_functions(SKELETON, &[FILE]).len(), 3);
    }
}
