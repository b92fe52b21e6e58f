//! Checks the relative links and `{{#include}}`s in the book and the two main READMEs. Each target
//! must exist, and so must the heading, anchor or lines that it refers to.

use crate::output::report;
use crate::{anchors, raw_markdown};
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_base::style;
use lab_core::workbook::manifest::line_of;
use lab_core::workbook::{Workbook, trace_of};
use lab_pages::markdown::{self, includes};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Runs `cargo lab check links`, which also looks for [`raw_markdown`].
pub fn check(workbook: &Workbook) -> Result<bool, Error> {
    let source = workbook.root.join("book/src");
    let paths = ["book/src", "README.md", "tests/README.md"];
    let pages = markdown::pages(&workbook.root, &paths)?;
    let summary = source.join("SUMMARY.md");

    let mut count = 0;
    let mut problems = Vec::new();
    for page in &pages {
        let path = workbook.display_path(page);
        let text = read_text(page)?;
        for (line, problem) in page_problems(page, &text, &mut count)? {
            problems.push(format!("{path}:{line}: {problem}"));
        }
    }
    if summary.is_file() {
        problems.extend(unlisted_pages(&source, &read_text(&summary)?, &pages));
    }

    for line in &problems {
        style::put(&format!("        {line}\n"));
    }
    let message = match problems.len() {
        0 => format!("{count} links and snippets in {} pages", pages.len()),
        broken => format!("{broken} of {count} links and snippets are broken"),
    };
    let links_ok = report(problems.is_empty(), "links", &message);
    Ok(raw_markdown::check(workbook)? && links_ok)
}

/// Returns the line number and a description of each broken link or include. Adds the number that
/// it checked to `count`.
fn page_problems(
    page: &Path,
    text: &str,
    count: &mut usize,
) -> Result<Vec<(usize, String)>, Error> {
    let mut problems = Vec::new();
    for (line, number) in text.lines().zip(1..) {
        let directive_file = markdown::directive_file(line);
        for include in includes(line).into_iter().chain(directive_file) {
            *count += 1;
            problems.extend(include_problem(page, include)?.map(|err| (number, err)));
        }
    }

    let mut targets = markdown::attributes(text, &["href", "src"]);
    let links = markdown::links(text).into_iter();
    targets.extend(links.map(|link| (link.range.start, link.target)));
    for (offset, target) in targets {
        *count += 1;
        problems.extend(link_problem(page, &target)?.map(|err| (line_of(text, offset), err)));
    }
    problems.sort();
    Ok(problems)
}

/// Describes what's wrong with an include, if anything. `include` has the form `path`,
/// `path:first:last` or `path:anchor`.
fn include_problem(page: &Path, include: &str) -> Result<Option<String>, Error> {
    let (path, part) = split_suffix(include, ':');
    let file = page.parent().unwrap_or(page).join(path);
    let file = trace_of(&file).unwrap_or(file);
    if !file.is_file() {
        return Ok(Some(format!("includes {path}, which doesn't exist")));
    }
    let text = read_text(&file)?;
    let Some(part) = part else {
        return Ok(None);
    };

    let is_range = part
        .split(':')
        .all(|n| n.is_empty() || n.parse::<usize>().is_ok());
    if is_range {
        let lines = text.lines().count();
        let last = part
            .split(':')
            .filter_map(|n| n.parse::<usize>().ok())
            .max();
        return Ok(last
            .filter(|last| *last > lines)
            .map(|last| format!("includes line {last} of {path}, which has {lines}")));
    }

    let has_marker = |marker: &str| {
        let suffix = format!("{marker}: {part}");
        text.lines().any(|line| line.trim_end().ends_with(&suffix))
    };
    if has_marker("ANCHOR") && has_marker("ANCHOR_END") {
        return Ok(None);
    }
    Ok(Some(format!(
        "includes {path}:{part}: no `ANCHOR: {part}` and `ANCHOR_END: {part}` in it"
    )))
}

/// Describes what's wrong with a link from `page` to `target`, if anything.
fn link_problem(page: &Path, target: &str) -> Result<Option<String>, Error> {
    let is_external = target.contains("://") || target.starts_with("mailto:");
    if is_external || target.is_empty() || target.starts_with('/') {
        return Ok(None);
    }

    let (path, anchor) = split_suffix(target, '#');
    let dir = page.parent().unwrap_or(page);
    let file = match path {
        "" => page.to_path_buf(),
        path => dir.join(path.replace(".html", ".md")),
    };
    if !file.exists() {
        return Ok(Some(format!("links to {path}, which doesn't exist")));
    }

    if let Some(anchor) = anchor
        && file.extension().is_some_and(|ext| ext == "md")
        && !anchors_of(&file)?.contains(anchor)
    {
        return Ok(Some(format!(
            "links to {target}, but there is no heading `#{anchor}`"
        )));
    }
    Ok(None)
}

/// Splits `text` at the first `separator`, if it has one.
fn split_suffix(text: &str, separator: char) -> (&str, Option<&str>) {
    match text.split_once(separator) {
        Some((path, suffix)) => (path, Some(suffix)),
        None => (text, None),
    }
}

/// Returns the anchors of a page, along with those in the Markdown that it includes.
fn anchors_of(page: &Path) -> Result<BTreeSet<String>, Error> {
    let mut expanded = read_text(page)?;
    for include in includes(&expanded.clone()) {
        let mut parts = include.split(':');
        let path = parts.next().unwrap_or(include);
        // The line range matters: it skips a bug page's front matter, which would parse as a
        // heading.
        let first: usize = parts
            .next()
            .and_then(|number| number.parse().ok())
            .unwrap_or(1);
        let last = parts.next().and_then(|number| number.parse().ok());
        let file = page.parent().unwrap_or(page).join(path);
        if path.ends_with(".md") && file.is_file() {
            expanded.push('\n');
            let text = read_text(&file)?;
            let lines = text.split_inclusive('\n').take(last.unwrap_or(usize::MAX));
            expanded.extend(lines.skip(first.saturating_sub(1)));
        }
    }
    Ok(anchors::page_ids(&expanded))
}

/// Returns a message for each page that's missing from `SUMMARY.md`, because mdBook won't render
/// it.
fn unlisted_pages(source: &Path, summary: &str, pages: &[PathBuf]) -> Vec<String> {
    let listed = markdown::links(summary);
    let is_listed = |page: &Path| listed.iter().any(|link| source.join(&link.target) == page);
    pages
        .iter()
        .filter(|page| !is_listed(page))
        .filter_map(|page| page.strip_prefix(source).ok())
        .map(|page| page.display().to_string().replace('\\', "/"))
        // The files in `assets` are only there to be included by other pages.
        .filter(|page| page != "SUMMARY.md" && !page.starts_with("assets/"))
        .map(|page| format!("book/src/{page} is not in SUMMARY.md, so readers can't find it"))
        .collect()
}
