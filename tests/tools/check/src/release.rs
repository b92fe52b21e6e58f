//! `cargo lab check release`.

use super::say;
use lab::error::Error;
use lab::style;
use lab_core::workbook::{Workbook, checksums};

/// Only prints a note, because authors write the list once, just before a release.
pub fn check_between_releases(workbook: &Workbook) -> Result<bool, Error> {
    let changed = checksums::changed(workbook)?;
    if !changed.is_empty() {
        let word = style::paint(style::Color::Yellow, "stale ");
        let text = differing_from_release(&changed);
        style::put(&format!("{word}  {:<10} {text}\n", "release"));
    }
    Ok(true)
}

pub fn check(workbook: &Workbook, write: bool) -> Result<bool, Error> {
    if write {
        checksums::write(workbook)?;
    }
    let changed = checksums::changed(workbook)?;
    let text = match changed.is_empty() {
        true => "the list of released files is up to date".to_string(),
        false => differing_from_release(&changed),
    };
    Ok(say(changed.is_empty(), "release", &text))
}

fn differing_from_release(changed: &[String]) -> String {
    let first: Vec<&str> = changed.iter().take(3).map(String::as_str).collect();
    format!(
        "{} files differ from tests/release.sha256 ({}); `cargo lab check release --write` writes it in an issue's last commit",
        changed.len(),
        first.join(", ")
    )
}
