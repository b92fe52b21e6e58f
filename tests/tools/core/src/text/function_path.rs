//! Finds functions in a source file by path, such as `LockTable::renew` for a method or
//! `first_line` for a free function. Modules aren't part of the path.

use lab_source::rust_text::{functions, tokens};
use std::ops::Range;

/// Returns the byte range of each function called `path`, from `fn` to the end of its body. There
/// can be several, for example if a type has two `From` implementations.
pub fn named(source: &str, path: &str) -> Vec<Range<usize>> {
    all(source)
        .into_iter()
        .filter_map(|(found, range)| (found == path).then_some(range))
        .collect()
}

/// Returns the path and byte range of every function that isn't nested in another.
pub fn all(source: &str) -> Vec<(String, Range<usize>)> {
    let mut scanner = BlockScanner::default();
    let mut paths = Vec::new();
    for function in functions(source) {
        scanner.advance_to(source, function.start);
        scanner.offset = function.end;

        let name = source[function.start..]
            .split_whitespace()
            .nth(1)
            .unwrap_or_default();
        let name = name.split(['(', '<']).next().unwrap_or_default();
        let path = match scanner.open_blocks.iter().rev().find_map(Option::as_deref) {
            Some(owner) => format!("{owner}::{name}"),
            None => name.to_string(),
        };
        paths.push((path, function.start..function.end));
    }
    paths
}

/// Tracks which blocks are open at `offset`.
#[derive(Default)]
struct BlockScanner {
    offset: usize,
    /// For each block, outermost first, its type or trait if it's an `impl` or a `trait`.
    open_blocks: Vec<Option<String>>,
}

impl BlockScanner {
    /// Scans up to `end`. There must not be a function in between.
    fn advance_to(&mut self, source: &str, end: usize) {
        let between = &source[self.offset..end];
        let mut head: Vec<&str> = Vec::new();
        for token in tokens(between) {
            match &between[token] {
                "{" => {
                    self.open_blocks.push(owner(&head));
                    head.clear();
                }
                "}" => {
                    self.open_blocks.pop();
                    head.clear();
                }
                ";" => head.clear(),
                other => head.push(other),
            }
        }
        self.offset = end;
    }
}

/// Returns the type or trait that a block belongs to, given the tokens before its brace. For
/// `impl<T> Iterator for Walk<'_, T>`, that's `Walk`.
fn owner(head: &[&str]) -> Option<String> {
    if let Some(keyword) = head.iter().position(|word| *word == "trait") {
        return head.get(keyword + 1).map(|name| (*name).to_string());
    }

    let keyword = head.iter().position(|word| *word == "impl")?;
    let mut depth = 0_i32;
    let mut name = None;
    for &[previous, token] in head[keyword..].array_windows() {
        match token {
            "<" => depth += 1,
            // The `>` in `->` doesn't close anything.
            ">" if previous != "-" => depth -= 1,
            "where" if depth == 0 => break,
            word if depth == 0 && word.starts_with(|c: char| c.is_alphabetic() || c == '_') => {
                name = Some(word.to_string());
            }
            _ => {}
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::named;

    const SOURCE: &str = "
use a::{b, c};
fn free() { fn inner() {} }
mod m { fn deep() {} }
#[derive(Debug)]
struct Walk<'a, T> { f: fn(u8) -> u8 }
impl<'a, T: Fn() -> u8> Iterator for a::Walk<'a, T> where T: Copy { type Item = u8;
    /// fn next() is not here.
    fn next(&mut self) -> Option<u8> { None } }
trait Step { fn step(&self); fn twice(&self) { } }
impl From<u8> for Walk<'_, u8> { fn from(_: u8) { 1 } }
impl From<u16> for Walk<'_, u8> { fn from(_: u16) { 2 } }
fn last<T>() {}
";

    #[test]
    fn a_function_is_found_by_its_path() {
        let texts = |path| -> Vec<&str> {
            named(SOURCE, path)
                .into_iter()
                .map(|range| &SOURCE[range])
                .collect()
        };
        assert_eq!(texts("free"), ["fn free() { fn inner() {} }"]);
        assert_eq!(texts("deep"), ["fn deep() {}"]);
        assert_eq!(texts("last"), ["fn last<T>() {}"]);
        assert_eq!(
            texts("Walk::next"),
            ["fn next(&mut self) -> Option<u8> { None }"]
        );
        assert_eq!(texts("Step::twice"), ["fn twice(&self) { }"]);
        assert_eq!(texts("Walk::from").len(), 2);
        for absent in [
            "next",
            "inner",
            "Iterator::next",
            "Walk::step",
            "Walk::free",
        ] {
            assert!(texts(absent).is_empty(), "{absent}");
        }
    }
}
