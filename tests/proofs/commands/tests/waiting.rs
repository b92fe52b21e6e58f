//! What needs no build answers while another command compiles, and what needs one says who it waits for.

use crate::support::{Copy, Said};
use serde_json::Value;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

/// Takes the locks of cargo and of the runner below `folder`, as another command does that compiles.
fn take_locks(folder: &Path, taken: &mut Vec<File>) {
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let name = entry.file_name();
        if entry.file_type().unwrap().is_dir() {
            take_locks(&entry.path(), taken);
        } else if name == ".cargo-lock" || name == "turn" {
            let lock = File::options().write(true).open(entry.path()).unwrap();
            lock.lock().unwrap();
            taken.push(lock);
        }
    }
}

/// Runs a command that must not wait for the locks.
#[track_caller]
fn at_once(copy: &Copy, line: &str) -> Said {
    let mut command = copy.command(line);
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    let start = Instant::now();
    while child.try_wait().unwrap().is_none() {
        if start.elapsed() > Duration::from_secs(60) {
            child.kill().unwrap();
            panic!("`{line}` waits for another command");
        }
        std::thread::yield_now();
    }
    Said::of(child.wait_with_output().unwrap())
}

/// Wrong for seed 12, and for nothing else.
const WRONG: &str = "add(total, *number)) + u64::from(numbers.first() == Some(&12))";
const RIGHT: &str = "add(total, *number))";

/// Compares the learner's code with the copy in the replay page's trace, as the page does.
fn is_shown_run_current(copy: &Copy) -> bool {
    const LIB: &str = "labs/toy/src/lib.rs";
    let trace: Value = serde_json::from_str(&copy.read(".lab/traces/last.json")).unwrap();
    trace["sources"][LIB].as_str().expect("a recorded source") == copy.read(LIB)
}

#[test]
fn what_needs_no_build_does_not_wait_for_one() {
    let copy = Copy::solved("waiting");
    copy.edit("labs/toy/src/lib.rs", RIGHT, WRONG);
    copy.lab("test toy 1").ends_with(1).has("cargo lab replay");
    let mut locks = Vec::new();
    take_locks(&copy.path("target"), &mut locks);
    assert!(!locks.is_empty());
    at_once(&copy, "list").ends_with(0);
    at_once(&copy, "next").ends_with(0);
    at_once(&copy, "goto toy 1").ends_with(0);
    at_once(&copy, "hint toy 1").ends_with(0);
    at_once(&copy, "help").ends_with(0);
    let replay = at_once(&copy, "replay");
    replay
        .ends_with(1)
        .has("sends Add 2 to server")
        .has("BROKEN at 2.000 ms: Order");
    assert!(!replay.out.contains("has changed since"), "{}", replay.out);
    assert!(is_shown_run_current(&copy));
    copy.edit("labs/toy/src/lib.rs", WRONG, RIGHT);
    at_once(&copy, "replay")
        .ends_with(1)
        .has("sends Add 2 to server")
        .has("your code has changed since then. `cargo lab test toy 1` (process ")
        .has("is compiling");
    assert!(!is_shown_run_current(&copy));
    // What needs a build says who has the folder, and goes on when it is free.
    let waiting = ["test toy 1", "replay toy the_order_does_not_matter"].map(|line| {
        let mut command = copy.command(line);
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let mut words = BufReader::new(child.stderr.take().unwrap()).lines();
        let first = words.next().unwrap().unwrap();
        assert!(
            first.starts_with("waiting for `cargo lab test toy 1` (process "),
            "{first}"
        );
        (child, words)
    });
    drop(locks);
    for (mut child, mut words) in waiting {
        assert!(words.all(|line| line.is_ok()));
        assert!(child.wait().unwrap().success());
    }
    copy.lab("replay").ends_with(0).has("the failure is gone");
}
