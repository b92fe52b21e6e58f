//! Finds the lines in a lab that read a real clock, such as `Instant::now()`.
//!
//! The simulator doesn't control those clocks, so no simulated run can show what such code really
//! does. We follow imports and aliases, and ignore tests and binaries.

use super::learner_sources;
use crate::text::paths;
use crate::workbook::Workbook;
use crate::workbook::manifest::{Lab, Stage};
use lab::portable::slashed;
use lab::rust_text::code_only;
use lab::skeleton::Sources;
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

const MAX_LOCATIONS_SHOWN: usize = 3;

/// Returns the clock reads that can affect `stages`, as locations like `labs/lock/src/table.rs:12`.
pub fn locations(workbook: &Workbook, lab: &Lab, stages: &[&Stage]) -> Vec<String> {
    let owns = |stage: &Stage, path: &Path| {
        stage.files.iter().any(|file| {
            path.with_extension("")
                .starts_with(Path::new(file).with_extension(""))
        })
    };
    let belongs_to_other_stage = |path: &Path| {
        lab.independent
            && lab.stages.iter().any(|stage| owns(stage, path))
            && !stages.iter().any(|stage| owns(stage, path))
    };

    let dir = workbook.lab_folder(&lab.name);
    let sources = learner_sources::texts(&dir);
    find_clock_reads(&sources)
        .into_iter()
        .filter(|(path, _)| !belongs_to_other_stage(path))
        .map(|(path, line)| format!("{}/{}:{line}", workbook.display_path(&dir), slashed(path)))
        .collect()
}

/// Returns a warning to show with a passing result, or `None` if there are no `locations`.
pub fn note(locations: &[String]) -> Option<String> {
    let shown = locations.chunks(MAX_LOCATIONS_SHOWN).next()?.join(", ");
    let more = match locations.len().saturating_sub(MAX_LOCATIONS_SHOWN) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    Some(format!(
        "passing doesn't prove much, because the code reads a real clock at {shown}{more}"
    ))
}

/// Like [`note`], but also explains the problem and how to fix it.
pub fn advice(locations: &[String]) -> Option<String> {
    Some(
        note(locations)?
            + ". The simulator doesn't control std's `Instant` and `SystemTime`. Use `cx.now()`, \
               or `tokio::time::Instant` in async code.",
    )
}

/// Returns the file and line of each clock read.
fn find_clock_reads(sources: &Sources) -> BTreeSet<(&Path, usize)> {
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
        .filter(|(path, _)| is_library_file(path))
        .map(|(path, text)| (path.as_path(), paths::File::read(&without_tests(text))))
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

fn is_library_file(path: &Path) -> bool {
    path.starts_with("src")
        && path.extension().is_some_and(|extension| extension == "rs")
        && !path.starts_with("src/bin")
        && !path.ends_with("main.rs")
        && !path.ends_with("tests.rs")
}

/// Removes comments, strings and tests, without changing any line numbers.
fn without_tests(source: &str) -> String {
    let mut code = code_only(source);
    for attribute in ["#[cfg(test)]", "#[test]", "#[tokio::test"] {
        while let Some(offset) = code.find(attribute) {
            let end = offset + item_length(&code[offset..]);
            let line_ends = "\n".repeat(code[offset..end].matches('\n').count());
            code.replace_range(offset..end, &line_ends);
        }
    }
    code
}

/// Returns the length in bytes of the item or field at the start of `code`.
fn item_length(code: &str) -> usize {
    let mut depth = 0;
    for (offset, character) in code.char_indices() {
        match (character, depth) {
            ('(' | '[' | '{', _) => depth += 1,
            ('}', 1) => return offset + 1,
            (';' | ',' | ')' | ']' | '}', 0) => return offset,
            (')' | ']' | '}', _) => depth -= 1,
            _ => {}
        }
    }
    code.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the lines of `source` that read a clock, in a crate that exports one as `Shared`.
    fn lines(source: &str) -> Vec<usize> {
        let library = "pub use std::time::Instant as Shared;";
        let sources = Sources::from([
            ("src/node.rs".into(), source.into()),
            ("src/lib.rs".into(), library.into()),
        ]);
        find_clock_reads(&sources)
            .into_iter()
            .map(|(_, line)| line)
            .collect()
    }

    #[test]
    fn a_clock_is_found_under_any_name() {
        for (import, read) in [
            ("", "Waiter { since: std::time::Instant::now() }"),
            ("", "return ::std::time::SystemTime::now()"),
            (
                "use std::time::{Duration, Instant};",
                "it.unwrap_or_else(Instant::now)",
            ),
            (
                "use std::{fmt, time::{self, Duration}};",
                "time::Instant::now()",
            ),
            ("use std::time::Instant as Clock;", "Clock::now().elapsed()"),
            ("use std::time; type Clock = time::Instant;", "Clock::now()"),
            ("use std::time::*;", "UNIX_EPOCH\n.elapsed()"),
            ("use super::*;", "Shared::now()"),
            ("struct A { #[cfg(test)] b: u8 }", "crate::Shared::now()"),
            ("impl Node for A {}", "tokio::time::Instant::now()"),
            ("fn g() -> impl Sized + use<> {}", "crate::Shared::now()"),
            (
                "fn g<T>(r#use: T) -> impl Sized + use <T> {}",
                "crate::Shared::now()",
            ),
            ("use crate::Shared;", "Shared::now()"),
            ("#[cfg(test)] mod tests;", "crate::Shared::now()"),
        ] {
            assert_eq!(
                lines(&format!("{import}\r\nfn f() {{ {read} }}")),
                [2],
                "{import} {read}"
            );
        }
    }

    #[test]
    fn other_clocks_and_code_that_is_not_simulated_are_left_alone() {
        for source in [
            "use std::time::*; use tokio::time::{\n Instant, sleep }; fn f() { Instant::now() }",
            "use std::time::Duration; struct Instant; fn f() { Instant::now() }",
            "// std::time::Instant::now()\nconst Ä: &str = \"std::time::Instant::now()\";",
            "#[cfg(test)]\nmod tests { use super::*; fn f() { std::time::Instant::now() } }",
            "use a::b; use b::a; fn f() { a::now() } use std::{",
        ] {
            assert!(lines(source).is_empty(), "{source}");
        }
    }
}
