//! The book's mdBook preprocessor.
//!
//! Its main job is to show recorded runs. When a page says
//! `{{#include ../assets/traces/lock/d4.md}}`, that file doesn't exist. We generate it from the
//! trace `d4.json`, as a list with one sentence per event.
//!
//! It also expands the directives that quote types, signatures, invariants and our solutions.
//! [`short`] adds the short course, and [`opening`] puts the lab's name on each of its pages.
//! [`spoilers`] is a second pass, which keeps solutions and hints out of the search results.
//!
//! This crate is separate from `lab-book`, so that a plain `mdbook build` only has to compile the
//! simulator for it.

mod declaration;
mod directives;
mod invariant;
pub mod opening;
pub mod short;
mod signature;
mod solution;
mod source;
pub mod spoilers;
mod types;

use serde_json::Value;
use sim::internal::trace::{Trace, figure};
use std::fs;
use std::path::Path;

const INCLUDE: &str = "{{#include ";
const TRACES: &str = "assets/traces/";
/// On a bug's page, this starts the name and hints of its *hunt*, an exercise in finding that bug.
const HUNT_MARKER: &str = "<!-- hunt";

/// Renders the trace at `path` as a list of its events, which the book's search skips. `name`
/// identifies it on the page, as in `lock/d4`.
pub fn render_trace(name: &str, path: &Path) -> Result<String, String> {
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    let trace = Trace::from_json(&text).map_err(|error| format!("{}: {error}", path.display()))?;
    let html = figure(&without_nested_fields(trace), name);
    Ok(spoilers::mark_run(&html))
}

/// Drops nested values from the state changes of each event, because they're unreadable in a line
/// of text. The player draws those fields instead.
fn without_nested_fields(mut trace: Trace) -> Trace {
    let is_scalar = |value: &Value| !value.is_object() && !value.is_array();
    for event in &mut trace.events {
        event.s.retain(|_, value| match value {
            Value::Array(items) => items.iter().all(is_scalar),
            other => is_scalar(other),
        });
    }
    trace
}

/// Expands the trace includes and our own directives in `text`, the contents of the page `file`.
///
/// Other includes are left to mdBook, which also reports a missing trace. An include of a bug's
/// page is first cut short, to leave out the bug's hunt.
pub fn expand(file: &Path, text: &str) -> Result<String, String> {
    let mut output = String::new();
    let mut rest = text;
    while let Some((before, after)) = rest.split_once(INCLUDE) {
        output.push_str(before);
        let (path, after_include) = after.split_once("}}").unwrap_or_default();
        let trace = file.with_file_name(path.trim()).with_extension("json");
        let name = path
            .trim()
            .split_once(TRACES)
            .and_then(|(_, name)| name.strip_suffix(".md"));

        let is_escaped = before.ends_with('\\');
        if let Some(name) = name
            && !is_escaped
            && trace.is_file()
        {
            output.push_str(render_trace(name, &trace)?.trim_end());
            rest = after_include;
        } else if let Some(shorter) = without_hunt(file, path.trim()) {
            output.extend([INCLUDE, &shorter]);
            rest = &after[path.len()..];
        } else {
            output.push_str(INCLUDE);
            rest = after;
        }
    }
    directives::expand(file, &(output + rest))
}

/// If `include` runs to the end of a bug's page, returns one that stops above the hunt's name and
/// hints. For example, `D4.md:8:` becomes `D4.md:8:40` if the hunt starts on line 41.
fn without_hunt(file: &Path, include: &str) -> Option<String> {
    let (path, lines) = include.split_once(':').unwrap_or((include, ":"));
    let first = lines.strip_suffix(':')?;
    // If the file can't be read, mdBook reports that.
    let page = fs::read_to_string(file.with_file_name(path)).ok()?;
    let last = page
        .lines()
        .position(|line| line.starts_with(HUNT_MARKER))?;
    Some(format!("{path}:{first}:{last}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bugs_page_is_included_without_its_hunt() {
        let file = std::env::temp_dir().join(format!("bug-{}.md", std::process::id()));
        fs::write(&file, "Title\r\nStory\r\n\r\n<!-- hunt\r\n-->\r\n").unwrap();
        let name = file.file_name().unwrap().display();
        let include = |lines| format!("{INCLUDE}{name}{lines}}}}}");
        let actual = ["", ":2:", ":1:2"].map(|lines| expand(&file, &include(lines)).unwrap());
        fs::remove_file(&file).unwrap();
        assert_eq!(actual, ["::3", ":2:3", ":1:2"].map(include));
    }

    #[test]
    fn only_unescaped_includes_of_existing_traces_are_expanded() {
        let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../book/src/lock");
        let expected = render_trace("lock/d4", &dir.join("../assets/traces/lock/d4.json"));
        let include = "{{#include ../assets/traces/lock/d4.md}}";
        let escaped = "\\{{#include ../assets/traces/lock/d4.md}}";
        let others = format!(
            "{escaped} {{{{#include a.rs:b}}}} {{{{#include ../assets/traces/lock/gone.md}}}} \
             {{{{#include "
        );
        assert!(expected.is_ok());
        let actual = expand(&dir.join("page.md"), &format!("{include}\n{others}"));
        assert_eq!(
            actual,
            expected.map(|list| format!("{}\n{others}", list.trim_end()))
        );
    }
}
