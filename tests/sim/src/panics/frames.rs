//! Finds the user's code in a backtrace, so that a panic inside a library can be traced to its
//! caller.
//!
//! We parse the backtrace's text, because stable Rust has no other way to read its frames.

use super::normalize_location;

const MAX_CALLERS: usize = 3;

const SIMULATOR: &str = "tests/sim/src/";
const REGISTRY: &str = "/registry/src/";

fn is_library(location: &str) -> bool {
    let directories = [
        "/rustc/",
        "/rustlib/",
        REGISTRY,
        "/git/checkouts/",
        "labs/node/src/",
        SIMULATOR,
    ];
    let top_directories = ["library/", "vendor/", "/rust/deps/"];
    let relative = location.trim_start_matches("./");
    directories.iter().any(|dir| location.contains(dir))
        || top_directories.iter().any(|dir| relative.starts_with(dir))
}

/// Returns true for a library or an absolute path. Cargo only passes relative paths to the compiler
/// for the workspace's own files.
pub(super) fn is_outside_of_workspace(location: &str) -> bool {
    let has_drive_letter = location.get(1..3) == Some(":/");
    is_library(location) || location.starts_with('/') || has_drive_letter
}

/// Removes the machine-specific start of a library's path, leaving `core/src/time.rs:12` or
/// `raft-0.7.0/src/raft.rs:34`.
pub(super) fn shortened(location: &str) -> &str {
    let inner = match location.split_once(REGISTRY) {
        Some((_, in_registry)) => in_registry.split_once('/'),
        None => location
            .split_once("library/")
            .filter(|_| is_library(location)),
    };
    inner.map_or(location, |(_, inner)| inner)
}

/// Returns the `file:line` of the user's frames between the panic and the simulator, innermost
/// first. Of consecutive frames in one file, only the innermost is listed.
pub(super) fn user_callers(backtrace: &str, panic_location: &str) -> Vec<String> {
    let mut locations: Vec<String> = backtrace
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("at "))
        .map(|location| without_column(location).replace('\\', "/"))
        .skip_while(|location| is_library(location))
        .take_while(|location| !location.contains(SIMULATOR))
        .filter(|location| !is_library(location))
        .map(normalize_location)
        .filter(|location| location != panic_location)
        .collect();

    // Paths that start with `./` are in the package under test. The others may belong to a path
    // dependency.
    if locations.iter().any(|location| location.starts_with("./")) {
        locations.retain(|location| location.starts_with("./"));
    }

    locations.dedup_by(|a, b| strip_trailing_number(a) == strip_trailing_number(b));
    locations
        .iter()
        .take(MAX_CALLERS)
        .map(|location| location.trim_start_matches("./").to_string())
        .collect()
}

/// Turns `file:line:column` into `file:line`. On Windows, there's no column to begin with.
fn without_column(location: &str) -> &str {
    let shorter =
        strip_trailing_number(location).filter(|rest| strip_trailing_number(rest).is_some());
    shorter.unwrap_or(location)
}

fn strip_trailing_number(location: &str) -> Option<&str> {
    let (rest, number) = location.rsplit_once(':')?;
    number.parse::<u32>().is_ok().then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_user_frames_between_a_library_and_the_simulator() {
        let backtrace = r"
   0: trace
        at /rustc/59807616/library/std/src/../../backtrace/src/backtrace/win64.rs:85
        at /book/tests/sim/src/panics.rs:80:5
        at /rustc/59807616/library/core/src/panicking.rs:80:14
        at /home/ann/.cargo/registry/src/index-19/raft-0.7.0/src/raft.rs:9:1
        at /home/ann/by-path/src/lib.rs:3:1
        at ./src/wrapper.rs:40:9
        at ./src/wrapper.rs:12:9
        at .\src\lib.rs:7
        at /book/labs/node/src/driver.rs:150:3
        at /book/tests/sim/src/machine.rs:190:9
        at ./tests/simulation.rs:5:1";
        assert_eq!(
            user_callers(backtrace, ""),
            ["src/wrapper.rs:40", "src/lib.rs:7"]
        );
    }

    #[test]
    fn only_library_paths_are_shortened() {
        for (location, short) in [
            (
                "/rustc/598/library/core/src/time.rs:1",
                "core/src/time.rs:1",
            ),
            (
                "C:/Ann/.cargo/registry/src/index-19/raft-0.7.0/src/raft.rs:9",
                "raft-0.7.0/src/raft.rs:9",
            ),
            ("src/library/books.rs:3", "src/library/books.rs:3"),
        ] {
            assert_eq!(shortened(location), short);
            assert_eq!(is_outside_of_workspace(location), location != short);
        }
    }
}
