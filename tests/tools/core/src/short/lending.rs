//! Fills in a learner's unstarted tasks with our code, and takes that code out again. Neither
//! direction loses a line that the learner wrote.
//!
//! A body that we filled in is *lent*, and starts with a mark such as `// Lent for the short
//! course: task 1.1 (3fa9c1)`. The hash covers our code, so it tells us whether the learner has
//! edited the body since. We strip our own comments, which means that any other comment in the body
//! is the learner's.

use crate::text::remarks::without_remarks;
use lab_base::portable::slashed;
use lab_source::file_list;
use lab_source::markers;
use lab_source::rust_text::{code_only, comments, indentation, parameter_patterns, tokens, words};
use lab_source::skeleton::{self, Sources, Task};
use std::collections::BTreeSet;
use std::ops::Range;

const MARK: &str = "// Lent for the short course: task ";
const HASH_DIGITS: usize = 6;

/// The tokens that rustfmt adds or removes. An editor may run it on each save, with any settings.
const LAYOUT_TOKENS: [&str; 4] = ["{", "}", ",", ";"];

/// The tokens that release 0.6 and earlier ignored when they hashed a body.
const LEGACY_LAYOUT_TOKENS: [&str; 3] = ["{", "}", ","];

/// Our two versions of a lab.
pub struct Originals<'s> {
    pub skeleton: &'s Sources,
    /// The reference solution, with its markers still in it.
    pub reference: &'s Sources,
}

struct Mark<'t> {
    /// The byte offset at which the comment starts.
    offset: usize,
    task: &'t str,
    hash: &'t str,
}

impl Mark<'_> {
    /// Returns true if `body` has the code that this mark was written for.
    fn matches(&self, body: &str) -> bool {
        self.hash == hash(body) || self.hash == hash_without(body, &LEGACY_LAYOUT_TOKENS)
    }
}

fn marks(text: &str) -> impl Iterator<Item = Mark<'_>> {
    text.match_indices(MARK).filter_map(|(offset, _)| {
        let line = text[offset + MARK.len()..].lines().next()?.trim_end();
        let (task, hash) = line.split_once(' ').unwrap_or((line, ""));
        let hash = hash.trim_matches(['(', ')']);
        Some(Mark { offset, task, hash })
    })
}

/// Returns the labels of the lent tasks, such as `1.1`.
pub fn tasks(sources: &Sources) -> BTreeSet<String> {
    sources
        .values()
        .flat_map(|text| marks(text))
        .map(|mark| mark.task.to_string())
        .collect()
}

/// Returns the tasks whose body is still only the skeleton's `todo!`.
pub fn untouched(sources: &Sources) -> Vec<String> {
    const TODO: &str = "todo!(\"task ";
    let mut tasks = Vec::new();
    for text in sources.values() {
        tasks.extend(text.match_indices(TODO).filter_map(|(offset, _)| {
            let (task, after) = text[offset + TODO.len()..].split_once("\")")?;
            let is_alone =
                text[..offset].trim_end().ends_with('{') && after.trim_start().starts_with('}');
            is_alone.then(|| task.to_string())
        }));
    }
    tasks
}

/// Fills in every untouched task that isn't in `own`, and returns the files that changed. Code that
/// we lent earlier is brought up to date, unless the learner has edited it. Our code needs our
/// names for the parameters, so it brings them along.
///
/// A task in `own` may have been lent by a release that had different steps. If so, it's handed
/// over to the learner.
pub fn lend(sources: &Sources, originals: &Originals<'_>, own: &[String]) -> Sources {
    let mut changed = Sources::new();
    for (path, text) in sources {
        let (Some(skeleton), Some(reference)) =
            (originals.skeleton.get(path), originals.reference.get(path))
        else {
            continue;
        };

        let reference = markers::strip(reference);
        let mut updated = text.clone();
        // Work backward, so that the offsets of the earlier tasks stay valid.
        for task in skeleton::tasks(text).unwrap_or_default().iter().rev() {
            let range = body_range(task);
            let body = &text[range.clone()];
            if own.contains(&task.label) {
                if let Some(mark) = marks(body).next() {
                    updated.replace_range(range, &hand_over(body, &mark, originals, text));
                }
                continue;
            }

            let (Some(starter), Some(solved)) = (
                matching_task(skeleton, text, task),
                matching_task(&reference, text, task),
            ) else {
                continue;
            };
            let starter = &skeleton[body_range(&starter)];
            let ours = lent_code(&reference[body_range(&solved)]);
            let needs_our_code = match marks(body).next() {
                Some(mark) => mark.matches(body) && !mark.matches(&ours),
                None => words(body) == words(starter),
            };
            if needs_our_code {
                let mut lines = vec![format!("{MARK}{} ({})", task.label, hash(&ours))];
                lines.extend(learner_comments(body, starter));
                updated.replace_range(range, &with_first_lines(&ours, &lines, text));

                let our_patterns = Signature::new(&reference, &solved).patterns;
                let your_patterns = Signature::new(text, task).patterns;
                for (yours, ours) in your_patterns.into_iter().zip(our_patterns).rev() {
                    updated.replace_range(yours, &reference[ours]);
                }
            }
        }

        if updated != *text {
            changed.insert(path.clone(), updated);
        }
    }
    changed
}

/// Turns a lent `body` into the learner's own task. It goes back to the starter code, unless
/// they've edited it, in which case it only loses its mark.
fn hand_over(body: &str, mark: &Mark<'_>, originals: &Originals<'_>, file: &str) -> String {
    if mark.matches(body) {
        let starter = starter_body(originals.skeleton, mark.task, body);
        return with_first_lines(&starter, &learner_comments(body, &starter), file);
    }

    let (before, rest) = body.split_at(mark.offset);
    let line_end = rest.find(['\r', '\n']).unwrap_or(rest.len());
    format!("{}{}", before.trim_end(), &rest[line_end..])
}

/// The result of [`take_back`].
#[derive(Default)]
pub struct TakenBack {
    /// The changed files.
    pub files: Sources,
    /// The tasks whose lent code the learner had changed.
    pub edited: BTreeSet<String>,
}

/// Restores the `todo!` in each lent task. Any lines that the learner added stay, as comments.
pub fn take_back(sources: &Sources, originals: &Originals<'_>) -> Result<TakenBack, String> {
    let mut taken = TakenBack::default();
    for (path, text) in sources.iter().filter(|(_, text)| text.contains(MARK)) {
        let mut updated = text.clone();
        while let Some(mark) = marks(&updated).last() {
            let range = block_around(&updated, mark.offset).ok_or_else(|| {
                let path = slashed(path);
                let task = mark.task;
                format!("{path} has an unmatched brace, so it's not clear where task {task} ends")
            })?;
            let body = &updated[range.clone()];
            let starter = starter_body(originals.skeleton, mark.task, body);
            let lines = if mark.matches(body) {
                learner_comments(body, &starter)
            } else {
                taken.edited.insert(mark.task.to_string());
                learner_lines(body, originals.reference, mark.task)
            };
            updated.replace_range(range, &with_first_lines(&starter, &lines, text));
        }
        taken.files.insert(path.clone(), updated);
    }
    Ok(taken)
}

fn body_range(task: &Task) -> Range<usize> {
    let (start, end) = task.body;
    start..end
}

/// Finds the function in `other` that has the same label, name and types as `task` in `text`.
fn matching_task(other: &str, text: &str, task: &Task) -> Option<Task> {
    let wanted = Signature::new(text, task).rest;
    skeleton::tasks(other).ok()?.into_iter().find(|candidate| {
        candidate.label == task.label && Signature::new(other, candidate).rest == wanted
    })
}

/// A function's signature, split into what only its body depends on and what its callers do.
struct Signature<'t> {
    /// The byte range of each parameter's pattern, such as `mut count`. A receiver doesn't have
    /// one.
    patterns: Vec<Range<usize>>,
    /// The other tokens from `fn` on, without commas, which rustfmt adds and removes.
    rest: Vec<&'t str>,
}

impl<'t> Signature<'t> {
    fn new(text: &'t str, task: &Task) -> Signature<'t> {
        let before = &text[..body_range(task).start];
        let start = code_only(before).rfind("fn ").unwrap_or_default();
        let mut tokens = tokens(before);
        tokens.retain(|token| token.start >= start);

        let patterns: Vec<Range<usize>> = parameter_patterns(&before[start..])
            .into_iter()
            .map(|range| start + range.start..start + range.end)
            // Only a receiver has no type.
            .filter(|range| words(&before[range.end..]).first() == Some(&":"))
            .collect();
        let rest = tokens
            .into_iter()
            .filter(|token| !patterns.iter().any(|range| range.contains(&token.start)))
            .map(|token| &text[token])
            .filter(|word| *word != ",")
            .collect();
        Signature { patterns, rest }
    }
}

/// Returns the body of each function that belongs to `task`.
fn bodies<'s>(sources: &'s Sources, task: &str) -> Vec<&'s str> {
    let mut bodies = Vec::new();
    for text in sources.values() {
        bodies.extend(
            skeleton::tasks(text)
                .unwrap_or_default()
                .into_iter()
                .filter(|function| function.label == task)
                .map(|function| &text[body_range(&function)]),
        );
    }
    bodies
}

/// Strips a reference body of its comments and debug assertions, which would explain the learner's
/// own tasks.
fn lent_code(body: &str) -> String {
    const FUNCTION: &str = "fn lent() ";
    let code = without_remarks(&format!("{FUNCTION}{}", body.replace("\r\n", "\n")));
    code[FUNCTION.len()..].to_string()
}

/// Hashes the code in `body`, ignoring comments and formatting.
fn hash(body: &str) -> String {
    hash_without(body, &LAYOUT_TOKENS)
}

fn hash_without(body: &str, ignored: &[&str]) -> String {
    let mut words = words(body);
    words.retain(|word| !ignored.contains(word));
    file_list::sha256(words.join(" ").as_bytes())[..HASH_DIGITS].to_string()
}

/// Returns the innermost block around `offset`, including its braces. Returns `None` if the braces
/// in `text` are unbalanced.
fn block_around(text: &str, offset: usize) -> Option<Range<usize>> {
    let mut open = Vec::new();
    let mut found = None;
    for (index, brace) in code_only(text).match_indices(['{', '}']) {
        if brace == "{" {
            open.push(index);
            continue;
        }
        let block = open.pop()?..index + 1;
        found = found.or(block.contains(&offset).then_some(block));
    }
    found.filter(|_| open.is_empty())
}

/// Returns the starter code that should replace `body`. That's the skeleton's body if it has more
/// than a `todo!`, or else a `todo!` with matching indentation.
fn starter_body(skeleton: &Sources, task: &str, body: &str) -> String {
    let indent = indent_of(body);
    let bare = format!("{{\n{indent}    todo!(\"task {task}\")\n{indent}}}");
    bodies(skeleton, task)
        .into_iter()
        .find(|starter| words(starter) != words(&bare))
        .map_or(bare, str::to_string)
}

/// Returns the indentation of a block's closing brace.
fn indent_of(block: &str) -> &str {
    indentation(block.lines().last().unwrap_or_default())
}

/// Returns the comments in `body`, except for the mark and those that `starter` has too.
fn learner_comments(body: &str, starter: &str) -> Vec<String> {
    let comments_in = |text: &str| {
        comments(text)
            .map(|range| text[range].trim_end().to_string())
            .collect::<Vec<_>>()
    };
    let mut own = comments_in(body);
    let provided = comments_in(starter);
    own.retain(|comment| !comment.starts_with(MARK) && !provided.contains(comment));
    own
}

/// Returns the lines of `body` that aren't in our code for `task`, commented out.
fn learner_lines(body: &str, reference: &Sources, task: &str) -> Vec<String> {
    let ours: String = bodies(reference, task).into_iter().map(lent_code).collect();
    let ours: BTreeSet<&str> = ours.lines().map(str::trim).collect();
    let inside = body[1..body.len() - 1].lines().map(str::trim);
    inside
        .map(|line| line.split(MARK).next().unwrap_or_default())
        .filter(|line| !line.is_empty() && !ours.contains(line))
        .map(|line| format!("// {}", line.trim_prefix("// ")))
        .collect()
}

/// Inserts `lines` after the opening brace of `block`, and matches the line endings of `file`.
fn with_first_lines(block: &str, lines: &[String], file: &str) -> String {
    let indent = indent_of(block);
    let mut text = String::from("{");
    text.extend(lines.iter().map(|line| format!("\n{indent}    {line}")));
    if !lines.is_empty() && !block[1..].starts_with(['\r', '\n']) {
        text.push('\n');
    }

    let text = (text + &block[1..]).replace("\r\n", "\n");
    if file.contains("\r\n") {
        text.replace('\n', "\r\n")
    } else {
        text
    }
}

#[cfg(test)]
mod tests;
