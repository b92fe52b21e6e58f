//! Finds the files that the compiler reads, so that a search doesn't mistake `client.rs~` or
//! `client copy.rs` for the learner's code.
//!
//! Like the compiler, it starts at `src/lib.rs` and follows `mod`, `#[path]` and the `include!`
//! macros. It doesn't evaluate `#[cfg]`.

use crate::rust_text::tokens;
use crate::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

pub const LIBRARY: &str = "src/lib.rs";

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

/// A line that makes the compiler read another file. The paths are relative to the package.
pub struct Inclusion {
    /// The file that has the line.
    pub file: PathBuf,
    /// The line's number, starting at 1.
    pub line: usize,
    /// The file that's read, which may not exist. `None` if a macro computes its path.
    pub target: Option<PathBuf>,
}

/// What a piece of code makes the compiler read.
enum Target {
    Code(Module),
    /// A file for `include_str!` or `include_bytes!`.
    Data(PathBuf),
    /// A file in the usual place, for a module whose name is a macro's argument.
    UnnamedModule,
    ComputedPath,
}

/// The result of following the declarations from `lib.rs`.
#[derive(Default)]
struct Search {
    reached: BTreeSet<PathBuf>,
    inclusions: Vec<Inclusion>,
    /// Whether a macro picks a file, so that the compiler may read more than we reached.
    is_incomplete: bool,
}

/// Keeps the files that the compiler reads as code. If we can't tell, because `lib.rs` is missing
/// or a macro picks the file, all of them stay.
pub fn compiled(mut sources: Sources) -> Sources {
    let search = search(&sources);
    if sources.contains_key(Path::new(LIBRARY)) && !search.is_incomplete {
        sources.retain(|path, _| search.reached.contains(path));
    }
    sources
}

/// Returns true if `path` is the file `module`, or belongs to one of its submodules. For example,
/// `src/whole/log.rs` is within `src/whole.rs`.
pub fn is_within(path: &Path, module: impl AsRef<Path>) -> bool {
    let directory = module.as_ref().with_extension("");
    path.with_extension("").starts_with(directory)
}

/// Returns the other place for a module's file, such as `src/whole/mod.rs` for `src/whole.rs`.
pub fn as_mod_rs(path: &Path) -> PathBuf {
    path.with_extension("").join("mod.rs")
}

/// Returns the lines of the library that refer to other files. A `mod` appears twice, because its
/// file can have two names.
pub fn inclusions(sources: &Sources) -> Vec<Inclusion> {
    search(sources).inclusions
}

fn search(sources: &Sources) -> Search {
    let mut search = Search::default();
    let mut pending = vec![Module::at(Path::new(LIBRARY))];
    while let Some(module) = pending.pop() {
        let is_new = search.reached.insert(module.file.clone());
        let Some(text) = sources.get(&module.file).filter(|_| is_new) else {
            continue;
        };

        for (line, target) in targets(&module, text) {
            let target = match target {
                Target::Code(submodule) => {
                    let file = submodule.file.clone();
                    pending.push(submodule);
                    Some(file)
                }
                Target::Data(file) => Some(file),
                Target::UnnamedModule => {
                    search.is_incomplete = true;
                    continue;
                }
                Target::ComputedPath => {
                    search.is_incomplete = true;
                    None
                }
            };
            let file = module.file.clone();
            search.inclusions.push(Inclusion { file, line, target });
        }
    }
    search
}

/// Returns the files that `text` may refer to, each with the number of the line that does.
fn targets(module: &Module, text: &str) -> Vec<(usize, Target)> {
    let text = up_to_last_declaration(text);
    let tokens = tokens(text);
    let words: Vec<&str> = tokens.iter().map(|range| &text[range.clone()]).collect();
    let parent_dir = module.file.parent().unwrap_or(Path::new(""));

    let mut found = Vec::new();
    let mut line = 1;
    let mut counted_up_to = 0;
    // For each open brace, the directory of the inline module that it starts, if it starts one.
    let mut braces: Vec<Option<PathBuf>> = Vec::new();
    let mut path_attribute = None;
    let mut next_inline_dir = None;
    let mut is_in_cfg_attr = false;

    for (index, token) in tokens.iter().enumerate() {
        line += text[counted_up_to..token.start].matches('\n').count();
        counted_up_to = token.start;
        let mut add = |target| found.push((line, target));
        let inline_dir = || braces.iter().flatten().last().map(PathBuf::as_path);
        let module_at = |path: &str| Module::at(&inline_dir().unwrap_or(parent_dir).join(path));

        match words[index..] {
            ["{", ..] => braces.push(next_inline_dir.take()),
            ["}", ..] => drop(braces.pop()),
            ["cfg_attr", "(", ..] => is_in_cfg_attr = true,
            ["]", ..] => is_in_cfg_attr = false,
            ["#", "[", "path", "=", literal, ..] => match unquoted(literal) {
                Some(path) => path_attribute = Some(path),
                None => add(Target::ComputedPath),
            },
            // The compiler reads either this file or the usual one.
            [",", "path", "=", literal, ..] if is_in_cfg_attr => {
                let explicit = unquoted(literal).map(module_at);
                add(explicit.map_or(Target::ComputedPath, Target::Code));
            }
            [
                name @ ("include" | "include_str" | "include_bytes"),
                "!",
                "(" | "[" | "{",
                ref argument @ ..,
            ] => {
                add(match included_file(parent_dir, argument) {
                    Some(file) if name == "include" => Target::Code(file),
                    Some(file) => Target::Data(file.file),
                    None => Target::ComputedPath,
                });
            }
            ["mod", "$", _, "{", ..] if path_attribute.is_none() => {}
            ["mod", "$", ..] if path_attribute.is_none() => add(Target::UnnamedModule),
            ["mod", "r", "#", name, end, ..] | ["mod", name, end, ..] => {
                let directory = inline_dir().unwrap_or(&module.directory).join(name);
                match (path_attribute.take().map(module_at), end) {
                    (Some(explicit), "{") => next_inline_dir = Some(explicit.file),
                    (None, "{") => next_inline_dir = Some(directory),
                    (Some(explicit), _) => add(Target::Code(explicit)),
                    (None, _) => {
                        add(Target::Code(Module::at(&directory.join("mod.rs"))));
                        let file = directory.with_extension("rs");
                        add(Target::Code(Module { file, directory }));
                    }
                }
            }
            _ => {}
        }
    }
    found
}

/// Returns the file that the `argument` of an `include!` macro names, in a source file in `dir`.
fn included_file(dir: &Path, argument: &[&str]) -> Option<Module> {
    const IN_PACKAGE: [&str; 9] = [
        "concat",
        "!",
        "(",
        "env",
        "!",
        "(",
        "\"CARGO_MANIFEST_DIR\"",
        ")",
        ",",
    ];
    let path = match argument.strip_prefix(&IN_PACKAGE) {
        Some([literal, ")", ..]) => PathBuf::from(unquoted(literal)?.strip_prefix('/')?),
        _ => dir.join(unquoted(argument.first()?)?),
    };
    Some(Module::at(&path))
}

/// Cuts `text` off at the first `;` after its last `mod` or `include`. This search runs on every
/// save, and declarations are usually at the top, so it pays not to tokenize the rest.
fn up_to_last_declaration(text: &str) -> &str {
    let text = text.trim_start_matches('\u{feff}');
    let last = ["mod ", "mod\t", "mod\n", "mod\r", "include"]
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

/// Returns the contents of a string literal, unless it has an escape.
fn unquoted(literal: &str) -> Option<&str> {
    literal
        .split('"')
        .nth(1)
        .filter(|text| !text.contains('\\'))
}

#[cfg(test)]
mod tests {
    use super::{compiled, inclusions};
    use crate::skeleton::{self, Sources};
    use lab_base::portable::slashed;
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
            let all = crate::route::Route::Guided.select(skeleton::derive(&lab).unwrap());
            for inclusion in inclusions(&all) {
                assert!(inclusion.target.unwrap().starts_with("src"));
            }
            let kept = compiled(all.clone());
            assert_eq!(
                kept.keys().collect::<Vec<_>>(),
                all.keys().collect::<Vec<_>>()
            );
        }
    }
}
