//! Keeps the diffs on the pages of bugs and variants in step with the reference solution.
//!
//! The diff that a page shows is the one that we run. It still applies after someone edits the
//! comments around it, but then the page shows lines that the reference no longer has.

use crate::output::report;
use lab_base::error::Error;
use lab_base::portable::read_text;
use lab_core::text::diff::unified;
use lab_core::text::patch::Patch;
use lab_core::workbook::Workbook;
use lab_core::workbook::bugs::{self, Change};
use lab_core::workbook::manifest::Lab;
use lab_source::skeleton::{self, Sources};
use std::fs;
use std::path::Path;

/// Checks that each diff that still applies quotes the reference exactly. With `write`, regenerates
/// the ones that don't.
pub fn check(workbook: &Workbook, lab: &Lab, write: bool) -> Result<bool, Error> {
    let graded = workbook.graded_folder(&lab.name);
    let reference = skeleton::read_sources(&workbook.solution_folder(&lab.name))?;
    let bugs = bugs::read_bugs(&graded, lab)?;
    let variants = bugs::read_variants(workbook, lab)?;
    let bug_diffs = bugs.iter().map(|bug| (&bug.file, &bug.patch));
    let variant_diffs = variants.iter().filter_map(|variant| match &variant.change {
        Change::Diff(patch) => Some((&variant.file, patch)),
        Change::Files(_) => None,
    });

    let mut outdated = Vec::new();
    for (file, patch) in bug_diffs.chain(variant_diffs) {
        let mut changed = reference.clone();
        // If a diff doesn't apply at all, the check that runs it reports that.
        if patch.matches_exactly(&reference) || patch.apply(&mut changed).is_err() {
            continue;
        }
        if write {
            replace_diff(file, &render_diff(lab, patch, &reference, &changed))?;
        } else {
            outdated.push(file.file_name().unwrap_or_default().to_string_lossy());
        }
    }
    if outdated.is_empty() {
        return Ok(true);
    }

    let message = format!(
        "{0}: {1}: the diff shows comments that the reference no longer has; run `cargo lab check \
         {0} --write` to update it",
        lab.name,
        outdated.join(", ")
    );
    Ok(report(false, "diffs", &message))
}

/// Returns a unified diff from `reference` to `changed`, for the files that `patch` touches.
fn render_diff(lab: &Lab, patch: &Patch, reference: &Sources, changed: &Sources) -> String {
    patch
        .paths()
        .map(|path| {
            let name = format!("solutions/{}/{}", lab.name, path.display());
            let hunks = unified(&reference[path], &changed[path]);
            format!("--- a/{name}\n+++ b/{name}\n{hunks}")
        })
        .collect()
}

/// Replaces the contents of the page's only `diff` code block.
fn replace_diff(page: &Path, diff: &str) -> Result<(), Error> {
    let text = read_text(page)?;
    let edits = lab_base::fences::diffs(&text).map(|block| (block.code, diff));
    fs::write(page, lab_pages::markdown::apply_edits(&text, edits))
        .map_err(Error::file("write", page))
}
