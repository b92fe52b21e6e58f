//! Finds the lines in a lab that read a real clock, such as `Instant::now()`.
//!
//! We follow imports and aliases, so that it doesn't matter what the code calls the clock.

use crate::text::paths;
use lab_source::rust_text::code_only;
use lab_source::skeleton::Sources;
use std::collections::BTreeSet;
use std::path::Path;

const STD_CLOCK_READS: [&str; 4] = [
    "std::time::Instant::now",
    "std::time::SystemTime::now",
    "std::time::SystemTime::UNIX_EPOCH.elapsed",
    "std::time::UNIX_EPOCH.elapsed",
];

/// Only the tests of async code pause this clock. In a node, it's a real one.
const TOKIO_CLOCK_READ: &str = "tokio::time::Instant::now";

/// Returns the file and line of each clock read.
pub(super) fn find(sources: &Sources) -> BTreeSet<(&Path, usize)> {
    let may_read = |text: &String| {
        ["Instant", "SystemTime", "UNIX_EPOCH"]
            .iter()
            .any(|name| text.contains(name))
    };
    if !sources.values().any(may_read) {
        return BTreeSet::new();
    }

    let files: Vec<(&Path, paths::File)> = sources
        .iter()
        .map(|(path, text)| (path.as_path(), paths::File::read(&code_only(text))))
        .collect();
    let crate_files: Vec<&paths::File> = files.iter().map(|(_, file)| file).collect();

    let mut found = BTreeSet::new();
    for (path, file) in &files {
        let is_node = sources[*path].contains("impl Node for");
        let is_clock_read = |meaning: &String| {
            STD_CLOCK_READS.contains(&meaning.as_str()) || (is_node && meaning == TOKIO_CLOCK_READ)
        };
        for (line, written) in &file.paths {
            if file
                .meanings(written, &crate_files)
                .iter()
                .any(is_clock_read)
            {
                found.insert((*path, *line));
            }
        }
    }
    found
}
