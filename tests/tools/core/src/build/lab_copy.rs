//! Puts some version of a lab into a [`Workspace`], together with its graded tests and the learner's
//! own tests.

use crate::build::edits::Edit;
use crate::build::package::Package;
use crate::build::workspace::Workspace;
use crate::build::{own_traits, probes};
use crate::source::authorship::Skeleton;
use crate::source::learner_sources::Files;
use crate::workbook::generated::manifests::join_path;
use crate::workbook::tables::{read_table, set, with_paths};
use lab_base::error::Error;
use lab_source::modules;
use lab_source::rust_text::tokens;
use lab_source::skeleton::Sources;
use std::fs;
use std::path::{Component, Path};
use toml::{Table, Value};
use walkdir::{DirEntry, WalkDir};

/// The test target that has all of a lab's stages.
pub const ALL_STAGES_TARGET: &str = "stages";

/// We don't copy a larger file, such as a core dump that ended up in `src`.
const MAX_FILE_BYTES: u64 = 64 << 20;

/// Returns a workspace with one package, called `name`, that has all the tests of `lab`. The caller
/// adds its code in `code_dir`, which is relative to the workbook's `root`.
pub fn with_tests(root: &Path, lab: &str, name: &str, code_dir: &str) -> Result<Workspace, Error> {
    let graded = format!("tests/graded/{lab}");
    let mut workspace = Workspace::new(root)?;
    workspace.add_package("", manifest(root, &graded, name, code_dir)?);

    let mut tests = read_files(&root.join(&graded), &[""]).map_err(Error::Environment)?;
    // The packages in there, such as the capstone's world, are used where they are.
    tests.retain(|path, _| !path.ends_with("Cargo.toml"));
    workspace.add_files(&graded, tests);
    Ok(workspace)
}

/// Adapts the manifest in `graded` for the root of a copy.
fn manifest(root: &Path, graded: &str, name: &str, code_dir: &str) -> Result<Table, Error> {
    let dir = root.join(graded);
    let mut manifest = read_table(&dir.join("Cargo.toml"))?;
    let mut tests = match manifest.remove("test") {
        Some(Value::Array(tests)) => tests,
        _ => Vec::new(),
    };
    tests.push(
        toml::toml! {
            name = ALL_STAGES_TARGET
            path = "stages.rs"
        }
        .into(),
    );
    let tests: Vec<Table> = tests
        .iter()
        .filter_map(Value::as_table)
        .map(|test| with_paths(test, &|path| join_path(graded, path)))
        .collect();

    manifest.remove("bin");
    let mut manifest = with_paths(&manifest, &|path| dir.join(path).display().to_string());
    set(&mut manifest, &["test"], tests);
    set(
        &mut manifest,
        &["lib", "path"],
        format!("{code_dir}/src/lib.rs"),
    );
    set(&mut manifest, &["package", "name"], name);
    // Cargo would look for more tests in the copy's `tests` directory.
    set(&mut manifest, &["package", "autotests"], false);
    Ok(manifest)
}

/// The files in a learner's package that the compiler may read.
#[derive(PartialEq)]
pub struct LearnerFiles {
    /// The files in `src` that are text.
    pub sources: Sources,
    /// Their own tests, the README, and anything else that their code includes.
    pub others: Files,
}

impl LearnerFiles {
    /// Reads the package in `dir`. The error tells the learner which source can't be compiled.
    pub fn read(dir: &Path) -> Result<LearnerFiles, String> {
        let mut sources = Sources::new();
        let mut others = Files::new();
        for (path, bytes) in read_used_files(dir)? {
            match String::from_utf8(bytes) {
                Ok(text) if path.starts_with("src") => _ = sources.insert(path, migrate(&text)),
                Ok(text) => _ = others.insert(path, text.into()),
                Err(error) => _ = others.insert(path, error.into_bytes()),
            }
        }
        Ok(LearnerFiles { sources, others })
    }

    /// Returns the workspace for `package`, whose code is in `code_dir`.
    pub fn workspace(
        &self,
        package: &Package,
        code_dir: &str,
        with_probes: bool,
    ) -> Result<Workspace, Error> {
        let mut sources = self.sources.clone();
        let mut edits = Vec::new();
        if let Some(skeleton) = read_skeleton(package) {
            sources.extend(derived_traits(package, &sources, &skeleton));
            if with_probes {
                edits = probes::edits(&sources, &skeleton);
            }
        }

        edits.extend(manifest_dir_edits(&sources, code_dir));

        let mut workspace = with_tests(&package.root, package.lab(), &package.name, code_dir)?;
        workspace.add_sources(code_dir, sources, &edits);
        // These come last, so that the compiler sees a source that isn't UTF-8, and says so.
        workspace.add_files(code_dir, self.others.clone());
        Ok(workspace)
    }
}

/// Reads `src`, `tests`, the README, and the files that the code there includes. The rest of the
/// package can be large, because a server may keep its data in it.
fn read_used_files(dir: &Path) -> Result<Files, String> {
    let mut files = read_files(dir, &["src", "tests", "README.md"])?;
    loop {
        let mut sources: Sources = files
            .iter()
            .filter_map(|(path, bytes)| Some((path.clone(), str::from_utf8(bytes).ok()?.into())))
            .collect();
        // The search only starts at the library.
        let library = sources.entry(modules::LIBRARY.into()).or_default();
        library.push_str("\n#[path = \"../tests/mine.rs\"] mod mine;");

        let inclusions = modules::inclusions(&sources);
        let missing: Vec<&str> = inclusions
            .iter()
            .filter_map(|inclusion| inclusion.target.as_deref())
            .filter(|path| {
                path.components()
                    .all(|part| matches!(part, Component::Normal(_)))
            })
            .filter(|path| !files.contains_key(*path) && dir.join(path).is_file())
            .filter_map(Path::to_str)
            .collect();
        let included = read_files(dir, &missing)?;
        if included.is_empty() {
            return Ok(files);
        }
        files.extend(included);
    }
}

/// Makes `env!("CARGO_MANIFEST_DIR")` lead to `code_dir`, as it does with plain cargo. A copy's
/// manifest is at its root instead.
fn manifest_dir_edits(sources: &Sources, code_dir: &str) -> Vec<Edit> {
    const NAME: &str = "\"CARGO_MANIFEST_DIR\"";

    let mut edits = Vec::new();
    for (file, text) in sources.iter().filter(|(_, text)| text.contains(NAME)) {
        for call in tokens(text).array_windows::<5>() {
            if call.clone().map(|token| &text[token]) == ["env", "!", "(", NAME, ")"] {
                let suffix = format!(", {:?})", format!("/{code_dir}"));
                edits.push(Edit::insert(file, call[0].start, "concat!("));
                edits.push(Edit::insert(file, call[4].end, &suffix));
            }
        }
    }
    edits
}

/// Adapts a source file from release 0.8.1 or earlier, whose provided code calls a function that
/// postcard 2 renamed. `update` replaces that code, but never sees a submission, a backup or a
/// hunt, and skips a lab that it can't merge.
fn migrate(source: &str) -> String {
    source
        .replace("to_stdvec", "to_vec")
        .replace("to_allocvec", "to_vec")
}

/// Returns the files that change when we restore the [derived traits](own_traits).
fn derived_traits(package: &Package, sources: &Sources, skeleton: &Skeleton) -> Sources {
    // In the file of an independent stage, the skeleton's types are only examples.
    let mut provided = skeleton.sources.clone();
    for (file, text) in &mut provided {
        if package.independent.iter().any(|module| module.is_in(file)) {
            text.clear();
        }
    }
    own_traits::with_derives(&modules::compiled(sources.clone()), &provided).unwrap_or_default()
}

/// Returns the skeleton that a learner's package started from, or `None` for a hunt. A handout has
/// the same skeleton as the instructor's workbook, so both compile the same code.
fn read_skeleton(package: &Package) -> Option<Skeleton> {
    let lab = package.name.strip_suffix("-lab")?;
    let skeleton = Skeleton::read(&package.root.join("solutions").join(lab));
    Some(skeleton.unwrap_or_else(|error| {
        lab_base::notes::say(&format!(
            "can't read solutions/{lab}/src, so any hand-written `PartialEq`, `Ord` or `Hash` is \
             compiled as is, even though grading uses the derived one ({error})"
        ));
        Skeleton::default()
    }))
}

/// Reads the files at or under `paths` in `dir`, following symlinks and skipping hidden files and `target`. A
/// file that we can't copy is only an error if it's Rust, because nothing else is likely to be used.
pub fn read_files(dir: &Path, paths: &[&str]) -> Result<Files, String> {
    let is_source = |entry: &DirEntry| {
        let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
        entry.depth() == 0 || !(is_hidden || entry.path() == dir.join("target"))
    };

    let mut files = Files::new();
    for path in paths {
        let walk = WalkDir::new(dir.join(path)).follow_links(true).into_iter();
        // The walk's errors are missing paths and symlinks that dangle or loop. If the code needs
        // such a file, the compiler will say that it's missing.
        for entry in walk.filter_entry(is_source).flatten() {
            let path = entry.path();
            if path.is_dir() {
                continue;
            }
            match read_regular_file(path) {
                Ok(bytes) => _ = files.insert(path.trim_prefix(dir).into(), bytes),
                Err(problem) if path.extension().is_some_and(|extension| extension == "rs") => {
                    return Err(format!("{} {problem}", path.display()));
                }
                Err(_) => {}
            }
        }
    }
    Ok(files)
}

/// The error completes a sentence that starts with the file's path.
fn read_regular_file(path: &Path) -> Result<Vec<u8>, String> {
    let describe = |error| format!("can't be read: {error}");
    let metadata = fs::metadata(path).map_err(describe)?;
    if !metadata.is_file() {
        return Err("is a pipe or a device, not a regular file: remove it".into());
    }
    if metadata.len() > MAX_FILE_BYTES {
        return Err(format!(
            "is larger than {} MiB: remove it",
            MAX_FILE_BYTES >> 20
        ));
    }
    fs::read(path).map_err(describe)
}
