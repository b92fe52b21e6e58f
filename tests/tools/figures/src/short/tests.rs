//! Tests the short course's markup on the real book and the real `short-course.toml`.
//!
//! A task's *obvious version* is a tempting but wrong solution that the learner tries first. In a
//! step's `book.order`, `try 2.2` is the box that asks for it, and `2.2` is the task's own section,
//! which gives the fix.

use super::*;
use std::path::PathBuf;

/// The budget for the whole course, from `tests/docs/short-course.md`.
const MAX_COURSE_HOURS: u32 = 16;

/// Files that tell the learner how long the course takes, relative to the book's sources.
const FILES_WITH_DURATION: [&str; 4] = [
    "short-course.md",
    "../../tests/tools/learn/src/args.rs",
    "../../tests/tools/learn/src/short.rs",
    "../../tests/tools/learn/src/short/texts.rs",
];

fn source_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../book/src")
}

fn read_course() -> Course {
    Course::read(&source_dir()).unwrap()
}

fn read_chapter(step: &Step) -> String {
    fs::read_to_string(source_dir().join(&step.page)).unwrap()
}

/// Applies `change` to a step whose tasks 2.2 and 2.7 both have obvious versions. Returns the error
/// that marking up its chapter then fails with.
fn markup_error(change: impl FnOnce(&mut Step)) -> String {
    let mut course = read_course();
    let page = "raft/2-replication.md";
    let step = course
        .steps
        .iter_mut()
        .find(|step| step.page == page)
        .unwrap();
    change(step);

    let text = read_chapter(step);
    course.add_markup(Path::new(page), &text).unwrap_err()
}

#[test]
fn every_chapter_renders_with_one_box_per_obvious_version() {
    let course = read_course();
    for step in &course.steps {
        let marked = course
            .add_markup(Path::new(&step.page), &read_chapter(step))
            .unwrap();
        let attempts = marked.matches("short-attempt").count();
        assert_eq!(attempts, step.obvious.len(), "{}", step.page);
    }
}

#[test]
fn an_unknown_section_name_is_an_error() {
    let errors = [
        markup_error(|step| step.book.fold.push("nowhere".into())),
        markup_error(|step| step.book.order.push("nowhere".into())),
        markup_error(|step| step.book.note = [("nowhere".into(), String::new())].into()),
    ];
    for error in errors {
        assert!(error.contains("`nowhere`"), "{error}");
    }
}

#[test]
fn a_misplaced_or_missing_try_box_is_an_error() {
    let error_for = |order: &[&str]| {
        markup_error(|step| step.book.order = order.iter().map(|name| name.to_string()).collect())
    };

    let after_own_task = error_for(&["2.2", "try 2.2", "try 2.7"]);
    assert!(after_own_task.contains("`try 2.2`"));

    let before_earlier_task = error_for(&["try 2.2", "try 2.7", "2.2"]);
    assert!(before_earlier_task.contains("`try 2.7`"));

    let left_out = error_for(&["try 2.2", "2.2"]);
    assert!(left_out.contains("`try 2.7`"));
}

#[test]
fn the_advertised_duration_matches_the_sum_of_the_steps() {
    let course = read_course();
    let minutes: u32 = course.steps.iter().map(|step| step.book.minutes).sum();
    assert!(
        minutes <= MAX_COURSE_HOURS * 60,
        "the steps take {minutes} minutes"
    );

    let rounded_hours = (minutes + 30) / 60;
    // The leading space keeps "5 hours" from matching "15 hours".
    let hours = format!(" {rounded_hours} hours");
    for file in FILES_WITH_DURATION {
        let text = fs::read_to_string(source_dir().join(file)).unwrap();
        assert!(text.contains(&hours), "{file} doesn't say{hours}");
    }
}
