//! Tells a learner that they can't add crates to a lab.
//!
//! When an import fails, the compiler suggests `cargo add`. That doesn't help, because grading
//! always uses the original manifest.

use crate::build::diagnostics::CompileError;
use crate::build::package::Package;
use crate::workbook::generated::manifests;
use crate::workbook::manifest::{self, Lab};
use crate::workbook::tables::read_table;
use crate::workbook::{Workbook, checksums};
use lab_base::error::Error;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use toml::{Table, Value};

/// Phrases in the compiler's errors about an unknown crate.
const UNKNOWN_CRATE_PHRASES: [&str; 3] =
    ["unlinked crate", "no external crate", "can't find crate"];

/// Returns a hint that lists the lab's crates, if one of the `errors` is about an unknown crate.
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

/// Returns every stage's number with the reason why it fails, if a crate was added to the graded
/// manifest. Code that uses that crate would pass on this machine, but wouldn't compile in class.
pub fn rejected_stages(workbook: &Workbook, lab: &Lab) -> Result<BTreeMap<u32, String>, Error> {
    let reason = how_to_restore(workbook, lab)?;
    let stages = lab.stages.iter();
    Ok(stages
        .filter_map(|stage| Some((stage.number(), reason.clone()?)))
        .collect())
}

/// Returns advice if a crate was added to the graded manifest, for example by `cargo add -p`.
pub fn how_to_restore(workbook: &Workbook, lab: &Lab) -> Result<Option<String>, Error> {
    if workbook.hunt.is_some() {
        return Ok(None);
    }
    let path = format!("tests/graded/{}/Cargo.toml", lab.name);
    let file = workbook.root.join(&path);

    // A handout's manifest is the course's original, even if the instructor added a crate to it.
    // Without the reference we can't regenerate the original, so we can only compare hashes.
    if checksums::is_handed_out(&workbook.root) || !workbook.has_reference(&lab.name) {
        let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
        let listed = checksums::listed(&workbook.root)?.remove(&path);
        let is_changed = listed.is_some_and(|hash| !checksums::is_hash_of(&hash, &bytes));
        return Ok(is_changed.then(|| {
            format!("restore {path}. Grading uses the original, so you can't add a crate to a lab")
        }));
    }

    let solution = read_table(&workbook.solution_folder(&lab.name).join("Cargo.toml"))?;
    let package =
        manifests::Package::from_solution(lab, &workbook.graded_folder(&lab.name), &solution);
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

/// Returns the section and name of each dependency, including platform-specific ones.
fn dependencies(manifest: &Table) -> BTreeSet<(&'static str, String)> {
    manifests::all_dependencies(manifest)
        .into_iter()
        .map(|(section, name, _)| (section, name))
        .collect()
}
