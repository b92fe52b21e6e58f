//! Instruments a copy of the learner's code to track which function is running, so that a diagram
//! can name the one that panics or never returns.

use lab_base::portable::slashed;
use lab_core::build::edits::{self, Edit};
use lab_core::short::lending;
use lab_core::text::function_path;
use lab_core::workbook::manifest::line_of;
use lab_source::rust_text::next_body;
use lab_source::skeleton;
use std::fmt;
use std::path::Path;

/// What an error message needs to know about one of the learner's functions.
pub struct Function {
    /// For example, `Ring::insert (task 1.2)`.
    pub name: String,
    /// For example, `labs/hash-ring/src/ring.rs:82`.
    location: String,
    /// Whether we filled it in for the short course.
    is_filled_in: bool,
}

/// Returns the subject for a sentence about a failure in `function`.
pub fn subject(function: Option<&Function>) -> &'static str {
    if function.is_some_and(|function| function.is_filled_in) {
        "The code that we filled in"
    } else {
        "Your code"
    }
}

impl fmt::Display for Function {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}, at {}", self.name, self.location)
    }
}

/// Returns the edits that put a `live::yours::calls::Call` at the start of each function that can
/// take one. `text` is the `file` in the package `dir`.
///
/// Each instrumented function is appended to `functions`. Its position there, counted from 1, is
/// the number that it reports at run time.
pub fn instrument(dir: &str, file: &Path, text: &str, functions: &mut Vec<Function>) -> Vec<Edit> {
    // If the learner has moved the tasks' comments, we can still report names and lines.
    let tasks = skeleton::tasks(text).unwrap_or_default();
    let filled_in = lending::tasks(&[(file.into(), text.into())].into());

    let mut calls = Vec::new();
    for (mut name, range) in function_path::all(text) {
        let body = next_body(text, range.start);
        let Some(((open_brace, _), entry)) = body.zip(edits::function_entry(text, range.start))
        else {
            continue;
        };

        let task = tasks.iter().find(|task| task.body.0 == open_brace);
        let is_filled_in = task.is_some_and(|task| filled_in.contains(&task.label));
        if let Some(task) = task {
            name += &format!(" (task {})", task.label);
        }
        let location = format!("{dir}/{}:{}", slashed(file), line_of(text, range.start));
        functions.push(Function {
            name,
            location,
            is_filled_in,
        });

        let call = format!(
            "let __call = ::lab_calls::Call::begin({});",
            functions.len()
        );
        calls.push(Edit::insert(file, entry, &call));
    }
    calls
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_that_we_filled_in_is_not_blamed_on_the_learner() {
        let text = "/// **Task 1.1** (a)\nfn a() {\n    // Lent for the short course: task 1.1 \
            (3fa9c1)\n}\n\n/// **Task 1.2** (b)\nfn b() {\n}\n";
        let mut functions = Vec::new();
        instrument("labs/a", Path::new("lib.rs"), text, &mut functions);
        let subjects: Vec<_> = functions.iter().map(Some).map(subject).collect();
        assert_eq!(subjects, ["The code that we filled in", "Your code"]);
    }
}
