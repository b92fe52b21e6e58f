//! Checks that a lab's skeleton (its starter code) is formatted, so that a learner's first
//! `cargo fmt` doesn't change anything.
//!
//! The skeleton is generated from the reference solution. Markers such as `// lab: yours` cut code
//! out of it, and rustfmt may lay out the rest differently.

use crate::output::report;
use lab_base::error::Error;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Lab;
use lab_source::{markers, skeleton};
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
        if let Some(skeleton) = skeletons.get(&path)
&& markers::any(&reference)
&& let Some(formatted) = rustfmt(&solution, skeleton)
            // Ignore trailing whitespace, because rustfmt adds a newline to an empty file.
&& formatted.trim_end() != skeleton.trim_end()
&& rustfmt(&solution, &reference).as_ref() == Some(&reference)
        {
            let (line_number, expected) = first_difference(skeleton, &formatted);
            let message = format!(
                "labs/{}/{}:{line_number}: rustfmt would write `{}` here: mark the whole \
                 expression as `yours`, and give its formatted form as `starter`",
                lab.name,
                path.display(),
                expected.trim()
            );
            ok &= report(false, "layout", &message);
        }
    }
    Ok(ok)
}

/// Returns the number of the first line that differs, counted from 1, and its text in `new`.
fn first_difference<'n>(old: &str, new: &'n str) -> (usize, &'n str) {
    let equal_lines = old
        .lines()
        .zip(new.lines())
        .take_while(|(old, new)| old == new)
        .count();
    (
        equal_lines + 1,
        new.lines().nth(equal_lines).unwrap_or_default(),
    )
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
