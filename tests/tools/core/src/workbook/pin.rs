//! Reads the toolchain pin, the file that tells rustup which Rust to use in a workbook:
//!
//! ```toml
//! [toolchain]
//! channel = "1.95.0"
//! ```
//!
//! A release doesn't have one. A course records its version of Rust in this file, and a learner may
//! have kept one from release 0.6.1 or earlier.

use crate::workbook::checksums::{self, version::Version};
use crate::workbook::git;
use lab_base::error::Error;
use lab_source::contents::{LEGACY_PIN, PIN};
use std::path::Path;

pub struct Pin {
    /// The file's name.
    pub file: &'static str,
    /// For example, `1.95.0`, `1.95` or `stable`. It's `None` if the file is invalid, or chooses a
    /// toolchain by its path.
    pub channel: Option<String>,
}

impl Pin {
    /// Reads the file that rustup obeys in the workbook at `root`, if there is one.
    pub fn read(root: &Path) -> Result<Option<Pin>, Error> {
        let mut names = [LEGACY_PIN, PIN].into_iter();
        let Some(file) = names.find(|name| root.join(name).is_file()) else {
            return Ok(None);
        };
        let text = checksums::read_or_empty(&root.join(file))?;
        Ok(Some(Pin::parse(file, &text)))
    }

    /// Parses the contents of `file`. The legacy file can hold a bare channel name instead of TOML.
    pub fn parse(file: &'static str, text: &str) -> Pin {
        let text = text.trim_start_matches('\u{feff}').trim();
        let is_bare_channel = file == LEGACY_PIN && text.lines().count() == 1;
        let channel = if is_bare_channel {
            Some(text.to_string())
        } else {
            channel_in(text)
        };
        Pin { file, channel }
    }

    /// Returns `None` for a channel such as `stable`, which doesn't name a version.
    pub fn version(&self) -> Option<Version> {
        Version::parse(self.channel.as_deref()?)
    }
}

fn channel_in(text: &str) -> Option<String> {
    let table: toml::Table = text.parse().ok()?;
    Some(table.get("toolchain")?.get("channel")?.as_str()?.into())
}

/// The entries that we look at have to fit on a Windows command line.
const MAX_REFLOG_ENTRIES: usize = 200;

/// Returns the version in the last pin that this clone had checked out. The history can't tell us
/// that, because even a new clone's history has our old pins.
pub fn version_in_reflog(root: &Path) -> Option<Version> {
    if !git::is_repository(root) {
        return None;
    }

    let entries = git::run(root, &["reflog"]).ok()?.lines().count();
    let entries = entries.min(MAX_REFLOG_ENTRIES);
    let pin_at = |age: usize| format!("HEAD@{{{age}}}:{PIN}");

    // This prints the hashes of the pins that exist, in the order of the arguments.
    let pins: Vec<String> = (0..entries).map(pin_at).collect();
    let mut args = vec!["rev-list", "--objects", "--ignore-missing"];
    args.extend(pins.iter().map(String::as_str));
    let found = git::run(root, &args).unwrap_or_default();

    // Fall back to the commit before the oldest entry, which matters once git has expired the
    // entries before a pull. It can't be in the list, because git fails if there's no such commit.
    let oldest = pin_at(entries);
    let newest = found.split_whitespace().next().unwrap_or(&oldest);
    let text = git::run(root, &["show", newest]).ok()?;
    Pin::parse(PIN, &text).version()
}

/// The oldest Rust that the workbook supports.
pub const MINIMUM_RUST: &str = env!("CARGO_PKG_RUST_VERSION");

pub fn is_too_old(rust: &Version) -> bool {
    Version::parse(MINIMUM_RUST).is_some_and(|minimum| *rust < minimum)
}
