//! Tests the short course's markup on the real book and the real `short-course.toml`.

use super::*;
use std::path::PathBuf;

fn source_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../book/src")
}

fn course() -> Course {
    Course::read(&source_dir()).unwrap()
}

fn read_chapter(step: &Step) -> String {
    fs::read_to_string(source_dir().join(&step.page)).unwrap()
}

/// Applies `change` to Raft's second step, which has two obvious versions, and returns the error
/// that building its chapter then fails with.
fn error_after(change: impl FnOnce(&mut Step)) -> String {
    let mut course = course();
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
fn each_chapter_has_what_its_step_names() {
    let course = course();
    for step in &course.steps {
        let marked = course
            .add_markup(Path::new(&step.page), &read_chapter(step))
            .unwrap();
        let attempts = marked.matches("short-attempt").count();
        assert_eq!(attempts, step.obvious.len(), "{}", step.page);
    }
}

#[test]
fn a_name_that_the_chapter_lacks_is_an_error() {
    let errors = [
        error_after(|step| step.book.fold.push("nowhere".into())),
        error_after(|step| step.book.order.push("nowhere".into())),
        error_after(|step| step.book.note = [("nowhere".into(), String::new())].into()),
    ];
    for error in errors {
        assert!(error.contains("`nowhere`"), "{error}");
    }
}

#[test]
fn an_obvious_version_comes_after_the_earlier_fixes_and_before_its_own() {
    let with_order = |order: &[&str]| {
        error_after(|step| step.book.order = order.iter().map(|name| name.to_string()).collect())
    };
    assert!(with_order(&["2.2", "try 2.2", "try 2.7"]).contains("`try 2.2`"));
    assert!(with_order(&["try 2.2", "try 2.7", "2.2"]).contains("`try 2.7`"));
    assert!(with_order(&["try 2.2", "2.2"]).contains("`try 2.7`"));
}

#[test]
fn the_advertised_hours_are_those_of_the_steps() {
    let minutes: u32 = course().steps.iter().map(|step| step.book.minutes).sum();
    assert!(minutes <= 16 * 60, "the steps take {minutes} minutes");

    let hours = format!(" {} hours", (minutes + 30) / 60);
    for file in [
        "short-course.md",
        "../../tests/tools/lab/src/commands.rs",
        "../../tests/tools/learn/src/short.rs",
        "../../tests/tools/learn/src/short/texts.rs",
    ] {
        let text = fs::read_to_string(source_dir().join(file)).unwrap();
        assert!(text.contains(&hours), "{file} doesn't say{hours}");
    }
}
