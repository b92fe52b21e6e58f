//! Records the inputs of each lab's last complete, successful check in a committed file.
//!
//! A killed bug stays killed until an input of its run changes. So `cargo lab check --recorded`, which CI calls, runs only a
//! tenth of the bugs and right variants of an unchanged lab. Each commit chooses another tenth.

use lab::error::Error;
use lab::rust_text::tokens;
use lab::style;
use lab_core::report::grade;
use lab_core::workbook::Workbook;
use lab_core::workbook::checksums::{RECORDED, files_below, hash_of};
use lab_core::workbook::manifest::Lab;
use lab_core::workbook::{design_costs, generated};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use toml::{Table, Value};

const HEAD: &str = "\
# The inputs of each lab's last whole check in which everything held, as hashes. `cargo lab check LAB --write` writes them;
# while they are equal, `cargo lab check --recorded` runs a tenth of the lab's bugs and right variants.
";

/// The keys of `lab.toml` that affect only texts and points.
const WORDS: &str = "title hints hours prerequisites real points files order pages program";

/// The keys of the workspace's manifest and of cargo's config that do not affect a lab's programs.
const NOT_BUILT: &str = "members default-members alias build-dir book";

/// The packages that judge.
const RUNNER: [&str; 3] = ["tests/tools/lab", "tests/tools/core", "tests/tools/check"];

/// The part with the files that the check writes itself.
const WRITTEN: &str = "traces";

/// Each part of what a lab's check depends on, as a hash.
#[derive(Clone, PartialEq, Eq, Deserialize, Serialize)]
#[serde(transparent)]
pub struct Inputs(BTreeMap<String, String>);

impl Inputs {
    pub fn of(workbook: &Workbook, lab: &Lab) -> Result<Inputs, Error> {
        let (root, lab) = (&workbook.root, &lab.name);
        let needed = Needed::of(root, lab)?;
        let package = |folder: PathBuf| [folder.join("src"), folder.join("Cargo.toml")];
        let solutions = needed.solutions.iter();
        let solutions = solutions.flat_map(|name| package(workbook.solution_folder(name)));
        let services = workbook.has_world(lab).then_some("labs/services");
        let kit = ["labs/node", "tests/sim"].into_iter().chain(services);
        let kit = kit.flat_map(|folder| package(root.join(folder)));
        let build = ["Cargo.toml", ".cargo/config.toml", "rust-toolchain.toml"];
        let runner = RUNNER.map(|folder| root.join(folder).join("src"));
        let costs = workbook.graded_folder(lab).join(design_costs::FILE);
        let mut tests = files_below(&[workbook.graded_folder(lab), workbook.proofs_folder(lab)])?;
        tests.retain(|file| *file != costs);
        let parts = [
            ("solution", solutions.collect()),
            ("tests", tests),
            (
                WRITTEN,
                vec![root.join("book/src/assets/traces").join(lab), costs],
            ),
            ("kit", kit.collect()),
            ("runner", runner.to_vec()),
            ("build", build.map(|file| root.join(file)).to_vec()),
        ];
        let mut inputs = BTreeMap::from([("crates".into(), short_hash(&needed.crates))]);
        for (part, places) in parts {
            inputs.insert(part.into(), short_hash(&list(root, &places)?));
        }
        Ok(Inputs(inputs))
    }

    /// The parts whose hash differs from `earlier`.
    fn changed_since(&self, earlier: Option<&Inputs>) -> Vec<&str> {
        let same = |part: &str, hash| earlier.is_some_and(|it| it.0.get(part) == Some(hash));
        let parts = self.0.iter().filter(|(part, hash)| !same(part, hash));
        parts.map(|(part, _)| part.as_str()).collect()
    }
}

/// The bugs and right variants of `ids` that run again; `None` if all of them must run, after saying why.
pub fn sample<'i>(
    workbook: &Workbook,
    lab: &Lab,
    ids: impl Iterator<Item = &'i str>,
) -> Result<Option<BTreeSet<String>>, Error> {
    let all = |why: &str| {
        style::put(&format!("{}: {why}: everything is run\n", lab.name));
        Ok(None)
    };
    let recorded = read(workbook)?;
    let Some(recorded) = recorded.get(&lab.name) else {
        return all(&format!("{RECORDED} has no whole check of it"));
    };
    let inputs = Inputs::of(workbook, lab)?;
    let changed = inputs.changed_since(Some(recorded));
    if !changed.is_empty() {
        let parts = changed.join(", ");
        return all(&format!("changed since its recorded check: {parts}"));
    }
    match grade::commit(workbook) {
        Some(commit) => Ok(Some(tenth(&commit, ids))),
        None => all("no commit is there to choose a tenth by"),
    }
}

/// The tenth of `ids` that this commit chooses.
pub fn tenth<'i>(commit: &str, ids: impl Iterator<Item = &'i str>) -> BTreeSet<String> {
    let mut ids: Vec<&str> = ids.collect();
    ids.sort_by_cached_key(|id| hash_of(format!("{commit} {id}").as_bytes()));
    ids.truncate(ids.len().div_ceil(10));
    ids.into_iter().map(str::to_string).collect()
}

/// Records a complete, successful check. `before` has the inputs from the start of that check.
pub fn write(workbook: &Workbook, lab: &Lab, before: &Inputs) -> Result<(), Error> {
    let inputs = Inputs::of(workbook, lab)?;
    let mut changed = inputs.changed_since(Some(before));
    changed.retain(|part| *part != WRITTEN);
    if !changed.is_empty() {
        let parts = changed.join(", ");
        style::put(&format!(
            "{}: not recorded, for these changed meanwhile: {parts}\n",
            lab.name
        ));
        return Ok(());
    }
    let mut recorded = read(workbook)?;
    recorded.insert(lab.name.clone(), inputs);
    recorded.retain(|name, _| workbook.lab(name).is_ok());
    let text = toml::to_string(&recorded)
        .map_err(|error| Error::Environment(format!("{RECORDED} cannot be written: {error}")))?;
    generated::write(
        &workbook.root,
        &(RECORDED.into(), format!("{HEAD}\n{text}")),
    )
}

fn read(workbook: &Workbook) -> Result<BTreeMap<String, Inputs>, Error> {
    let path = workbook.root.join(RECORDED);
    match path.is_file() {
        true => read_toml(&path),
        false => Ok(BTreeMap::new()),
    }
}

fn read_toml<T: for<'de> Deserialize<'de>>(path: &Path) -> Result<T, Error> {
    let text = fs::read_to_string(path).map_err(Error::file("read", path))?;
    toml::from_str(&text).map_err(|error| Error::Manifest {
        file: path.to_path_buf(),
        line: 1 + text[..error.span().map_or(0, |span| span.start)]
            .matches('\n')
            .count(),
        message: error.message().to_string(),
    })
}

/// What a lab's solution is built with, by `Cargo.lock`.
struct Needed {
    /// The lab's own solution, and the solutions that it depends on.
    solutions: BTreeSet<String>,
    /// One line for each crate from the registry, with its version and checksum.
    crates: String,
}

#[derive(Default, Deserialize)]
struct Lock {
    package: Vec<Locked>,
}

#[derive(Deserialize)]
struct Locked {
    name: String,
    version: String,
    checksum: Option<String>,
    #[serde(default)]
    dependencies: Vec<String>,
}

impl Needed {
    fn of(root: &Path, lab: &str) -> Result<Needed, Error> {
        let path = root.join("Cargo.lock");
        let lock: Lock = match path.is_file() {
            true => read_toml(&path)?,
            false => Lock::default(),
        };
        let own = format!("{lab}-solution");
        let (mut open, mut lines) = (vec![own.as_str()], BTreeSet::new());
        let mut solutions = BTreeSet::from([lab.to_string()]);
        while let Some(dependency) = open.pop() {
            // `name`, or `name version` where there are several.
            let mut words = dependency.split(' ');
            let (name, version) = (words.next(), words.next());
            let is_it = |it: &&Locked| {
                Some(&*it.name) == name && version.is_none_or(|version| it.version == version)
            };
            let Some(it) = lock.package.iter().find(is_it) else {
                continue;
            };
            let checksum = it.checksum.as_deref().unwrap_or("here");
            if lines.insert(format!("{} {} {checksum}\n", it.name, it.version)) {
                open.extend(it.dependencies.iter().map(String::as_str));
                solutions.extend(it.name.strip_suffix("-solution").map(str::to_string));
            }
        }
        lines.retain(|line| !line.ends_with(" here\n"));
        let crates = lines.into_iter().collect();
        Ok(Needed { solutions, crates })
    }
}

/// The files at `places`, a line each: a hash and the path.
fn list(root: &Path, places: &[PathBuf]) -> Result<String, Error> {
    let mut lines = BTreeSet::new();
    for file in files_below(places)? {
        let path = file.strip_prefix(root).unwrap_or(&file);
        let parts: Vec<_> = path.iter().map(|part| part.to_string_lossy()).collect();
        let name = parts.join("/");
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        lines.insert(format!("{} {name}\n", hash_of(&run_of(&name, bytes))));
    }
    Ok(lines.into_iter().collect())
}

/// The part of a file that can affect a run: the file without comments, stories and hints.
fn run_of(name: &str, bytes: Vec<u8>) -> Vec<u8> {
    let Ok(text) = std::str::from_utf8(&bytes) else {
        return bytes;
    };
    let is_page = name.ends_with(".md") && (name.contains("/bugs/") || name.contains("/variants/"));
    let without = match name.rsplit('/').next() {
        _ if is_page => return page(text).into_bytes(),
        Some(file) if file.ends_with(".rs") => {
            let tokens = tokens(text).into_iter().flat_map(|at| [&text[at], "\n"]);
            return tokens.collect::<String>().into_bytes();
        }
        Some("lab.toml") => WORDS,
        _ if ["Cargo.toml", ".cargo/config.toml"].contains(&name) => NOT_BUILT,
        _ => return bytes,
    };
    match text.parse::<Table>() {
        Ok(mut table) => {
            remove(&mut table, without);
            table.to_string().into_bytes()
        }
        Err(_) => bytes,
    }
}

/// The front matter without its title, and the diff.
fn page(text: &str) -> String {
    let mut inside = "";
    let mut kept = String::new();
    for (index, line) in text.lines().enumerate() {
        match (inside, line) {
            ("", "---") if index == 0 => inside = "---",
            ("", "```diff") => inside = "```",
            ("", _) => {}
            (end, line) if line == end => inside = "",
            ("---", line) if line.starts_with("title:") => {}
            _ => kept.extend([line, "\n"]),
        }
    }
    kept
}

/// Takes the keys `names` out, at any depth.
fn remove(table: &mut Table, names: &str) {
    table.retain(|name, _| !names.split(' ').any(|other| name == other));
    for (_, value) in table.iter_mut() {
        match value {
            Value::Table(table) => remove(table, names),
            Value::Array(rows) => {
                let tables = rows.iter_mut().filter_map(Value::as_table_mut);
                tables.for_each(|table| remove(table, names));
            }
            _ => {}
        }
    }
}

/// A hash that is long enough to notice a change.
fn short_hash(text: &str) -> String {
    hash_of(text.as_bytes())[..16].to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_commit_chooses_a_tenth_and_in_time_all_are_chosen() {
        let ids: Vec<String> = (1..=24).map(|number| format!("D{number}")).collect();
        let of = |commit: &str| tenth(commit, ids.iter().map(String::as_str));
        assert_eq!(of("a").len(), 3);
        assert_eq!(of("a"), of("a"));
        assert_ne!(of("a"), of("b"));
        let some: BTreeSet<String> = (0..100).flat_map(|n| of(&n.to_string())).collect();
        assert_eq!(some.len(), 24);
    }

    #[test]
    fn of_a_page_and_of_a_manifest_only_what_is_run_counts() {
        let run = |name: &str, text: &str| run_of(name, text.into());
        let page = |title, story, line| {
            format!("---\nid: D1\ntitle: {title}\n---\n{story}\n```diff\n{line}\n```\n{story}\n")
        };
        let of = |text: String| run("tests/graded/lock/bugs/D1.md", &text);
        assert_eq!(of(page("a", "b", "-c")), of(page("d", "e\n\nf", "-c")));
        assert_ne!(of(page("a", "b", "-c")), of(page("a", "b", "-d")));
        let of = |text: &str| run("tests/sim/src/lib.rs", text);
        assert_eq!(of("/// One.\nfn f() {}"), of("/// Another.\nfn f() {\n}"));
        assert_ne!(of("fn f() {}"), of("fn f() { g() }"));
        let row = |title, kind| {
            format!("[[stage]]\ntests = [{{ title = \"{title}\", kind = \"{kind}\" }}]\n")
        };
        let of = |text: String| run("tests/graded/lock/lab.toml", &text);
        assert_eq!(of(row("a", "unit")), of(row("b", "unit")));
        assert_ne!(of(row("a", "unit")), of(row("a", "swarm")));
    }
}
