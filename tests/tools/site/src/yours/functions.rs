//! Instruments a copy of the learner's code to track which function is running, so that a diagram
//! can name the one that panics or never returns.

use lab::rust_text::{next_body, words};
use lab::skeleton;
use lab_core::short::lending;
use lab_core::text::function_path;
use lab_core::workbook::manifest::line_of;
use std::fmt;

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

/// Inserts a `live::yours::calls::Call` at the start of each function in `text` that can take one,
/// without changing any line numbers.
///
/// Each instrumented function is appended to `functions`. Its position there, counted from 1, is
/// the number that it reports at run time.
pub fn instrument(file: &str, text: &str, functions: &mut Vec<Function>) -> String {
    // If the learner has moved the tasks' comments, we can still report names and lines.
    let tasks = skeleton::tasks(text).unwrap_or_default();
    let filled_in = lending::tasks(&[(file.into(), text.into())].into());

    let mut output = String::new();
    let mut copied = 0;
    let mut previous_end = 0;
    for (mut name, range) in function_path::all(text) {
        let before = &text[previous_end..range.start];
        previous_end = range.end;
        let Some((open_brace, _)) = next_body(text, range.start) else {
            continue;
        };
        let signature = &text[range.start..open_brace];
        let body = &text[open_brace + 1..range.end];
        if !can_instrument(before, signature, body) {
            continue;
        }

        let task = tasks.iter().find(|task| task.body.0 == open_brace);
        let is_filled_in = task.is_some_and(|task| filled_in.contains(&task.label));
        if let Some(task) = task {
            name += &format!(" (task {})", task.label);
        }
        let location = format!("{file}:{}", line_of(text, range.start));
        functions.push(Function {
            name,
            location,
            is_filled_in,
        });

        output += &text[copied..=open_brace];
        output += &format!(
            "let __call = ::lab_calls::Call::begin({});",
            functions.len()
        );
        copied = open_brace + 1;
    }
    output + &text[copied..]
}

/// Returns false if a call at the start of `body` might not compile. `before` is the text that
/// leads up to the `fn` keyword.
fn can_instrument(before: &str, signature: &str, body: &str) -> bool {
    let is_const = words(before).last() == Some(&"const");
    let is_pointer_type = words(signature).get(1) == Some(&"(");
    let has_inner_attribute =
        words(body).starts_with(&["#", "!"]) || body.contains("//!") || body.contains("/*!");
    !is_const && !is_pointer_type && !has_inner_attribute
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_that_we_filled_in_is_not_blamed_on_the_learner() {
        let text = "/// **Task 1.1** (a)\nfn a() {\n    // Lent for the short course: task 1.1 \
            (3fa9c1)\n}\n\n/// **Task 1.2** (b)\nfn b() {\n}\n";
        let mut functions = Vec::new();
        instrument("lib.rs", text, &mut functions);
        let subjects: Vec<_> = functions.iter().map(Some).map(subject).collect();
        assert_eq!(subjects, ["The code that we filled in", "Your code"]);
    }
}
