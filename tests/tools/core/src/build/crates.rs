//! Explains a crate that the lab does not have. The compiler recommends `cargo add`, which changes nothing for grading.

use crate::build::cargo::Package;
use crate::build::diagnostics::CompileError;
use crate::source::scratch::read_table;
use crate::workbook::generated::manifests::{self, table};
use crate::workbook::manifest::{self, Lab};
use crate::workbook::{Workbook, checksums};
use lab::error::Error;
use std::collections::BTreeSet;
use std::fs;
use toml::{Table, Value};

/// How the compiler says that it knows no crate of some name.
const UNKNOWN_CRATE_PHRASES: [&str; 3] =
    ["unlinked crate", "no external crate", "can't find crate"];

/// The compiler's text without its advice to add a crate.
pub fn strip_advice(rendered: &str) -> String {
    rendered
        .split_inclusive('\n')
        .filter(|line| !line.contains("if you wanted to use a crate named"))
        .collect()
}

/// A line that names the lab's crates, if one of the errors may be about another crate.
pub fn hint(package: &Package, errors: &[CompileError]) -> Result<Option<String>, Error> {
    let is_unknown = |error: &CompileError| {
        UNKNOWN_CRATE_PHRASES
            .iter()
            .any(|phrase| error.plain.contains(phrase))
    };
    if !errors.iter().any(is_unknown) {
        return Ok(None);
    }

    let lab = package.lab();
    let graded = package.root.join("tests/graded").join(lab);
    let manifest = read_table(&graded.join("Cargo.toml"))?;
    let crates = manifest.get("dependencies").and_then(Value::as_table);
    let mut names = vec!["std".to_string()];
    for (name, entry) in crates.into_iter().flatten() {
        names.push(match entry.get("optional").and_then(Value::as_bool) {
            Some(true) => format!("{name} (only in the stages that need it)"),
            _ => name.clone(),
        });
    }

    Ok(Some(format!(
        "hint: you can't add a crate to a lab, because grading doesn't use labs/{lab}/Cargo.toml. \
         This lab can use: {}",
        names.join(", ")
    )))
}

/// A warning if the graded manifest has a new crate, as after `cargo add -p`. The tests pass here, but not in a course's grading.
pub fn warning(workbook: &Workbook, lab: &Lab) -> Result<Option<String>, Error> {
    if workbook.hunt.is_some() {
        return Ok(None);
    }
    let path = format!("tests/graded/{}/Cargo.toml", lab.name);
    let file = workbook.root.join(&path);

    // Without the reference, only the hash of the original is known.
    if !workbook.has_reference(&lab.name) {
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let listed = checksums::listed(&workbook.root)?.remove(&path);
        let is_changed = listed.is_some_and(|hash| !checksums::is_hash_of(&hash, &bytes));
        return Ok(is_changed.then(|| {
            format!("restore {path}. Grading uses the original, so you can't add a crate to a lab")
        }));
    }

    let solution = read_table(&workbook.solution_folder(&lab.name).join("Cargo.toml"))?;
    let package =
        manifests::Package::of_solution(lab, &workbook.graded_folder(&lab.name), &solution);
    let original = dependencies(&manifest::parse(&file, &package.for_grading())?);
    let current = dependencies(&read_table(&file)?);
    let added: Vec<_> = current
        .difference(&original)
        .map(|(_, name)| format!("`{name}`"))
        .collect();
    Ok((!added.is_empty()).then(|| {
        format!(
            "remove {} from {path}. Course grading and updates both use the original, so you can't \
             add a crate to a lab",
            added.join(", ")
        )
    }))
}

/// The section and the name of each dependency, also of those for one platform.
fn dependencies(manifest: &Table) -> BTreeSet<(&'static str, String)> {
    let mut all = BTreeSet::new();
    for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
        all.extend(
            table(manifest, section)
                .into_iter()
                .map(|(name, _)| (section, name)),
        );
    }

    let platforms = table(manifest, "target");
    for platform in platforms.keys() {
        all.extend(dependencies(&table(&platforms, platform)));
    }
    all
}
