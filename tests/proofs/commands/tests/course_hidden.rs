//! What a student must not gain from the instructor's tests: hidden tests stay secret, and copied ones earn nothing.

use crate::support::Copy;
use crate::support::class::Class;
use std::fs;

#[test]
fn hidden_tests_earn_points_and_stay_secret() {
    let class = Class::new("hidden_graded");
    class.copy.lab("check release --write").ends_with(0);
    class.hide_tests();
    let rows = "tests/graded/toy/hidden/tests.toml";
    let typed = class.copy.read(rows).replace('\n', " \r\n\r\n");
    class.copy.write(rows, &format!("\u{feff}{typed}"));
    class.hand_in("ann/src/lib.rs", &class.reference());
    let wrong = "if left == 4711 { panic!(\"secret {left}\") }";
    class.hand_in("bo/src/lib.rs", &class.doing(wrong));
    class.hand_in(
        "cy/src/lib.rs",
        &class.reference().replace("fn given", "fn taken"),
    );
    class
        .grade("--no-sandbox --report gradescope")
        .ends_with(1)
        .has("ann  32 of 35 points")
        .has("bo  30 of 35 points")
        .has("cy  needs a look: the hidden tests do not compile with this code");
    assert_eq!(class.table("results")[0].3, ["12", "20"]);
    for student in ["ann", "bo", "cy"] {
        for file in fs::read_dir(class.copy.path("results/students").join(student)).unwrap() {
            let text = fs::read_to_string(file.unwrap().path()).unwrap();
            assert!(!text.contains("secret"), "{text}");
        }
    }
    let feedback = class.copy.read("results/students/bo/feedback.html");
    assert!(
        feedback.contains("hidden test 1</strong>: your code panicked"),
        "{feedback}"
    );
    assert!(
        class
            .copy
            .read("results/private/bo/log.txt")
            .contains("secret_sum: panicked")
    );
    let changed = &class.result("results", "ann")["report"]["changed"];
    assert_eq!(changed.to_string(), "[]");
}

#[test]
fn hidden_tests_are_not_handed_out_and_survive_an_update() {
    let class = Class::new("hidden_kept");
    class.hide_tests();
    class.copy.lab("check release --write").ends_with(0);
    let handout = class.copy.root.with_file_name("hidden_kept_out");
    let _ = fs::remove_dir_all(&handout);
    class
        .copy
        .lab("course handout ../hidden_kept_out toy")
        .ends_with(0);
    assert!(!handout.join("tests/graded/toy/hidden").exists());
    let next = Copy::of_the_workbook("hidden_kept_next");
    next.write(
        "tests/graded/toy/hidden/other.rs",
        "// Another instructor's.\n",
    );
    next.lab("update ../hidden_kept").ends_with(0);
    let kept = fs::read_dir(class.copy.path("tests/graded/toy/hidden")).unwrap();
    assert_eq!(kept.count(), 2);
}

#[test]
fn a_mistake_in_the_rows_of_hidden_tests_is_named() {
    let class = Class::new("hidden_rows");
    for (from, to, message) in [
        (
            "stage = 2",
            "stage = 7",
            "tests.toml:3: the lab has no stage 7",
        ),
        (
            "secret_word",
            "other",
            "the test `secret_word` in tests.rs has no row",
        ),
        (", points = 2", "", "tests.toml:2: missing field `points`"),
    ] {
        class.hide_tests();
        class
            .copy
            .edit("tests/graded/toy/hidden/tests.toml", from, to);
        class.grade("--dry-run").ends_with(3).has(message);
    }
}

#[test]
fn copied_graded_tests_earn_no_points_for_own_tests() {
    let class = Class::new("hidden_copied");
    let own = "#[test]\nfn below_zero() {\n    assert_eq!(toy::largest(&[-1]), Some(-1));\n}\n";
    let copied = class.copy.read("tests/graded/toy/s2_own.rs");
    for (student, tests) in [("ann", copied.clone()), ("bo", copied + own)] {
        class.hand_in(&format!("{student}/src/lib.rs"), &class.reference());
        class.hand_in(&format!("{student}/tests/mine.rs"), &tests);
    }
    class
        .grade("--no-sandbox --report gradescope")
        .has("ann  27 of 30 points")
        .has("bo  30 of 30 points")
        .has("copies of graded tests in tests/mine.rs earn no points: the_largest_is_found");
    let gradescope = class.copy.read("results/students/ann/gradescope.json");
    assert!(
        gradescope.contains("copies of graded tests"),
        "{gradescope}"
    );
}

#[test]
fn a_stage_that_breaks_a_rule_earns_nothing_from_hidden_tests() {
    let class = Class::new("hidden_rule");
    class.hide_tests();
    let manifest = "tests/graded/toy/lab.toml";
    class
        .copy
        .edit(manifest, "order = 1", "order = 1\nindependent = true");
    let clock = "pub fn now() -> std::time::Instant { std::time::Instant::now() }\n";
    class.hand_in("ann/src/lib.rs", &(class.reference() + clock));
    class
        .grade("--no-sandbox --stages 1")
        .has("ann  0 of 12 points");
}

#[test]
fn a_clock_in_a_later_stage_costs_no_hidden_points() {
    let class = Class::new("hidden_later_clock");
    class.hide_tests();
    let manifest = "tests/graded/toy/lab.toml";
    let (tasks, files) = ("tasks = [\"2.1\"]\n", "files = [\"src/lib.rs\"");
    let with_later = format!("{tasks}{files}, \"src/later.rs\"");
    class
        .copy
        .edit(manifest, &format!("{tasks}{files}"), &with_later);
    class.copy.write("solutions/toy/src/later.rs", "");

    let clock = "pub fn now() -> std::time::Instant { std::time::Instant::now() }\n";
    class.hand_in("ann/src/later.rs", clock);
    class.hand_in("ann/src/lib.rs", &(class.reference() + "pub mod later;\n"));
    class
        .grade("--no-sandbox --stages 1")
        .has("ann  12 of 12 points");
}

#[test]
fn accepting_code_that_the_hidden_tests_do_not_compile_with_counts_its_other_points() {
    let class = Class::new("hidden_accepted");
    class.hide_tests();
    let renamed = class.reference().replace("fn given(", "fn provided(");
    class.hand_in("ann/src/lib.rs", &renamed);
    let grade = |options: &str| class.grade(&format!("--no-sandbox --stages 2 {options}"));
    grade("")
        .ends_with(1)
        .has("the hidden tests do not compile");

    grade("--student ann --settle accept")
        .ends_with(0)
        .has("ann  17 of 23 points");
    grade("").ends_with(0).has("(as before)");
}
