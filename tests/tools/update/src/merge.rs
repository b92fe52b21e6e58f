//! A three-way merge for a lab's source file that both the learner and the new release have
//! changed.
//!
//! The body of a task that the learner has worked on is always kept as it is. So are its
//! attributes, visibility and signature, unless the release changed them too. The rest is merged
//! line by line. If both sides changed the same lines, it's only a conflict if they both changed
//! the code there, because releases rewrite comments and learners add notes.

use crate::declarations;
use diffy::{ConflictStyle, IncompleteHunkStyle, MergeOptions};
use lab_core::text::function_path;
use lab_source::rust_text::{code_only, comments, indentation, next_body, tokens};
use lab_source::skeleton;
use std::collections::BTreeMap;
use std::ops::Range;

/// Both sides changed the same code. The string is one of the learner's lines or `fn NAME`, to help
/// them find the spot.
#[derive(Debug, PartialEq, Eq)]
pub struct Conflict(pub String);

/// Applies the changes between the skeletons `base` and `new` to the learner's file. If that file
/// has CRLF line endings, so does the result.
pub fn merge(base: &str, yours: &str, new: &str) -> Result<String, Conflict> {
    let uses_crlf = yours.contains("\r\n");
    let [base, yours, new] = [base, yours, new].map(|text| text.replace("\r\n", "\n"));

    // Set the learner's solutions aside, so that the line merge sees the tasks as untouched.
    let [base_parts, your_parts, new_parts] = [&base, &yours, &new].map(|text| parts(text));
    let tasks = task_bodies(&base);
    let mut solutions = Vec::new();
    let mut resets = Vec::new();
    for (key @ (function, part), base_range) in &base_parts {
        let unsolved = &base[base_range.clone()];
        let is_same_in_release = new_parts
            .get(key)
            .is_some_and(|range| code(&new[range.clone()]) == code(unsolved));
        if tasks.contains_key(function)
            && (*part == Part::Body || is_same_in_release)
            && let Some(range) = your_parts.get(key)
            && yours[range.clone()] != *unsolved
        {
            solutions.push((key, &yours[range.clone()]));
            resets.push((range.clone(), unsolved));
        }
    }
    let merged = merge_lines(&base, &replace_ranges(&yours, resets), &new)?;

    let merged_parts = parts(&merged);
    let mut restores = Vec::new();
    for (key @ (function, part), solution) in solutions {
        // If the release renamed or removed the function, the solution has nowhere to go.
        let range = merged_parts
            .get(key)
            .ok_or_else(|| Conflict(format!("fn {}", function.path)))?;
        // Resolving a conflict can move one of the learner's comments in front of the function.
        let moved_comments = match part {
            Part::Modifiers => added_comments(&merged[range.clone()], solution),
            Part::Signature | Part::Body => String::new(),
        };
        let indent = line_indent(&merged, range.end);
        let moved_comments = moved_comments
            .lines()
            .map(|line| format!("{}\n{indent}", line.trim()));
        restores.push((range.clone(), moved_comments.collect::<String>() + solution));
    }
    let restores = restores
        .iter()
        .map(|(range, text)| (range.clone(), &**text));
    let merged = replace_ranges(&merged, restores.collect());

    Ok(if uses_crlf {
        merged.replace('\n', "\r\n")
    } else {
        merged
    })
}

/// Returns the whitespace at the start of the line that has `offset`.
fn line_indent(text: &str, offset: usize) -> &str {
    indentation(text[..offset].rsplit('\n').next().unwrap_or_default())
}

/// Identifies a function across the versions of a file.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FunctionId {
    /// For example, `Table::grant`.
    pub path: String,
    /// The index among the functions with this path. A type can have several `from`s.
    index: usize,
}

/// The parts of a function that we merge separately, in the order of the source.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    /// What's between the doc comment and `fn`, such as `#[inline] pub`. It can be empty.
    Modifiers,
    Signature,
    Body,
}

/// Returns the byte range of each function's body.
pub fn function_bodies(text: &str) -> BTreeMap<FunctionId, Range<usize>> {
    parts(text)
        .into_iter()
        .filter_map(|((function, part), range)| (part == Part::Body).then_some((function, range)))
        .collect()
}

/// Returns the byte range of each part of each function that has a body.
fn parts(text: &str) -> BTreeMap<(FunctionId, Part), Range<usize>> {
    let code = code_only(text);
    let docs = comments(text).filter(|comment| text[comment.start..].starts_with("///"));
    let doc_ends: Vec<usize> = docs.map(|comment| comment.end).collect();
    let modifiers_before = |keyword: usize| {
        let previous_item = code[..keyword].rfind(['{', '}', ';']).map(|end| end + 1);
        let doc = doc_ends.iter().copied().rfind(|end| *end <= keyword);
        let start = previous_item.max(doc).unwrap_or_default();
        keyword - text[start..keyword].trim_start().len()..keyword
    };

    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    let mut parts = BTreeMap::new();
    for (path, range) in function_path::all(text) {
        let count = seen.entry(path.clone()).or_default();
        let function = FunctionId {
            path,
            index: *count,
        };
        *count += 1;
        if let Some((start, end)) = next_body(text, range.start)
            && end <= range.end
        {
            let modifiers = modifiers_before(range.start);
            parts.insert((function.clone(), Part::Modifiers), modifiers);
            parts.insert((function.clone(), Part::Signature), range.start..start);
            parts.insert((function, Part::Body), start..end);
        }
    }
    parts
}

/// Returns the byte range of each task's body in the skeleton `base`.
pub fn task_bodies(base: &str) -> BTreeMap<FunctionId, Range<usize>> {
    let tasks = skeleton::tasks(base).unwrap_or_default();
    let mut bodies = function_bodies(base);
    bodies.retain(|_, body| tasks.iter().any(|task| task.body.0 == body.start));
    bodies
}

/// Applies `edits` to `text`. They can be in any order, but must not overlap.
pub fn replace_ranges(text: &str, mut edits: Vec<(Range<usize>, &str)>) -> String {
    edits.sort_by_key(|(range, _)| range.start);
    let mut result = String::with_capacity(text.len());
    let mut copied = 0;
    for (range, replacement) in edits {
        result.push_str(&text[copied..range.start]);
        result.push_str(replacement);
        copied = range.end;
    }
    result + &text[copied..]
}

fn merge_lines(base: &str, yours: &str, new: &str) -> Result<String, Conflict> {
    // Make the conflict markers longer than any line, so that no line can be mistaken for one.
    let lines = [base, yours, new].into_iter().flat_map(str::lines);
    let marker_len = 1 + lines.map(str::len).max().unwrap_or_default();

    let mut options = MergeOptions::new();
    options
        .set_conflict_style(ConflictStyle::Diff3)
        .set_conflict_marker_length(marker_len)
        .set_incomplete_hunk_style(IncompleteHunkStyle::Git);
    match options.merge(base, yours, new) {
        Ok(text) => Ok(text),
        Err(marked) => resolve_conflicts(&marked, marker_len),
    }
}

/// Resolves each conflict in diffy's output. The four markers of a conflict surround the learner's,
/// the base's and the release's version, in that order.
fn resolve_conflicts(marked: &str, marker_len: usize) -> Result<String, Conflict> {
    const END_MARKER: usize = 3;
    let markers = ['<', '|', '=', '>'].map(|marker| marker.to_string().repeat(marker_len));

    let mut text = String::with_capacity(marked.len());
    let mut versions: [String; 3] = Default::default();
    let mut side = None;
    for line in marked.split_inclusive('\n') {
        let marker = markers.iter().position(|marker| line.starts_with(marker));
        match (marker, side) {
            (Some(END_MARKER), _) => {
                text.push_str(&resolve(&std::mem::take(&mut versions))?);
                side = None;
            }
            (Some(next), _) => side = Some(next),
            (None, Some(side)) => versions[side].push_str(line),
            (None, None) => text.push_str(line),
        }
    }
    Ok(text)
}

/// Resolves one conflict by comparing the three versions without their comments and whitespace.
fn resolve([yours, base, new]: &[String; 3]) -> Result<String, Conflict> {
    let your_code = code(yours);
    let base_code = code(base);
    let new_code = code(new);
    if new_code == base_code || new_code == your_code {
        // The release only changed comments, or made the same change as the learner.
        return Ok(yours.clone());
    }
    if your_code == base_code {
        // The learner only changed comments or whitespace.
        return Ok(added_comments(yours, base) + new);
    }
    if let Some(merged) = declarations::merge(yours, base, new) {
        return Ok(added_comments(yours, base) + &merged);
    }

    let your_line = yours.lines().find(|line| !base.contains(line.trim()));
    let your_line = your_line.or(yours.lines().next()).unwrap_or_default();
    Err(Conflict(your_line.trim().to_string()))
}

/// Returns the tokens of `text`, without the comma that rustfmt adds when it gives each parameter a
/// line of its own.
fn code(text: &str) -> Vec<&str> {
    let mut code = Vec::new();
    let mut previous_end = 0;
    for token in tokens(text) {
        let starts_line = text[previous_end..token.start].contains('\n');
        previous_end = token.end;
        let word = &text[token];
        if word == ")" && starts_line {
            code.pop_if(|previous| *previous == ",");
        }
        code.push(word);
    }
    code
}

/// Returns the comments that the learner added, one per line. Doc comments become plain comments,
/// which are valid anywhere.
fn added_comments(yours: &str, base: &str) -> String {
    let base_comments = strip_code(base);
    let as_plain_comment = |line: &str| {
        let comment = line.trim_start();
        let indent = &line[..line.len() - comment.len()];
        let is_in_base = base_comments
            .lines()
            .any(|old| old.trim() == comment.trim_end());
        let comment = comment.trim_start_matches(['/', '!', '*']);
        let comment = comment.trim_end().trim_end_matches("*/").trim();
        (!is_in_base && !comment.is_empty()).then(|| format!("{indent}// {comment}\n"))
    };
    strip_code(yours)
        .lines()
        .filter_map(as_plain_comment)
        .collect()
}

/// Removes the code from `text`, leaving its comments and indentation.
fn strip_code(text: &str) -> String {
    let code = tokens(text).into_iter().map(|token| {
        let after = &text[token.end..];
        let blanks = after.len() - after.trim_start_matches([' ', '\t']).len();
        (token.start..token.end + blanks, "")
    });
    replace_ranges(text, code.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: &str = "\
use crate::name::Name;

/// **Task 1.1**: grants.
pub fn grant(now: u64) -> bool {
    todo!(\"task 1.1\")
}

/// **Task 1.2**: releases.
pub fn release(name: &Name) {
    todo!(\"task 1.2\")
}

fn given(limit: u8) -> u8 {
    limit
}
";

    fn edited(text: &str, edits: &[(&str, &str)]) -> String {
        edits.iter().fold(text.to_string(), |text, (from, to)| {
            assert!(text.contains(from), "{from}");
            text.replacen(from, to, 1)
        })
    }

    #[test]
    fn the_learners_code_and_the_releases_edits_are_both_kept() {
        let yours = edited(BASE, &[("todo!(\"task 1.1\")", "helper(now)")]) + "\nfn helper() {}\n";
        let new = edited(
            BASE,
            &[("grants.", "grants a lease."), ("limit\n", "limit + 1\n")],
        );
        let merged = merge(BASE, &yours, &new).unwrap();
        for part in [
            "grants a lease.",
            "    helper(now)\n",
            "limit + 1",
            "fn helper() {}",
        ] {
            assert!(merged.contains(part), "{merged}");
        }
        let windows = merge(BASE, &yours.replace('\n', "\r\n"), &new).unwrap();
        assert_eq!(windows, merged.replace('\n', "\r\n"));
    }

    #[test]
    fn a_renumbered_task_keeps_its_solution() {
        let yours = edited(BASE, &[("todo!(\"task 1.2\")", "drop(name)")]);
        let new = edited(
            BASE,
            &[
                ("Task 1.2", "Task 1.3"),
                ("task 1.2", "task 1.3"),
                ("Task 1.1", "Task 1.2"),
                ("task 1.1", "task 1.2"),
            ],
        );
        let expected = edited(&new, &[("todo!(\"task 1.3\")", "drop(name)")]);
        assert_eq!(merge(BASE, &yours, &new).unwrap(), expected);
    }

    #[test]
    fn a_renumbered_task_keeps_its_edited_signature() {
        let renumbered = [("Task 1.1", "Task 1.3"), ("task 1.1", "task 1.3")];
        for edit in [
            ("now: u64", "time: u64"),
            ("now: u64", "mut now: u64"),
            ("now: u64", "_now: u64"),
            ("now: u64", "\n    now: u64,\n"),
            ("pub fn grant", "#[inline]\npub fn grant"),
            ("pub fn grant", "pub(crate) fn grant"),
            ("pub fn grant", "fn grant"),
        ] {
            let yours = edited(BASE, &[edit]);
            let merged = merge(BASE, &yours, &edited(BASE, &renumbered));
            assert_eq!(merged, Ok(edited(&yours, &renumbered)));
        }
    }

    #[test]
    fn a_new_signature_merges_with_an_attribute_and_with_line_breaks() {
        let attribute = ("pub fn grant", "#[inline]\npub(crate) fn grant");
        let yours = edited(BASE, &[attribute, ("now: u64", "\n    now: u64,\n")]);
        let new = edited(BASE, &[("now: u64", "now: u128")]);
        assert_eq!(merge(BASE, &yours, &new), Ok(edited(&new, &[attribute])));
    }

    #[test]
    fn comments_survive_a_new_signature_next_to_an_attribute() {
        let new = edited(BASE, &[("now: u64", "now: u128")]);
        for edit in [
            "/// My note.\n#[inline]\npub fn grant(now: u64)",
            "// My note.\n#[inline]\npub fn grant(now: u64)",
            "#[inline]\npub fn grant(\n    now: u64, // My note.\n)",
        ] {
            let yours = edited(BASE, &[("pub fn grant(now: u64)", edit)]);
            let merged = merge(BASE, &yours, &new).unwrap();
            let expected = "// My note.\n#[inline]\npub fn grant(now: u128)";
            assert!(merged.contains(expected), "{merged}");
            assert_eq!(merged.matches("My note").count(), 1, "{merged}");
        }
    }

    #[test]
    fn comments_survive_a_change_to_the_adjacent_code() {
        let yours = edited(BASE, &[("fn given", "/// My note.\nfn given")]);
        let new = edited(
            BASE,
            &[("fn given(limit: u8)", "fn given(limit: u8, _: u8)")],
        );
        let merged = merge(BASE, &yours, &new).unwrap();
        assert!(
            merged.contains("// My note.\nfn given(limit: u8, _: u8)"),
            "{merged}"
        );
    }

    #[test]
    fn comments_survive_an_import_conflict() {
        let imports = "Name;\n// For the table.\nuse std::mem; // To take a value.\n";
        let yours = edited(BASE, &[("Name;\n", imports)]);
        let new = edited(BASE, &[("name::Name;", "name::{Name, Owner};")]);
        let merged = merge(BASE, &yours, &new).unwrap();
        let expected = "// For the table.\n// To take a value.\nuse crate::name::{Name, \
            Owner};\nuse std::mem;\n";
        assert!(merged.starts_with(expected), "{merged}");
    }

    #[test]
    fn a_banner_is_not_mistaken_for_a_conflict_marker() {
        let banner = format!("\n/*\n{}\n*/\nfn mine() {{}}\n", "=".repeat(99));
        let yours = edited(BASE, &[("fn given", "// My note.\nfn given")]) + &banner;
        let new = edited(
            BASE,
            &[("fn given(limit: u8)", "fn given(limit: u8, _: u8)")],
        );
        let merged = merge(BASE, &yours, &new).unwrap();
        assert!(merged.ends_with(&banner), "{merged}");
    }

    #[test]
    fn code_that_both_sides_changed_is_a_conflict() {
        let yours = edited(BASE, &[("limit: u8", "limit: u16")]);
        let new = edited(BASE, &[("limit: u8", "limit: u32")]);
        let conflict = merge(BASE, &yours, &new).unwrap_err();
        assert_eq!(conflict, Conflict("fn given(limit: u16) -> u8 {".into()));
    }

    #[test]
    fn imports_from_both_sides_are_kept() {
        let yours = edited(BASE, &[("Name;\n", "Name;\nuse std::mem;\n")]);
        let new = edited(BASE, &[("name::Name;", "name::{Name, Owner};")]);
        let merged = merge(BASE, &yours, &new).unwrap();
        assert!(
            merged.starts_with("use crate::name::{Name, Owner};\nuse std::mem;\n"),
            "{merged}"
        );
    }
}
