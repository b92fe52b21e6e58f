//! Lists the functions that the learner wrote, so that the debugger can point to them.

use lab_base::portable::slashed;
use lab_core::source::authorship::{OwnFunction, Skeleton};
use lab_core::source::learner_sources;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_debugger::Trace;
use lab_debugger::outline::Function;
use lab_source::modules;
use lab_source::rust_text::tokens;
use lab_source::skeleton::Sources;
use std::path::Path;

/// A name as short as `get` or `next` doesn't look like a function's, so it's shown with its type.
const MAX_AMBIGUOUS_NAME_BYTES: usize = 4;

/// The methods of std's collections and of `Option` that are used to change them.
const MUTATING_METHODS: [&str; 18] = [
    "append",
    "clear",
    "drain",
    "entry",
    "extend",
    "get_or_insert",
    "insert",
    "pop",
    "pop_back",
    "pop_first",
    "pop_front",
    "push",
    "push_back",
    "push_front",
    "remove",
    "retain",
    "take",
    "truncate",
];

/// Returns the learner's functions in the lab that produced `trace`.
pub(super) fn outline(workbook: &Workbook, trace: &Trace) -> Vec<Function> {
    let Some(lab) = workbook.labs.iter().find(|lab| lab.name == trace.lab) else {
        return Vec::new();
    };

    let dir = workbook.lab_folder(&lab.name);
    let sources = learner_sources::texts(&dir);
    let original = lab.original.as_ref().unwrap_or(&lab.name);
    // The build has already reported this error, and the run can be explained without an outline.
    let Ok(skeleton) = Skeleton::read(&workbook.root.join("solutions").join(original)) else {
        return Vec::new();
    };

    let dir = dir.strip_prefix(&workbook.root).unwrap_or(&dir);
    outline_of(lab, &trace.test, dir, &sources, &skeleton)
}

/// Outlines the `sources` of the package in `dir`, for a failure of `test`.
pub fn outline_of(
    lab: &Lab,
    test: &str,
    dir: &Path,
    sources: &Sources,
    skeleton: &Skeleton,
) -> Vec<Function> {
    // The learner's own tests don't belong to a stage.
    let has_test = |stage: &&Stage| stage.all_tests().any(|other| other.name == test);
    let stage = lab.stages.iter().find(has_test);

    let mut functions = Vec::new();
    for (file, text) in sources {
        let line_ends: Vec<usize> = text.match_indices('\n').map(|(end, _)| end).collect();
        let line_at = |offset| 1 + line_ends.partition_point(|&end| end < offset);
        let own = skeleton.own_functions(file, text);
        for function in &own {
            if function.tasks.iter().any(|task| lab.lent.contains(*task)) {
                continue;
            }

            let start = function.range.start;
            let writes = written_fields(&text[function.range.clone()]).into_iter();
            functions.push(Function {
                file: slashed(&dir.join(file)),
                first_line: line_at(start),
                last_line: line_at(function.range.end),
                name: display_name(function).into(),
                is_suspect: stage
                    .is_some_and(|stage| is_in_stage(stage, file, &tasks_of(function, &own, text))),
                writes: writes
                    .map(|(name, offset)| (name.into(), line_at(start + offset)))
                    .collect(),
            });
        }
    }
    functions
}

fn display_name<'f>(function: &'f OwnFunction<'_>) -> &'f str {
    if function.name().len() > MAX_AMBIGUOUS_NAME_BYTES {
        function.name()
    } else {
        &function.path
    }
}

/// Returns the tasks that `function` is part of. A helper is part of the tasks that call it, among
/// the learner's `own` functions in the same file, whose `text` this is.
fn tasks_of<'s>(function: &OwnFunction<'s>, own: &[OwnFunction<'s>], text: &str) -> Vec<&'s str> {
    if !function.tasks.is_empty() {
        return function.tasks.clone();
    }
    let call = format!("{}(", function.name());
    own.iter()
        .filter(|caller| text[caller.range.clone()].contains(&call))
        .flat_map(|caller| caller.tasks.clone())
        .collect()
}

fn is_in_stage(stage: &Stage, file: &Path, tasks: &[&str]) -> bool {
    // A design of the learner's own isn't divided into tasks, and a hunt's stages don't list
    // theirs.
    if tasks.is_empty() || stage.tasks.is_empty() {
        let mut files = stage.files.iter();
        return files.any(|listed| modules::is_within(file, listed));
    }
    stage
        .tasks
        .iter()
        .any(|task| tasks.contains(&task.as_str()))
}

/// Returns the name and the offset of each field that `code` assigns or mutates. This only decides
/// which line we point to, so it's fine to miss a change that goes through a reference.
fn written_fields(code: &str) -> Vec<(&str, usize)> {
    let ranges = tokens(code);
    let words: Vec<&str> = ranges.iter().map(|range| &code[range.clone()]).collect();
    let is_written = |index: &usize| match (&words[..*index], &words[index + 1..]) {
        ([.., "."], ["=", "=" | ">", ..]) => false,
        ([.., "."], ["=", ..] | ["+" | "-" | "*" | "/" | "%" | "|" | "&" | "^", "=", ..]) => true,
        ([.., "."], [".", method, "(", ..]) => MUTATING_METHODS.contains(method),
        // As in `mem::take(&mut self.reads)`.
        ([.., "&", "mut", _, "."], [")" | ",", ..]) => true,
        _ => false,
    };
    (0..words.len())
        .filter(is_written)
        .map(|index| (words[index], ranges[index].start))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::written_fields;

    #[test]
    fn assignments_and_mutations_are_writes_and_reads_are_not() {
        let code = "if self.term == vote.term && self.log.len() >= self.commit { \
                    self.commit = 1; lock.tries *= 2; self.votes.insert(from); \
                    take(&mut self.reads); send(&self.name); } // self.role = Leader";
        let names: Vec<&str> = written_fields(code).iter().map(|(name, _)| *name).collect();
        assert_eq!(names, ["commit", "tries", "votes", "reads"]);
    }
}
