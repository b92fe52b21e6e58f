//! Screens show a test's title as a sentence, and commands accept it. Reports and stored files keep
//! the names that instructors' scripts look for.

use crate::support::Copy;
use crate::support::class::Class;
use serde_json::Value;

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
    copy.edit(
        "tests/graded/toy/lab.toml",
        hints,
        &format!("{stars}\n{hints}"),
    );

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
    assert!(progress.contains("\"a lists ones add up\""), "{progress}");

    let report = copy.lab("grade toy --stages 2 --format json").out;
    for text in [report, copy.read(".lab/results.json")] {
        let results = json(&text);
        let stages = results["labs"][0]["stages"].as_array().unwrap();
        let test = &stages.last().unwrap()["tests"][1];
        assert_eq!([&test["name"], &test["title"]], [NAME, TITLE]);
    }
    copy.lab("grade toy --stages 2 --format junit")
        .has(&format!("<testcase classname=\"toy.s2\" name=\"{NAME}\""));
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
    let expected = "<strong>an empty lists largest is missing</strong>";
    assert!(feedback.contains(expected), "{feedback}");
}
