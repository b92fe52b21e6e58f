//! `cargo lab course merge`: only parts that were graded in the same way are put together.

use crate::support::class::Class;
use serde_json::Value;
use std::fs;

#[test]
fn parts_of_a_class_are_put_together() {
    let class = Class::new("course_parts");
    class
        .grade("--shard 1/2")
        .ends_with(2)
        .has("need the same seed key");
    class.copy.write("shared", "the parts' key");
    for name in ["a", "b", "c"] {
        class.hand_in(&format!("{name}/src/lib.rs"), &class.reference());
    }
    for part in 1..=2 {
        class
            .grade(&format!(
                "--no-sandbox --seed-key shared --shard {part}/2 --out part{part}"
            ))
            .ends_with(0);
    }
    let names = |results: &str| -> Vec<String> {
        class
            .table(results)
            .into_iter()
            .map(|line| line.0)
            .collect()
    };
    assert_eq!(
        (names("part1"), names("part2")),
        (vec!["a".into(), "b".into()], vec!["c".into()])
    );
    let merge = |parts: &str| class.copy.lab(&format!("course merge {parts} --out all"));
    merge("part1").ends_with(1).has("missing: part 2/2");
    merge("part1 part2")
        .ends_with(0)
        .has("3 students: 3 graded");
    assert_eq!(names("all"), ["a", "b", "c"]);
}

#[test]
fn results_of_the_previous_release_are_merged() {
    let class = Class::new("course_stored");
    let course = r#"{"version":1,"lab":"toy","seed_key_id":"public","shard":{"number":1,"of":1},"students":["ann"]}"#;
    let result = r#"{"version":1,"student":"ann","status":"graded","note":"","lab":"toy","points":27,"max":30,"stages":[
        {"stage":1,"title":"Sums","points":10,"max":10},{"stage":2,"title":"Largest","points":17,"max":20}],
        "tries":["ann"],"counted":"ann","seconds":2.1,"inputs":"00","is_final":true,"stopped_after":null,"report":null}"#;
    class.copy.write("old/course.json", course);
    class.copy.write("old/students/ann/result.json", result);
    class.copy.lab("course merge old").ends_with(0);
    assert_eq!(
        class.copy.read("results/course.csv"),
        "\u{feff}student,status,points,max,stage 1,stage 2,tries,counted,note\r\n\"ann\",graded,27,30,10,17,1,\"ann\",\"\"\r\n"
    );
    let roster = "Name,Username,toy (5)\nPoints Possible,,30\nAnn Lee,ann,\nBo Kim,bo,\n";
    class.copy.write("roster", roster);
    class
        .grade("--no-sandbox --roster roster --out old --report canvas")
        .ends_with(0);
    assert!(
        class
            .copy
            .read("old/canvas.csv")
            .ends_with("Bo Kim,,,bo,,0\nAnn Lee,,,ann,,27\n")
    );
}

#[test]
fn the_results_of_another_lab_are_not_replaced() {
    let class = Class::new("course_another");
    let course = |lab: &str| {
        format!(
            r#"{{"version": 1, "lab": "{lab}", "seed_key_id": "public", "shard": {{"number": 1, "of": 1}}, "students": []}}"#
        )
    };
    class.copy.write("results/course.json", &course("raft"));
    class.copy.write("part/course.json", &course("toy"));
    for line in [
        "course grade in toy --no-sandbox",
        "course merge part --out results",
    ] {
        class
            .copy
            .lab(line)
            .ends_with(2)
            .has("results has the results of the lab `raft`");
    }
    assert_eq!(class.copy.read("results/course.json"), course("raft"));
    class.copy.lab("course merge part --out all").ends_with(0);
}

/// A class whose students have changed nothing, so that nothing is compiled. `a` is in part 1 of 2, and `c` in part 2.
fn unchanged(name: &str) -> Class {
    let class = Class::new(name);
    class.copy.write("shared", "the parts' key");
    for name in ["a", "c"] {
        class.hand_in(&format!("{name}/src/lib.rs"), &class.skeleton());
    }
    class
        .grade("--no-sandbox --seed-key shared --shard 1/2 --out one")
        .ends_with(0);
    class
}

#[test]
fn parts_that_were_graded_differently_are_refused() {
    let edit = |file: &'static str, from: &'static str, to: &'static str| {
        move |class: &Class| class.copy.edit(file, from, to)
    };
    type Change<'a> = &'a dyn Fn(&Class);
    let cases: [(Change, &str, &str); 9] = [
        (
            &edit("Cargo.toml", "0.1.0", "0.9.0"),
            "",
            "the release (0.1.0 and 0.9.0)",
        ),
        (
            &edit("tests/graded/toy/s1_sum.rs", "== 4", "== 5"),
            "",
            "the graded tests (",
        ),
        (
            &edit("tests/sim/src/lib.rs", "pub", " pub"),
            "",
            "the simulator or the grader (",
        ),
        (&Class::hide_tests, "", "the hidden tests (none and "),
        (&|_| (), "--tries best", "--tries (last and best)"),
        (&|_| (), "--stages 1", "--stages (all and 1)"),
        (&|_| (), "--names {student}", "--names (none and {student})"),
        (
            &|class| class.copy.write("key", "12345678"),
            "--seed-key key",
            "the seed key's ID (",
        ),
        (
            &|class| class.copy.write("list", "Name\na\nc\n"),
            "--roster list",
            "--roster (none and a roster)",
        ),
    ];
    for (change, options, difference) in cases {
        let class = unchanged("merge_unlike");
        change(&class);
        class
            .grade(&format!(
                "--no-sandbox --seed-key shared --shard 2/2 --out two {options}"
            ))
            .ends_with(0);
        class
            .copy
            .lab("course merge one two")
            .ends_with(2)
            .has(&format!("They differ in {difference}"));
        assert!(!class.copy.path("results").exists());
    }
}

#[test]
fn parts_from_two_machines_fit_and_two_results_of_one_student_do_not() {
    let (class, other) = (unchanged("merge_here"), unchanged("merge_there"));
    let tests = "tests/graded/toy/s1_sum.rs";
    other
        .copy
        .write(tests, &other.copy.read(tests).replace('\n', "\r\n"));
    other
        .grade("--no-sandbox --seed-key shared --shard 2/2 --minutes 5 --out ../merge_here/two")
        .ends_with(0);
    class.copy.lab("course merge one two").ends_with(0);
    class.hand_in("a/lib.txt", "my work");
    class
        .grade("--no-sandbox --seed-key shared --shard 1/2 --out again")
        .ends_with(1);
    class
        .copy
        .lab("course merge one two again")
        .ends_with(2)
        .has("the result of a, who is in both");
}

#[test]
fn a_damaged_or_outdated_result_is_missing_and_says_why() {
    let class = unchanged("merge_outdated");
    let result = "one/students/a/result.json";
    let earlier = class.copy.read(result);
    class
        .grade("--no-sandbox --seed-key shared --shard 1/2 --out one --tries best")
        .ends_with(0);
    class.copy.lab("course merge one").has("1 student: ");
    for (text, why) in [
        ("{", "result.json is damaged"),
        (&earlier, "graded in an earlier run"),
    ] {
        class.copy.write(result, text);
        class
            .copy
            .lab("course merge one")
            .ends_with(1)
            .has(&format!("missing: a in one ({why}"));
        assert_eq!(class.table("results"), []);
    }
}

#[test]
fn a_source_that_cannot_be_kept_is_an_error() {
    let class = unchanged("merge_unwritable");
    fs::create_dir_all(class.copy.path("results/skeleton/src+lib.rs")).unwrap();
    for line in ["course grade in toy --no-sandbox", "course merge one"] {
        class
            .copy
            .lab(line)
            .ends_with(3)
            .has("cannot write results/skeleton/src+lib.rs");
    }
}

/// Grades two sections without hand-ins into `a` and `b`. `row` is the second section's student.
fn sections(name: &str, row: &str, [first, second]: [&str; 2]) -> Class {
    let class = Class::new(name);
    let ann = "Ann,1,A,Owls,\nPoints Possible,,,,60";
    for (part, row, options) in [("a", ann, first), ("b", row, second)] {
        let roster = format!("Student,ID,Section,Group,toy (5)\n{row}\n");
        class.copy.write("list", &roster);
        let options = format!("--no-sandbox --roster list --out {part} {options}");
        class.grade(&options).ends_with(0);
    }
    class
}

#[test]
fn a_merge_keeps_what_each_section_knew() {
    for merges in [&["a b"][..], &["b a"], &["a", "b"], &["b", "a", "a"]] {
        let class = sections("merge_sections", "Bo,2,B,Larks,", ["--scale", ""]);
        for parts in merges {
            class.copy.lab(&format!("course merge {parts}"));
        }
        class.hand_in("ann/lib.rs", &class.skeleton());
        class.hand_in("bo/lib.rs", &class.skeleton());
        let said = class.grade("--dry-run");
        said.ends_with(0).has("scaled to the gradebook's 60");
    }
}

#[test]
fn a_merge_refuses_to_choose_between_sections() {
    for (row, option, why) in [
        ("Ann,2,B,,", "", "two students have the name Ann"),
        ("Ann,1,A,Owls,EX", "", "the group or the excuses of Ann"),
        ("Bo,2,B,Owls,", "", "a group `Owls`"),
        ("Bo,2,B,,", "--assignment Two", "in Canvas (toy and Two)"),
        ("Bo,2,B,,\nPoints Possible,,,,9", "", "maximum (60 and 9)"),
    ] {
        let class = sections("merge_choice", row, ["--assignment toy", option]);
        class.copy.lab("course merge a b").ends_with(2).has(why);
    }
    for option in ["--tries best", "--names {student}", "--stages 1"] {
        let class = sections("merge_choice", "Bo,2,B,,", [option, ""]);
        let result = "a/students/Ann/result.json";
        class.copy.edit(result, "nothing_handed_in", "graded");
        // A run stores no stages if it has chosen them by the hand-ins.
        let stored = class.copy.read("a/course.json").replace("stages", "none");
        class.copy.write("a/course.json", &stored);
        let said = class.copy.lab("course merge b --out a");
        said.ends_with(2).has(option);
    }
}

#[test]
fn an_old_part_does_not_take_back_a_later_excuse() {
    let class = sections("merge_stale", "Bo,2,B,,", ["", ""]);
    let merge = || class.copy.lab("course merge a b --scale");
    merge().ends_with(0);
    let grade = |part: &str, rows: &str| {
        let roster = format!("Student,ID,Section,Group,toy (5)\n{rows}\n");
        class.copy.write("list", &roster);
        let options = format!("--no-sandbox --roster list --out {part}");
        class.grade(&options).ends_with(0);
    };
    grade("results", "Ann,1,A,Owls,EX\nBo,2,B,,");
    // This section's roster is new, so it counts.
    grade("b", "Bo,2,B,,EX");
    let said = merge();
    said.ends_with(0).has("replaced the roster of a,");
    let stored: Value = serde_json::from_str(&class.copy.read("results/course.json")).unwrap();
    for name in ["Ann", "Bo"] {
        assert_eq!(stored["identities"][name]["grades"]["toy (5)"], "EX");
    }
}

#[test]
fn a_merge_that_is_stopped_keeps_the_class() {
    let class = sections("merge_stopped", "Bo,2,B,,", ["", ""]);
    class.copy.write("results/students/Bo", "not a folder");
    class.copy.lab("course merge a b").ends_with(3);
    class.grade("--dry-run").has("the results of 2 students");
}
