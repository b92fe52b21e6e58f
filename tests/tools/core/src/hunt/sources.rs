//! Derives a hunt's code from the guided route's reference solution.
//!
//! We apply the bug, turn the later stages back into `todo!`s, and remove the comments, debug
//! assertions and task numbers that could give the bug away. Every file gets the same treatment, so
//! that the changed lines don't stand out.

use super::{Hunt, task_labels};
use crate::source::later_stages;
use crate::text::remarks::without_remarks;
use crate::workbook::Workbook;
use crate::workbook::manifest::Lab;
use lab_base::error::Error;
use lab_source::markers;
use lab_source::route::Route;
use lab_source::skeleton::Sources;
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Stdio};

/// Returns the code that the learner gets, before it's [`formatted`].
pub fn with_bug(workbook: &Workbook, hunt: &Hunt) -> Result<Sources, Error> {
    let lab = workbook.read_lab(&hunt.lab, Route::Guided)?;
    let mut sources = workbook.reference(&lab)?;
    hunt.bug
        .patch
        .apply(&mut sources)
        .map_err(|reason| page_error(hunt, reason))?;
    remove_spoilers(&lab, hunt, &sources)
}

/// Returns the hunt's code without the bug.
pub fn fixed(workbook: &Workbook, hunt: &Hunt) -> Result<Sources, Error> {
    let lab = workbook.read_lab(&hunt.lab, Route::Guided)?;
    remove_spoilers(&lab, hunt, &workbook.reference(&lab)?)
}

fn remove_spoilers(lab: &Lab, hunt: &Hunt, solution: &Sources) -> Result<Sources, Error> {
    if let Some(path) = later_stages::inseparable(solution, lab, hunt.last_stage) {
        let path = path.display();
        let reason = format!("{path} also solves a later stage: raise the hunt's `last_stage`");
        return Err(page_error(hunt, reason));
    }

    let mut sources = later_stages::remove(solution, lab, hunt.last_stage);
    for text in rust_files(&mut sources) {
        // Patching a file changes its line endings, so normalize them in every file.
        *text = without_remarks(&markers::strip(&text.replace("\r\n", "\n")));
        *text = task_labels::remove(text);
    }
    Ok(sources)
}

fn page_error(hunt: &Hunt, message: String) -> Error {
    Error::Manifest {
        file: hunt.bug.file.clone(),
        line: 1,
        message,
    }
}

fn rust_files(sources: &mut Sources) -> impl Iterator<Item = &mut String> {
    let is_rust = |path: &Path| path.extension().is_some_and(|extension| extension == "rs");
    sources
        .iter_mut()
        .filter_map(move |(path, text)| is_rust(path).then_some(text))
}

/// Advice for someone who doesn't have rustfmt.
pub const GET_RUSTFMT: &str =
    "run `rustup component add rustfmt`, or install your distribution's rustfmt package";

/// Runs rustfmt on the sources. A bug's diff is written to be short, so its formatting might stand
/// out otherwise.
pub fn formatted(root: &Path, mut sources: Sources) -> Result<Sources, Error> {
    for text in rust_files(&mut sources) {
        *text = rustfmt(root, text).map_err(|reason| {
            Error::Environment(format!(
                "a hunt needs rustfmt, but it failed ({reason}): {GET_RUSTFMT}"
            ))
        })?;
    }
    Ok(sources)
}

fn rustfmt(root: &Path, text: &str) -> io::Result<String> {
    let mut child = Command::new("rustfmt")
        .args(["--edition", "2024"])
        .current_dir(root)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;

    // rustfmt reads all of its input before it writes anything, so this can't deadlock.
    let input = child.stdin.as_mut().expect("the input is a pipe");
    input.write_all(text.as_bytes())?;

    let output = child.wait_with_output()?;
    if output.status.success() {
        String::from_utf8(output.stdout).map_err(io::Error::other)
    } else {
        Err(io::Error::other(output.status.to_string()))
    }
}
