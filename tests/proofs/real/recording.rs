//! Recordings of what a real server answers, for our server's own tests.

use crate::outcome::{Checked, Outcome, fail};
use std::path::{Path, PathBuf};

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

/// The real server still answers as is recorded.
pub fn same(
    file: &Path,
    lab: &str,
    record: impl FnOnce(&str) -> Result<(String, usize), Outcome>,
) -> Checked {
    let kept = std::fs::read_to_string(file)?;
    let (now, exchanges) = record(&kept)?;
    let lines = kept.lines().zip(now.lines());
    match lines.into_iter().find(|(kept, now)| kept != now) {
        None => Ok(format!("{exchanges} requests answered as recorded")),
        Some((kept, now)) => fail(format!(
            "recorded was `{kept}`, and now it is `{now}`; `cargo run -p real -- {lab} record --write`"
        )),
    }
}
