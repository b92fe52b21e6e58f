//! Finds a task's function in the learner's code, also if the learner has moved it, renamed it, or removed its label.

use lab::portable::slashed;
use lab::rust_text::{code_only, next_body, words};
use lab::skeleton::{self, Sources};
use lab_core::source::function_path;
use std::ops::Range;
use std::path::PathBuf;

pub struct Function {
    pub file: PathBuf,
    /// Such as `LockTable::renew`.
    pub path: String,
    pub tasks: Vec<String>,
    /// Where its `fn` stands.
    start: usize,
    pub body: Range<usize>,
}

impl Function {
    /// The signature after the function's name, and the body.
    pub fn after_name(&self, text: &str) -> Range<usize> {
        let name_end = text[self.start..].find(['(', '<']).unwrap_or_default();
        self.start + name_end..self.body.end
    }

    /// Its lines, without the doc comment.
    pub fn lines<'s>(&self, sources: &'s Sources) -> &'s str {
        let text = &sources[&self.file];
        let start = text[..self.start]
            .rfind('\n')
            .map_or(0, |newline| newline + 1);
        &text[start..self.body.end]
    }

    fn signature<'s>(&self, sources: &'s Sources) -> Vec<&'s str> {
        words(&sources[&self.file][self.start..self.body.start])
    }

    fn has_any_task(&self, tasks: &[String]) -> bool {
        self.tasks.iter().any(|task| tasks.contains(task))
    }

    fn has_same_location(&self, other: &Function) -> bool {
        self.file == other.file && self.path == other.path
    }
}

/// The functions that have the label of one of these tasks.
pub fn of_tasks(sources: &Sources, tasks: &[String]) -> Vec<Function> {
    let mut functions = all(sources);
    functions.retain(|function| function.has_any_task(tasks));
    functions
}

fn all(sources: &Sources) -> Vec<Function> {
    let mut functions = Vec::new();
    for (file, text) in sources {
        if file.extension().is_none_or(|extension| extension != "rs") {
            continue;
        }
        // Where the labels cannot be read, the names remain.
        let tasks = skeleton::tasks(text).unwrap_or_default();
        for (path, start) in with_inner_functions(text) {
            let Some(body) = next_body(text, start) else {
                continue;
            };
            let labels = tasks.iter().filter(|task| task.body == body);
            functions.push(Function {
                file: file.clone(),
                path,
                tasks: labels.map(|task| task.label.clone()).collect(),
                start,
                body: body.0..body.1,
            });
        }
    }
    functions
}

/// The path and the start of each function. A task can stand inside of a given function.
fn with_inner_functions(text: &str) -> Vec<(String, usize)> {
    let mut found = Vec::new();
    for (path, range) in function_path::all(text) {
        found.push((path.clone(), range.start));
        let inside = range.start + "fn ".len();
        for (inner, start) in with_inner_functions(&text[inside..range.end]) {
            found.push((format!("{path}::{inner}"), inside + start));
        }
    }
    found
}

/// The learner's version of the function `wanted` in `ours`, or why it cannot be found.
pub fn find(yours: &Sources, wanted: &Function, ours: &Sources) -> Result<Function, String> {
    let mut others = all(ours);
    others.retain(|other| !other.has_same_location(wanted));
    let mut candidates = all(yours);
    candidates
        .retain(|candidate| candidate.path == wanted.path || candidate.has_any_task(&wanted.tasks));
    candidates.retain(|candidate| {
        !others
            .iter()
            .any(|other| other.has_same_location(candidate))
    });

    // The name counts most, because a new helper may stand between a label and its function.
    let rank = |candidate: &Function| {
        [
            candidate.path == wanted.path,
            candidate.file == wanted.file,
            candidate.has_any_task(&wanted.tasks),
            candidate.signature(yours) == wanted.signature(ours),
        ]
    };
    let best = candidates.iter().map(rank).max();
    candidates.retain(|candidate| Some(rank(candidate)) == best);

    let name = format!("`{}` (task {})", wanted.path, wanted.tasks.join(", "));
    let file = &candidates.first().unwrap_or(wanted).file;
    if yours
        .get(file)
        .is_some_and(|text| !has_balanced_braces(text))
    {
        return Err(format!(
            "{} has an unmatched brace or quote, so it's not clear where {name} ends. Fix that \
             first",
            slashed(file)
        ));
    }
    match candidates.len() {
        0 => Err(format!(
            "{name} is missing from your code. Put it back in {}",
            slashed(file)
        )),
        1 => Ok(candidates.remove(0)),
        count => Err(format!(
            "{name} appears {count} times in your code. Keep only one"
        )),
    }
}

fn has_balanced_braces(text: &str) -> bool {
    let code = code_only(text);
    code.matches('{').count() == code.matches('}').count()
}
