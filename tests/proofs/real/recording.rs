//! Recordings of what a real server answers, for our server's own tests.

use crate::outcome::{Check, Checked, Outcome, fail, run_all};
use crate::tools::tool;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

/// Runs every check except `recorded`, which only works with one version of the real server.
pub fn run_other_checks(checks: &[(&str, Check)]) -> ExitCode {
    let others = checks.iter().filter(|(name, _)| *name != "recorded");
    run_all(others.copied())
}

/// A recording in the tests of a lab's server.
pub fn file(server: &str) -> PathBuf {
    super::of_servers(server).join("server/transcript/recorded.txt")
}

/// Writes the answers that `record` gets now: the new text, and their number.
pub fn write(
    file: &Path,
    record: impl FnOnce(&str) -> Result<(String, usize), Outcome>,
) -> Checked {
    let (recorded, exchanges) = record(&std::fs::read_to_string(file)?)?;
    std::fs::write(file, recorded)?;
    Ok(format!("{exchanges} answers written"))
}

/// Checks that `program` still responds as recorded. The check doesn't run unless the installed
/// version is the one in the recording's first line.
pub fn same(
    file: &Path,
    lab: &str,
    program: &str,
    record: impl FnOnce(&str) -> Result<(String, usize), Outcome>,
) -> Checked {
    let kept = std::fs::read_to_string(file)?;
    require_recorded_version(&kept, program)?;

    let (now, exchanges) = record(&kept)?;
    let lines = kept.lines().zip(now.lines());
    match lines.into_iter().find(|(kept, now)| kept != now) {
        None => Ok(format!("{exchanges} requests answered as recorded")),
        Some((kept, now)) => fail(format!(
            "recorded was `{kept}`, and now it is `{now}`; `cargo run -p real -- {lab} record --write`"
        )),
    }
}

fn require_recorded_version(recording: &str, program: &str) -> Result<(), Outcome> {
    let Some(recorded) = recording.lines().next().and_then(find_version) else {
        return fail("the recording's first line doesn't name a version");
    };
    let advice = "other versions respond differently, so run this check on Debian 12";
    let output = tool(Command::new(program).arg("--version"), advice)?;
    match find_version(&String::from_utf8_lossy(&output.stdout)) {
        Some(installed) if installed == recorded => Ok(()),
        Some(installed) => Err(Outcome::not_run(
            format!("{program} {recorded}"),
            format!("this machine has {installed}, and {advice}"),
        )),
        None => fail(format!("`{program} --version` didn't print a version")),
    }
}

/// Finds the first number of the form `1.6.18`.
fn find_version(text: &str) -> Option<&str> {
    text.split(|c: char| !c.is_ascii_digit() && c != '.')
        .find(|number| number.split('.').filter(|part| !part.is_empty()).count() == 3)
}
