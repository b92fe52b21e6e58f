//! Finds the user's lines in the text of a backtrace. Stable Rust has no other way to read its frames.

use super::tidy;

/// The most lines that a report names.
const MOST: usize = 3;

const SIMULATOR: &str = "tests/sim/src/";
const REGISTRY: &str = "/registry/src/";

fn is_library(place: &str) -> bool {
    let folders = [
        "/rustc/",
        "/rustlib/",
        REGISTRY,
        "/git/checkouts/",
        "labs/node/src/",
        SIMULATOR,
    ];
    let top_folders = ["library/", "vendor/", "/rust/deps/"];
    let relative = place.trim_start_matches("./");
    folders.iter().any(|it| place.contains(it))
        || top_folders.iter().any(|it| relative.starts_with(it))
}

/// Cargo gives the compiler a relative path only for the files of the workspace.
pub(super) fn is_outside_of_workspace(location: &str) -> bool {
    is_library(location) || location.starts_with('/') || location.get(1..3) == Some(":/")
}

/// `core/src/time.rs:12`, `raft-0.7.0/src/raft.rs:34`
pub(super) fn shortened(place: &str) -> &str {
    let inner = match place.split_once(REGISTRY) {
        Some((_, in_registry)) => in_registry.split_once('/'),
        None => place.split_once("library/").filter(|_| is_library(place)),
    };
    inner.map_or(place, |(_, inner)| inner)
}

/// The innermost line of each of the user's files, between the panic at `location` and the simulator.
pub(super) fn users_lines(backtrace: &str, location: &str) -> Vec<String> {
    let mut places: Vec<String> = backtrace
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("at "))
        .map(|place| without_column(place).replace('\\', "/"))
        .skip_while(|place| is_library(place))
        .take_while(|place| !place.contains(SIMULATOR))
        .filter(|place| !is_library(place))
        .map(tidy)
        .filter(|place| place != location)
        .collect();
    // These are in the package under test. The others may be a library that it names by its path.
    if places.iter().any(|place| place.starts_with("./")) {
        places.retain(|place| place.starts_with("./"));
    }
    places.dedup_by(|one, other| without_number(one) == without_number(other));
    let innermost = places.iter().take(MOST);
    innermost
        .map(|place| place.trim_start_matches("./").to_string())
        .collect()
}

/// Windows has no columns.
fn without_column(place: &str) -> &str {
    let shorter = without_number(place).filter(|it| without_number(it).is_some());
    shorter.unwrap_or(place)
}

fn without_number(place: &str) -> Option<&str> {
    let (rest, number) = place.rsplit_once(':')?;
    number.parse::<u32>().is_ok().then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_users_lines_lie_between_the_library_and_the_simulator() {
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
            users_lines(backtrace, ""),
            ["src/wrapper.rs:40", "src/lib.rs:7"]
        );
    }

    #[test]
    fn only_the_place_of_a_library_is_shortened() {
        for (place, short) in [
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
            assert_eq!(shortened(place), short);
            assert_eq!(is_outside_of_workspace(place), place != short);
        }
    }
}
