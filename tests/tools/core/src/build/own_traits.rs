//! A learner's own `PartialEq`, `Hash` or `Ord` decides no verdict.
//!
//! The tests compare the messages and views of nodes, and a learner may edit the files with these types. If the learner has
//! replaced a `derive` of the reference by an `impl`, the lab is compiled from a copy that derives the trait again. Everything
//! else in the copy is unchanged, including the line numbers.
//!
//! A node's state is the learner's: no test compares it, and the explorer does not trust its `Hash`.

use crate::build::build_folder::PROFILE;
use crate::build::cargo::Package;
use crate::build::independent::module_of;
use crate::source::learner_sources;
use crate::source::paths::{self, File};
use lab::error::Error;
use lab::modules;
use lab::rust_text::code_only;
use lab::skeleton::{self, Sources};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Each derivable trait, with a full path that works whatever the file imports.
const TRAITS: [(&str, &str); 6] = [
    ("PartialEq", "::core::cmp::PartialEq"),
    ("Eq", "::core::cmp::Eq"),
    ("PartialOrd", "::core::cmp::PartialOrd"),
    ("Ord", "::core::cmp::Ord"),
    ("Hash", "::core::hash::Hash"),
    ("Serialize", "::serde::Serialize"),
];

/// The environment variables for the rustc wrapper: the folder of the learner's sources, and the copy to compile instead.
const INSTEAD: [&str; 2] = ["LAB_SOURCES", "LAB_INSTEAD"];

/// Makes cargo compile a copy of the sources, if one is needed or `copy` is given. `dir` is the build folder.
pub fn substitute_sources(
    cargo: &mut Command,
    package: &Package,
    dir: &Path,
    copy: Option<&Sources>,
) -> Result<(), Error> {
    let Some(lab) = package.name.strip_suffix("-lab") else {
        return Ok(());
    };
    // Only the given types count: the learner's own types may have any `impl`.
    // A handout has the same skeleton as the instructor's workbook, so student and grader compile the same code.
    let mut reference = match skeleton::derive(&package.root.join("solutions").join(lab)) {
        Ok(reference) => reference,
        Err(error) => {
            lab::notes::say(&format!(
                "can't read solutions/{lab}/src, so any hand-written `PartialEq`, `Ord` or `Hash` is compiled as is, even though grading uses the derived one ({error})"
            ));
            Sources::new()
        }
    };
    let mut sources = copy
        .cloned()
        .unwrap_or_else(|| learner_sources::with_unused_texts(&package.folder));
    // In the file of an independent stage, the skeleton's types are only examples.
    for (file, text) in &mut reference {
        if package.independent.iter().any(|module| module.is_in(file)) {
            text.clear();
        }
    }
    let derived = with_derives(&modules::compiled(sources.clone()), &reference);
    if derived.is_some() || copy.is_some() {
        // The other files stay, because `include_str!` may need them.
        sources.extend(derived.unwrap_or_default());
        let copy_dir = dir.join("derived").join(&package.name);
        skeleton::lay(&copy_dir, &sources)?;
        // With another setting, cargo keeps the programs of the copy apart from those of the learner's files.
        let setting = format!(
            "profile.{PROFILE}.package.{}.codegen-units=255",
            package.name
        );
        cargo.args(["--config", &setting]);
        cargo.env(INSTEAD[0], package.folder.join("src"));
        cargo.env(INSTEAD[1], copy_dir.join("src"));
    }
    Ok(())
}

/// The compiler's arguments, with the copy in the place of the learner's sources.
pub fn redirect_arguments(arguments: Vec<OsString>) -> Vec<OsString> {
    let [Some(sources), Some(copy)] = INSTEAD.map(|name| std::env::var_os(name).map(PathBuf::from))
    else {
        return arguments;
    };
    let library = fs::canonicalize(sources.join("lib.rs")).ok();
    let is_library = |argument: &OsString| {
        let is_rust = Path::new(argument)
            .extension()
            .is_some_and(|extension| extension == "rs");
        is_rust && fs::canonicalize(argument).ok() == library
    };
    let Some(index) = arguments.iter().position(is_library) else {
        return arguments;
    };
    let mut arguments = arguments;
    let real_path = PathBuf::from(&arguments[index]);
    arguments[index] = copy.join("lib.rs").into();
    let mut prefix = OsString::from("--remap-path-prefix=");
    prefix.push(&copy);
    prefix.push("=");
    prefix.push(real_path.parent().unwrap_or(&real_path));
    arguments.push(prefix);
    arguments
}

/// Returns `sources` with the reference's derives in the place of the learner's `impl`s, or `None` if there is no such `impl`.
fn with_derives(sources: &Sources, reference: &Sources) -> Option<Sources> {
    let (wanted, mut own) = (all_types(reference), all_types(sources));
    let mut inserts: Vec<(&PathBuf, usize, String)> = Vec::new();
    let files = Vec::from_iter(sources.values().map(|text| File::read(text)));
    for ((path, text), file) in sources.iter().zip(&files) {
        let resolve = |written: &str| resolve_alias(&last_segment(written), file, &files, &own);
        for (at, name, of) in impls(path, &code_only(text), resolve) {
            let Some((_, derive)) = TRAITS.iter().find(|(short, _)| *short == name) else {
                continue;
            };
            // Several modules may have a type of this name.
            let lacks =
                |index: &usize| own[*index].1.name == of && !own[*index].1.derives.contains(&name);
            let distance = |index: &usize| {
                (
                    own[*index].0 != path,
                    module_of(own[*index].0) != module_of(path),
                )
            };
            let Some(index) = (0..own.len()).filter(lacks).min_by_key(distance) else {
                continue;
            };
            let (place, start) = (own[index].0, own[index].1.start);
            let is_moved = |file| !own.iter().any(|(it, here)| *it == file && here.name == of);
            let mut given = wanted
                .iter()
                .filter(|(file, it)| it.name == of && (*file == place || is_moved(*file)));
            if given.any(|(_, it)| it.is_data && it.derives.contains(&name)) {
                inserts.push((path, at, "#[cfg(any())] ".into()));
                inserts.push((place, start, format!("#[derive({derive})] ")));
                own[index].1.derives.push(name);
            }
        }
    }
    if inserts.is_empty() {
        return None;
    }
    // From the end, so that what is before stays where it is.
    inserts.sort_by_key(|(_, offset, _)| std::cmp::Reverse(*offset));
    let mut derived = sources.clone();
    for (path, offset, text) in inserts {
        derived.get_mut(path)?.insert_str(offset, &text);
    }
    Some(derived)
}

/// The trait or type that `name` means in `file`. An alias from `use … as` or `type` may stand in any of the `files`.
fn resolve_alias(name: &str, file: &File, files: &[File], types: &[(&PathBuf, TypeDef)]) -> String {
    let mut name = name;
    for _ in 0..paths::MAX_ALIAS_DEPTH {
        if TRAITS.iter().any(|it| it.0 == name) || types.iter().any(|it| it.1.name == name) {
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
struct TypeDef {
    /// A type whose name comes from a macro is identified by its file.
    name: String,
    derives: Vec<String>,
    /// Where its attributes begin.
    start: usize,
    /// False for the state of a node, which has private fields and derives `Hash` only for the explorer.
    is_data: bool,
}

fn all_types(sources: &Sources) -> Vec<(&PathBuf, TypeDef)> {
    let files = sources
        .iter()
        .map(|(path, text)| (path, types(path, &code_only(text))));
    files
        .flat_map(|(path, types)| types.into_iter().map(move |ty| (path, ty)))
        .collect()
}

fn types(path: &Path, code: &str) -> Vec<TypeDef> {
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
                name: type_key(path, name),
                start,
                is_data,
                derives,
            });
        }
    }
    types
}

/// Where the attributes in front of the item at `offset` begin, and what they derive.
fn attributes(code: &str, offset: usize) -> (usize, Vec<String>) {
    let mut start = offset;
    let mut derives = Vec::new();
    loop {
        let before = code[..start].trim_end();
        if let Some(rest) = before.strip_suffix("pub") {
            start = rest.len();
        } else if let Some(open) = before
            .ends_with(')')
            .then(|| before.rfind("pub("))
            .flatten()
        {
            start = open;
        } else if let Some(open) = before.ends_with(']').then(|| before.rfind("#[")).flatten() {
            let list = before[open..].strip_prefix("#[derive(");
            let names = list
                .into_iter()
                .flat_map(|list| list.split([',', ')', ']']));
            derives.extend(names.map(last_segment).filter(|name| !name.is_empty()));
            start = open;
        } else {
            return (start, derives);
        }
    }
}

/// Whether all fields of the struct whose body begins here are public.
fn all_fields_public(body: &str) -> bool {
    let Some(open) = body
        .find(['{', '(', ';'])
        .filter(|offset| &body[*offset..=*offset] != ";")
    else {
        return true;
    };
    let (mut depth, mut at_field_start, mut all_public) = (0, true, true);
    let mut rest = body[open..].char_indices();
    while let Some((offset, c)) = rest.next() {
        match c {
            '{' | '(' | '[' | '<' => depth += 1,
            '}' | ')' | ']' | '>' => depth -= 1,
            ',' if depth == 1 => at_field_start = true,
            '#' if depth == 1 && at_field_start => {
                // An attribute: up to its end.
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

/// Each `impl Trait for Type`: where it stands, the trait, and the type. Not `impl PartialEq<Other> for Type`.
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

/// `<'a> PartialEq for Keys<'a>` without the first `<'a>`.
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

/// `Hash` of `std::hash::Hash`, `Keys` of `Keys<'_>`.
fn last_segment(path: &str) -> String {
    let path = path.split('<').next().unwrap_or_default().trim();
    path.rsplit("::")
        .next()
        .unwrap_or_default()
        .trim()
        .to_string()
}

fn type_key(path: &Path, name: &str) -> String {
    match name.starts_with('$') {
        true => format!("{} {name}", path.display()),
        false => name.to_string(),
    }
}

fn is_ident_char(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '$'
}

/// Where `word` stands as a whole word.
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
