//! `cargo lab` and `cargo lab watch`: at a terminal with keys, and without one in plain lines.

#![cfg(unix)]

use crate::support::Copy;
use crate::support::seat::{KEYS, Seat};
use std::io::{BufRead, BufReader};
use std::process::Stdio;

#[test]
fn a_learner_saves_asks_goes_on_and_quits() {
    let copy = Copy::of_the_workbook("home_keys");
    let mut seat = Seat::of(copy.command("watch"));
    let first = seat.wait_for(KEYS);
    assert!(
        first.contains("0 of 3 stages done · 0/45 points"),
        "{first}"
    );
    assert!(
        first.contains("toy 1: Sums · labs/toy/src/lib.rs"),
        "{first}"
    );
    assert!(first.contains("4 tests: 4 to do"), "{first}");
    assert!(
        first.contains("\x1b[33mto do"),
        "colour beside the word: {first}"
    );
    seat.press(b'h');
    seat.answer("y");
    seat.wait_for("H1  Add them.");
    seat.press(b'h');
    seat.wait_for("H2 caps this stage at 90% (it costs 10%, or 1 point). Show it?");
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    seat.wait_for("4 tests: 4 passed");
    seat.wait_for("toy 1 is done");
    seat.wait_for(KEYS);
    seat.press(b'n');
    seat.wait_for("toy 2: Largest");
    seat.wait_for("3 tests: 3 passed");
    seat.wait_for("points you can still earn with your own tests: 3 (`cargo lab test toy --mine`)");
    seat.wait_for(KEYS);
    seat.press(b'l');
    seat.wait_for("10 of 10 points");
    assert!(!seat.is_as_before(), "keys come one by one");
    seat.press(b'q');
    assert_eq!(seat.wait_for_exit().code(), Some(0));
    assert!(seat.is_as_before(), "the terminal is mended");
}

/// Whether a test of this copy is running.
#[cfg(target_os = "linux")]
fn is_testing(copy: &Copy) -> bool {
    let programs = copy.path("target/lab");
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let mut running =
        processes.filter_map(|entry| std::fs::read_link(entry.path().join("exe")).ok());
    running.any(|program| program.starts_with(&programs))
}

#[cfg(target_os = "linux")]
#[test]
fn ctrl_c_ends_with_130_also_during_a_test_and_leaves_nothing_running() {
    let copy = Copy::of_the_workbook("home_ctrl_c");
    let hours = "wall_seconds = 6000\ncpu_seconds = 6000";
    copy.edit(
        "tests/graded/nasty/lab.toml",
        "wall_seconds = 5\ncpu_seconds = 2",
        hours,
    );
    copy.lab("goto nasty 1").ends_with(0);
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("Compiling");
    // Only the tests that never end are still there after a while; any of them will do.
    seat.wait_until("running test", |_| is_testing(&copy).then_some(()));
    seat.press(3);
    assert_eq!(seat.wait_for_exit().code(), Some(130));
    assert!(seat.is_as_before());
    assert!(!is_testing(&copy));
}

#[test]
fn what_does_not_compile_gets_the_compilers_words_and_ours_below() {
    let copy = Copy::solved("home_errors");
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for(KEYS);
    let good = copy.read("labs/toy/src/lib.rs");
    let bad = good.replace("left + right", "{ let mut seen: std::collections::HashMap<f64, u8> = Default::default(); seen.insert(0.5, 1); left + right }");
    copy.write("labs/toy/src/lib.rs", &bad);
    let screen = seat.wait_for(KEYS);
    assert!(
        screen.contains("f64") && screen.contains("E0599"),
        "{screen}"
    );
    assert!(screen.contains("4 tests: 4 not built"), "{screen}");
    let hint = screen.rsplit("not built").next().unwrap();
    assert!(
        hint.contains(
            "labs/toy/src/lib.rs:12: `HashMap`: its iteration order changes from run to run: use BTreeMap"
        ),
        "{hint}"
    );
    std::fs::remove_file(copy.path("labs/toy/src/lib.rs")).unwrap();
    seat.wait_for("labs/toy/src/lib.rs is missing: run `cargo lab reset toy`");
    copy.write("labs/toy/src/lib.rs", &good);
    seat.wait_for("4 tests: 4 passed");
    seat.press(b'q');
    assert_eq!(seat.wait_for_exit().code(), Some(0));
}

#[test]
fn the_book_is_built_beside_the_tests_and_ends_with_the_runner() {
    let copy = Copy::of_the_workbook("home_book");
    // A port that is taken: the book moves on.
    let taken = std::net::TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = taken.local_addr().unwrap().port();
    let mut command = copy.command("--no-open");
    command.args(["--port", &port.to_string()]);
    let mut seat = Seat::of(command);
    let first = seat.wait_for("watching");
    assert!(first.contains("book      building"), "{first}");
    assert!(first.contains("read      book/src/toy/1-sum.md"), "{first}");
    let line = seat.wait_for("/toy/1-sum.html");
    let address = line
        .rsplit("http://")
        .next()
        .unwrap()
        .split('/')
        .next()
        .unwrap()
        .to_string();
    assert_ne!(address, format!("127.0.0.1:{port}"));
    // The book has taken the port of the waiting page.
    assert!(
        first.contains(&format!("read the chapter at http://{address}/")),
        "{first}"
    );
    assert!(std::net::TcpStream::connect(&address).is_ok());
    // Another window has a book of its own, whatever becomes of this one.
    let mut other = Seat::of(copy.command("--no-open"));
    let shown = other.wait_for("/toy/1-sum.html");
    assert!(!shown.contains(&address), "{shown}");
    other.press(b'q');
    assert_eq!(other.wait_for_exit().code(), Some(0));
    // If the book was ready before the tests, their screen repeats its address, which would pass for the answer to `b`.
    seat.wait_for(KEYS);
    seat.press(b'b');
    seat.wait_for(&format!("{address}/toy/1-sum.html"));
    assert!(std::net::TcpStream::connect(&address).is_ok());
    seat.press(b'q');
    assert_eq!(seat.wait_for_exit().code(), Some(0));
    assert!(
        std::net::TcpStream::connect(&address).is_err(),
        "the book is still served"
    );
}

#[test]
fn without_a_terminal_there_are_plain_lines_and_no_keys() {
    let copy = Copy::of_the_workbook("home_plain");
    let mut command = copy.command("");
    command.args(["--no-open", "--port", "4999"]);
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap())
        .lines()
        .map(Result::unwrap);
    let mut until = |text: &str| {
        let mut seen = String::new();
        for line in lines.by_ref() {
            seen.push_str(&line);
            seen.push('\n');
            if line.contains(text) {
                return seen;
            }
        }
        panic!("no {text:?} in {seen}");
    };
    let first = until("The order does not matter");
    assert!(first.contains("book      building"), "{first}");
    assert!(
        !first.contains('\x1b') && !first.contains("q quit"),
        "{first}"
    );
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    let second = until("toy 1 is done");
    assert!(
        second.contains("ok          The order does not matter"),
        "{second}"
    );
    child.kill().unwrap();
    child.wait().unwrap();
}
