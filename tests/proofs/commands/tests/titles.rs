//! Screens show a test's title as a sentence, and commands accept it. Reports and stored files keep
//! the names that instructors' scripts look for.

use crate::support::class::Class;
use crate::support::{Copy, Said};
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::verdict::{as_name, as_sentence};
use serde_json::Value;
use std::fs;
use std::path::Path;

const MANIFEST: &str = "tests/graded/toy/lab.toml";
const LIB: &str = "labs/toy/src/lib.rs";

const NAME: &str = "nothing_has_no_largest";
const TITLE: &str = "An empty list's largest is missing";
const SNAKE_CASE_TITLE: &str = "an_empty_lists_largest_is_missing";

/// Returns the toy lab's `code` with a bug that fails the test called [`NAME`].
fn with_bug(code: &str) -> String {
    code.replace("let mut best = None;", "let mut best = Some(i64::MIN);")
}

/// Returns a finished toy lab whose first stage has a star test with a title.
fn with_titled_star(name: &str) -> Copy {
    let copy = Copy::solved(name);
    let stars = r#"stars = [{ name = "ten_ones", title = "A list's ones add up", invariant = "T-I1", kind = "unit" }]"#;
    let hints = "hints = [\"Add them.\"";
    copy.edit(MANIFEST, hints, &format!("{stars}\n{hints}"));

    let file = "tests/graded/toy/s1_sum.rs";
    let test = r#"#[test] fn ten_ones() { grade("T-I1", |t| t.check(toy::sum(&[1; 10]) == 10, "ones")); }"#;
    copy.write(file, &(copy.read(file) + test));
    copy
}

fn json(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

#[test]
fn a_learners_reports_and_files_keep_their_names() {
    let copy = with_titled_star("titles_stored");
    copy.lab("test toy").ends_with(0);
    let progress = copy.read(".lab/progress.json");
    assert!(progress.contains(&format!("\"{NAME}\"")), "{progress}");
    assert!(progress.contains("\"ten ones\""), "{progress}");

    let report = copy.lab("grade toy --stages 2 --format json").out;
    for text in [report, copy.read(".lab/results.json")] {
        let results = json(&text);
        let stages = results["labs"][0]["stages"].as_array().unwrap();
        let test = &stages.last().unwrap()["tests"][1];
        assert_eq!([&test["name"], &test["title"]], [NAME, TITLE]);
    }
    copy.lab("grade toy --stages 2 --format junit")
        .has(&format!("<testcase name=\"{NAME}\" classname=\"toy.s2\""));
}

#[test]
fn an_instructors_reports_keep_their_names() {
    let class = Class::new("titles_class");
    class.hide_tests();
    class.hand_in("ann/src/lib.rs", &with_bug(&class.reference()));
    class.grade("--no-sandbox --report gradescope").ends_with(0);

    let read = |file: &str| class.copy.read(&format!("results/students/ann/{file}"));
    let gradescope = json(&read("gradescope.json"));
    let tests = gradescope["tests"].as_array().unwrap();
    let names: Vec<&Value> = tests.iter().map(|test| &test["name"]).collect();
    for name in ["the_largest_is_found", SNAKE_CASE_TITLE, "hidden_test_2"] {
        assert!(names.iter().any(|other| *other == name), "{names:?}");
    }

    let feedback = read("feedback.html");
    let expected = "<strong>An empty list's largest is missing</strong>";
    assert!(feedback.contains(expected), "{feedback}");
}

fn add_title(copy: &Copy, name: &str, title: &str) {
    let name = format!("name = \"{name}\"");
    copy.edit(MANIFEST, &name, &format!("{name}, title = \"{title}\""));
}

/// Runs `command` with `title` as one more argument, as a shell would pass it from between quotes.
fn run_with_title(copy: &Copy, command: &str, title: &str) -> Said {
    Said::of(copy.command(command).arg(title).output().unwrap())
}

#[test]
fn a_failure_shows_its_title_and_its_function() {
    let copy = Copy::solved("titles_failure");
    add_title(&copy, "the_order_does_not_matter", "Any order works");
    let wrong_for_12 = "add(total, *number)) + u64::from(numbers.first() == Some(&12))";
    copy.edit(LIB, "add(total, *number))", wrong_for_12);
    copy.write(LIB, &with_bug(&copy.read(LIB)));

    copy.lab("test toy 1")
        .ends_with(1)
        .has("FAILED      Any order works")
        .has("cargo lab replay toy the_order_does_not_matter\n");
    // This test has no run to replay.
    copy.lab("test toy 2")
        .ends_with(1)
        .has("ok          The largest is found\n")
        .has(&format!("FAILED      {TITLE}"))
        .has(&format!(" fn {NAME}\n"));
    run_with_title(&copy, "replay toy", "Any order works")
        .ends_with(1)
        .has("BROKEN");
}

#[test]
fn a_star_is_listed_under_its_title() {
    let copy = with_titled_star("titles_star");
    copy.lab("test toy 1")
        .ends_with(0)
        .has("★           A list's ones add up");
    copy.lab("list").has("★ A list's ones add up");
}

#[test]
fn commands_accept_a_title_however_it_was_copied() {
    let copy = Copy::solved("titles_commands");
    let wrapped = "An empty list's\n                largest is missing";
    for word in [
        NAME,
        TITLE,
        SNAKE_CASE_TITLE,
        wrapped,
        "An empty list's la…",
    ] {
        run_with_title(&copy, "test toy", word)
            .ends_with(0)
            .has("1 test: 1 passed")
            .has(TITLE);
    }
    // The replay page makes a sentence of a name that has no title.
    run_with_title(&copy, "test toy 2", "The largest is found")
        .ends_with(0)
        .has("ok          The largest is found");
    run_with_title(&copy, "test toy 2", "An empty list")
        .ends_with(2)
        .has("has no test");

    add_title(&copy, "the_largest_is_found", "An empty list's lack");
    for command in ["test toy", "test toy 2", "replay toy 2"] {
        run_with_title(&copy, command, "An empty list's la…")
            .ends_with(2)
            .has(&format!("one of these names: the_largest_is_found, {NAME}"));
    }
}

#[test]
fn the_stage_decides_between_tests_with_the_same_title() {
    let copy = Copy::solved("titles_shared");
    add_title(&copy, "two_and_two_are_four", TITLE);
    copy.write(LIB, &with_bug(&copy.read(LIB)));
    for command in ["test", "replay"] {
        run_with_title(&copy, &format!("{command} toy 1"), TITLE).ends_with(0);
        run_with_title(&copy, &format!("{command} toy 2"), TITLE).ends_with(1);
    }
}

#[test]
fn a_handout_with_fewer_hints_keeps_each_title_with_its_name() {
    let copy = Copy::of_the_workbook("titles_handout");
    let root = copy.root.with_file_name("titles_handout_out");
    if root.exists() {
        fs::remove_dir_all(&root).unwrap();
    }
    copy.lab("course handout ../titles_handout_out toy --hints 1")
        .ends_with(0);

    // Such a handout's manifest is rewritten, with a paragraph for each test.
    let manifest = Copy { root }.read(MANIFEST);
    let entry = manifest.split("\n\n").find(|entry| entry.contains(TITLE));
    let names: Vec<&str> = entry
        .unwrap()
        .lines()
        .filter(|line| line.starts_with("name = "))
        .collect();
    assert_eq!(names, [format!("name = \"{NAME}\"")]);
}

fn real_workbook() -> Workbook {
    Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap()
}

#[test]
fn each_of_our_titles_spells_its_functions_name() {
    for lab in &real_workbook().labs {
        for test in lab.stages.iter().flat_map(Stage::all_tests) {
            assert!(test.aliases.is_empty(), "{} has an alias", test.name);
            if let Some(title) = &test.title {
                assert_eq!(as_name(title), test.name);
                assert_ne!(*title, as_sentence(&test.name), "the title adds nothing");
            }
        }
    }
}

#[test]
fn each_old_name_leads_to_a_test_and_is_not_used_again() {
    let workbook = real_workbook();
    let table = workbook.root.join("tests/sim/trace/src/renamed-tests.txt");
    for line in fs::read_to_string(table).unwrap().lines() {
        let [lab, old, new] = line.split(' ').collect::<Vec<_>>()[..] else {
            panic!("`{line}` isn't LAB OLD NEW");
        };
        let stages = &workbook.lab(lab).unwrap().stages;
        let exists = |name| {
            stages
                .iter()
                .flat_map(Stage::all_tests)
                .any(|test| test.name == name)
        };
        assert!(exists(new) && !exists(old), "{line}");
    }
}

#[test]
fn progress_that_has_the_old_names_keeps_its_points() {
    let copy = Copy::of_the_workbook("titles_renamed");
    let manifest = copy
        .read(MANIFEST)
        .replace("lab = \"toy\"", "lab = \"raft\"");
    let manifest = manifest.replace("two_and_two_are_four", "random_runs_with_crashes");
    copy.write("tests/graded/raft/lab.toml", &manifest);
    let listed = |name: &str| {
        let stored =
            format!(r#"{{"version":1,"labs":{{"raft":{{"1":{{"tests":{{"{name}":true}}}}}}}}}}"#);
        copy.write(".lab/progress.json", &stored);
        copy.lab("list").out
    };
    assert_eq!(listed("many_crashes"), listed("random_runs_with_crashes"));
    assert_ne!(listed("many_crashes"), listed("no_such_test"));
}
