//! Expands our own directives, which quote part of another file in a page.
//!
//! A directive is a line of the form `{{#NAME FILE ITEM…}}`, where `FILE` is relative to the page.
//! For example, `{{#signature ../table.rs 1.2}}` shows the signature of task 1.2.

use crate::source::Source;
use crate::{invariant, signature, solution, types};
use std::fs;
use std::path::Path;

/// Renders the given items of a file as Markdown.
type Directive = fn(&Source, &str) -> Result<String, String>;

const DIRECTIVES: [(&str, Directive); 4] = [
    ("{{#invariant ", invariant::render),
    ("{{#signature ", signature::render),
    ("{{#solution ", solution::render),
    ("{{#types ", types::render),
];

/// Expands every directive in `text`, the contents of `page`.
pub fn expand(page: &Path, text: &str) -> Result<String, String> {
    text.split_inclusive('\n')
        .map(|line| {
            expand_line(page, line)
                .map_err(|err| format!("{}: {}: {err}", page.display(), line.trim_end()))
        })
        .collect()
}

fn expand_line(page: &Path, line: &str) -> Result<String, String> {
    let Some((prefix, directive)) = DIRECTIVES
        .iter()
        .find(|(prefix, _)| line.starts_with(prefix))
    else {
        return Ok(line.to_string());
    };

    let arguments = line[prefix.len()..].trim_end_matches(['}', ' ', '\r', '\n']);
    let (path, items) = arguments
        .split_once(' ')
        .ok_or("expected a file, followed by the items to show")?;
    let source = Source {
        path: path.trim_start_matches("../").to_string(),
        text: fs::read_to_string(page.with_file_name(path)).map_err(|err| err.to_string())?,
    };
    directive(&source, items.trim())
}
