//! Edits the blocks in `lib.rs` that declare each route's modules. The one that's off is a comment:
//!
//! ```text
//! // route: guided
//! mod election;
//! // route: end
//!
//! /* route: whole
//! mod whole;
//! route: end */
//! ```
//!
//! A block belongs to its route, and the lines outside the blocks belong to both.

use super::Route;
use std::ops::Range;

const END_OF_CODE: &str = "// route: end";
const END_OF_COMMENT: &str = "route: end */";

/// A route's block in the text of a `lib.rs`. The positions are byte offsets.
pub struct Block {
    /// The complete lines, including the two markers.
    lines: Range<usize>,
    /// The lines between the markers.
    code: Range<usize>,
    pub is_on: bool,
}

/// Finds the block of `route`, whether it's on or off.
pub fn find(library: &str, route: Route) -> Option<Block> {
    let markers = [start_of_code(route), start_of_comment(route)];
    let mut lines = library.split_inclusive('\n').scan(0, |offset, line| {
        let range = *offset..*offset + line.len();
        *offset = range.end;
        Some((range, line.trim()))
    });

    let (first, marker) = lines.find(|(_, line)| markers.iter().any(|marker| marker == line))?;
    // If the end marker is missing, the other block's mustn't stand in for it.
    let other = route.other();
    let other_markers = [start_of_code(other), start_of_comment(other)];
    let (last, _) = lines
        .take_while(|(_, line)| !other_markers.iter().any(|marker| marker == line))
        .find(|(_, line)| [END_OF_CODE, END_OF_COMMENT].contains(line))?;
    Some(Block {
        lines: first.start..last.end,
        code: first.end..last.start,
        is_on: marker == start_of_code(route),
    })
}

/// Returns the code in the block of `route`, which is empty if there's no such block.
pub fn code(library: &str, route: Route) -> &str {
    find(library, route).map_or("", |block| &library[block.code])
}

/// Returns a block that's on, and has no code.
pub fn empty(route: Route) -> String {
    format!("{}\n{END_OF_CODE}\n", start_of_code(route))
}

/// Returns `library` without the blocks.
pub fn shared_code(library: &str) -> String {
    remove(&remove(library, Route::Guided), Route::Whole)
}

/// Returns `library` with the block of `route` as code or as a comment.
pub fn turn(library: &str, route: Route, on: bool) -> String {
    let mut turned = library.to_string();
    let Some(Block { lines, code, .. }) = find(library, route) else {
        return turned;
    };

    let (start, end) = if on {
        (start_of_code(route), END_OF_CODE)
    } else {
        (start_of_comment(route), END_OF_COMMENT)
    };
    // The last line comes first, so that the other offsets stay valid.
    for (range, marker) in [
        (code.end..lines.end, end),
        (lines.start..code.start, &start),
    ] {
        let line = &library[range.clone()];
        turned.replace_range(range, &line.replacen(line.trim(), marker, 1));
    }
    turned
}

/// Returns `library` without the block of `route`, and without the blank lines above it.
pub fn remove(library: &str, route: Route) -> String {
    let Some(block) = find(library, route) else {
        return library.to_string();
    };
    let blank_above: usize = library[..block.lines.start]
        .split_inclusive('\n')
        .rev()
        .take_while(|line| line.trim().is_empty())
        .map(str::len)
        .sum();
    library[..block.lines.start - blank_above].to_string() + &library[block.lines.end..]
}

/// Returns `library` with the block of `route` that `source` has. It replaces the library's own,
/// or else it goes at the end.
pub fn copy(source: &str, library: &str, route: Route) -> String {
    let mut copied = library.to_string();
    let Some(block) = find(source, route) else {
        return copied;
    };

    let newline = if library.contains("\r\n") {
        "\r\n"
    } else {
        "\n"
    };
    let lines = source[block.lines].lines();
    let text: String = lines.flat_map(|line| [line, newline]).collect();
    match find(library, route) {
        Some(old) => copied.replace_range(old.lines, &text),
        None => copied = [library.trim_end(), newline, newline, &text].concat(),
    }
    copied
}

fn start_of_code(route: Route) -> String {
    format!("// route: {route}")
}

fn start_of_comment(route: Route) -> String {
    format!("/* route: {route}")
}
