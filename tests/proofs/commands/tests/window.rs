//! An open workbook among other things: another command, another window, the shell, the terminal's history.

#![cfg(unix)]

use crate::support::Copy;
use crate::support::seat::{KEYS, Seat};
use rustix::process::{Pid, Signal, WaitOptions, kill_process, waitpid};
use std::fs;

/// A lab without its library is not built: what stands around the verdicts is there at once.
fn without_a_build(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    fs::remove_file(copy.path("labs/toy/src/lib.rs")).unwrap();
    copy
}

/// The last line of such a screen.
const END: &str = "backed up in .lab/backup)";

#[test]
fn the_header_has_the_points_of_the_run_below_it() {
    let copy = Copy::solved("window_points");
    let mut seat = Seat::of(copy.command("watch"));
    let all = seat.wait_for(KEYS);
    let screen = all.rsplit("\x1b[H\x1b[J").next().unwrap();
    for said in ["1 of 3 stages done · 10/45 points", "4 tests: 4 passed"] {
        assert!(screen.contains(said), "{screen}");
    }
    assert!(!screen.contains("Finished"), "{screen}");
}

#[test]
fn goto_moves_an_open_workbook_and_it_says_so() {
    let copy = without_a_build("window_goto");
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("stage     toy 1: Sums");
    seat.wait_for(END);
    copy.lab("goto toy 2").ends_with(0);
    seat.wait_for("moved     from toy 1 to toy 2 by another command");
    seat.wait_for("stage     toy 2: Largest");
    seat.wait_for(END);
    // The next screen is about something else.
    seat.press(b't');
    let next = seat.wait_for(END);
    assert!(!next.contains("moved"), "{next}");
    seat.press(b'q');
    assert_eq!(seat.wait_for_exit().code(), Some(0));
}

#[test]
fn what_was_said_of_damage_stands_on_each_screen() {
    let copy = without_a_build("window_damage");
    copy.write(".lab/progress.json", "{");
    copy.write(".lab/progress.copy.json", "{");
    let mut seat = Seat::of(copy.command("watch"));
    for key in *b"tq" {
        // What stands before it is out of sight.
        seat.wait_for("\x1b[H\x1b[J");
        let screen = seat.wait_for(END);
        let said = "progress.json was damaged (EOF while parsing an object at line 1 column 1), so it was moved to ";
        assert!(screen.contains(said), "{screen}");
        seat.press(key);
    }
    assert_eq!(seat.wait_for_exit().code(), Some(0));
}

#[test]
fn the_history_stays_and_ctrl_s_and_ctrl_z_do_what_they_should() {
    let copy = without_a_build("window_terminal");
    let mut seat = Seat::of(copy.command("watch"));
    let first = seat.wait_for(END);
    // A terminal without a size has 24 lines: so many new ones move everything up, and nothing is erased.
    let moved_up = format!("{}\x1b[H\x1b[J", "\r\n".repeat(23));
    assert!(first.contains(&moved_up), "{first:?}");
    for erased in ["\x1b[2J", "\x1b[3J"] {
        assert!(!first.contains(erased), "{first:?}");
    }
    assert!(!seat.has_flow_control(), "Ctrl-S stops the output");

    let ctrl_z = 26;
    seat.press(ctrl_z);
    let pid = Pid::from_child(&seat.child);
    let (_, status) = waitpid(Some(pid), WaitOptions::UNTRACED).unwrap().unwrap();
    assert!(status.stopped(), "{status:?}");
    assert!(seat.is_as_before(), "the shell gets its terminal");
    kill_process(pid, Signal::CONT).unwrap();
    seat.wait_for("q quit");
    assert!(!seat.has_flow_control(), "keys come one by one again");
    let ctrl_d = 4;
    seat.press(ctrl_d);
    assert_eq!(seat.wait_for_exit().code(), Some(0));
    assert!(seat.is_as_before());
}
