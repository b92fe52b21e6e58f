//! Finds the paths in a Rust file, and works out what they might refer to.
//!
//! For example, after `use std::time::Instant as Clock`, the path `Clock::now` may mean
//! `std::time::Instant::now`. This is an approximation that ignores scopes and macros.

use lab_source::rust_text::tokens;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::Peekable;

/// How many imports and aliases we follow from one path.
pub const MAX_ALIAS_DEPTH: usize = 4;

/// The paths that one source file uses, and the imports that give them their meaning.
#[derive(Default)]
pub struct File {
    /// The line and text of each multi-segment path outside an import. A method counts as a
    /// segment, as in `UNIX_EPOCH.elapsed`.
    pub paths: Vec<(usize, String)>,
    /// The path that each imported name or type alias stands for.
    names: BTreeMap<String, String>,
    /// The prefix of each glob import, such as `std::time::`.
    globs: BTreeSet<String>,
}

impl File {
    pub fn read(code: &str) -> File {
        let mut file = File::default();
        let mut words = words(code).into_iter().peekable();
        while let Some((line, word)) = words.next() {
            match word.as_str() {
                // Neither `r#use` nor `impl Trait + use<>` is an import.
                "#" => drop(words.next_if(|(_, next)| next == "use")),
                "use" if words.peek().is_some_and(|(_, next)| next == "<") => {}
                "use" => file.read_import(&mut words),
                "type" => {
                    if let (Some((_, name)), Some(_), Some((_, path))) = (
                        words.next(),
                        words.next_if(|(_, next)| next == "="),
                        words.next(),
                    ) {
                        file.names.insert(name, path);
                    }
                }
                _ if word.contains("::") || word.contains('.') => file.paths.push((line, word)),
                _ => {}
            }
        }
        file
    }

    /// Reads an import, from after `use` up to the semicolon.
    fn read_import(&mut self, words: &mut Peekable<impl Iterator<Item = (usize, String)>>) {
        let mut open_braces: Vec<String> = Vec::new();
        let mut prefix = String::new();
        while let Some((_, word)) = words.next_if(|(_, next)| next != ";") {
            match word.as_str() {
                "{" => open_braces.push(std::mem::take(&mut prefix)),
                "}" => {
                    open_braces.pop();
                }
                "*" => {
                    self.globs.insert(open_braces.concat() + &prefix);
                }
                "," => prefix.clear(),
                _ if word.ends_with("::") => prefix = word,
                _ => {
                    let path = open_braces.concat() + &word;
                    let path = path.trim_end_matches("::self");
                    let alias = words
                        .next_if(|(_, next)| next == "as")
                        .and_then(|_| words.next());
                    let last_segment = path.rsplit("::").next().unwrap_or(path);
                    self.names.insert(
                        alias.map_or(last_segment.into(), |(_, alias)| alias),
                        path.into(),
                    );
                }
            }
        }
    }

    /// Returns `path` itself, and everything that it could expand to through imports and aliases.
    pub fn meanings(&self, path: &str, crate_files: &[&File]) -> BTreeSet<String> {
        let mut meanings = BTreeSet::from([path.to_string()]);
        if self.expand(path).is_none() {
            meanings.extend(self.globs.iter().map(|glob| format!("{glob}{path}")));
        }

        for _ in 0..MAX_ALIAS_DEPTH {
            for path in meanings.clone() {
                meanings.extend(self.expand(&path));
                if path.starts_with("crate::") || path.starts_with("super::") {
                    let item = path.trim_start_matches(|c: char| !c.is_uppercase());
                    meanings.extend(crate_files.iter().filter_map(|file| file.expand(item)));
                }
            }
        }
        meanings
    }

    /// Returns the item's original name, if this file renames it to `alias`.
    pub fn resolve_alias(&self, alias: &str) -> Option<&str> {
        let name = self.names.get(alias)?.rsplit("::").next()?;
        (name != alias).then_some(name)
    }

    /// Expands the first segment of `path`, if that's an imported name.
    fn expand(&self, path: &str) -> Option<String> {
        let (first, rest) = path.split_at(path.find([':', '.'])?);
        Some(format!("{}{rest}", self.names.get(first)?))
    }
}

/// Returns the tokens with their line numbers, joining each path into a single token.
fn words(code: &str) -> Vec<(usize, String)> {
    let is_ident_char = |c: char| c.is_alphanumeric() || c == '_';
    let mut words: Vec<(usize, String)> = Vec::new();
    let mut line = 1;
    let mut end = 0;
    for range in tokens(code) {
        let Some(token) = code.get(range.clone()).filter(|_| range.start >= end) else {
            continue;
        };
        let token = if code[range.start..].starts_with("::") {
            "::"
        } else {
            token
        };
        let is_separator = token == "." || (token == "::" && range.start == end);
        line += code[end..range.start].matches('\n').count();
        end = range.start + token.len();

        let continues = |path: &str| {
            if path.ends_with(is_ident_char) {
                is_separator
            } else {
                path.starts_with(is_ident_char) && token.starts_with(is_ident_char)
            }
        };
        match words.last_mut() {
            Some((_, path)) if continues(path) => path.push_str(token),
            // Drop the leading separator of `::std`.
            _ if token == "::" => {}
            _ => words.push((line, token.to_string())),
        }
    }
    words
}
