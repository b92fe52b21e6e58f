//! A mistake in a whole Raft is explained by the rule that it breaks, wherever the learner looks.

use super::assert_screen;
use super::terminal::Terminal;
use crate::support::Said;
use crate::support::laptop::Laptop;

const ELECTION: &str = "labs/raft/src/whole/election.rs";

fn lab(laptop: &Laptop, command: &str) -> Said {
    Said::of(laptop.cargo_lab(command).output().unwrap())
}

/// Returns a workbook in stage 1 of the whole Raft, with each `(old, new)` replaced in our solution.
fn raft_with(edits: &[(&str, &str)]) -> Laptop {
    let laptop = Laptop::with_settings(&[]);
    for command in [
        "route raft whole",
        "solution raft --write --yes",
        "goto raft 1",
    ] {
        lab(&laptop, command).ends_with(0);
    }

    let mut election = laptop.read(ELECTION);
    for (old, new) in edits {
        assert!(election.contains(old), "{old}");
        election = election.replacen(old, new, 1);
    }
    laptop.save(ELECTION, &election);
    laptop
}

#[test]
#[ignore = "compiles the real runner"]
fn the_window_the_replay_and_the_report_name_the_same_rule() {
    let laptop = raft_with(&[("&& vote.term == self.term", "")]);
    let mut window = Terminal::start(laptop.cargo_lab("watch"));
    assert_screen("referee-late-vote", &window.window_with("states the rule"));
    window.press("i");
    window.bytes_until("Task 1.d");
    drop(window);

    let replay = lab(&laptop, "replay");
    let (before_steps, look_at) = replay.out.split_once("Look at\n").unwrap();
    assert!(
        before_steps.contains("Task 1.d states the rule"),
        "{replay:?}"
    );
    let steps = look_at.lines().filter(|line| line.starts_with("    #"));
    assert_eq!(steps.count(), 1, "{replay:?}");

    let report = lab(&laptop, "grade raft 1 --format json");
    let report: serde_json::Value = serde_json::from_str(&report.out).unwrap();
    let tests = report["labs"][0]["stages"][0]["tests"].as_array().unwrap();
    let late_vote = tests
        .iter()
        .find(|test| test["name"] == "a_late_vote_does_not_count");
    assert_eq!(late_vote.unwrap()["broken_rule"]["task"], "1.d");
    lab(&laptop, "grade raft 1 --format junit").has("Task 1.d states the rule");
}

#[test]
#[ignore = "compiles the real runner"]
fn a_task_that_is_not_written_yet_is_not_blamed_for_an_earlier_failure() {
    let laptop = raft_with(&[
        ("&& vote.term == self.term", ""),
        ("self.heartbeat(cx);", ""),
    ]);
    let said = lab(&laptop, "test raft 1 a_late_vote_does_not_count");
    said.ends_with(1).has("Task 1.d states the rule");
    assert!(!said.out.contains("1.e"), "{said:?}");
}
