//! Resolves a merge conflict that only consists of `use` and `mod` declarations.
//!
//! The result has the release's lines, followed by whatever the learner added. For example, if the
//! learner changed `use a::B;` to `use a::{B, E};`, and the release changed it to `use a::{B, C};`,
//! the result is `use a::{B, C}; use a::E;`.

use lab_source::rust_text::words;
use std::collections::BTreeSet;

/// Returns `new` plus the declarations that `yours` adds to `base`, or `None` if any of the three
/// contains other code.
pub fn merge(yours: &str, base: &str, new: &str) -> Option<String> {
    let in_yours = parse(yours)?;
    let in_base = parse(base)?;
    let in_new = parse(new)?;
    let added: String = in_yours
        .difference(&in_base)
        .filter(|declaration| !in_new.contains(*declaration))
        .map(|declaration| format!("{declaration};\n"))
        .collect();

    // Insert them above any trailing blank lines.
    let (code, blank) = new.split_at(new.trim_end().len());
    Some(match blank.strip_prefix('\n') {
        Some(blank) if !code.is_empty() => format!("{code}\n{added}{blank}"),
        _ => format!("{new}{added}"),
    })
}

/// Splits `use a::{b, c as d}; mod e;` into `use a::b`, `use a::c as d` and `mod e`. Returns `None`
/// if `text` contains any other code.
fn parse(text: &str) -> Option<BTreeSet<String>> {
    let mut found = BTreeSet::new();
    let words = words(text);
    let mut rest = &words[..];
    while !rest.is_empty() {
        let end = rest.iter().position(|word| *word == ";")?;
        let keyword = rest[..end]
            .iter()
            .position(|word| ["use", "mod"].contains(word))?;
        if keyword > 0 && rest[0] != "pub" {
            return None;
        }

        let visibility = rest[..keyword].concat().replace("(in", "(in ");
        let prefix = format!("{visibility} {} ", rest[keyword]);
        expand_trees(&rest[keyword + 1..end], prefix.trim_start(), &mut found)?;
        rest = &rest[end + 1..];
    }
    Some(found)
}

/// Adds each leaf of a comma-separated list of use trees to `found`, with `prefix` in front.
/// Returns `None` if a tree has a `{` but doesn't end with `}`.
fn expand_trees(words: &[&str], prefix: &str, found: &mut BTreeSet<String>) -> Option<()> {
    let mut depth = 0;
    let is_separator = |word: &&str| {
        match *word {
            "{" => depth += 1,
            "}" => depth -= 1,
            _ => {}
        }
        *word == "," && depth == 0
    };

    for tree in words.split(is_separator).filter(|tree| !tree.is_empty()) {
        match tree.iter().position(|word| *word == "{") {
            Some(open) => {
                let (last, inner) = tree[open + 1..].split_last()?;
                if *last != "}" {
                    return None;
                }
                let prefix = prefix.to_string() + &tree[..open].concat();
                expand_trees(inner, &prefix, found)?;
            }
            None => {
                let as_index = tree.iter().position(|word| *word == "as");
                let path = prefix.to_string() + &tree[..as_index.unwrap_or(tree.len())].concat();
                // Outside of braces, `a::self` has to be written as `a`.
                let path = path.strip_suffix("::self").unwrap_or(&path);
                found.insert(match as_index {
                    Some(at) => format!("{path} as {}", tree[at + 1..].concat()),
                    None => path.to_string(),
                });
            }
        }
    }
    Some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_use_trees_are_flattened() {
        let text = "use a::{b::{self, C as D}, e};\n// A word.\npub(crate) use f::*;\nmod g;\n";
        let found: Vec<String> = parse(text).unwrap().into_iter().collect();
        let expected = [
            "mod g",
            "pub(crate) use f::*",
            "use a::b",
            "use a::b::C as D",
            "use a::e",
        ];
        assert_eq!(found, expected);
        assert_eq!(parse("fn f() { use a; }"), None);
        assert_eq!(parse("#[cfg(test)] mod a;"), None);
    }

    #[test]
    fn the_learners_additions_follow_the_releases_lines() {
        assert_eq!(
            merge(
                "use a::{B, E};\nuse a::C;\n",
                "use a::B;\n",
                "use a::{B, C};\n\n"
            )
            .unwrap(),
            "use a::{B, C};\nuse a::E;\n\n"
        );
        assert_eq!(
            merge("mod a;\nmod mine;\n", "mod a;\n", "mod a;\nmod new;\n").unwrap(),
            "mod a;\nmod new;\nmod mine;\n"
        );
    }

    #[test]
    fn pub_in_keeps_the_space_before_its_path() {
        let yours = "pub(in crate::inner) use b::C;\npub(in super::super) mod d;\n";
        assert_eq!(merge(yours, "", "").unwrap(), yours);
    }
}
