//! Changes that we make to a copy of a lab before we compile it.
//!
//! An edit doesn't add or remove line breaks, so errors and panics have the original's line numbers.

use lab_source::rust_text::{next_body, tokens, words};
use lab_source::skeleton::Sources;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Replaces a range of bytes in one source file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edit {
    pub file: PathBuf,
    pub range: Range<usize>,
    pub text: String,
}

impl Edit {
    pub fn insert(file: &Path, offset: usize, text: &str) -> Edit {
        Edit {
            file: file.into(),
            range: offset..offset,
            text: text.into(),
        }
    }
}

/// Applies `edits`, whose ranges refer to the unchanged `sources` and don't overlap.
pub fn apply(mut sources: Sources, edits: &[Edit]) -> Sources {
    let mut edits: Vec<&Edit> = edits.iter().collect();
    edits.sort_by_key(|edit| edit.range.start);

    // Go backward, so that the earlier offsets stay valid.
    for edit in edits.into_iter().rev() {
        if let Some(text) = sources.get_mut(&edit.file) {
            text.replace_range(edit.range.clone(), &edit.text);
        }
    }
    sources
}

/// Returns the offset at which a statement can go first in the function whose `fn` is at `start`.
/// Returns `None` if the function has no body, or if it's `const` and so can't call our code.
pub fn function_entry(text: &str, start: usize) -> Option<usize> {
    let qualifiers = text[..start].rsplit(['{', '}', ';']).next().map(words)?;
    let is_const = qualifiers
        .iter()
        .rfind(|word| !["unsafe", "extern"].contains(word) && !word.starts_with('"'))
        .is_some_and(|word| *word == "const");
    let (open, close) = next_body(text, start)?;
    let is_pointer_type = words(&text[start..open]).get(1) == Some(&"(");
    if is_const || is_pointer_type {
        return None;
    }
    Some(open + 1 + length_of_inner_attributes(&text[open + 1..close]))
}

/// Returns how many bytes at the start of `body` a statement has to skip. Attributes such as
/// `#![allow(unused)]` and `//!` comments have to come before every statement.
fn length_of_inner_attributes(body: &str) -> usize {
    let mut tokens = tokens(body).into_iter();
    let mut end = 0;
    loop {
        let first = tokens.next().unwrap_or(body.len()..body.len());
        if &body[first.clone()] != "#" || tokens.next().map(|token| &body[token]) != Some("!") {
            let comments = &body[end..first.start];
            let has_docs = comments.contains("//!") || comments.contains("/*!");
            return if has_docs { first.start } else { end };
        }

        let mut depth = 0;
        for token in tokens.by_ref() {
            end = token.end;
            match &body[token] {
                "[" => depth += 1,
                "]" if depth <= 1 => break,
                "]" => depth -= 1,
                _ => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Marks the entry of the first function in `text` with `@`.
    fn marked(text: &str) -> Option<String> {
        let offset = function_entry(text, text.find("fn").unwrap())?;
        let sources = Sources::from([("a.rs".into(), text.into())]);
        let edit = Edit::insert(Path::new("a.rs"), offset, "@");
        apply(sources, &[edit]).into_values().next()
    }

    #[test]
    fn a_statement_goes_after_the_inner_attributes() {
        for expected in [
            "// not const\nfn a() {@ \"{\" }",
            "fn a() {@\n #[allow(x)] let b = 1; }",
            "fn a() {\n #![allow(x)] #![doc = m![1]]@\n b() }",
            "fn a() {\n //! Docs.\n @b() }",
            "fn a() { #![inline] /*! Docs. */ @}",
        ] {
            assert_eq!(marked(&expected.replace('@', "")).unwrap(), expected);
        }
    }

    #[test]
    fn some_functions_cannot_take_a_statement() {
        for text in [
            "pub const\nfn a() {}",
            "const /* x */ unsafe extern \"C\" fn a() {}",
            "trait T { fn a(); }",
            "impl T for fn(u8) {}",
        ] {
            assert_eq!(marked(text), None, "{text}");
        }
    }
}
