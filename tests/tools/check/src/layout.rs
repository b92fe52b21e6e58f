//! Checks that a generated skeleton is formatted, so that a learner's first `cargo fmt` doesn't
//! change anything.

use crate::output::report;
use lab::error::Error;
use lab::{markers, skeleton};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

/// Reports each file that's formatted in the reference, but no longer once its markers have been
/// applied. Passes if rustfmt isn't installed.
pub fn check(workbook: &Workbook, lab: &Lab) -> Result<bool, Error> {
    let solution = workbook.solution_folder(&lab.name);
    let skeletons = skeleton::derive(&solution)?;

    let mut ok = true;
    for (path, reference) in skeleton::read_sources(&solution)? {
        let Some(skeleton) = skeletons.get(&path).filter(|_| markers::any(&reference)) else {
            continue;
        };

        // Ignore trailing whitespace, because rustfmt adds a newline to an empty file.
        let differs = |formatted: &String| formatted.trim_end() != skeleton.trim_end();
        if let Some(formatted) = rustfmt(&solution, skeleton).filter(differs)
            && rustfmt(&solution, &reference).is_some_and(|formatted| formatted == reference)
        {
            let first_difference = skeleton
                .lines()
                .zip(formatted.lines())
                .take_while(|(old, new)| old == new)
                .count();
            let message = format!(
                "labs/{}/{}:{}: rustfmt would write `{}` here: mark the whole expression as \
                 `yours`, and give its formatted form as `starter`",
                lab.name,
                path.display(),
                first_difference + 1,
                formatted
                    .lines()
                    .nth(first_difference)
                    .unwrap_or_default()
                    .trim()
            );
            ok &= report(false, "layout", &message);
        }
    }
    Ok(ok)
}

/// Formats `text`. Returns `None` if rustfmt is missing or can't parse it.
fn rustfmt(dir: &Path, text: &str) -> Option<String> {
    let mut rustfmt = Command::new("rustfmt")
        .args(["--edition", "2024"])
        .current_dir(dir)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .ok()?;

    // This can't deadlock, because rustfmt reads all of its input before it writes anything.
    let written = rustfmt.stdin.take()?.write_all(text.as_bytes());
    let output = rustfmt.wait_with_output().ok()?;
    if written.is_err() || !output.status.success() {
        return None;
    }
    String::from_utf8(output.stdout).ok()
}
