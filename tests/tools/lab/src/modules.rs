//! Finds the files that the compiler reads, so that a search doesn't mistake `client.rs~` or
//! `client copy.rs` for the learner's code.
//!
//! Like the compiler, it starts at `src/lib.rs` and follows `mod`, `#[path]` and `include!`. It
//! doesn't evaluate `#[cfg]`.

use crate::rust_text::words;
use crate::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

const LIBRARY: &str = "src/lib.rs";

struct Module {
    file: PathBuf,
    /// Where the compiler looks for its submodules.
    directory: PathBuf,
}

impl Module {
    /// Returns the module for a file whose submodules are next to it: `lib.rs`, a `mod.rs`, or a
    /// file that's named by its path.
    fn at(path: &Path) -> Module {
        let mut file = PathBuf::new();
        for part in path.components() {
            match part {
                Component::ParentDir if file.file_name().is_some() => drop(file.pop()),
                _ => file.push(part),
            }
        }
        let directory = file.parent().unwrap_or(&file).to_path_buf();
        Module { file, directory }
    }
}

/// Keeps the files that the compiler reads. If we can't tell, because `lib.rs` is missing or a
/// macro picks the file, all of them stay.
pub fn compiled(mut sources: Sources) -> Sources {
    if sources.contains_key(Path::new(LIBRARY))
        && let Some(reached) = reachable_files(&sources)
    {
        sources.retain(|path, _| reached.contains(path));
    }
    sources
}

/// Returns the files outside `src` that the library may compile, relative to its package. Returns
/// `None` if we can't tell, because a macro picks a file.
pub fn outside_src(sources: &Sources) -> Option<BTreeSet<PathBuf>> {
    let mut files = reachable_files(sources)?;
    files.retain(|path| !path.starts_with("src"));
    Some(files)
}

/// Returns the files that the library may refer to, even those that aren't in `sources`.
fn reachable_files(sources: &Sources) -> Option<BTreeSet<PathBuf>> {
    let mut reached = BTreeSet::new();
    let mut pending = vec![Module::at(Path::new(LIBRARY))];
    while let Some(module) = pending.pop() {
        if reached.insert(module.file.clone())
            && let Some(text) = sources.get(&module.file)
        {
            pending.extend(submodules(&module, text)?);
        }
    }
    Some(reached)
}

/// Returns the files that `text` may refer to, whether or not they exist. Returns `None` if a macro
/// picks one of them.
fn submodules(module: &Module, text: &str) -> Option<Vec<Module>> {
    let words = words(up_to_last_declaration(text));
    let parent_dir = module.file.parent()?;
    let mut found = Vec::new();
    // For each open brace, the directory of the inline module that it starts, if it starts one.
    let mut braces: Vec<Option<PathBuf>> = Vec::new();
    let mut path_attribute = None;
    let mut next_inline_dir = None;

    for index in 0..words.len() {
        let inline_dir = || braces.iter().flatten().last().map(PathBuf::as_path);
        let module_at = |path: &str| Module::at(&inline_dir().unwrap_or(parent_dir).join(path));
        match words[index..] {
            ["{", ..] => braces.push(next_inline_dir.take()),
            ["}", ..] => drop(braces.pop()),
            ["[", "path", "=", literal, "]", ..] => path_attribute = unquoted(literal),
            // With `#[cfg_attr(…, path = "…")]`, the compiler reads either this file or the usual
            // one.
            [",", "path", "=", literal, ..] => found.extend(unquoted(literal).map(module_at)),
            ["include", "!", _, literal, ..] => {
                found.push(Module::at(&parent_dir.join(unquoted(literal)?)));
            }
            ["mod", "$", ..] => return None,
            ["mod", "r", "#", name, end, ..] | ["mod", name, end, ..] => {
                let directory = inline_dir().unwrap_or(&module.directory).join(name);
                match (path_attribute.take().map(module_at), end) {
                    (Some(explicit), "{") => next_inline_dir = Some(explicit.file),
                    (None, "{") => next_inline_dir = Some(directory),
                    (Some(explicit), _) => found.push(explicit),
                    (None, _) => {
                        found.push(Module::at(&directory.join("mod.rs")));
                        let file = directory.with_extension("rs");
                        found.push(Module { file, directory });
                    }
                }
            }
            _ => {}
        }
    }
    Some(found)
}

/// Cuts `text` off at the first `;` after its last `mod` or `include!`. This search runs on every
/// save, and declarations are usually at the top, so it pays not to tokenize the rest.
fn up_to_last_declaration(text: &str) -> &str {
    let text = text.trim_start_matches('\u{feff}');
    let last = ["mod ", "mod\t", "mod\n", "mod\r", "include!"]
        .into_iter()
        .filter(|start| text.contains(start))
        .filter_map(|start| text.rfind(start))
        .max();
    let Some(last) = last else {
        return "";
    };
    text[last..]
        .find(';')
        .map_or(text, |end| &text[..=last + end])
}

fn unquoted(literal: &str) -> Option<&str> {
    literal.split('"').nth(1)
}

#[cfg(test)]
mod tests {
    use super::{compiled, outside_src};
    use crate::portable::slashed;
    use crate::skeleton::{self, Sources};
    use std::path::Path;

    /// Returns the paths that `compiled` drops, relative to `src`.
    fn dropped(files: &[(&str, &str)]) -> Vec<String> {
        let source = |(path, text): &(&str, &str)| (Path::new("src").join(path), text.to_string());
        let all: Sources = files.iter().map(source).collect();
        let kept = compiled(all.clone());
        all.keys()
            .filter(|path| !kept.contains_key(*path))
            .map(|path| slashed(path.strip_prefix("src").unwrap()))
            .collect()
    }

    #[test]
    fn copies_and_files_without_a_declaration_are_dropped() {
        let library = "\u{feff}mod a;\n// mod old;\nconst A: &str = \"mod old;\";\npub mod\nr#b;";
        let files = [
            ("lib.rs", library),
            (
                "a.rs",
                "pub(crate) mod c; mod d { fn f() {} mod e; } mod f;",
            ),
            ("a/c.rs", ""),
            ("a/d/e.rs", ""),
            ("a/f.rs", ""),
            ("b/mod.rs", "#[cfg(test)] mod g;"),
            ("b/g.rs", ""),
            ("a copy.rs", "mod c;"),
            ("a.rs~", ""),
            ("c.rs", ""),
            ("old.rs", ""),
        ];
        assert_eq!(dropped(&files), ["a copy.rs", "a.rs~", "c.rs", "old.rs"]);
    }

    #[test]
    fn paths_and_includes_are_followed() {
        let parent = r#"#[path = "./x/../b 2.rs"] pub mod b;
            mod c { #[path = "e.rs"] mod d; }
            #[path = "y"] mod f { mod g; }
            #[cfg_attr(unix, path = "i.rs")] mod h;
            include!("j.txt");"#;
        let files = [
            ("lib.rs", "mod a;"),
            ("a.rs", parent),
            ("a/b.rs", ""),
            ("b 2.rs", "mod k; #[path = \"a.rs\"] mod circle;"),
            ("a/c/e.rs", ""),
            ("y/g.rs", ""),
            ("a/h.rs", ""),
            ("i.rs", ""),
            ("j.txt", ""),
            ("k.rs", ""),
        ];
        assert_eq!(dropped(&files), ["a/b.rs"]);
    }

    #[test]
    fn nothing_is_dropped_if_we_cannot_tell() {
        for first in [
            ("b.rs", ""),
            ("lib.rs", "macro_rules! m { ($a:ident) => { mod $a; } }"),
            ("lib.rs", "include!(concat!(\"a\", \".rs\"));"),
        ] {
            assert!(dropped(&[first, ("a.rs", "")]).is_empty(), "{first:?}");
        }
    }

    #[test]
    fn every_file_of_every_skeleton_is_kept() {
        let solutions = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../solutions");
        let labs: Vec<_> = solutions
            .read_dir()
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .filter(|dir| dir.join("src").is_dir())
            .collect();
        assert!(!labs.is_empty());
        for lab in labs {
            let all = skeleton::derive(&lab).unwrap();
            assert_eq!(outside_src(&all), Some([].into()));
            let kept = compiled(all.clone());
            assert_eq!(
                kept.keys().collect::<Vec<_>>(),
                all.keys().collect::<Vec<_>>()
            );
        }
    }
}
