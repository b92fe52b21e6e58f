//! Parses the comments that mark code in a reference solution as the learner's to write, and
//! applies them to produce the skeleton. Each marker has to be on its own line.
//!
//! | marker | effect on the skeleton |
//! |---|---|
//! | `// lab: yours` | omits the next item, field, variant or statement |
//! | `// lab: yours begin` … `// lab: yours end` | omits the lines in between |
//! | `// lab: yours file`, as the first line | omits the file |
//! | `// lab: starter CODE` | inserts `CODE` |
//! | `// lab: skeleton`, as the first line | keeps the rest of the file |
//!
//! An omitted item takes its documentation and attributes with it. `handout` writes the last marker
//! in the files that stand in for a reference.

use crate::rust_text::{code_only, indentation, line_comments};

/// The first line of a file that's already a skeleton.
pub const SKELETON: &str = "// lab: skeleton\n";

/// A line number, starting at 1, and a message that says what's wrong there.
pub type ParseError = (usize, String);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Marker<'t> {
    Item,
    Begin,
    End,
    File,
    Skeleton,
    Starter(&'t str),
}

/// A source file whose markers have been parsed.
pub struct Marked<'t> {
    lines: Vec<Line<'t>>,
}

struct Line<'t> {
    /// The original text, including the line ending.
    text: &'t str,
    /// The trimmed text, with comments and strings blanked out.
    code: String,
    marker: Option<Marker<'t>>,
    /// Whether the skeleton omits this line, because the learner has to write it.
    is_learners: bool,
}

impl Line<'_> {
    fn indent(&self) -> &str {
        indentation(self.text)
    }
}

/// Returns true if `text` contains a marker, even a malformed one.
pub fn any(text: &str) -> bool {
    text.contains("lab:") && line_comments(text).any(|range| marker_text(&text[range]).is_some())
}

/// Removes the marker lines from a reference, so that it can be shown to a learner. Returns `text`
/// unchanged if a marker is invalid.
pub fn strip(text: &str) -> String {
    let Ok(marked) = Marked::read(text) else {
        return text.to_string();
    };
    let lines = marked.lines.iter();
    join(lines.map(|line| line.marker.is_none().then(|| line.text.to_string())))
}

/// Returns the text after `lab:` if `comment` seems to be meant as a marker. This accepts near
/// misses such as `//lab: yours`, so that [`parse`] can report them.
fn marker_text(comment: &str) -> Option<&str> {
    let rest = comment.trim_start_matches(['/', '!', ' ', '\t']);
    let rest = rest.strip_prefix("lab:")?.trim();
    let is_known = rest.starts_with("yours") || rest.starts_with("starter");
    (is_known || comment.starts_with("// lab:")).then_some(rest)
}

fn parse<'t>(line: &'t str, comment: &str) -> Result<Marker<'t>, String> {
    if line.trim() != comment.trim() {
        return Err("this marker comes after code: put it on its own line".into());
    }
    match line.trim() {
        "// lab: yours" => Ok(Marker::Item),
        "// lab: yours begin" => Ok(Marker::Begin),
        "// lab: yours end" => Ok(Marker::End),
        "// lab: yours file" => Ok(Marker::File),
        "// lab: skeleton" => Ok(Marker::Skeleton),
        "// lab: starter" => Ok(Marker::Starter("")),
        other => match other.strip_prefix("// lab: starter ") {
            Some(code) => Ok(Marker::Starter(code)),
            None => Err(format!(
                "`{other}` is not a marker: write `// lab: ` and then `yours`, `yours begin`, \
                 `yours end`, `yours file` or `starter CODE`"
            )),
        },
    }
}

impl<'t> Marked<'t> {
    pub fn read(text: &'t str) -> Result<Marked<'t>, ParseError> {
        let code = code_only(text);
        let mut lines: Vec<Line<'t>> = text
            .split_inclusive('\n')
            .zip(code.split_inclusive('\n'))
            .map(|(text, code)| Line {
                text,
                code: code.trim().to_string(),
                marker: None,
                is_learners: false,
            })
            .collect();

        for comment in
            line_comments(text).filter(|range| marker_text(&text[range.clone()]).is_some())
        {
            let index = text[..comment.start].matches('\n').count();
            let marker = parse(lines[index].text, &text[comment]);
            lines[index].marker = Some(marker.map_err(|message| (index + 1, message))?);
        }

        let mut marked = Marked { lines };
        marked.find_learners_lines()?;
        Ok(marked)
    }

    fn starts_with(&self, marker: Marker<'_>) -> bool {
        self.lines.first().and_then(|line| line.marker) == Some(marker)
    }

    /// Returns true if the file starts with [`SKELETON`].
    pub fn is_skeleton(&self) -> bool {
        self.starts_with(Marker::Skeleton)
    }

    /// Returns true if the skeleton omits this line. Line numbers start at 1.
    pub fn is_learners(&self, line: usize) -> bool {
        let line = line.checked_sub(1).and_then(|index| self.lines.get(index));
        line.is_some_and(|line| line.is_learners)
    }

    /// Applies the markers. Returns `None` if the skeleton omits the whole file.
    pub fn skeleton(&self) -> Option<String> {
        let skeleton_line = |line: &Line<'_>| match line.marker {
            Some(Marker::Starter(code)) => {
                let end = &line.text[line.text.trim_end_matches(['\r', '\n']).len()..];
                let indent = if code.is_empty() { "" } else { line.indent() };
                Some(format!("{indent}{code}{end}"))
            }
            Some(_) => None,
            None => (!line.is_learners).then(|| line.text.to_string()),
        };
        (!self.starts_with(Marker::File)).then(|| join(self.lines.iter().map(skeleton_line)))
    }

    /// Sets `is_learners` on the lines that the markers cover, and rejects misplaced markers.
    fn find_learners_lines(&mut self) -> Result<(), ParseError> {
        let mut open_region = None;
        for index in 0..self.lines.len() {
            let fail = |message: &str| Err((index + 1, message.to_string()));
            let lines = match (self.lines[index].marker, open_region) {
                (None, _) => continue,
                (Some(Marker::File), _) if index == 0 => 0..self.lines.len(),
                (Some(Marker::Skeleton), _) if index == 0 => continue,
                (Some(Marker::File | Marker::Skeleton), _) => {
                    return fail("this marker is for a whole file: make it the first line");
                }
                _ if self.starts_with(Marker::File) => {
                    return fail(
                        "this whole file is already left out of the skeleton: remove the marker",
                    );
                }
                (Some(Marker::Starter(_)), _) => continue,
                (Some(Marker::Item | Marker::Begin), Some(begin)) => {
                    return fail(&format!(
                        "the region that starts on line {} is still open: close it with \
                         `// lab: yours end`",
                        begin + 1
                    ));
                }
                (Some(Marker::Begin), None) => {
                    open_region = Some(index);
                    continue;
                }
                (Some(Marker::End), Some(begin)) => {
                    open_region = None;
                    begin..index
                }
                (Some(Marker::End), None) => {
                    return fail("this end marker has no matching `// lab: yours begin`");
                }
                (Some(Marker::Item), None) => match self.item_end(index) {
                    Some(end) => self.item_start(index)..end + 1,
                    None => {
                        return fail(
                            "this marker isn't followed by a whole item, field, variant or \
                             statement: use `// lab: yours begin` and `// lab: yours end`",
                        );
                    }
                },
            };

            for line in &mut self.lines[lines] {
                line.is_learners = true;
            }
        }

        match open_region {
            Some(begin) => Err((begin + 1, "this region has no `// lab: yours end`".into())),
            None => Ok(()),
        }
    }

    /// Returns the index of the first line of the docs and attributes directly above line `marker`,
    /// or `marker` if there are none.
    fn item_start(&self, marker: usize) -> usize {
        let mut start = marker;
        // We're going backward, so this is negative inside a multi-line attribute.
        let mut depth = 0;
        for (index, line) in self.lines[..marker].iter().enumerate().rev() {
            if depth == 0 && line.text.trim_start().starts_with("///") {
                start = index;
                continue;
            }
            if depth == 0 && !line.code.ends_with(']') {
                break;
            }
            depth += depth_change(&line.code);
            match (depth, line.code.starts_with("#[")) {
                (0, true) => start = index,
                (0.., _) => break,
                _ => {}
            }
        }
        start
    }

    /// Returns the index of the last line of the item below line `marker`, or `None` if no complete
    /// item follows. This relies on rustfmt's layout.
    fn item_end(&self, marker: usize) -> Option<usize> {
        let below = self.lines.iter().enumerate().skip(marker + 1);
        let mut code = below.filter(|(_, line)| !line.code.is_empty()).peekable();
        let indent = code.peek()?.1.indent().len();
        let mut depth = 0;
        while let Some((index, line)) = code.next() {
            depth += depth_change(&line.code);
            if depth < 0 || (depth == 0 && index == marker + 1 && line.code.starts_with('}')) {
                return None;
            }

            let ends = match code.peek() {
                _ if depth > 0 => false,
                _ if line.code.ends_with(';') => true,
                // The last expression of a block, or the last field without its comma.
                Some((_, next)) if next.code.starts_with(['}', ')', ']']) => true,
                Some((_, next)) => {
                    let continues = next.indent().len() > indent
                        || next.code.starts_with(['{', '>', '|', '.', '='])
                        || next.code.starts_with("else ");
                    line.code.ends_with([',', '}']) && !continues
                }
                None => line.code.ends_with('}'),
            };
            if ends {
                return Some(index);
            }
        }
        None
    }
}

/// Returns how many more brackets `code` opens than it closes.
fn depth_change(code: &str) -> isize {
    let count = |brackets: [char; 3]| code.matches(brackets).count().cast_signed();
    count(['(', '[', '{']) - count([')', ']', '}'])
}

/// Joins `lines`, in which `None` stands for a removed line.
///
/// Each gap is tidied up the way rustfmt would: we don't leave two blank lines in a row or one at
/// the edge of a block or the file, and a block that's now empty becomes `{}`.
fn join(lines: impl Iterator<Item = Option<String>>) -> String {
    let mut kept: Vec<String> = Vec::new();
    let mut after_gap = false;
    let is_blank = |line: &String| line.trim().is_empty();
    for line in lines {
        let Some(line) = line else {
            after_gap = true;
            continue;
        };

        let opens = |last: &String| last.trim_end().ends_with(['{', '(', '[']);
        if after_gap
            && is_blank(&line)
            && kept.last().is_none_or(|last| is_blank(last) || opens(last))
        {
            continue;
        }

        if after_gap && line.trim_start().starts_with(['}', ')', ']']) {
            kept.pop_if(|last| is_blank(last));
            let is_alone = matches!(line.trim(), "}" | "}," | "};");
            let is_block_header = |last: &mut String| {
                let last = last.trim();
                last.ends_with(" {") && !last.starts_with([')', '}', '/'])
            };
            if is_alone && let Some(head) = kept.pop_if(is_block_header) {
                kept.push(head.trim_end().to_string() + line.trim_start());
                after_gap = false;
                continue;
            }
        }

        after_gap = false;
        kept.push(line);
    }

    if after_gap {
        kept.pop_if(|last| is_blank(last));
    }
    kept.concat()
}

#[cfg(test)]
mod tests;
