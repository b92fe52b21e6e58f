//! Derives a hunt's code from the reference solution.
//!
//! We apply the bug, turn the later stages back into `todo!`s, and remove the comments, debug
//! assertions and task numbers that could give the bug away. Every file gets the same treatment, so
//! that the changed lines don't stand out.

use super::{Hunt, task_labels};
use crate::source::later_stages;
use crate::workbook::Workbook;
use lab::error::Error;
use lab::markers;
use lab::rust_text::{code_only, comments, functions};
use lab::skeleton::{self, Sources};
use std::io::{self, Write};
use std::ops::Range;
use std::path::Path;
use std::process::{Command, Stdio};

/// Returns the code that the learner gets, before it's [`formatted`].
pub fn with_bug(workbook: &Workbook, hunt: &Hunt) -> Result<Sources, Error> {
    let mut sources = skeleton::read_sources(&workbook.solution_folder(&hunt.lab))?;
    hunt.bug
        .patch
        .apply(&mut sources)
        .map_err(|reason| page_error(hunt, reason))?;
    remove_spoilers(workbook, hunt, &sources)
}

/// Returns the hunt's code without the bug.
pub fn fixed(workbook: &Workbook, hunt: &Hunt) -> Result<Sources, Error> {
    let reference = skeleton::read_sources(&workbook.solution_folder(&hunt.lab))?;
    remove_spoilers(workbook, hunt, &reference)
}

fn remove_spoilers(workbook: &Workbook, hunt: &Hunt, solution: &Sources) -> Result<Sources, Error> {
    let lab = workbook.lab(&hunt.lab)?;
    if let Some(path) = later_stages::inseparable(solution, lab, hunt.last_stage) {
        let path = path.display();
        let reason = format!("{path} also solves a later stage: raise the hunt's `last_stage`");
        return Err(page_error(hunt, reason));
    }

    let mut sources = later_stages::remove(solution, lab, hunt.last_stage);
    for text in rust_files(&mut sources) {
        // Patching a file changes its line endings, so normalize them in every file.
        *text = without_remarks(&markers::strip(&text.replace("\r\n", "\n")));
        *text = task_labels::remove(text);
    }
    Ok(sources)
}

fn page_error(hunt: &Hunt, message: String) -> Error {
    Error::Manifest {
        file: hunt.bug.file.clone(),
        line: 1,
        message,
    }
}

fn rust_files(sources: &mut Sources) -> impl Iterator<Item = &mut String> {
    let is_rust = |path: &Path| path.extension().is_some_and(|extension| extension == "rs");
    sources
        .iter_mut()
        .filter_map(move |(path, text)| is_rust(path).then_some(text))
}

/// Removes plain comments and debug assertions. Doc comments stay, unless they're inside a
/// function.
pub(crate) fn without_remarks(text: &str) -> String {
    let functions = functions(text);
    let remarks = comments(text).filter(|comment| {
        let is_doc = matches!(
            text.get(comment.start..comment.start + 3),
            Some("///" | "//!" | "/**" | "/*!")
        );
        !is_doc
            || functions
                .iter()
                .any(|function| (function.start..function.end).contains(&comment.start))
    });
    let mut text = remove_ranges(text, remarks);

    while let Some(assertion) = first_assertion(&code_only(&text)) {
        text = remove_ranges(&text, [assertion]);
    }
    text
}

/// Finds the first debug assertion statement. `code` must have its comments and strings blanked.
fn first_assertion(code: &str) -> Option<Range<usize>> {
    let begins_statement = |offset: &usize| code[..*offset].trim_end().ends_with(['{', '}', ';']);
    let start = code
        .match_indices("debug_assert")
        .map(|(offset, _)| offset)
        .find(begins_statement)?;

    let mut depth = 0;
    let length = code[start..].find(|c| {
        depth += i32::from(c == '(') - i32::from(c == ')');
        c == ')' && depth == 0
    })?;
    let end = start + length + 1;
    Some(start..end + usize::from(code[end..].starts_with(';')))
}

/// Removes each range along with the indentation and line break before it, so that no blank line
/// shows where it was. The ranges must be in order.
fn remove_ranges(text: &str, ranges: impl IntoIterator<Item = Range<usize>>) -> String {
    let mut kept = String::new();
    let mut copied_to = 0;
    for range in ranges {
        let before = text[copied_to..range.start].trim_end_matches([' ', '\t']);
        kept += before.strip_suffix('\n').unwrap_or(before);
        copied_to = range.end;
    }
    kept + &text[copied_to..]
}

/// Advice for someone who doesn't have rustfmt.
pub const GET_RUSTFMT: &str =
    "run `rustup component add rustfmt`, or install your distribution's rustfmt package";

/// Runs rustfmt on the sources. A bug's diff is written to be short, so its formatting might stand
/// out otherwise.
pub fn formatted(root: &Path, mut sources: Sources) -> Result<Sources, Error> {
    for text in rust_files(&mut sources) {
        *text = rustfmt(root, text).map_err(|reason| {
            Error::Environment(format!(
                "a hunt needs rustfmt, but it failed ({reason}): {GET_RUSTFMT}"
            ))
        })?;
    }
    Ok(sources)
}

fn rustfmt(root: &Path, text: &str) -> io::Result<String> {
    let mut child = Command::new("rustfmt")
        .args(["--edition", "2024"])
        .current_dir(root)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;

    // rustfmt reads all of its input before it writes anything, so this can't deadlock.
    let input = child.stdin.as_mut().expect("the input is a pipe");
    input.write_all(text.as_bytes())?;

    let output = child.wait_with_output()?;
    if output.status.success() {
        String::from_utf8(output.stdout).map_err(io::Error::other)
    } else {
        Err(io::Error::other(output.status.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::without_remarks;

    #[test]
    fn comments_and_assertions_leave_no_gap_and_contracts_stay() {
        let text = r#"/// Grants.
fn grant() {
    // The disk comes first,
    /// then the reply,
    /* and then
    the rest. */
    send("a // b"); // Größer.
    debug_assert!(
        is_synced(),
        "a ); in a text"
    );
    assert!(is_sent());
}
"#;
        let expected = "/// Grants.\nfn grant() {\n    send(\"a // b\");\n    assert!(is_sent());\n\
                        }\n";
        assert_eq!(without_remarks(text), expected);
    }
}
