//! `cargo lab course`: a class is handed in in every way that students find, and each is judged right.

use crate::support::class::{Class, zip};
use crate::support::{Said, compiled_files, formats};
use serde_json::Value;
use std::collections::BTreeSet;
use std::process::Command;

fn told(
    name: &str,
    status: &str,
    points: &str,
    stages: [&str; 2],
) -> (String, String, String, Vec<String>) {
    let stages = stages.map(str::to_string).to_vec();
    (name.into(), status.into(), points.into(), stages)
}

#[test]
fn each_student_is_found_and_judged_on_their_own() {
    let class = Class::new("course_class");
    let (full, empty) = (class.reference(), class.skeleton());
    let half = full.replace(
        "best = None;",
        "best = None;\n    if true { todo!(\"task 2.1\") }",
    );
    class.hand_in("ann/labs/toy/src/lib.rs", &full);
    class.hand_in("ann/labs/nasty/src/lib.rs", "not rust");
    class.hand_in_bytes("Bo b.zip", &zip(&[("toy/src/lib.rs", &half)], true));
    class.hand_in(
        "broken/src/lib.rs",
        &full.replace("left + right", "left + wrong"),
    );
    class.hand_in("broken/old/src/lib.rs", &empty);
    std::fs::create_dir(class.copy.path("in/empty")).unwrap();
    class.hand_in("renamed/src/lib.rs", &full.replace("largest", "biggest"));
    class.hand_in("same/src/lib.rs", &empty.replace('\n', "\r\n"));
    class.copy.write("packed/v2/src/lib.rs", &half);
    class.copy.write("packed/v10/src/lib.rs", &full);
    class.tar("tries.tar.gz", "packed");
    class.hand_in("=1+1;@x/lib.rs", &full);
    class.hand_in_bytes("torn.zip", &zip(&[("src/lib.rs", &full)], false)[..300]);
    class.hand_in("readme.txt", "Hand in below.");
    class.hand_in("single_lib.rs", &half);
    // Some systems take longer names than others.
    let long = format!("src/{}.rs", "表".repeat(86));
    let files = [("src/lib.rs", &*full), (&*long, "")];
    class.hand_in_bytes("long.zip", &zip(&files, true));
    let said = class.grade("--no-sandbox");
    said.ends_with(1)
        .has("of stage 2 (book/src/toy/2-own.md)")
        .has("  3 of 6  the_largest_is_found")
        .has("11 students: 6 graded, 1 does not compile, 2 nothing handed in, 2 needs a look");
    assert_eq!(
        class.table("results"),
        [
            told("'=1+1;'@x", "graded", "27", ["10", "17"]),
            told("Bo b", "graded", "10", ["10", "0"]),
            told("ann", "graded", "27", ["10", "17"]),
            told("broken", "does not compile", "0", ["0", "0"]),
            told("empty", "nothing handed in", "0", ["0", "0"]),
            told("long", "needs a look", "", ["", ""]),
            told("renamed", "graded", "10", ["10", "0"]),
            told("same", "nothing handed in", "0", ["0", "0"]),
            told("single_lib", "graded", "10", ["10", "0"]),
            told("torn", "needs a look", "", ["", ""]),
            told("tries", "graded", "27", ["10", "17"]),
        ]
    );
    assert_eq!(class.leftovers(), [] as [std::path::PathBuf; 0]);
    let tries = class.result("results", "tries");
    assert_eq!(tries["tries"].as_array().unwrap().len(), 2);
    assert_eq!(tries["counted"], "tries.tar.gz/v10");
    let renamed = class.result("results", "renamed");
    assert_eq!(renamed["note"], "stage 2 does not compile");
    the_pages_say_what_there_is_to_know(&class);
    // Who has a result for the same files is not graded again.
    class.hand_in("broken/src/lib.rs", &full);
    let again = class.grade("--no-sandbox");
    again.ends_with(1).has("broken  27 of 30 points");
    assert_eq!(again.out.matches("(as before)").count(), 9, "{}", again.out);
}

#[track_caller]
fn the_pages_say_what_there_is_to_know(class: &Class) {
    let page = |student: &str, file: &str| {
        class
            .copy
            .read(&format!("results/students/{student}/{file}"))
    };
    let half = page("Bo b", "feedback.html");
    assert!(
        half.contains("<strong>10 of 30 points</strong>")
            && half.contains("haven't written this stage yet"),
        "{half}"
    );
    let broken = page("broken", "feedback.html");
    for text in [
        "<pre>unchanged from the handout, so not counted: broken/old</pre>",
        "first error is:</p>\n<pre>error[E0425]: cannot find value `wrong`",
    ] {
        assert!(broken.contains(text), "{broken}");
    }
    assert!(page("broken", "log.txt").contains("cannot find value `wrong`"));
    let junit = page("ann", "junit.xml");
    assert!(junit.contains("classname=\"ann.toy.s1\""), "{junit}");
    let mut seen = BTreeSet::new();
    for (student, ..) in class.table("results") {
        // The folder of the one whose name is a formula has another name.
        if !student.starts_with('\'') {
            formats::check_gitlab(&page(&student, "junit.xml"), &mut seen);
        }
    }
    let junit = page("torn", "junit.xml");
    assert!(
        junit.contains("classname=\"torn.toy\"") && junit.contains("needs a look"),
        "{junit}"
    );
}

#[test]
fn a_result_is_written_for_other_graders_and_tells_no_key() {
    let class = Class::new("course_others");
    class.copy.write("key", "correct horse battery staple");
    let telling =
        "let key = std::env::var(\"LAB_SEED_KEY\"); eprintln!(\"{key:?}\"); panic!(\"{key:?}\")";
    class.hand_in(
        "a/src/lib.rs",
        &class.doing(&format!("if left == 3 {{ {telling} }}")),
    );
    let mut command = class
        .copy
        .command("course grade in toy --no-sandbox --seed-key key --report classroom50");
    for (name, value) in [
        ("CLASSROOM", "ds"),
        ("ASSIGNMENT", "toy"),
        ("SUBMISSION_TAG", "submit/1"),
        ("COMMIT_URL", "https://example.org/commit"),
        ("RELEASE_URL", "https://example.org/release"),
        ("SUBMITTED_AT", "2026-06-01T14:32:01Z"),
    ] {
        command.env(name, value);
    }
    assert!(command.status().unwrap().success());
    let read = |file: &str| class.copy.read(&format!("results/students/a/{file}"));
    let result: Value = serde_json::from_str(&read("classroom50.json")).unwrap();
    formats::check_classroom50(&result);
    assert_eq!(result["max-score"], 30);
    assert_eq!(result["tests"].as_array().unwrap().len(), 2);
    // The code has printed its environment, in which the key was.
    let log = read("log.txt");
    assert!(log.contains("Ok(\"(seed key)\")"), "{log}");
    assert!(read("result.json").contains("(seed key)"));
    // Another grader's file needs no other grading.
    class
        .grade("--no-sandbox --seed-key key --report gradescope")
        .ends_with(0)
        .has("(as before)");
    let result: Value = serde_json::from_str(&read("gradescope.json")).unwrap();
    formats::check_gradescope(&result);
    assert_eq!(result["score"], class.result("results", "a")["points"]);
    let tests = result["tests"].as_array().unwrap();
    assert!(
        tests
            .iter()
            .any(|test| test["status"] == "failed" && test["number"] == "1.3")
    );
}

/// Returns the ID of the seed key that `student` was graded with.
fn key_of(class: &Class, results: &str, student: &str) -> String {
    let result = class.result(results, student);
    result["report"]["seed_key_id"].as_str().unwrap().into()
}

#[test]
fn the_first_run_creates_a_seed_key_and_later_ones_keep_it() {
    let class = Class::new("course_own_key");
    class.hand_in("ann/src/lib.rs", &class.reference());
    class.grade("--stages 1 --dry-run").ends_with(0);
    assert!(!class.copy.path("results").exists());

    class.grade("--no-sandbox --stages 1").ends_with(0);
    let id = key_of(&class, "results", "ann");
    assert_ne!(id, "public");
    let key = class.copy.read(&format!("results/seed-{id}.key"));
    let mut grep = std::process::Command::new("grep");
    grep.args(["-rlF", key.trim(), "results"]);
    let files = grep.current_dir(&class.copy.root).output().unwrap().stdout;
    assert_eq!(files, format!("results/seed-{id}.key\n").into_bytes());

    // Another section gets the same key, which then survives a merge.
    std::fs::rename(class.copy.path("in/ann"), class.copy.path("in/bo")).unwrap();
    class
        .grade("--no-sandbox --stages 1 --out other")
        .ends_with(0);
    class
        .copy
        .lab("course merge results other --out all")
        .ends_with(0);
    for part in ["results", "other"] {
        std::fs::remove_dir_all(class.copy.path(part)).unwrap();
    }
    class
        .grade("--no-sandbox --stages 1 --out all")
        .ends_with(0)
        .has("(as before)");
    assert_eq!(key_of(&class, "all", "bo"), id);

    class
        .grade("--no-sandbox --stages 1 --out all --new-key")
        .ends_with(0);
    assert_ne!(key_of(&class, "all", "bo"), id);
    assert_eq!(class.copy.read(&format!("all/seed-{id}.key")), key);
}

#[test]
fn results_that_used_the_public_seeds_stay_on_them() {
    let class = Class::new("course_public_seeds");
    let course = r#"{"version":1,"lab":"toy","seed_key_id":"public","shard":{"number":1,"of":1},"students":["ann"]}"#;
    let stages = r#"[{"stage":1,"title":"","points":10,"max":10},{"stage":2,"title":"","points":17,"max":20}]"#;
    let result = format!(
        r#"{{"version":1,"student":"ann","status":"graded","note":"","lab":"toy","points":27,"max":30,"stages":{stages},"tries":[],"seconds":1,"inputs":""}}"#
    );
    class.copy.write("results/course.json", course);
    class
        .copy
        .write("results/students/ann/result.json", &result);
    class.hand_in("bo/src/lib.rs", &class.reference());
    class.grade("--no-sandbox").ends_with(0);
    assert_eq!(key_of(&class, "results", "bo"), "public");
}

#[test]
fn a_lab_may_include_its_readme() {
    let class = Class::new("course_readme");
    let code = class.reference() + "#[doc = include_str!(\"../README.md\")]\npub mod about {}\n";
    class.hand_in("ann/src/lib.rs", &code);
    class
        .grade("--no-sandbox --stages 1")
        .ends_with(0)
        .has("10 of 10 points");
}

#[test]
fn without_a_sandbox_nothing_is_run() {
    let class = Class::new("course_refused");
    class.hand_in("a/src/lib.rs", &class.reference());
    let mut command = class.copy.command("course grade in toy");
    let output = command.env("PATH", "/nowhere").output().unwrap();
    Said::of(output)
        .ends_with(3)
        .has("`bwrap` isn't on the PATH")
        .has("Install bubblewrap");
    assert!(!class.copy.path("results").exists());
    for (line, text) in [
        (
            "course grade in",
            "Usage: cargo lab course grade <FOLDER> <ASSIGNMENT>",
        ),
        ("course grade in toy --shard 3/2", "3/20"),
        ("course grade in toy --names x", "needs one {student}"),
        ("course mark", "unrecognized subcommand 'mark'"),
        ("course handout", "Usage: cargo lab course handout <FOLDER>"),
    ] {
        class.copy.lab(line).ends_with(2).has(text);
    }
    class
        .copy
        .lab("course")
        .ends_with(2)
        .has("merge    Combine");
}

#[test]
fn each_subcommand_has_its_own_help_and_options() {
    let class = Class::new("course_help");
    let help = class.copy.lab("course handout --help");
    assert!(!help.ends_with(0).has("--hints <N>").out.contains("--shard"));
    class
        .grade("--dry-run --hints 2")
        .ends_with(2)
        .has("unexpected argument '--hints'");
}

#[test]
fn the_compiled_reference_is_removed_also_with_a_build_target() {
    let class = Class::new("course_build_target");
    let host = Command::new("rustc")
        .args(["--print", "host-tuple"])
        .output()
        .unwrap();
    let host = str::from_utf8(&host.stdout).unwrap().trim();
    class.hand_in("ann/src/lib.rs", &class.reference());
    let mut command = class
        .copy
        .command("course grade in toy --no-sandbox --stages 1");
    command.env("CARGO_BUILD_TARGET", host);
    Said::of(command.output().unwrap())
        .ends_with(0)
        .has("ann  10 of 10 points");

    let build_folder = class.copy.root.join(class.copy.build_folder());
    let template = build_folder.join("course/toy-1/stages-1/clean/target/lab");
    let built = template.read_dir().unwrap().next().unwrap().unwrap().path();
    let mut names = compiled_files(&built.join(host).join("runner"));
    names.retain(|name| name.starts_with("submission-") || name.starts_with("libtoy"));
    // Cargo's list of the sources stays, and shows that the reference was compiled here.
    assert!(
        matches!(&names[..], [list] if list.ends_with(".d")),
        "{names:?}"
    );
}
