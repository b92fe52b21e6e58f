//! Finds a task's function in the learner's code, even if they moved it, renamed it, or removed its
//! `**Task**` label.
//!
//! A function needs either the right name or the right label to be a candidate. For example, if the
//! learner renamed `renew` to `extend`, its label still identifies it.

use lab_base::portable::slashed;
use lab_core::text::function_path;
use lab_source::rust_text::{code_only, next_body, tokens, words};
use lab_source::skeleton::{self, Sources};
use std::ops::Range;
use std::path::PathBuf;

/// A function with a body. Its positions are byte offsets in `file`.
pub struct Function {
    pub file: PathBuf,
    /// The qualified name, such as `LockTable::renew`.
    pub path: String,
    /// The task labels in its doc comment.
    pub tasks: Vec<String>,
    /// The position of the `fn` keyword.
    start: usize,
    pub body: Range<usize>,
}

impl Function {
    /// Returns the range from the end of the function's name to the end of its body.
    pub fn after_name(&self, text: &str) -> Range<usize> {
        let name_end = text[self.start..].find(['(', '<']).unwrap_or_default();
        self.start + name_end..self.body.end
    }

    /// Returns the range from the `fn` keyword to the body.
    pub fn signature_range(&self) -> Range<usize> {
        self.start..self.body.start
    }

    /// Returns the range of the `const` before `fn`, with the space after it.
    pub fn const_keyword(&self, text: &str) -> Option<Range<usize>> {
        let before = &text[..self.start];
        let last = tokens(before).pop()?;
        (&before[last.clone()] == "const").then_some(last.start..self.start)
    }

    /// Returns the function's source, without its doc comment.
    pub fn lines<'s>(&self, sources: &'s Sources) -> &'s str {
        let text = &sources[&self.file];
        let start = text[..self.start]
            .rfind('\n')
            .map_or(0, |newline| newline + 1);
        &text[start..self.body.end]
    }

    fn signature<'s>(&self, sources: &'s Sources) -> Vec<&'s str> {
        words(&sources[&self.file][self.signature_range()])
    }

    fn has_any_task(&self, tasks: &[String]) -> bool {
        self.tasks.iter().any(|task| tasks.contains(task))
    }

    fn has_same_location(&self, other: &Function) -> bool {
        self.file == other.file && self.path == other.path
    }
}

/// Returns the functions that are labeled with one of `tasks`.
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
        // If the labels don't parse, we can still go by names.
        let tasks = skeleton::tasks(text).unwrap_or_default();
        for (path, start) in with_inner_functions(text) {
            let Some((body_start, body_end)) = next_body(text, start) else {
                continue;
            };
            let labels = tasks
                .iter()
                .filter(|task| task.body == (body_start, body_end));
            functions.push(Function {
                file: file.clone(),
                path,
                tasks: labels.map(|task| task.label.clone()).collect(),
                start,
                body: body_start..body_end,
            });
        }
    }
    functions
}

/// Returns the qualified name and the start of each function. That includes nested ones, because a
/// task can be inside a provided function.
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

/// Returns the functions in `yours` that are tied for being most like `wanted`.
fn best_candidates(yours: &Sources, wanted: &Function, ours: &Sources) -> Vec<Function> {
    let mut others = all(ours);
    others.retain(|other| !other.has_same_location(wanted));
    let mut candidates = all(yours);
    candidates
        .retain(|candidate| candidate.path == wanted.path || candidate.has_any_task(&wanted.tasks));
    // Rule out the learner's versions of our other functions.
    candidates.retain(|candidate| {
        !others
            .iter()
            .any(|other| other.has_same_location(candidate))
    });

    // The name matters most, because a new helper may have come between a label and its function.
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
    candidates
}

/// Finds the learner's version of `wanted`, a function in `ours`. The error tells them what to fix.
pub fn find(yours: &Sources, wanted: &Function, ours: &Sources) -> Result<Function, String> {
    let mut candidates = best_candidates(yours, wanted, ours);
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
