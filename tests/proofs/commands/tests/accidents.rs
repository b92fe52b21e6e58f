//! Ordinary accidents in a learner's code get a quick and true answer.

use crate::support::Copy;
#[cfg(unix)]
use crate::support::seat::{KEYS, Seat};

const CODE: &str = "labs/toy/src/lib.rs";

/// Returns a workbook in which `add` never returns. Its first stage has more tests that call it
/// than the runner has threads.
fn with_endless_loop(name: &str) -> Copy {
    let copy = Copy::solved(name);
    let manifest = "tests/graded/toy/lab.toml";
    let tests = "tests/graded/toy/s1_sum.rs";
    copy.edit(
        manifest,
        "[[stage]]",
        "[limits]\ncpu_seconds = 1\n\n[[stage]]",
    );
    for number in 0..std::thread::available_parallelism().unwrap().get() {
        let name = format!("sum_{number}");
        let row =
            format!(r#"{{ name = "{name}", invariant = "T-I1", points = 0, kind = "unit" }}"#);
        copy.edit(manifest, "tests = [", &format!("tests = [{row},"));
        let test = format!("#[test] fn {name}() {{ two_and_two_are_four() }}\n");
        copy.write(tests, &(copy.read(tests) + &test));
    }
    copy.edit(
        CODE,
        "left + right",
        "loop { std::hint::black_box((left, right)); }",
    );
    copy
}

#[test]
fn an_endless_loop_stops_the_tests_but_not_the_grading() {
    let copy = with_endless_loop("accidents_loop");
    copy.lab("test toy 2").ends_with(0);
    copy.lab("test toy")
        .ends_with(1)
        .has("found: ")
        .has("TIMEOUT")
        .has("not tried   The order does not matter")
        .has("toy 2   3 tests: 3 not tried");
    // A skipped test says nothing about the code.
    assert!(!copy.read(".lab/progress.json").contains("\"red\""));
    let results: serde_json::Value = serde_json::from_str(&copy.read(".lab/results.json")).unwrap();
    let later_stage = &results["labs"][0]["stages"][1];
    assert_eq!(later_stage["tests"][0]["verdict"], "passed", "{results}");

    let graded = copy.lab("grade toy");
    graded.has("toy 2   3 tests: 3 passed");
    assert!(!graded.out.contains("not tried"), "{}", graded.out);
}

#[test]
fn an_endless_loop_stops_the_learners_unit_tests() {
    let copy = with_endless_loop("accidents_unit_loop");
    append(&copy, "#[test] fn first_sum() { add(1, 2); }");
    append(&copy, "#[test] fn second_sum() { add(2, 1); }");
    let said = copy.lab("test toy --mine");
    said.ends_with(1)
        .has("TIMEOUT     first_sum")
        .has("we skip any remaining tests");
    assert!(!said.out.contains("second_sum"), "{}", said.out);
}

#[cfg(unix)]
#[test]
fn the_window_shows_the_endless_loop_and_counts_the_skipped_tests() {
    let copy = with_endless_loop("accidents_window");
    let all = Seat::of(copy.command("watch")).wait_for(KEYS);
    let screen = all.rsplit("\x1b[H\x1b[J").next().unwrap();
    for text in ["TIMEOUT", "infinite loop", "not tried"] {
        assert!(screen.contains(text), "{screen}");
    }
}

/// Appends `line` to the learner's code, and returns its `file:line`.
fn append(copy: &Copy, line: &str) -> String {
    let code = copy.read(CODE) + line + "\n";
    copy.write(CODE, &code);
    format!("{CODE}:{}", code.lines().count())
}

#[test]
fn an_error_in_a_standard_macro_is_located_at_its_call() {
    let copy = Copy::solved("accidents_macro");
    let location = append(
        &copy,
        r#"pub fn label(n: u8) -> &'static str { format!("{n}") }"#,
    );
    copy.lab("grade toy --format json")
        .has(&format!("mismatched types ({location}:39)"));
}

#[test]
fn a_unit_test_has_the_same_line_and_reason_as_under_cargo() {
    let copy = Copy::solved("accidents_unit");
    let caught = r#"let _ = std::panic::catch_unwind(|| panic!("caught"));"#;
    append(&copy, &format!("#[test] fn a() {{ {caught}"));
    let assertion = append(&copy, r#"assert!(sum(&[]) == 1, "no sum"); }"#);
    append(&copy, "#[test] #[should_panic] fn b() {}");
    append(
        &copy,
        r#"#[test] #[should_panic = "this"] fn c() { panic!("that") }"#,
    );
    append(&copy, r#"#[test] fn d() -> Result<(), u8> { Err(7) }"#);
    append(&copy, r#"#[cfg(test)] struct Guard;"#);
    append(
        &copy,
        r#"#[cfg(test)] impl Drop for Guard { fn drop(&mut self) { panic!("second") } }"#,
    );
    let first = append(
        &copy,
        r#"#[test] fn e() { let _guard = Guard; panic!("first") }"#,
    );

    let said = copy.lab("test toy --mine");
    said.ends_with(1)
        .has(&format!("PANICKED    a   {assertion}:"))
        .has("no sum")
        .has("FAILED      b")
        .has("test did not panic as expected")
        .has("FAILED      c")
        .has("panic did not contain expected string")
        .has("FAILED      d")
        .has("Error: 7")
        .has(&format!("PANICKED    e   {first}:"));
    for noise in ["running 1 test", "in `drop`"] {
        assert!(!said.out.contains(noise), "{}", said.out);
    }
}

#[test]
fn a_workers_panic_is_shown_with_the_failure_that_it_causes() {
    let copy = Copy::solved("accidents_worker");
    append(&copy, "#[test] fn a() {");
    append(&copy, "let (tx, rx) = std::sync::mpsc::channel::<u64>();");
    let worker = append(
        &copy,
        r#"std::thread::spawn(move || tx.send(largest(&[]).expect("empty") as u64));"#,
    );
    let test = append(&copy, "rx.recv().unwrap(); }");

    copy.lab("test toy --mine")
        .has(&format!("PANICKED    a   {test}:"))
        .has("RecvError")
        .has(&format!("also panicked at {worker}:49: empty"));
}

#[test]
fn an_ignored_test_is_not_reported_as_passed() {
    let copy = Copy::solved("accidents_ignored");
    copy.edit("tests/graded/toy/lab.toml", "own_tests = true\n", "");
    copy.write("tests/graded/toy/mine.rs", "");
    let tests = "#[test] fn runs() {}\n#[test] #[ignore] fn later() { panic!() }\n";
    copy.write("labs/toy/tests/mine.rs", tests);
    let said = copy.lab("test toy --mine");
    said.ends_with(0).has("ok          runs");
    assert!(!said.out.contains("later"), "{}", said.out);
}

#[test]
fn commands_that_rewrite_a_task_accept_an_edited_signature() {
    let copy = Copy::of_the_workbook("accidents_signature");
    let edited = "#[inline]\npub(crate) fn add(\n    mut first: u64,\n    _right: u64,\n)";
    copy.edit(CODE, "fn add(left: u64, right: u64)", edited);
    let before = copy.read(CODE);

    copy.edit(CODE, "todo!(\"task 1.2\")", "first += 1; first");
    copy.lab("diff toy --task 1.2 --yes")
        .ends_with(0)
        .has("+    left + right");
    copy.lab("reset toy --task 1.2").ends_with(0);
    assert_eq!(copy.read(CODE), before);

    copy.lab("solution toy 1 --write --yes").ends_with(0);
    assert!(
        copy.read(CODE)
            .contains("#[inline]\npub(crate) fn add(left")
    );
    copy.lab("test toy 1").ends_with(0);
}
