//! The parts of a page, as mdBook reads them. A place is a range of bytes.

use lab::error::Error;
use lab_core::workbook::checksums;
use percent_encoding::percent_decode_str;
use pulldown_cmark::{CodeBlockKind, Options, Parser};
pub use pulldown_cmark::{Event, Tag, TagEnd};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// The Markdown files at these places below `root`, in order.
pub fn pages(root: &Path, paths: &[&str]) -> Result<Vec<PathBuf>, Error> {
    let paths: Vec<PathBuf> = paths.iter().map(|path| root.join(path)).collect();
    let mut pages = checksums::files_below(&paths)?;
    pages.retain(|page| page.extension().is_some_and(|ext| ext == "md"));
    pages.sort();
    Ok(pages)
}

pub fn events(page: &str) -> impl Iterator<Item = (Event<'_>, Range<usize>)> {
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_FOOTNOTES | Options::ENABLE_HEADING_ATTRIBUTES;
    Parser::new_ext(page, options).into_offset_iter()
}

/// A link or an image.
pub struct Link {
    pub place: Range<usize>,
    /// The Markdown between its brackets.
    pub words: Range<usize>,
    pub target: String,
}

pub fn links(page: &str) -> Vec<Link> {
    let mut links: Vec<Link> = Vec::new();
    for (event, mut place) in events(page) {
        let enclosing = links
            .iter_mut()
            .find(|link| link.place.contains(&place.end));
        if let Some(link) = enclosing.filter(|link| link.place.start < place.start) {
            link.words.end = link.words.end.max(place.end);
        }

        let target = match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => dest_url,
            _ => continue,
        };
        // `<ann@example.org>` names no file.
        if page[place.start..].starts_with('<') {
            continue;
        }
        // The parser leaves out the end of `[words][]`.
        if page[place.end..].starts_with("[]") {
            place.end += 2;
        }
        links.push(Link {
            words: place.start + 1..place.start + 1,
            place,
            target: percent_decode(&target),
        });
    }
    links
}

fn percent_decode(url: &str) -> String {
    percent_decode_str(url).decode_utf8_lossy().into()
}

/// The position and the value of each HTML attribute with one of these names.
pub fn attributes(page: &str, names: &[&str]) -> Vec<(usize, String)> {
    let html = searchable_html(page);
    let mut found = Vec::new();
    for (offset, _) in html.match_indices('=') {
        let name = html[..offset].rsplit([' ', '\t', '\n', ':']).next();
        if name.is_some_and(|name| names.contains(&name))
            && let Some(quote @ ("\"" | "'")) = page.get(offset + 1..offset + 2)
            && let Some((value, _)) = page[offset + 2..].split_once(quote)
        {
            found.push((offset, percent_decode(value)));
        }
    }
    found
}

/// The page in lower case, with spaces in the place of code.
fn searchable_html(page: &str) -> String {
    let mut html = page.to_ascii_lowercase();
    for (event, range) in events(page) {
        // An author who indents a tag too far still means a tag.
        if let Event::Code(_) | Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) = event {
            html.replace_range(range.clone(), &" ".repeat(range.len()));
        }
    }
    html
}

/// Each `<details>` element, also a nested one. One that is not closed lasts to the page's end.
pub fn folds(page: &str) -> Vec<Range<usize>> {
    let html = searchable_html(page);
    let mut folds = Vec::new();
    let mut open = Vec::new();
    let mut open_in_comments = Vec::new();
    for (offset, _) in html.match_indices("details") {
        let before = &html[..offset];
        // A tag inside a comment must not pair up with one outside.
        let is_in_comment = before.rfind("<!--") > before.rfind("-->");
        let starts = if is_in_comment {
            &mut open_in_comments
        } else {
            &mut open
        };
        if before.ends_with('<') {
            starts.push(offset - 1);
        } else if before.ends_with("</") {
            let end = html[offset..]
                .find('>')
                .map_or(page.len(), |len| offset + len + 1);
            folds.extend(starts.pop().map(|start| start..end));
        }
    }

    folds.extend(open.iter().map(|start| *start..page.len()));
    folds
}

/// The argument of each `{{#include path:part}}` that no backslash escapes.
pub fn includes(text: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for (offset, start) in text.match_indices("{{#") {
        if let Some(("include" | "rustdoc_include", rest)) =
            text[offset + start.len()..].split_once(' ')
            && !text[..offset].ends_with('\\')
        {
            found.extend(rest.split_once("}}").map(|(inside, _)| inside.trim()));
        }
    }
    found
}

/// The file that the line names, if it is a directive of `lab-figures`.
pub fn directive_file(line: &str) -> Option<&str> {
    let mut words = line.strip_prefix("{{#")?.split([' ', '}']);
    match words.next()? {
        "invariant" | "signature" | "types" => words.next(),
        _ => None,
    }
}

/// The page with new text at these places. Of two nested places, the outer one counts.
pub fn replaced<'n>(page: &str, edits: impl Iterator<Item = (Range<usize>, &'n str)>) -> String {
    let mut edits: Vec<_> = edits.collect();
    edits.sort_by_key(|(range, _)| range.start);

    let mut output = String::new();
    let mut copied = 0;
    for (range, replacement) in edits {
        if range.start >= copied {
            output.extend([&page[copied..range.start], replacement]);
        }
        copied = copied.max(range.end);
    }
    output + &page[copied..]
}
