//! A learner who started the real short course in the order of release 0.6, and then pulled
//! today's.

use crate::support::Copy;
use lab_core::short;
use lab_core::source::learner_sources;
use lab_core::workbook::points::Points;
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};

/// The steps of release 0.6, each as its number in today's course.
const OLD_ORDER: [usize; 15] = [1, 2, 3, 4, 12, 13, 14, 5, 6, 7, 9, 10, 11, 8, 15];

fn view(copy: &Copy) -> Workbook {
    short::view(Workbook::at(copy.root.clone()).unwrap()).unwrap()
}

/// Replaces the task's `todo!` with code that we can recognize.
fn write_task(copy: &Copy, lab: &str, task: &str) {
    let todo = format!("todo!(\"task {task}\")");
    for (path, text) in learner_sources::texts(&copy.path(&format!("labs/{lab}"))) {
        let written = text.replace(&todo, &format!("my_code(\"{task}\")"));
        copy.write(&format!("labs/{lab}/{}", path.display()), &written);
    }
}

/// Writes the current step's tasks, and records its tests as passed without running them.
fn finish_current_step(copy: &Copy) {
    let view = view(copy);
    let (lab, stage) = standing::current(&view, &standing::load(&view).unwrap()).unwrap();
    for task in &stage.tasks {
        write_task(copy, &lab.name, task);
    }

    Progress::update(&view, |progress| {
        progress.keep(&lab.name, stage, Points::default(), true);
        let stages = progress.labs.get_mut(&lab.name).unwrap();
        let record = stages.get_mut(&stage.number()).unwrap();
        let passed = stage.tests().iter().map(|test| (test.name.clone(), true));
        record.tests.extend(passed);
    })
    .unwrap();
}

/// Returns a workbook in the old order, whose learner has just finished their first `count` steps.
fn old_course(name: &str, count: usize) -> Copy {
    let copy = Copy::of_the_real_labs(name);
    let course = copy.read(short::FILE);
    let steps: Vec<&str> = course.split("[[step]]").collect();
    let old_steps = OLD_ORDER.map(|number| format!("[[step]]{}\n", steps[number]));
    copy.write(short::FILE, &old_steps.concat());

    copy.lab("short --yes").ends_with(0);
    finish_current_step(&copy);
    for _ in 1..count {
        copy.lab("next").ends_with(0);
        finish_current_step(&copy);
    }
    copy
}

/// Switches to today's order, as `git pull` does.
fn pull(copy: &Copy) {
    copy.write(
        short::FILE,
        include_str!("../../../graded/short-course.toml"),
    );
}

/// Runs `cargo lab short`, checks that it doesn't change any code, and returns what it printed.
fn resume(copy: &Copy) -> String {
    let code = || {
        let view = view(copy);
        let sources = view.labs.iter().map(|lab| view.lab_folder(&lab.name));
        sources
            .map(|dir| learner_sources::texts(&dir))
            .collect::<Vec<_>>()
    };
    let before = code();
    let output = copy.lab("short").ends_with(0).out.clone();
    assert!(code() == before, "the learner's code changed");
    output
}

fn done_steps(copy: &Copy) -> Vec<usize> {
    let list = copy.lab("list").out;
    let rows = list.lines().filter_map(|line| line.strip_prefix("  done "));
    rows.map(|row| row.split_whitespace().next().unwrap().parse().unwrap())
        .collect()
}

/// Checks that `next` leads through `stages` and to the end, if the learner finishes each of them.
fn assert_remaining(copy: &Copy, stages: &[&str]) {
    for stage in stages {
        copy.lab("next").has(&format!("now at {stage}:"));
        finish_current_step(copy);
    }
    copy.lab("next").has("You've finished the short course");
}

/// What's left after Raft, in today's order.
const AFTER_RAFT: [&str; 8] = [
    "hash-ring 1",
    "hash-ring 6",
    "cache 4",
    "message-log 6",
    "two-phase-commit 1",
    "two-phase-commit 2",
    "two-phase-commit 3",
    "challenges 10",
];

#[test]
fn a_learner_who_finished_raft_gets_the_moved_steps_before_the_finale() {
    let copy = old_course("short_order_after_raft", 7);
    assert_eq!(done_steps(&copy), [1, 2, 3, 4, 5, 6, 7]);

    pull(&copy);
    assert_eq!(done_steps(&copy), [1, 2, 3, 4, 12, 13, 14]);
    copy.lab("next").has("now at hash-ring 1:");
    let output = resume(&copy);
    assert!(output.contains("step 5 of 15 · hash-ring 1"), "{output}");

    finish_current_step(&copy);
    assert_remaining(&copy, &AFTER_RAFT[1..]);
}

#[test]
fn a_learner_in_the_middle_of_raft_finishes_it_and_then_gets_the_moved_steps() {
    let copy = old_course("short_order_in_raft", 5);
    copy.lab("next").has("now at raft 2:");
    write_task(&copy, "raft", "2.2");

    pull(&copy);
    let output = resume(&copy);
    assert!(output.contains("step 13 of 15 · raft 2"), "{output}");
    assert_eq!(done_steps(&copy), [1, 2, 3, 4, 12]);
    let code = copy.read("labs/raft/src/replication.rs");
    assert!(code.contains("my_code(\"2.2\")") && code.contains("todo!(\"task 2.7\")"));

    finish_current_step(&copy);
    copy.lab("next").has("now at raft 4:");
    finish_current_step(&copy);
    assert_remaining(&copy, &AFTER_RAFT);
}

#[test]
fn a_learner_can_still_skip_ahead_to_the_finale() {
    let copy = old_course("short_order_skips", 6);
    pull(&copy);
    copy.lab("next").has("now at raft 4:");
    copy.lab("next").has("now at challenges 10:");
}
