//! Writes a hunt's files to disk.
//!
//! `src` and the README belong to the learner, so entering a hunt only creates them if they're
//! missing. The manifests and recorded failures are regenerated every time, which keeps them
//! current after an update.

use super::{Hunt, manifests, sources};
use crate::protocol::Regressions;
use crate::source::{backup, learner_sources};
use crate::workbook::manifest::{Lab, Stage};
use crate::workbook::{Workbook, durable, generated};
use lab_base::error::Error;
use lab_base::{notes, portable};
use lab_source::file_list;
use lab_source::skeleton::{self, Sources};
use std::fs;
use std::path::Path;

/// The file that holds a hash of the code that the learner started with.
const STAMP_FILE: &str = "given";

/// Writes everything that's needed to build the hunt. `lab` comes from [`Lab::for_hunt`].
pub(super) fn prepare(workbook: &Workbook, hunt: &Hunt, lab: &Lab) -> Result<(), Error> {
    let root = &workbook.root;
    let code_dir = root.join(hunt.code_dir());
    let runs_dir = hunt.runs_dir(root);
    let _lock = durable::lock(&runs_dir)?;

    if !code_dir.join("src").exists() {
        write_code(workbook, hunt)?;
    }
    manifests::write(workbook, hunt)?;
    let package_dir = hunt.package_dir(root);
    fs::create_dir_all(&package_dir).map_err(Error::file("create", &package_dir))?;
    if !code_dir.join("README.md").exists() {
        generated::write(&code_dir, &("README.md".into(), readme(hunt)))?;
    }
    copy_regressions(root, hunt, lab)
}

fn write_code(workbook: &Workbook, hunt: &Hunt) -> Result<(), Error> {
    let root = &workbook.root;
    let code_dir = root.join(hunt.code_dir());
    let runs_dir = hunt.runs_dir(root);
    let buggy = sources::with_bug(workbook, hunt)?;
    generated::write(&runs_dir, &stamp(&buggy))?;

    // The files are written in order of their names, so their timestamps don't give the bug away.
    // The rename makes them appear all at once.
    skeleton::lay(&runs_dir, &sources::formatted(root, buggy)?)?;
    fs::create_dir_all(&code_dir).map_err(Error::file("create", &code_dir))?;
    portable::rename(&runs_dir.join("src"), &code_dir.join("src"))
        .map_err(Error::file("write", &code_dir))
}

/// Backs up the learner's changes, and restores the code with the bug in it.
pub fn reset(workbook: &Workbook, hunt: &Hunt) -> Result<(), Error> {
    let root = &workbook.root;
    let buggy = sources::with_bug(workbook, hunt)?;
    let stamp = stamp(&buggy);
    let files = learner_sources::to_files(&sources::formatted(root, buggy)?);

    let code_dir = root.join(hunt.code_dir());
    backup::create_and_report(workbook, &hunt.name, &code_dir)?;
    let remove_others = true;
    learner_sources::write(&code_dir, &files, remove_others)?;
    generated::write(&hunt.runs_dir(root), &stamp)
}

/// Prints a note if an update has changed the hunt since the learner started it, because the new
/// tests may not work with the old code.
pub fn note_if_outdated(workbook: &Workbook, hunt: &Hunt) -> Result<(), Error> {
    let stamp = stamp(&sources::with_bug(workbook, hunt)?);
    if !generated::is_current(&hunt.runs_dir(&workbook.root), &stamp) {
        notes::say(&format!(
            "an update changed this hunt: run `cargo lab reset {}` to get its new code",
            hunt.name
        ));
    }
    Ok(())
}

fn stamp(buggy: &Sources) -> generated::Generated {
    let text: String = buggy.values().map(String::as_str).collect();
    (STAMP_FILE.into(), file_list::sha256(text.as_bytes()))
}

fn readme(hunt: &Hunt) -> String {
    let Hunt { name, report, .. } = hunt;
    let scope = hunt.scope();
    format!(
        "# You're on call

> {report}

`src` is our solution to {scope}, with one bug in it. The doc comments are correct, and your fix \
has to keep them true.
Any `todo!` belongs to a later stage.
Open this directory in your editor, and run `cargo lab hunt {name}` to test the code whenever you \
save.
[Bug hunts](../../../book/src/hunts.md) explains the rest.
"
    )
}

/// Copies the lab's recorded failures, which are part of its tests. Each entry gets the numbered
/// name that its test has in the hunt.
fn copy_regressions(root: &Path, hunt: &Hunt, lab: &Lab) -> Result<(), Error> {
    let path = format!("tests/graded/{}/regressions.json", hunt.lab);
    let file = root.join(&path);
    if !file.is_file() {
        return Ok(());
    }

    let json_error = |error: serde_json::Error| Error::Manifest {
        file: file.clone(),
        line: error.line(),
        message: error.to_string(),
    };
    let bytes = fs::read(&file).map_err(Error::file("read", &file))?;
    let mut recorded: Regressions = serde_json::from_slice(&bytes).map_err(json_error)?;

    for entry in &mut recorded.entries {
        let mut tests = lab.stages.iter().flat_map(Stage::tests);
        if let Some(test) = tests.find(|test| test.function() == entry.test) {
            entry.test.clone_from(&test.name);
        }
    }

    let text = serde_json::to_string(&recorded).map_err(json_error)?;
    generated::write(&hunt.runs_dir(root), &(path, text))
}
