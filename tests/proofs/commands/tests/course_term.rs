//! The course file, and a student's workbook from one handout to the next. These tests compile nothing.

use crate::support::Copy;
use std::fs;

const COURSE: &str = r#"assignment = [
    { name = "week-1", lab = "toy", stages = "1" },
    { name = "week-2", lab = "nasty", stages = 1 },
    { name = "week-3", lab = "toy", stages = "2", due = 2026-10-16, title = "Lab 3" },
]"#;

pub fn hand_out(copy: &Copy, name: &str, words: &str) -> Copy {
    let root = copy.root.with_file_name(name);
    if root.exists() {
        fs::remove_dir_all(&root).unwrap();
    }
    copy.lab(&format!("course handout ../{name} {words}"))
        .ends_with(0);
    Copy { root }
}

#[test]
fn a_handout_has_all_weeks_so_far_and_can_be_handed_in_whole() {
    let copy = Copy::of_the_workbook("term_file");
    copy.write("course.toml", COURSE);
    copy.write(
        "tests/new-folder/src/lib.rs",
        &copy.read("solutions/toy/src/lib.rs"),
    );
    copy.write("book/src/term.md", "- **Assignment:** `toy` 1-2\r\n");
    copy.edit(
        "book/src/SUMMARY.md",
        "# The labs",
        "[Term](term.md)\n\n# The labs",
    );
    let student = hand_out(&copy, "term_file_out", "week-3");
    assert!(!student.read("book/src/term.md").contains("1-2"));
    let list = student.lab("list");
    list.has("Due now: week-3, stage 2 of `toy`, by 2026-10-16")
        .has("of 20 points   due now")
        .has("nasty");
    assert!(!list.out.contains("not assigned"));
    fs::create_dir(copy.path("in")).unwrap();
    fs::rename(&student.root, copy.path("in/ann_1_10_workbook")).unwrap();
    let roster = "Student,ID,Section,Lab 3 (5),Sums (6)\nPoints Possible,,,20,20\nAnn,1,A,,\n";
    copy.write("roster", roster);
    copy.lab("course grade in Week3 --no-sandbox --roster roster --report canvas")
        .ends_with(0);
    assert!(
        copy.read("results-week-3/canvas.csv")
            .ends_with(",Lab 3\nPoints Possible,,,,,20\nAnn,1,,,A,0\n")
    );
    let again = "course grade in week-3 --no-sandbox --report canvas";
    copy.lab(&format!("{again} --assignment Sums"));
    copy.lab(again);
    assert!(copy.read("results-week-3/canvas.csv").contains(",Sums\n"));
    copy.lab("course grade in week-1 --out results-week-3")
        .ends_with(2)
        .has("of the assignment `week-3`");
    copy.edit("course.toml", "week-3", "last");
    let renamed = "course grade in last --no-sandbox";
    copy.lab(renamed).ends_with(2).has("rename that directory");
    fs::rename(copy.path("results-week-3"), copy.path("results-last")).unwrap();
    copy.lab(renamed).has("(week-3 and last)").has("as before");
}

#[test]
fn a_mistake_in_the_course_file_is_named() {
    let copy = Copy::of_the_workbook("term_mistakes");
    for (from, to, message) in [
        ("week-2", "Week 1", "two assignments have the name"),
        ("week-2", "toy", "is the name of a lab"),
        ("week-3", "week-4", "week-1, week-2, week-4"),
        ("nasty", "nice", "assignment `week-2`: there is no lab"),
        ("stages = 1", "stages = 9", "has no stage 9"),
        ("nasty", "nsaty", "did you mean `nasty`?"),
        (", stages = 1", "", "add `stages = \"1\"`"),
        ("title", "titel", "unknown field `titel`"),
    ] {
        copy.write("own.toml", &COURSE.replace(from, to));
        assert_ne!(
            copy.lab("course handout ../term_mistakes_out week-3 --course own.toml")
                .has(message)
                .code,
            0
        );
    }
}

#[test]
fn an_update_from_a_handout_of_one_lab_keeps_the_other_labs() {
    let copy = Copy::of_the_workbook("term_flags");
    let student = hand_out(&copy, "term_flags_out", "toy --stages 1");
    let update = "update ../term_flags_out";
    let next = hand_out(&copy, "term_flags_next", "nasty");
    next.lab(update)
        .ends_with(0)
        .has(" 0 removed")
        .has("Due now: stage 1 of `nasty`");
    next.lab(update).has("nothing was changed");
    student.lab("list").has("0 of 20 points   not assigned");
    assert!(
        student
            .read("book/src/SUMMARY.md")
            .contains("(toy/1-sum.md)")
    );
    assert!(student.read("Cargo.toml").contains("tests/graded/toy"));
    copy.edit("solutions/toy/src/lib.rs", "adds two.", "adds two numbers.");
    hand_out(&copy, "term_flags_next", "toy --stages 2")
        .lab(update)
        .ends_with(0);
    assert!(
        student
            .read("labs/toy/src/lib.rs")
            .contains("adds two numbers.")
    );
    assert!(
        !student
            .lab("list")
            .has("nasty")
            .out
            .contains("not assigned")
    );
}

#[test]
fn a_handout_from_a_newer_release_has_to_bring_every_lab() {
    let copy = Copy::of_the_workbook("term_newer");
    let student = hand_out(&copy, "term_newer_out", "toy");
    let update = "update ../term_newer_out";
    copy.edit("Cargo.toml", "version = \"0.1.0\"", "version = \"0.2.0\"");

    hand_out(&copy, "term_newer_next", "nasty")
        .lab(update)
        .ends_with(2)
        .has("it doesn't have toy");
    assert!(!student.path("labs/nasty").exists());

    hand_out(&copy, "term_newer_next", "toy nasty")
        .lab(update)
        .ends_with(0);
    assert!(student.path("labs/nasty").exists());
}

#[test]
fn a_handout_with_another_simulator_has_to_bring_every_lab_too() {
    let copy = Copy::of_the_workbook("term_pulled");
    hand_out(&copy, "term_pulled_out", "toy");
    let simulator = "tests/sim/src/lib.rs";
    copy.write(simulator, &(copy.read(simulator) + "// Changed.\n"));

    hand_out(&copy, "term_pulled_next", "nasty")
        .lab("update ../term_pulled_out")
        .ends_with(2)
        .has("it doesn't have toy");
}

#[test]
fn a_mistyped_command_option_or_assignment_gets_a_suggestion() {
    let copy = Copy::of_the_workbook("term_typos");
    copy.write("course.toml", COURSE);
    for (words, meant) in [
        ("garde in week-1 --rooster list", "grade"),
        ("hand-out", "handout"),
        ("grade in week-1 --rooster list", "--roster"),
        ("grade in week-1 --dryrun", "--dry-run"),
        ("merge part --reprot=canvas", "--report"),
    ] {
        copy.lab(&format!("course {words}"))
            .ends_with(2)
            .has(&format!("'{meant}'"));
    }
    copy.lab("course grade in weak-2")
        .ends_with(2)
        .has("did you mean `week-2`?");
}

#[test]
fn a_merge_adds_to_the_results_of_its_assignment() {
    let copy = Copy::of_the_workbook("term_merge");
    copy.write("course.toml", COURSE);
    copy.write(
        "roster",
        "Student,ID,Section,Sums (5)\nPoints Possible,,,10\nAnn,1,A,EX\nBo,2,A,\n",
    );
    fs::create_dir(copy.path("in")).unwrap();
    let grade = "course grade in week-1 --no-sandbox --out part";
    copy.lab(&format!("{grade} --roster roster")).ends_with(0);
    copy.lab("course merge part --roster roster --report canvas --assignment Sums")
        .ends_with(0);
    copy.lab("course merge part --roster roster --report canvas")
        .ends_with(0)
        .has("without Ann (excused)");
    assert!(copy.read("results-week-1/canvas.csv").contains(",Sums\n"));
    copy.write("in/ann/report.pdf", "%PDF");
    copy.lab(&format!("{grade}-late")).ends_with(1);
    copy.lab("course merge part-late")
        .ends_with(2)
        .has("with --roster too");

    copy.write("course.toml", &COURSE.replace("week-1", "renamed"));
    copy.lab("course grade in renamed --no-sandbox --roster roster --out new");
    copy.lab("course merge new --out elsewhere")
        .has("results-week-1 has results for the same stages");
    copy.lab("course merge new --out results-week-1")
        .ends_with(2);
    fs::rename(copy.path("results-week-1"), copy.path("results-renamed")).unwrap();
    copy.lab("course merge new")
        .has("the assignment's name (week-1 and renamed)");
}

#[test]
fn the_course_file_names_labs_and_stages_as_a_command_line_does() {
    let copy = Copy::of_the_workbook("term_names");
    for keys in [
        "lab = 'Toy-Lab', stages = 'sum'",
        "lab = 'toy', stages = ['s1']",
        "lab = 'sum'",
    ] {
        copy.write(
            "course.toml",
            &format!("assignment = [{{ name = 'first', {keys} }}]"),
        );
        hand_out(&copy, "term_names_out", "first")
            .lab("list")
            .has("Due now: first, stage 1 of `toy`");
    }
}
