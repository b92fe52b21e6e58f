//! Text that was meant for the shell or the editor lands in `cargo lab`, and changes nothing.

#![cfg(unix)]

use crate::support::Copy;
use crate::support::seat::{KEYS, Seat};
use std::fs::File;

const IGNORED: &str = "ignored pasted text";
const MARK_PASTES: &str = "\x1b[?2004h";
const STOP_MARKING_PASTES: &str = "\x1b[?2004l";

#[track_caller]
fn assert_no_hint_and_no_skip(copy: &Copy) {
    copy.lab("hint --format json")
        .has(r#""lab":"toy","stage":1,"level":1"#);
}

#[test]
fn pasted_text_bursts_and_held_arrows_are_not_keys() {
    let copy = Copy::of_the_workbook("keys_pasted");
    let mut seat = Seat::of(copy.command("watch"));
    assert!(seat.wait_for(KEYS).contains(MARK_PASTES));
    seat.wait_for("\n");
    for text in [
        "git push origin main\n",
        "\x1b[200~q\x1b[201~",
        // This one is longer than a terminal's buffer.
        &format!("\x1b[200~{}\x1b[201~", "ny\nhy\nq".repeat(2000)),
    ] {
        seat.send(text);
        assert_eq!(seat.wait_for(IGNORED).trim_start(), IGNORED);
        seat.wait_for("\n");
    }
    // A paste doesn't answer a question either.
    seat.press(b'n');
    seat.wait_for("Skip it? [y/N] ");
    seat.send("y\n");
    seat.wait_for(IGNORED);
    // The learner may have typed it, so the question stays open.
    seat.wait_for("Skip it? [y/N] ");
    seat.press(b'\n');
    seat.wait_for("canceled");
    seat.wait_for("\n");

    // Any output would scroll the results away.
    seat.send(&("\x1b[A".repeat(30) + "q"));
    assert_eq!(seat.wait_for_the_end(), STOP_MARKING_PASTES);
    assert_no_hint_and_no_skip(&copy);
}

#[test]
fn a_hint_and_a_skip_need_a_yes() {
    let copy = Copy::of_the_workbook("keys_typed");
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for(KEYS);
    for (key, answer) in [(b'h', ""), (b'h', "h"), (b'n', "n"), (b'n', "yet")] {
        seat.press(key);
        seat.answer(answer);
        seat.wait_for("canceled");
    }
    assert_no_hint_and_no_skip(&copy);
    seat.press(b'n');
    seat.wait_for("You haven't finished toy 1.");
    seat.answer("y");
    seat.wait_for("now at toy 2");
}

#[test]
fn a_save_withdraws_the_question() {
    let copy = Copy::of_the_workbook("keys_saved");
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for(KEYS);
    seat.press(b'h');
    seat.wait_for("[y/N] ");
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    seat.wait_for("toy 1 is done");
    seat.press(b'l');
    assert!(!seat.wait_for("10 of 10 points").contains("[y/N]"));
}

/// Presses `n` while the tests of toy 1 are running, and then lets `add` return `sum`.
fn press_n_during_a_run(copy: &Copy, sum: &str) -> Seat {
    let path = copy.path("gate");
    let gate = File::create(&path).unwrap();
    gate.lock().unwrap();
    let body = format!("std::fs::File::open({path:?}).unwrap().lock_shared().unwrap(); {sum}");
    copy.edit("labs/toy/src/lib.rs", "left + right", &body);

    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("save a file to run the tests");
    seat.press(b'n');
    seat.wait_for("A run is in progress. Leave toy 1 without waiting? [y/N] ");
    gate.unlock().unwrap();
    seat
}

#[test]
fn a_run_that_passes_withdraws_the_question_about_leaving() {
    let copy = Copy::solved("keys_n_passes");
    let mut seat = press_n_during_a_run(&copy, "left + right");
    seat.wait_for("toy 1 is done");
    seat.press(b'n');
    let shown = seat.wait_for("now at toy 2");
    assert!(!shown.contains("[y/N]"), "{shown}");
}

#[test]
fn a_run_that_fails_turns_leaving_into_skipping() {
    let copy = Copy::solved("keys_n_fails");
    let mut seat = press_n_during_a_run(&copy, "left * right");
    seat.wait_for("You haven't finished toy 1.");
    seat.answer("y");
    seat.wait_for("now at toy 2");
}
