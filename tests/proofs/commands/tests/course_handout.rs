//! `cargo lab course handout`: students work with the copy as with the workbook, and the reference is not in it.

use crate::support::{Copy, Said};
use lab_core::workbook::{Workbook, standing};
use lab_source::route::Route;
use std::fs;
use std::path::{Path, PathBuf};

/// Writes the toy lab as students get it into the folder `to` beside the workbook.
fn hand_out(copy: &Copy, to: &str, options: &str) -> Copy {
    let root: PathBuf = copy.root.with_file_name(to);
    let _ = fs::remove_dir_all(&root);
    let line = format!("course handout ../{to} toy {options}");
    copy.lab(&line).ends_with(0).has("has toy");
    Copy { root }
}

/// Adds a page to the book and to its table of contents.
fn add_page(copy: &Copy, name: &str, text: &str) {
    copy.write(&format!("book/src/{name}"), text);
    let entry = format!("[Page]({name})\n\n# The labs");
    copy.edit("book/src/SUMMARY.md", "# The labs", &entry);
}

/// What students get from a fresh workbook, and the workbook.
fn handed_out(name: &str, options: &str) -> (Copy, Copy) {
    let copy = Copy::of_the_workbook(name);
    copy.write("tests/graded/toy/mine.rs", "//! Your own tests.\n");
    copy.write("labs/toy/src/lib.rs", "// The instructor's own work.\n");
    let student = hand_out(&copy, &format!("{name}_out"), options);
    (copy, student)
}

#[test]
fn what_an_instructor_keeps_beside_the_workbook_is_not_handed_out() {
    let copy = Copy::of_the_workbook("handout_own");
    let own = ["seed.key", "results/course.csv", "handed-in/ann/src/lib.rs"];
    for path in own {
        copy.write(path, "secret");
    }
    let student = hand_out(&copy, "handout_own_out", "");
    for path in own {
        assert!(!student.path(path).exists(), "{path}");
    }
    for inside in ["for-students", "../handout_own/for-students"] {
        copy.lab(&format!("course handout {inside} toy"))
            .ends_with(2)
            .has("is inside the workbook");
    }
}

#[test]
fn a_page_brings_its_own_files_but_no_answer_and_no_key() {
    let copy = Copy::of_the_workbook("handout_included");
    let shown = ["book/src/my plot.png", "book/src/slides/one.pdf"];
    let withheld = [
        "book/src/answer.pdf",
        "book/src/answer.rs",
        "book/src/staff.csv",
        "book/src/week.key",
        "labs/nasty/src/lib.rs",
        "tests/graded/toy/hidden/tests.rs",
        "tests/proofs/labs/toy/second.rs",
    ];
    for path in shown.iter().chain(&withheld) {
        copy.write(path, "// Text.\n");
    }
    let mut page = "# Ours\n\n![Plot](my%20plot.png) <a href=\"slides/one.pdf#2\">Slides</a>\n\n\
        <details><summary>Our solution</summary>\n\n[Proof](answer.pdf)\n\n\
        {{#include answer.rs}}\n\n</details>\n\n"
        .to_string();
    for path in &withheld[3..] {
        page += &format!("{{{{#include ../../{path}}}}}\n");
    }
    add_page(&copy, "ours.md", &page);
    add_page(&copy, "staff.md", "<!-- authors -->\n\n[Grades](staff.csv)");

    let student = hand_out(&copy, "handout_included_out", "");
    for path in shown {
        assert!(student.path(path).exists(), "{path}");
    }
    for path in withheld {
        assert!(!student.path(path).exists(), "{path}");
    }
}

#[test]
fn an_update_comes_from_the_course_and_brings_no_reference() {
    let (copy, student) = handed_out("handout_update", "--hints 2");
    copy.edit("solutions/toy/src/lib.rs", "adds two.", "adds two numbers.");
    let update = "update ../handout_update_out";
    copy.lab(update)
        .ends_with(2)
        .has("ask your instructor for the new release");
    student.edit("labs/toy/src/lib.rs", "\"given\"", "\"mine\"");
    let next = hand_out(&copy, "handout_update_next", "--hints 2");
    next.lab(update).ends_with(0).has("merged");
    let lab = student.read("labs/toy/src/lib.rs");
    assert!(
        lab.contains("adds two numbers.") && lab.contains("\"mine\""),
        "{lab}"
    );
    assert!(
        !student
            .read("solutions/toy/src/lib.rs")
            .contains("left + right")
    );
}

#[test]
fn a_student_solves_a_lab_without_its_reference() {
    let (copy, student) = handed_out("handout", "");
    let reference = copy.read("solutions/toy/src/lib.rs");
    let skeleton = student.read("labs/toy/src/lib.rs");
    assert!(skeleton.contains("todo!(\"task 1.1\")") && skeleton != reference);
    for gone in [
        "solutions/toy/Cargo.toml",
        "solutions/nasty",
        "labs/nasty",
        "tests/graded/nasty",
    ] {
        assert!(!student.path(gone).exists(), "{gone}");
    }
    student
        .lab("list")
        .ends_with(0)
        .has("0 of 2 stages done · 0/30 points");
    student.write("labs/toy/src/lib.rs", &reference);
    student.lab("test toy").ends_with(0);
    // The own tests need the reference.
    student.lab("grade toy").ends_with(1).has("27 of 30 points");
    let own = student.lab("test toy --mine");
    own.ends_with(1)
        .has("your instructor will grade your own tests");
    student
        .lab("diff toy")
        .ends_with(2)
        .has("ask your instructor");
    student.lab("reset toy").ends_with(0);
    assert_eq!(student.read("labs/toy/src/lib.rs"), skeleton);
    let pages = fs::read_dir(student.path("tests/graded/toy/bugs")).unwrap();
    for page in pages {
        let text = fs::read_to_string(page.unwrap().path()).unwrap();
        assert!(
            text.contains("The story.") && !text.contains("```diff"),
            "{text}"
        );
    }
}

#[test]
fn the_pages_are_whole_without_the_other_labs() {
    let copy = Copy::of_the_workbook("handout_pages");
    copy.write("LICENSE", "MIT\n");
    copy.write("tests/graded/nasty/mine.rs", "//! An example.\n");
    copy.write(
        "book/src/guide.md",
        "# Guide\n\n[Sums](toy/README.md), [tricks](nasty/README.md).\n\n{{#include ../../tests/graded/nasty/mine.rs}}\n\n",
    );
    copy.edit(
        "book/src/SUMMARY.md",
        "# The labs",
        "[Guide](guide.md)\n\n# The labs",
    );
    let student = hand_out(&copy, "handout_pages_out", "");
    assert_eq!(
        student.read("book/src/guide.md"),
        "# Guide\n\n[Sums](toy/README.md), tricks.\n\n{{#include ../../tests/graded/nasty/mine.rs}}\n\n"
    );
    assert_eq!(
        student.read("tests/graded/nasty/mine.rs"),
        "//! An example.\n"
    );
    assert!(!student.path("tests/graded/nasty/lab.toml").exists());
    assert!(student.read("README.md").contains("| `toy` | Toy sums |"));
    student.lab("check links").ends_with(0);
}

#[test]
fn the_references_in_a_simulated_world_are_handed_out_only_after_a_yes() {
    let copy = Copy::of_the_workbook("handout_world");
    let manifest = "[package]\nname = \"toy-world\"\n\n[dependencies]\nnasty-solution = { path = \"../../../../solutions/nasty\" }\n";
    copy.write("tests/graded/toy/world/Cargo.toml", manifest);
    copy.edit(
        "Cargo.toml",
        "\nmembers = [",
        "\nmembers = [\"tests/graded/toy/world\", ",
    );
    copy.write("labs/servers/nasty/README.md", "# A server\n");
    let link = "[Its server](../../labs/servers/nasty/README.md)";
    add_page(&copy, "servers.md", link);
    let refused = copy.root.with_file_name("handout_world_refused");
    copy.lab("course handout ../handout_world_refused toy")
        .ends_with(2)
        .has("to these labs: nasty. Add --yes");
    assert!(!refused.exists());
    let student = hand_out(&copy, "handout_world_out", "--yes");
    assert!(student.path("labs/servers/nasty/README.md").exists());
    assert!(student.path("solutions/nasty/src/lib.rs").exists());
    student
        .lab("explore toy")
        .ends_with(2)
        .has("can't be explored");
}

#[test]
fn a_handout_asks_before_it_reveals_the_raft_under_the_sharded_bank() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let to = std::env::temp_dir().join(format!("bank-handout-{}", std::process::id()));
    let mut command = Copy { root }.command("course handout");
    Said::of(command.arg(&to).arg("shards").output().unwrap())
        .ends_with(2)
        .has("to these labs: raft. Add --yes");
    assert!(!to.exists());
}

/// A workbook whose toy lab is compiled with the reference of `nasty`.
fn with_dependency(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.edit(
        "tests/graded/toy/Cargo.toml",
        "[dev-dependencies]",
        "[dependencies]\nnasty-solution = { path = \"../../../solutions/nasty\" }\n\n[dev-dependencies]",
    );
    copy
}

#[test]
fn a_solution_that_is_still_due_is_not_handed_out() {
    let copy = with_dependency("handout_due");
    let student = Copy {
        root: copy.root.with_file_name("handout_due_out"),
    };
    let _ = fs::remove_dir_all(&student.root);
    let handout = |words: &str| copy.lab(&format!("course handout ../handout_due_out {words}"));
    let plan = |weeks: [&str; 2]| {
        let text = format!("assignment = [{{ {} }}]", weeks.join(" }, { "));
        copy.write("course.toml", &text);
    };
    let toy = "name = 'sums', lab = 'toy', stages = 1, due = 'May 8'";
    let nasty = "name = 'first', lab = 'nasty', stages = 1, due = 'May 1'";

    for labs in ["toy nasty", "toy"] {
        handout(labs).ends_with(2).has("labs: nasty. Add --yes");
    }
    for weeks in [[toy, nasty], [&nasty.replace("May 1", "May 8"), toy]] {
        plan(weeks);
        handout("sums --yes")
            .ends_with(2)
            .has("`nasty`, which is still due in first");
    }
    assert!(!student.root.exists());

    plan([nasty, toy]);
    handout("sums").ends_with(0);
    assert!(student.path("solutions/nasty/src/lib.rs").exists());
}

#[test]
fn a_student_can_still_grade_a_lab_whose_reference_was_revealed() {
    let copy = Copy::of_the_workbook("handout_revealed");
    copy.edit(
        "tests/graded/nasty/Cargo.toml",
        "[dev-dependencies]",
        "[dependencies]\ntoy-solution = { path = \"../../../solutions/toy\" }\n\n[dev-dependencies]",
    );
    let root = copy.root.with_file_name("handout_revealed_out");
    let _ = fs::remove_dir_all(&root);
    copy.lab("course handout ../handout_revealed_out toy nasty --yes")
        .ends_with(0);

    let student = Copy { root };
    student.write(
        "labs/toy/src/lib.rs",
        &student.read("solutions/toy/src/lib.rs"),
    );
    student.lab("grade toy").ends_with(1).has("27 of 30 points");
}

#[test]
fn a_reference_that_another_lab_needs_is_no_lab_to_work_on() {
    let copy = with_dependency("handout_kept");
    let student = hand_out(&copy, "handout_kept_out", "--yes");
    assert!(student.path("solutions/nasty/src/lib.rs").exists());
    let _ = fs::remove_dir_all(student.root.with_file_name("handout_kept_new"));
    student.lab("new ../handout_kept_new").ends_with(0);
    let new = student.root.with_file_name("handout_kept_new/labs");
    assert!(new.join("toy/src/lib.rs").exists() && !new.join("nasty").exists());
}

#[test]
fn a_course_has_its_own_rules_for_hints() {
    let (copy, student) = handed_out("handout_hints", "--hints 2 --free-hints");
    student.lab("hint toy 1").has("Add them.");
    student
        .lab("hint toy 1")
        .ends_with(0)
        .has("There is an operator for it.");
    // There is no third one to be had, and none to be read.
    student
        .lab("hint toy 1")
        .has("There is an operator for it.");
    assert!(
        !student
            .read("tests/graded/toy/lab.toml")
            .contains("It is the plus sign.")
    );
    student.write(
        "labs/toy/src/lib.rs",
        &copy.read("solutions/toy/src/lib.rs"),
    );
    student.lab("test toy 1").ends_with(0);
    student.lab("list").has("10/30 points");
}

#[test]
fn a_lab_keeps_the_hints_that_give_its_answers_out_of_every_handout() {
    let copy = Copy::of_the_workbook("handout_lab_hints");
    let manifest = "tests/graded/toy/lab.toml";
    copy.edit(manifest, "order = 1", "order = 1\nhandout_hints = 2");
    let student = hand_out(&copy, "handout_lab_hints_out", "--free-hints");
    assert!(!student.read(manifest).contains("It is the plus sign."));
    student.lab("hint toy 1").has("Add them.");
    for _ in 0..2 {
        student
            .lab("hint toy 1")
            .has("There is an operator for it.");
    }
}

#[test]
fn no_page_has_a_later_hint_or_a_line_of_a_reference() {
    let copy = Copy::of_the_workbook("handout_spoilers");
    let (hint, line) = (
        "There is an operator for it.",
        "best = best.max(Some(*number));",
    );
    let page = format!("# Page\n\n> {hint}\n\n```rust\nlet kept = 1;\n  {line}\n```\n");
    copy.write("tests/proofs/notes.md", &page);
    add_page(&copy, "worked.md", &page);
    let student = hand_out(&copy, "handout_spoilers_out", "--hints 1");
    assert!(!student.path("tests/proofs").exists());
    student
        .lab("check toy")
        .ends_with(2)
        .has("a handout has neither");
    let left = student.read("book/src/worked.md");
    assert!(left.contains("let kept = 1;"), "{left}");
    assert!(!left.contains(hint) && !left.contains(line), "{left}");
}

#[test]
fn a_line_of_a_reference_stays_only_with_a_mark_and_the_check_asks_for_one() {
    let copy = Copy::of_the_workbook("handout_marks");
    let line = "best = best.max(Some(*number));";
    let stays = format!("<!-- may stay -->\n```rust\n{line}\n```\n");
    let fold =
        format!("<details open><summary>Our solution</summary>\n\n```\n{line}\n```\n\n</details>");
    let unmarked = format!("~~~\n{line}\n~~~\n\n\t{line}\n\n> ```\n> {line} // Why.\n> ```\n");
    let page = format!("{stays}{unmarked}\n{fold}\n");
    add_page(&copy, "worked.md", &page.replace('\n', "\r\n"));
    let said = copy.lab("check files");
    for number in [6, 9, 12] {
        said.has(&format!("FAILED  spoilers   book/src/worked.md:{number}: "));
    }
    assert_eq!(said.out.matches("spoilers").count(), 3, "{}", said.out);
    let root = copy.root.with_file_name("handout_marks_out");
    let _ = fs::remove_dir_all(&root);
    copy.lab("course handout ../handout_marks_out toy")
        .ends_with(0)
        .has(&format!("worked.md\n        {line}\n"));
    let left = Copy { root }.read("book/src/worked.md");
    assert!(!left.strip_prefix(&stays).unwrap().contains(line), "{left}");
}

#[test]
fn an_option_is_not_taken_for_a_value() {
    Copy::of_the_workbook("handout_option")
        .lab("course handout ../handout_option_out toy --course --yes")
        .ends_with(2)
        .has("a value is required for '--course <FILE>'");
}

#[test]
fn a_hand_written_comparison_is_treated_alike_in_the_handout_and_by_the_grader() {
    let class = crate::support::class::Class::new("handout_traits");
    let given = "\n#[derive(PartialEq)]\npub struct Total(pub u64);\n";
    let own = "\npub struct Total(pub u64);\nimpl PartialEq for Total {\n    fn eq(&self, _: &Total) -> bool {\n        false\n    }\n}\n";
    let (copy, reference) = (&class.copy, class.reference());
    copy.write("solutions/toy/src/lib.rs", &format!("{reference}{given}"));
    let compared = "toy::Total(toy::sum(&[2, 2])) == toy::Total(4)";
    copy.edit(
        "tests/graded/toy/s1_sum.rs",
        "toy::sum(&[2, 2]) == 4",
        compared,
    );
    let student = hand_out(copy, "handout_traits_out", "");
    student.write("labs/toy/src/lib.rs", &format!("{reference}{own}"));
    student.lab("test toy 1").ends_with(0);
    class.hand_in("ann/src/lib.rs", &student.read("labs/toy/src/lib.rs"));
    class.grade("--no-sandbox").has("ann  27 of 30 points");
}

#[test]
fn text_about_a_reference_is_withheld_unless_the_instructor_asks_for_it() {
    let copy = Copy::of_the_workbook("handout_designs");
    let page = "# Sums\n\nThe task.\n\n<details><summary>Our solution</summary>It folds.</details>\n\n<!-- design -->\n\n\
                ## Two designs\n\n<!-- /design -->\n\nTry it<!-- reference --> beside ours<!-- /reference -->:\n\n\
                ```sh\ncargo lab test nasty\ncargo lab solution toy    # the reference\n```\n";
    add_page(&copy, "sums.md", page);
    add_page(
        &copy,
        "teaching.md",
        "# For instructors\r\n\r\n<!-- authors -->\r\n",
    );
    for (options, has_designs) in [("", false), ("--designs", true)] {
        let student = hand_out(&copy, "handout_designs_out", options);
        let left = student.read("book/src/sums.md");
        for design in ["It folds.", "Two designs"] {
            assert_eq!(left.contains(design), has_designs, "{left}");
        }
        for words in [
            "The task.",
            "Try it:",
            "aren't in this copy of the workbook: `nasty`",
        ] {
            assert!(left.contains(words), "{left}");
        }
        assert!(!left.contains("cargo lab solution"), "{left}");
        assert!(!student.path("book/src/teaching.md").exists());
    }
}

#[test]
fn the_solution_directive_has_to_be_withheld_and_no_handout_keeps_it() {
    let copy = Copy::of_the_workbook("handout_directive");
    let directive = "{{#solution ../../solutions/toy/src/lib.rs 1.1}}";
    let page = format!(
        "# Sums\n\n{directive}\n\n<details><summary>Our solution</summary>\n\nIt folds.\n\n\
         {directive}\n\n</details>\n"
    );
    add_page(&copy, "sums.md", &page.replace('\n', "\r\n"));

    let said = copy.lab("check files");
    said.has("FAILED  spoilers   book/src/sums.md:3: this directive shows a reference solution");
    assert_eq!(said.out.matches("spoilers").count(), 1, "{}", said.out);

    for (options, has_designs) in [("", false), ("--designs", true)] {
        let student = hand_out(&copy, "handout_directive_out", options);
        let left = student.read("book/src/sums.md");
        assert!(!left.contains("{{#solution"), "{left}");
        assert!(left.contains("leaves out our code"), "{left}");
        assert_eq!(left.contains("It folds."), has_designs, "{left}");
    }
}

#[test]
fn a_readme_names_own_tests_only_if_the_lab_has_them() {
    let copy = Copy::of_the_workbook("handout_readme");
    for (lab, has_own_tests) in [("toy", true), ("nasty", false)] {
        let root = copy.root.with_file_name(format!("handout_readme_{lab}"));
        let _ = fs::remove_dir_all(&root);
        copy.lab(&format!("course handout ../handout_readme_{lab} {lab}"))
            .ends_with(0);
        let student = Copy { root };
        for readme in ["README.md", &format!("labs/{lab}/README.md")] {
            let text = student.read(readme);
            assert_eq!(text.contains("tests/mine.rs"), has_own_tests, "{text}");
        }
    }
}

#[test]
fn a_student_runs_the_benchmark_without_the_reference() {
    let copy = Copy::of_the_workbook("handout_bench");
    copy.lab("bench toy")
        .ends_with(2)
        .has("doesn't have any microbenchmarks");
    let manifest = r#"
        package = { name = "lab-bench", edition = "2024" }
        bench = [{ name = "toy", path = "toy/main.rs", harness = false }]
        [features]
        toy-yours = ["dep:yours"]
        toy-reference = ["dep:reference"]
        [dependencies]
        yours = { package = "toy-lab", path = "../../graded/toy", optional = true }
        reference = { package = "toy-solution", path = "../../../solutions/toy", optional = true }
    "#;
    copy.write("tests/exercises/bench/Cargo.toml", manifest);
    let main = r#"fn main() { println!("sum {}", yours::sum(&[2, 3])); }"#;
    copy.write("tests/exercises/bench/toy/main.rs", main);
    copy.write("tests/proofs/comparisons/faster.rs", "// Another solution.");
    let members = "\nmembers = [\"tests/exercises/bench\", ";
    copy.edit("Cargo.toml", "\nmembers = [", members);
    let student = hand_out(&copy, "handout_bench_out", "");
    assert!(!student.path("tests/proofs/comparisons/faster.rs").exists());
    let solved = copy.read("solutions/toy/src/lib.rs");
    student.write("labs/toy/src/lib.rs", &solved);
    student.lab("bench toy").ends_with(0).has("sum 5");
    fs::remove_file(student.path("tests/exercises/bench/Cargo.toml")).unwrap();
    student
        .lab("bench toy")
        .ends_with(3)
        .has("tests/exercises/bench/Cargo.toml");
}

/// A copy of the real workbook, because a handout would record a version of Rust in the original.
fn real_workbook(name: &str) -> Copy {
    let original = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    if root.exists() {
        fs::remove_dir_all(&root).unwrap();
    }
    for (path, file) in lab_source::contents::of_folder(&original).unwrap() {
        file.put(&root.join(path)).unwrap();
    }
    Copy { root }
}

#[test]
fn stray_files_stay_out_of_a_real_handout_and_an_own_lab_goes_in_whole() {
    let copy = real_workbook("handout_real_strays");
    copy.lab("course new-lab register").ends_with(0);
    copy.write("book/src/rpc/README.md", "# Our introduction\n");
    let solution = copy.read("solutions/rpc/src/server.rs");
    let listed = [
        "book/src/exam-answers.md",
        "solutions/old/src/lib.rs",
        "solutions/rpc/src/server_ann.rs",
        "tests/course/class.csv",
        "tests/graded/register/notes.md",
        "tests/graded/rpc/hidden-2026/tests.rs",
    ];
    let private = [
        "labs/rpc/solved.zip",
        "labs/rpc/tests/solved.rs",
        "tests/course/gradescope/seed.key",
    ];
    for path in listed.iter().chain(&private) {
        copy.write(path, &solution);
    }
    copy.write("solutions/old/Cargo.toml", "package = { name = 'old' }");
    // The guide to writing a lab asks for this, and it records the stray files too.
    copy.lab("check release --write").ends_with(0);

    let to = std::env::temp_dir().join(format!("stray-handout-{}", std::process::id()));
    let mut command = copy.command("course handout");
    let said = Said::of(command.arg(&to).args(["rpc", "register"]).output().unwrap());
    said.ends_with(0);
    let student = Copy { root: to };
    for path in listed.iter().chain(&private) {
        assert!(!student.path(path).exists(), "{path}");
    }
    assert!(!student.path("labs/rpc/src/server_ann.rs").exists());
    for path in listed {
        said.has(&format!(
            "left out {}",
            Path::new(path).components().collect::<PathBuf>().display()
        ));
    }
    assert_eq!(
        said.out.matches("left out").count(),
        listed.len() + 1,
        "{}",
        said.out
    );
    assert_eq!(
        student.read("book/src/rpc/README.md"),
        "# Our introduction\n"
    );
    fs::remove_dir_all(student.root).unwrap();
}

#[test]
fn a_real_handout_only_describes_the_assigned_route_and_the_help_that_it_has() {
    let copy = real_workbook("handout_real_routes");
    let labs = ["raft", "two-phase-commit"];
    for route in [Route::Guided, Route::Whole] {
        let to = std::env::temp_dir().join(format!("{route}-handout-{}", std::process::id()));
        let mut command = copy.command(&format!("course handout --yes --route {route}"));
        Said::of(command.arg(&to).args(labs).output().unwrap()).ends_with(0);
        let student = Copy { root: to };
        student.lab("check links").ends_with(0);
        assert!(
            student
                .read("README.md")
                .contains(&format!("`raft`, your course takes the {route} route"))
        );
        for page in ["how-to-work", "simulator"] {
            let text = student.read(&format!("book/src/{page}.md"));
            for phrase in ["cargo lab route", "our version of", "Our version"] {
                assert!(!text.contains(phrase), "{page}: {phrase}");
            }
        }

        let ours = Workbook::at(copy.root.clone()).unwrap();
        let other: &[&str] = match route {
            Route::Guided => &["whole route", "your brief", "40 hours"],
            Route::Whole => &[
                "on the guided route",
                "26 hours",
                "14 hours",
                "leaves out this part",
            ],
        };
        for name in labs {
            let mut tasks = Vec::new();
            for entry in fs::read_dir(student.path(&format!("book/src/{name}"))).unwrap() {
                let path = entry.unwrap().path();
                let text = fs::read_to_string(&path).unwrap();
                for phrase in other.iter().chain(&["cargo lab route", "{#routes}"]) {
                    assert!(!text.contains(phrase), "{path:?}: {phrase}");
                }
                let headings = text
                    .lines()
                    .filter_map(|line| line.strip_prefix("### Task "));
                tasks.extend(headings.map(|rest| rest.split(':').next().unwrap().to_string()));
            }

            let lab = ours.read_lab(name, route).unwrap();
            let mut assigned: Vec<String> = lab
                .stages
                .iter()
                .flat_map(|stage| stage.tasks.clone())
                .collect();
            assigned.sort();
            tasks.sort();
            assert_eq!(tasks, assigned, "{name} {route}");
        }
        fs::remove_dir_all(student.root).unwrap();
    }
}

#[test]
fn the_real_chapters_have_their_first_hint_and_no_design() {
    let copy = real_workbook("handout_real_chapters");
    let workbook = Workbook::at(copy.root.clone()).unwrap();
    let labs = Vec::from_iter(workbook.labs.iter().map(|lab| lab.name.as_str()));
    let to = std::env::temp_dir().join(format!("real-handout-{}", std::process::id()));
    let mut command = copy.command("course handout --yes --hints 1");
    let said = Said::of(command.arg(&to).args(labs).output().unwrap());
    // If a new file of ours is left out, link to it, or add it to `FOUND_BY_NAME`.
    assert!(!said.ends_with(0).out.contains("left out"), "{}", said.out);
    let student = Copy { root: to };
    for place in [
        "tests/README.md",
        "tests/proofs",
        "book/src/teaching.md",
        "book/src/grading-a-class.md",
        "book/src/writing-a-lab.md",
    ] {
        assert!(!student.path(place).exists(), "{place}");
    }
    student.lab("check links").ends_with(0);
    let designs = ["Two designs", "<summary>Our solution", "Another shop"];
    for lab in &workbook.labs {
        for stage in &lab.stages {
            let name = standing::page(lab, stage);
            let page = student.read(&name);
            let compact = |text: &str| String::from_iter(text.split_whitespace());
            let hint = format!("First hint</summary>{}</details>", stage.hints()[0]);
            assert!(compact(&page).contains(&compact(&hint)), "{name}");
            assert!(!page.contains("// Left out"), "{name}");
            assert!(!designs.iter().any(|it| page.contains(it)), "{name}");
        }
    }
    let design = student.read("book/src/capstone/design.md");
    assert!(!design.contains("outbox"), "{design}");
    assert!(!student.path("book/src/capstone/capstone-sale.svg").exists());
    let traces = student.path("book/src/assets/traces/capstone");
    assert!(traces.join("pay-draft.json").exists());
    assert!(!traces.join("pay-corrected.json").exists());
    fs::remove_dir_all(student.root).unwrap();
}

#[test]
fn the_weeks_problems_and_the_boards_have_no_answers_even_with_the_designs() {
    let copy = real_workbook("handout_real_weeks");
    let to = std::env::temp_dir().join(format!("term-handout-{}", std::process::id()));
    let mut command = copy.command("course handout --designs");
    Said::of(command.arg(&to).arg("testing").output().unwrap()).ends_with(0);
    let student = Copy { root: to };
    let hints = student.read("tests/graded/testing/lab.toml");
    assert!(!hints.contains("Board 1 needs"), "{hints}");
    let term = student.read("book/src/term.md");
    assert!(term.contains("**12.3 "), "{term}");
    for answer in ["details>", "<!-- checked"] {
        assert!(!term.contains(answer), "{term}");
    }
    fs::remove_dir_all(student.root).unwrap();
}
