//! Keeps a hand-written `PartialEq`, `Hash` or `Ord` from affecting test results.
//!
//! The tests compare the nodes' messages and views, but a learner can edit the files that define
//! those types. If they've replaced one of our `derive`s with an `impl`, we compile a copy of the
//! lab that derives the trait again. We only insert attributes, so line numbers don't change:
//!
//! ```text
//! #[derive(::core::cmp::PartialEq)] pub struct LeaseView { … }
//! #[cfg(any())] impl PartialEq for LeaseView { … }
//! ```
//!
//! A node's state is left alone. No test compares it, and the explorer doesn't trust its `Hash`.

use crate::build::package::module_of;
use crate::text::paths::{self, File};
use lab_source::rust_text::code_only;
use lab_source::skeleton::Sources;
use std::path::Path;

/// Each derivable trait, with a full path that works whatever the file imports.
const TRAITS: [(&str, &str); 6] = [
    ("PartialEq", "::core::cmp::PartialEq"),
    ("Eq", "::core::cmp::Eq"),
    ("PartialOrd", "::core::cmp::PartialOrd"),
    ("Ord", "::core::cmp::Ord"),
    ("Hash", "::core::hash::Hash"),
    ("Serialize", "::serde::Serialize"),
];

/// Returns `sources` with the reference's derives in place of the learner's `impl`s, or `None` if
/// there's nothing to replace. Only the provided types matter, so the learner's own can have any
/// `impl`.
pub(super) fn with_derives(sources: &Sources, reference: &Sources) -> Option<Sources> {
    let provided_types = all_types(reference);
    let mut learner_types = all_types(sources);
    let files: Vec<File> = sources.values().map(|text| File::read(text)).collect();

    let mut inserts: Vec<(&Path, usize, String)> = Vec::new();
    for ((path, text), file) in sources.iter().zip(&files) {
        let resolve =
            |written: &str| resolve_alias(&last_segment(written), file, &files, &learner_types);
        for (impl_start, trait_name, type_name) in impls(path, &code_only(text), resolve) {
            let Some((_, derive)) = TRAITS.iter().find(|(name, _)| *name == trait_name) else {
                continue;
            };

            // Several modules may have a type with this name, so take the one nearest the `impl`.
            let nearest = learner_types
                .iter()
                .enumerate()
                .filter(|(_, ty)| ty.name == type_name && !ty.derives.contains(&trait_name))
                .min_by_key(|(_, ty)| (ty.path != path, module_of(ty.path) != module_of(path)));
            let Some((index, definition)) = nearest else {
                continue;
            };

            if must_derive(definition, &trait_name, &provided_types, &learner_types) {
                inserts.push((path, impl_start, "#[cfg(any())] ".into()));
                inserts.push((
                    definition.path,
                    definition.start,
                    format!("#[derive({derive})] "),
                ));
                learner_types[index].derives.push(trait_name);
            }
        }
    }
    if inserts.is_empty() {
        return None;
    }

    // Insert from the end, so that the earlier offsets stay valid.
    inserts.sort_by_key(|(_, offset, _)| std::cmp::Reverse(*offset));
    let mut derived = sources.clone();
    for (path, offset, text) in inserts {
        derived.get_mut(path)?.insert_str(offset, &text);
    }
    Some(derived)
}

/// Returns true if `definition` is the learner's version of a provided data type that derives the
/// trait. The learner may have moved it to another file.
fn must_derive(
    definition: &TypeDef<'_>,
    trait_name: &str,
    provided_types: &[TypeDef<'_>],
    learner_types: &[TypeDef<'_>],
) -> bool {
    let was_moved_from = |old_path: &Path| {
        !learner_types
            .iter()
            .any(|ty| ty.path == old_path && ty.name == definition.name)
    };
    provided_types
        .iter()
        .filter(|ty| ty.name == definition.name)
        .filter(|ty| ty.path == definition.path || was_moved_from(ty.path))
        .any(|ty| ty.is_data && ty.derives.iter().any(|name| name == trait_name))
}

/// Returns the trait or type that `name` refers to in `file`, by following `use … as` and `type`
/// aliases in any of the `files`.
fn resolve_alias(name: &str, file: &File, files: &[File], types: &[TypeDef<'_>]) -> String {
    let mut name = name;
    for _ in 0..paths::MAX_ALIAS_DEPTH {
        if TRAITS.iter().any(|(known, _)| *known == name) || types.iter().any(|ty| ty.name == name)
        {
            break;
        }
        let mut nearest_first = std::iter::once(file).chain(files);
        name = nearest_first
            .find_map(|file| file.resolve_alias(name))
            .unwrap_or(name);
    }
    name.to_string()
}

/// A struct or an enum.
struct TypeDef<'p> {
    path: &'p Path,
    /// The name as [`type_key`] returns it.
    name: String,
    derives: Vec<String>,
    /// The byte offset where its attributes start.
    start: usize,
    /// False for the state of a node, which has private fields and derives `Hash` only for the
    /// explorer.
    is_data: bool,
}

fn all_types(sources: &Sources) -> Vec<TypeDef<'_>> {
    sources
        .iter()
        .flat_map(|(path, text)| types_in_file(path, &code_only(text)))
        .collect()
}

fn types_in_file<'p>(path: &'p Path, code: &str) -> Vec<TypeDef<'p>> {
    let mut types = Vec::new();
    for keyword in ["struct", "enum"] {
        for offset in keyword_offsets(code, keyword) {
            let rest = code[offset + keyword.len()..].trim_start();
            let name = &rest[..rest.find(|c| !is_ident_char(c)).unwrap_or(rest.len())];
            if name.is_empty() {
                continue;
            }

            let (start, derives) = attributes(code, offset);
            let has = |name: &str| derives.iter().any(|derive| derive == name);
            let is_data = keyword == "enum"
                || has("Ord")
                || has("Serialize")
                || !has("Hash")
                || all_fields_public(&rest[name.len()..]);
            types.push(TypeDef {
                path,
                name: type_key(path, name),
                start,
                is_data,
                derives,
            });
        }
    }
    types
}

/// Scans backward from the keyword at `offset`, past the item's visibility and attributes. Returns
/// where they start, and the traits that they derive.
fn attributes(code: &str, offset: usize) -> (usize, Vec<String>) {
    let mut start = offset;
    let mut derives = Vec::new();
    loop {
        let before = code[..start].trim_end();
        if let Some(rest) = before.strip_suffix("pub") {
            start = rest.len();
        } else if before.ends_with(')')
            && let Some(open) = before.rfind("pub(")
        {
            start = open;
        } else if before.ends_with(']')
            && let Some(open) = before.rfind("#[")
        {
            let list = before[open..].strip_prefix("#[derive(");
            derives.extend(
                list.into_iter()
                    .flat_map(|list| list.split([',', ')', ']']))
                    .map(last_segment)
                    .filter(|name| !name.is_empty()),
            );
            start = open;
        } else {
            return (start, derives);
        }
    }
}

/// Returns true if every field of a struct is `pub`. `body` starts right after the struct's name.
fn all_fields_public(body: &str) -> bool {
    let Some(open) = body
        .find(['{', '(', ';'])
        .filter(|offset| &body[*offset..=*offset] != ";")
    else {
        return true;
    };

    let mut depth = 0;
    let mut at_field_start = true;
    let mut all_public = true;
    let mut rest = body[open..].char_indices();
    while let Some((offset, c)) = rest.next() {
        match c {
            '{' | '(' | '[' | '<' => depth += 1,
            '}' | ')' | ']' | '>' => depth -= 1,
            ',' if depth == 1 => at_field_start = true,
            '#' if depth == 1 && at_field_start => {
                // Skip the attribute.
                let _ = rest.by_ref().find(|(_, c)| *c == ']');
            }
            c if depth == 1 && at_field_start && !c.is_whitespace() => {
                all_public &= body[open + offset..].starts_with("pub");
                at_field_start = false;
            }
            _ => {}
        }
        if depth == 0 {
            break;
        }
    }
    all_public
}

/// Returns the offset, trait and type of each `impl Trait for Type`. Comparisons with another type
/// (`impl PartialEq<Other> for Type`) are skipped.
fn impls(
    path: &Path,
    code: &str,
    resolve: impl Fn(&str) -> String,
) -> Vec<(usize, String, String)> {
    let mut impls = Vec::new();
    for offset in keyword_offsets(code, "impl") {
        let head = code[offset + "impl".len()..]
            .split(['{', ';'])
            .next()
            .unwrap_or_default()
            .replace(char::is_whitespace, " ");
        let head = without_generics(head.split(" where ").next().unwrap_or_default());
        let Some((trait_name, type_name)) = head.split_once(" for ") else {
            continue;
        };

        let type_name = resolve(type_name);
        let (trait_name, other_type) = trait_name.split_once('<').unwrap_or((trait_name, "Self>"));
        let other_type = resolve(other_type.trim_end_matches(['>', ' ']));
        if other_type == "Self" || other_type == type_name {
            impls.push((offset, resolve(trait_name), type_key(path, &type_name)));
        }
    }
    impls
}

/// Turns `<'a> PartialEq for Keys<'a>` into `PartialEq for Keys<'a>`.
fn without_generics(head: &str) -> &str {
    let head = head.trim();
    let mut depth = 0;
    if head.starts_with('<') {
        for (offset, c) in head.char_indices() {
            depth += i32::from(c == '<') - i32::from(c == '>');
            if depth == 0 {
                return head[offset + 1..].trim();
            }
        }
    }
    head
}

/// Returns `Hash` for `std::hash::Hash`, and `Keys` for `Keys<'_>`.
fn last_segment(path: &str) -> String {
    let path = path.split('<').next().unwrap_or_default().trim();
    path.rsplit("::")
        .next()
        .unwrap_or_default()
        .trim()
        .to_string()
}

/// Identifies a type by its name, and also by its file if the name is a macro variable (`$name`).
fn type_key(path: &Path, name: &str) -> String {
    if name.starts_with('$') {
        format!("{} {name}", path.display())
    } else {
        name.to_string()
    }
}

fn is_ident_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '$'
}

/// Returns the offsets where `word` occurs as a whole word, followed by whitespace or `<`.
fn keyword_offsets(code: &str, word: &str) -> Vec<usize> {
    let is_whole = |offset: &usize| {
        let before = code[..*offset].chars().next_back();
        let after = code[offset + word.len()..].chars().next();
        !before.is_some_and(is_ident_char) && after.is_some_and(|c| c.is_whitespace() || c == '<')
    };
    code.match_indices(word)
        .map(|(offset, _)| offset)
        .filter(is_whole)
        .collect()
}

#[cfg(test)]
mod tests;
