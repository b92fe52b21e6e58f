//! Finds links, HTML and includes in a page, parsing its Markdown the way mdBook does. All offsets
//! and ranges are in bytes.

use lab_base::error::Error;
use lab_core::workbook::checksums;
use percent_encoding::percent_decode_str;
use pulldown_cmark::{CodeBlockKind, Options, Parser};
pub use pulldown_cmark::{Event, Tag, TagEnd};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Returns the Markdown files in `paths`, sorted. Each path is a file or a directory, relative to
/// `root`.
pub fn pages(root: &Path, paths: &[&str]) -> Result<Vec<PathBuf>, Error> {
    let paths: Vec<PathBuf> = paths.iter().map(|path| root.join(path)).collect();
    let mut pages = checksums::files_below(&paths)?;
    pages.retain(|page| page.extension().is_some_and(|ext| ext == "md"));
    pages.sort();
    Ok(pages)
}

/// Parses `page`, and returns each event with the range that it came from.
pub fn events(page: &str) -> impl Iterator<Item = (Event<'_>, Range<usize>)> {
    let options =
        Options::ENABLE_TABLES | Options::ENABLE_FOOTNOTES | Options::ENABLE_HEADING_ATTRIBUTES;
    Parser::new_ext(page, options).into_offset_iter()
}

/// A link or an image.
pub struct Link {
    /// The range of the whole link.
    pub range: Range<usize>,
    /// The range of the text between its brackets.
    pub text: Range<usize>,
    /// The destination, percent-decoded.
    pub target: String,
}

/// Returns the Markdown links and images in `page`. Use [`attributes`] for the ones in HTML.
pub fn links(page: &str) -> Vec<Link> {
    let mut links: Vec<Link> = Vec::new();
    for (event, mut range) in events(page) {
        // A link's text starts out empty, and grows with each event inside the link.
        let enclosing = links
            .iter_mut()
            .find(|link| link.range.contains(&range.end));
        if let Some(link) = enclosing.filter(|link| link.range.start < range.start) {
            link.text.end = link.text.end.max(range.end);
        }

        let target = match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => dest_url,
            _ => continue,
        };
        // An autolink such as `<ann@example.org>` doesn't refer to a file.
        if page[range.start..].starts_with('<') {
            continue;
        }
        // The parser's range leaves out the final `[]` of `[text][]`.
        if page[range.end..].starts_with("[]") {
            range.end += "[]".len();
        }
        links.push(Link {
            text: range.start + 1..range.start + 1,
            range,
            target: percent_decode(&target),
        });
    }
    links
}

fn percent_decode(url: &str) -> String {
    percent_decode_str(url).decode_utf8_lossy().into()
}

/// Finds the quoted HTML attributes with one of these `names`. Returns the offset of each one's
/// `=`, and its percent-decoded value.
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

/// Returns `page` in lowercase, with inline and fenced code blanked out. Offsets stay the same.
fn searchable_html(page: &str) -> String {
    let mut html = page.to_ascii_lowercase();
    for (event, range) in events(page) {
        // Indented code blocks are kept, because a tag that's indented too far is still meant as a
        // tag.
        if let Event::Code(_) | Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) = event {
            html.replace_range(range.clone(), &" ".repeat(range.len()));
        }
    }
    html
}

/// Returns the range of each `<details>` element, including nested ones. An element that's never
/// closed runs to the end of the page, unless it starts in an HTML comment.
pub fn collapsed_sections(page: &str) -> Vec<Range<usize>> {
    let html = searchable_html(page);
    let mut sections = Vec::new();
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
            sections.extend(starts.pop().map(|start| start..end));
        }
    }

    sections.extend(open.iter().map(|start| *start..page.len()));
    sections
}

/// Returns the argument of each `{{#include path:part}}` or `{{#rustdoc_include …}}` that isn't
/// escaped with a backslash.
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

/// If `line` is one of the directives of `lab-figures`, returns the file that it quotes.
pub fn directive_file(line: &str) -> Option<&str> {
    let mut words = line.strip_prefix("{{#")?.split([' ', '}']);
    match words.next()? {
        "invariant" | "signature" | "solution" | "types" => words.next(),
        _ => None,
    }
}

/// Applies `edits` to `page`. If two ranges overlap, both are removed, and only the one that starts
/// first gets its replacement.
pub fn apply_edits<'n>(page: &str, edits: impl Iterator<Item = (Range<usize>, &'n str)>) -> String {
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
