//! An assignment of some stages, and the sources that `cargo lab course grade` keeps.

use crate::support::Copy;
use crate::support::class::{Class, zip};
use std::fs;

#[test]
fn only_the_assigned_stages_and_their_hidden_tests_count() {
    let class = Class::new("assignment_graded");
    class.hide_tests();
    class.hand_in("ann/src/lib.rs", &class.reference());
    class
        .grade("--no-sandbox --stages 1")
        .ends_with(0)
        .has("ann  12 of 12 points");
    let shared = class.copy.build_folder().join("course/toy-1/stages-1");
    let program = shared.join("clean/workbook/tests/graded/toy/submission.rs");
    let program = class.copy.read(program.to_str().unwrap());
    assert!(program.contains("mod s1_") && !program.contains("mod s2_"));
    let table = class.copy.read("results/course.csv");
    assert!(table.contains("max,stage 1,tries"), "{table}");
    let report = &class.result("results", "ann")["report"];
    assert_eq!(report["max"], 12);
    assert_eq!(report["labs"][0]["stages"].as_array().unwrap().len(), 1);
    class
        .grade("--no-sandbox --stages 2")
        .ends_with(2)
        .has("has the results of stage 1 of the lab `toy`");
    class
        .grade("--stages 2-3 --dry-run")
        .ends_with(2)
        .has("has no stage 3: its stages are 1-2");
}

#[test]
fn a_missed_bug_has_its_title_and_no_command_that_a_handout_cannot_run() {
    let class = Class::new("assignment_missed_bug");
    class.hand_in("ann/src/lib.rs", &class.reference());
    class.hand_in("bo/src/lib.rs", &class.doing("assert!(left < 1);"));
    class
        .grade("--no-sandbox")
        .has("2 of 2  their own tests miss the bug T2: ");

    let feedback = |name: &str| {
        class
            .copy
            .read(&format!("results/students/{name}/feedback.html"))
    };
    assert!(!feedback("ann").contains("cargo lab test"));
    assert!(feedback("bo").contains("yourself: <code>cargo lab test toy 1"));
}

#[test]
fn a_handout_names_and_counts_its_stages() {
    let copy = Copy::of_the_workbook("assignment_handout");
    let root = copy.root.with_file_name("assignment_handout_out");
    let _ = fs::remove_dir_all(&root);
    let handout = "course handout ../assignment_handout_out toy";
    copy.lab(&format!("{handout} nasty --stages 1"))
        .ends_with(2)
        .has("--stages needs one lab");
    copy.lab(&format!("{handout} --stages 1")).ends_with(0);
    let student = Copy { root };
    assert!(student.read("README.md").contains("is stage 1 of"));
    student
        .lab("list")
        .has("0 of 1 stages done · 0/10 points")
        .has("0 of 20 points   not assigned");
    student.write(
        "labs/toy/src/lib.rs",
        &copy.read("solutions/toy/src/lib.rs"),
    );
    student.lab("grade").ends_with(0).has("10 of 10 points");
    student.lab("grade toy --stages 1-2").has("of 30 points");
}

#[test]
fn the_counted_sources_are_kept_and_equal_ones_are_noted_across_shards() {
    let class = Class::new("assignment_equal");
    let work = class.reference();
    let disguised = format!("// By Bo.\n{work}").replace('\n', " \r\n");
    class.hand_in("ann/v1/src/lib.rs", &class.doing("let _ = 1;"));
    class.hand_in("ann/v2/src/lib.rs", &work);
    class.hand_in("bo/src/lib.rs", &disguised);
    class.hand_in("cy/src/lib.rs", &class.doing("let _ = 2;"));
    class.hand_in("di/src/lib.rs", &class.skeleton());
    class.hand_in("ed/src/lib.rs", &class.skeleton());
    class.copy.write("key", "the parts' key");
    for part in 1..=2 {
        let options =
            format!("--no-sandbox --stages 1 --seed-key key --shard {part}/2 --out part-{part}");
        class.grade(&options).ends_with(0);
    }
    class
        .copy
        .lab("course merge part-1 part-2")
        .ends_with(0)
        .has("identical submissions: ann, bo\n");
    let read = |path: &str| class.copy.read(&format!("results/{path}"));
    assert_eq!(read("sources/ann/src+lib.rs"), work);
    assert_eq!(read("skeleton/src+lib.rs"), class.skeleton());
    let kept = fs::read_dir(class.copy.path("results/sources")).unwrap();
    assert_eq!(kept.count(), 4);
    assert_eq!(read("sources/(our-solution)/src+lib.rs"), work);
    let table = read("course.csv");
    assert_eq!(table.matches("the same code as").count(), 2, "{table}");
    assert!(table.contains("the same code as bo"), "{table}");
    assert!(!read("students/bo/feedback.html").contains("same code"));
}

#[test]
fn own_tests_that_are_uploaded_alone_go_with_the_last_try() {
    let class = Class::new("assignment_own_tests");
    let lab = |source: String| zip(&[("toy/src/lib.rs", source)], true);
    class.hand_in_bytes("leeann_1_10_toy.zip", &lab(class.doing("let _ = 1;")));
    class.hand_in("leeann_1_11_mine.rs", "// Ann's tests.\n");
    class.hand_in_bytes("leeann_1_12_toy-1.zip", &lab(class.reference()));
    class.grade("--no-sandbox --stages 1").ends_with(0);
    let read = |file| class.copy.read(&format!("results/sources/leeann/{file}"));
    assert_eq!(read("src+lib.rs"), class.reference());
    assert_eq!(read("tests+mine.rs"), "// Ann's tests.\n");
}

#[test]
fn an_independent_stage_that_does_not_compile_costs_only_its_own_points() {
    let class = Class::new("assignment_independent");
    for (from, to) in [
        ("order = 1", "order = 1\nindependent = true"),
        ("src/lib.rs", "src/sums.rs"),
        ("src/lib.rs", "src/big.rs"),
    ] {
        class.copy.edit("tests/graded/toy/lab.toml", from, to);
    }
    // The hidden test of stage 2 passes on the skeleton too.
    class.hide_tests();
    let reference = class.reference();
    let (sums, big) = reference.split_at(reference.find("/// **Task 2.1").unwrap());
    let library = "mod big;\nmod sums;\npub use {big::*, sums::*};\n";
    for (file, text) in [("lib", library), ("sums", sums), ("big", big)] {
        class
            .copy
            .write(&format!("solutions/toy/src/{file}.rs"), text);
    }
    class.hand_in("ann/sums.rs", sums);
    class.hand_in("ann/big.rs", &big.replace("    best\n", "    7\n"));
    class
        .grade("--no-sandbox --stages 1 --out first")
        .ends_with(0)
        .has("ann  12 of 12 points");
    class
        .grade("--no-sandbox")
        .ends_with(0)
        .has("ann  12 of 35 points")
        .has("stage 2 does not compile");
    let late = class.grade("--no-sandbox --stages 1 --out first --student ann");
    assert!(!late.ends_with(0).err.contains("compiling the shared code"));
    let feedback = class.copy.read("results/students/ann/feedback.html");
    assert!(
        feedback.contains("mismatched types (labs/toy/src/big.rs:"),
        "{feedback}"
    );
}
