//! Progress survives what happens to files: a kill at any moment, a full disk, damage.

use crate::support::Copy;
use serde_json::Value;
use std::fs;
use std::time::Instant;

fn place(copy: &Copy) -> u64 {
    let text = copy.read(".lab/progress.json");
    let progress: Value = serde_json::from_str(&text).expect("whole");
    progress["current"]["stage"].as_u64().unwrap()
}

#[test]
fn a_kill_at_any_moment_leaves_the_old_file_or_the_new_one() {
    let copy = Copy::of_the_workbook("kill");
    copy.lab("goto toy 1").ends_with(0);
    let start = Instant::now();
    copy.lab("goto toy 2").ends_with(0);
    let whole_run = start.elapsed();
    let steps = 60;
    let mut seen = [0; 3];
    for step in 0..steps {
        copy.lab("goto toy 1").ends_with(0);
        let mut child = copy.command("goto toy 2").spawn().unwrap();
        let start = Instant::now();
        let moment = whole_run * 3 / 2 * step / steps;
        while start.elapsed() < moment {
            std::thread::yield_now();
        }
        child.kill().unwrap();
        child.wait().unwrap();
        seen[place(&copy) as usize] += 1;
        // The next command is not disturbed by what the killed one left.
        copy.lab("list").ends_with(0);
    }
    assert!(
        seen[1] > 0 && seen[2] > 0,
        "the kills came too early or too late: {seen:?}"
    );
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_said_and_nothing_is_lost() {
    let copy = Copy::of_the_workbook("full");
    copy.lab("goto toy 2").ends_with(0);
    // Every write to this device fails as on a full disk.
    std::os::unix::fs::symlink("/dev/full", copy.path(".lab/progress.json.new")).unwrap();
    copy.lab("goto toy 1")
        .ends_with(3)
        .has("The disk is full, but nothing was lost. Free up some space");
    assert_eq!(place(&copy), 2);
    copy.lab("goto toy 1").ends_with(0);
    assert_eq!(place(&copy), 1);
}

#[test]
fn a_damaged_file_is_said_kept_aside_and_rebuilt() {
    let copy = Copy::of_the_workbook("damaged");
    copy.lab("goto toy 2").ends_with(0);
    copy.lab("hint toy 2").ends_with(0);
    let whole = copy.read(".lab/progress.json");
    copy.write(".lab/progress.json", &whole[..whole.len() / 2]);
    copy.lab("list")
        .ends_with(0)
        .has("progress.json was damaged")
        .has("rebuilt from its backup");
    copy.lab("next").ends_with(0);
    let kept: Vec<_> = fs::read_dir(copy.path(".lab"))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .filter(|name| name.starts_with("progress.damaged-"))
        .collect();
    assert_eq!(kept.len(), 1, "{kept:?}");
    let progress: Value = serde_json::from_str(&copy.read(".lab/progress.json")).unwrap();
    assert_eq!(progress["labs"]["toy"]["2"]["hints_used"], 1);
}

#[test]
fn two_damaged_files_begin_anew_and_say_so() {
    let copy = Copy::of_the_workbook("damaged_both");
    copy.lab("goto toy 2").ends_with(0);
    copy.write(".lab/progress.json", "{");
    copy.write(".lab/progress.copy.json", "{");
    copy.lab("list")
        .ends_with(0)
        .has("rebuilt from scratch; run `cargo lab grade` to restore your points");
    copy.lab("goto toy 1").ends_with(0);
    assert_eq!(place(&copy), 1);
}

#[test]
fn a_lost_file_comes_back_from_its_copy_and_a_newer_one_is_left_alone() {
    let copy = Copy::of_the_workbook("lost");
    copy.lab("goto toy 2").ends_with(0);
    fs::remove_file(copy.path(".lab/progress.json")).unwrap();
    copy.lab("list")
        .ends_with(0)
        .has("progress.json was missing, so it was rebuilt from its backup");
    copy.lab("hint toy 2").ends_with(0);
    assert_eq!(place(&copy), 2);
    copy.edit(".lab/progress.json", "\"version\": 1", "\"version\": 2");
    copy.lab("list")
        .ends_with(3)
        .has("written by a newer workbook");
    assert_eq!(place(&copy), 2);
}

#[test]
fn two_commands_at_once_lose_nothing() {
    let copy = Copy::of_the_workbook("both");
    let lines = ["hint toy 1", "hint toy 2", "hint nasty 1", "goto toy 2"];
    let children: Vec<_> = lines
        .iter()
        .map(|line| copy.command(line).spawn().unwrap())
        .collect();
    for mut child in children {
        assert!(child.wait().unwrap().success());
    }
    let progress: Value = serde_json::from_str(&copy.read(".lab/progress.json")).unwrap();
    for (lab, stage) in [("toy", "1"), ("toy", "2"), ("nasty", "1")] {
        assert_eq!(progress["labs"][lab][stage]["hints_used"], 1, "{progress}");
    }
    assert_eq!(progress["current"]["stage"], 2);
}

#[test]
fn a_run_over_a_few_seeds_says_nothing_about_the_others() {
    let copy = Copy::solved("few_seeds");
    copy.lab("test toy 1 --seeds 5").ends_with(0);
    copy.lab("list").has("0 of 3 stages done · 0/45 points");
}

#[cfg(target_os = "linux")]
#[test]
fn a_run_that_is_stopped_keeps_the_stages_that_it_has_shown() {
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;
    let copy = Copy::solved("stopped");
    let endless = "std::thread::sleep(std::time::Duration::MAX);\n    let mut best = None;";
    copy.edit("labs/toy/src/lib.rs", "let mut best = None;", endless);
    let mut command = copy.command("test toy");
    let mut runner = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(runner.stdout.take().unwrap()).lines();
    assert!(lines.any(|line| line.unwrap().contains("4 tests: 4 passed")));
    // Written at once after that; where it is written at the end, the second stage is in it.
    while !copy.path(".lab/results.json").exists() {
        std::thread::yield_now();
    }
    runner.kill().unwrap();
    runner.wait().unwrap();
    let results: Value = serde_json::from_str(&copy.read(".lab/results.json")).unwrap();
    assert_eq!(results["labs"][0]["stages"].as_array().unwrap().len(), 1);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");
}

#[test]
fn the_book_knows_the_hints_of_a_stage_that_was_never_tested() {
    let copy = Copy::of_the_workbook("hint_first");
    copy.lab("hint toy 2").ends_with(0);
    let results: Value = serde_json::from_str(&copy.read(".lab/results.json")).unwrap();
    let stage = &results["labs"][0]["stages"][0];
    assert_eq!(stage["stage"], 2, "{results}");
    assert_eq!(stage["hints_used"], 1);
}

#[test]
fn points_once_earned_stay_and_the_list_says_what_is_red_now() {
    let copy = Copy::solved("practise");
    copy.lab("test toy 1").ends_with(0);
    copy.write(".lab/progress.json", "{");
    copy.write(".lab/progress.copy.json", "{");
    copy.lab("list")
        .has("rebuilt from the latest test results")
        .has("1 of 3 stages done · 10/45 points");

    copy.edit("labs/toy/src/lib.rs", "left + right", "left + right + 1");
    copy.lab("test toy 1").ends_with(1).has("2 failed");
    copy.lab("list")
        .has("1 of 3 stages done · 10/45 points · failing: toy 1\n")
        .has("10 of 10 points   failing: 2 tests");
    let results: Value = serde_json::from_str(&copy.read(".lab/results.json")).unwrap();
    assert_eq!(results["labs"][0]["stages"][0]["points"], 10);
    assert_eq!(results["done"][0]["stage"], 1);

    copy.lab("reset toy 1")
        .ends_with(0)
        .has("points and hints are unchanged");
    copy.lab("test toy").ends_with(1).has("to do");
    copy.lab("list").has("27/45 points · failing: toy 1");
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    copy.lab("test toy 1").ends_with(0);
    let said = copy.lab("list");
    assert!(!said.out.contains("failing"), "{}", said.out);
}

const LIB: &str = "labs/toy/src/lib.rs";
const SUM: &str = "numbers.iter().fold(0, |total, number| add(total, *number))";

/// Saves our solution with one mistake, and tests the first stage.
fn test_with_mistake(copy: &Copy, right: &str, wrong: &str) {
    copy.write(LIB, &copy.read("solutions/toy/src/lib.rs"));
    copy.edit(LIB, right, wrong);
    copy.lab("test toy 1").ends_with(1);
}

fn test_solution(copy: &Copy) {
    copy.write(LIB, &copy.read("solutions/toy/src/lib.rs"));
    copy.lab("test toy 1").ends_with(0);
}

#[test]
fn two_wrong_versions_do_not_add_up_to_a_finished_stage() {
    let copy = Copy::of_the_workbook("two_wrong");
    test_with_mistake(&copy, SUM, "numbers.iter().sum::<u64>().max(1)");
    copy.lab("list").has("0 of 3 stages done · 7/45 points");

    let wrong_for_two = "if (left, right) == (2, 2) { 5 } else { left + right }";
    test_with_mistake(&copy, "left + right", wrong_for_two);
    copy.lab("test toy 1 a_sum_of_nothing_is_zero").ends_with(0);
    copy.lab("list").has("0 of 3 stages done · 7/45 points");

    test_solution(&copy);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");
}

#[test]
fn a_stage_reopens_if_it_fails_its_first_run_with_a_new_release() {
    let copy = Copy::of_the_workbook("reopened");
    test_solution(&copy);
    copy.edit("Cargo.toml", "version = \"0.1.0\"", "version = \"0.2.0\"");

    // Starting over isn't a bug.
    copy.lab("reset toy 1").ends_with(0);
    copy.lab("test toy 1").ends_with(1);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");

    test_with_mistake(&copy, SUM, "numbers.iter().sum::<u64>().max(1)");
    copy.lab("list").has("0 of 3 stages done · 7/45 points");
    test_solution(&copy);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");
}

#[test]
fn a_stage_from_release_0_7_is_done_unless_a_test_was_failing() {
    let copy = Copy::of_the_workbook("release_0_7");
    let progress = r#"{"version": 1, "current": null, "in_lab_order": true, "labs": {"toy": {"1": {
        "hints_used": 1, "kept": 10, "red": [],
        "tests": {
            "a_sum_of_nothing_is_zero": true, "a_three_in_front_changes_nothing": true,
            "the_order_does_not_matter": true, "two_and_two_are_four": true
        }
    }}}}"#;
    copy.write(".lab/progress.json", progress);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");

    copy.edit(".lab/progress.json", "[]", "[\"a_sum_of_nothing_is_zero\"]");
    copy.lab("list").has("0 of 3 stages done · 7/45 points");
    test_solution(&copy);
    copy.lab("list").has("1 of 3 stages done · 10/45 points");
}
