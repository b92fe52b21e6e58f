//! Strips the comments and debug assertions from our solutions.
//!
//! They explain how the code is supposed to work, so they could give away the bug in a hunt, or a
//! learner's own task in the short course.

use lab_source::rust_text::{code_only, comments, functions};
use std::ops::Range;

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
        kept += before.trim_suffix('\n');
        copied_to = range.end;
    }
    kept + &text[copied_to..]
}

#[cfg(test)]
mod tests {
    use super::without_remarks;

    #[test]
    fn comments_and_debug_assertions_are_removed_without_leaving_blank_lines() {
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
