//! The tests in Rust files, and those of them that a test program has.

use super::Texts;
use super::selection::Run;
use lab_source::rust_text::{line_comments, words};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

#[derive(PartialEq)]
enum Kind {
    Test,
    /// `mod NAME;`
    Module,
    /// `include!("NAME")`
    Include,
}

/// A test function, or what brings in another file.
struct Item<'t> {
    kind: Kind,
    name: &'t str,
    /// The modules of this file that contain it.
    within: Vec<&'t str>,
    /// The tokens of its attributes, and of the conditions of these modules and of the file.
    attributes: Vec<Vec<&'t str>>,
}

impl Item<'_> {
    fn attributes(&self, name: &str) -> impl Iterator<Item = &[&str]> {
        let all = self.attributes.iter().map(Vec::as_slice);
        all.filter(move |attribute| attribute.first() == Some(&name))
    }

    fn is_ignored(&self, run: &Run) -> bool {
        // `cfg_attr(CONDITION, ignore)`
        let applies = |attribute: &[&str]| {
            let at = attribute.iter().position(|word| *word == "ignore");
            at.is_some_and(|at| holds(&attribute[2..at - 1], run))
        };
        self.attributes("ignore").next().is_some() || self.attributes("cfg_attr").any(applies)
    }
}

/// The items of a file. In the root of a test program, `main` is a test too.
fn items(text: &str, is_program: bool) -> Vec<Item<'_>> {
    let words = words(text);
    let (mut items, mut own, mut rest) = (Vec::new(), Vec::<Vec<&str>>::new(), &words[..]);
    // The file and each open brace, with the name of its module, if it is one, and its conditions.
    let mut blocks = vec![(None, Vec::new())];
    while let [word, after @ ..] = rest {
        let is_test = |attribute: &Vec<&str>| {
            attribute
                .split(|word| *word == "(")
                .next()
                .and_then(<[_]>::last)
                == Some(&"test")
        };
        let found = match (*word, after) {
            ("#", ["[", inside @ ..] | ["!", "[", inside @ ..]) => {
                let attribute = inside.split(|word| *word == "]").next().unwrap_or(inside);
                match (after[0], blocks.last_mut()) {
                    ("!", Some((_, conditions))) => conditions.push(attribute.to_vec()),
                    _ => own.push(attribute.to_vec()),
                }
                None
            }
            ("fn", [name, ..]) if own.iter().any(is_test) || is_program && *name == "main" => {
                Some((Kind::Test, *name))
            }
            ("mod", [name, ";", ..]) => Some((Kind::Module, *name)),
            ("include", ["!", "(", name, ")", ..]) => Some((Kind::Include, name.trim_matches('"'))),
            ("mod", [name, "{", inside @ ..]) => {
                blocks.push((Some(*name), std::mem::take(&mut own)));
                rest = inside;
                continue;
            }
            ("{", _) => {
                blocks.push((None, std::mem::take(&mut own)));
                None
            }
            ("}" | ";", _) => {
                blocks.truncate(blocks.len() - usize::from(*word == "}"));
                own.clear();
                None
            }
            _ => None,
        };
        if let Some((kind, name)) = found {
            let outer = blocks.iter().flat_map(|(_, attributes)| attributes);
            let outer = outer
                .filter(|attribute| attribute.first() == Some(&"cfg"))
                .cloned();
            let within = blocks.iter().filter_map(|(name, _)| *name).collect();
            items.push(Item {
                kind,
                name,
                within,
                attributes: outer.chain(own.drain(..)).collect(),
            });
        }
        rest = after;
    }
    items
}

/// Whether the file's documentation has an example that rustdoc can test, also in an included page. An example with `ignore` is an
/// illustration.
fn has_example(texts: &Texts, file: &str) -> bool {
    let text = &texts[file];
    let comments = line_comments(text).map(|at| &text[at]);
    let comments =
        comments.filter_map(|line| line.strip_prefix("///").or(line.strip_prefix("//!")));
    let included = text
        .lines()
        .filter(|line| line.trim_start().starts_with('#'));
    let included = included.filter_map(|line| {
        line.split_once("doc = include_str!(\"")?
            .1
            .split('"')
            .next()
    });
    let pages =
        included.filter_map(|page| texts.get(&normal(&Path::new(file).with_file_name(page))));
    let lines = comments.chain(pages.flat_map(|page| page.lines()));
    let mut open = None;
    let mut openings = lines.filter_map(|line| {
        let words = line.trim().trim_start_matches('`');
        let ticks = line.trim().len() - words.len();
        let opens = open.is_none() && ticks >= 3;
        open = opens.then_some(ticks).or(open.filter(|open| ticks < *open));
        opens.then_some(words)
    });
    let is_rust = |word: &str| {
        ["", "rust", "no_run", "should_panic", "compile_fail"].contains(&word)
            || word.starts_with('E')
    };
    openings.any(|opening| opening.split(',').map(str::trim).all(is_rust))
}

/// Every test in the files. `programs` are the roots of test programs.
pub fn all(texts: &Texts, programs: &BTreeSet<String>) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    for (file, text) in texts.iter().filter(|(file, _)| file.ends_with(".rs")) {
        let tests = items(text, programs.contains(file))
            .into_iter()
            .filter(|item| item.kind == Kind::Test);
        all.extend(tests.map(|test| format!("{file}::{}", test.name)));
        all.extend(has_example(texts, file).then(|| format!("{file}::doc")));
    }
    all
}

/// The tests that `run` runs, with the names of [`all`].
pub fn run_by(texts: &Texts, run: &Run) -> Vec<String> {
    let mut tests = Vec::new();
    // A file, whether its modules lie beside it, and its module's path.
    let mut open = vec![(run.file.clone(), true, String::new())];
    while let Some((file, is_flat, module)) = open.pop() {
        let Some(text) = texts.get(&file) else {
            continue;
        };
        tests.extend(run.is_doc.then(|| format!("{file}::doc")));
        let beside = Path::new(&file).with_file_name("");
        let folder = if is_flat {
            beside.clone()
        } else {
            Path::new(&file).with_extension("")
        };
        for item in items(text, file == run.file) {
            if !item
                .attributes("cfg")
                .all(|condition| holds(condition, run))
            {
                continue;
            }
            let outer: String = item.within.iter().map(|name| format!("{name}::")).collect();
            let (name, outer) = (item.name, module.clone() + &outer);
            let folder = folder.join(PathBuf::from_iter(&item.within));
            let inner = format!("{outer}{name}::");
            match (&item.kind, item.attributes("path").find_map(<[_]>::last)) {
                (Kind::Test, _) => {
                    let runs =
                        !run.is_doc && run.options.runs(&(outer + name), item.is_ignored(run));
                    tests.extend(runs.then(|| format!("{file}::{name}")));
                }
                (Kind::Include, _) => open.push((normal(&beside.join(name)), true, outer)),
                (Kind::Module, Some(path)) => {
                    let from = if item.within.is_empty() {
                        &beside
                    } else {
                        &folder
                    };
                    open.push((normal(&from.join(path.trim_matches('"'))), true, inner));
                }
                (Kind::Module, None) => {
                    open.push((normal(&folder.join(name)) + ".rs", false, inner.clone()));
                    open.push((normal(&folder.join(name)) + "/mod.rs", true, inner));
                }
            }
        }
    }
    tests
}

/// Whether a condition holds in CI, which runs on Linux.
fn holds(condition: &[&str], run: &Run) -> bool {
    match condition {
        [operator, "(", inside @ .., ")"] => {
            let mut depth = 0;
            let parts = inside.split(|word| {
                depth += i32::from(*word == "(") - i32::from(*word == ")");
                *word == "," && depth == 0
            });
            let mut parts = parts
                .filter(|part| !part.is_empty())
                .map(|part| holds(part, run));
            match *operator {
                "any" => parts.any(|holds| holds),
                "not" => !parts.all(|holds| holds),
                _ => parts.all(|holds| holds),
            }
        }
        ["feature", "=", name] => run.features.contains(name.trim_matches('"')),
        ["test"] => !run.is_doc,
        ["doctest"] => run.is_doc,
        ["unix" | "debug_assertions"] | [_, "=", "\"linux\"" | "\"unix\""] => true,
        _ => false,
    }
}

/// The path with `/`, and without `.` and `..`.
pub fn normal(path: &Path) -> String {
    let mut parts = Vec::new();
    for part in path.iter().map(|part| part.to_string_lossy()) {
        match &*part {
            "." => {}
            ".." => drop(parts.pop()),
            _ => parts.push(part),
        }
    }
    parts.join("/")
}
