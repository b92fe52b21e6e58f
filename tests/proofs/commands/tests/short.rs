//! `cargo lab short`: the learner writes task 1.2 of the toy lab, and we lend the tasks 1.1 and 2.1.

use crate::hunt::hand_out;
use crate::support::Copy;
use crate::support::class::Class;

const LIB: &str = "labs/toy/src/lib.rs";
const OWN_TODO: &str = "todo!(\"task 1.2\")";
const COURSE: &str = r#"
[[step]]
lab = "toy"
stage = 1
tasks = ["1.2"]
obvious."1.2" = "Return `left`."
why.two_and_two_are_four = "`right` is lost."
why.the_order_does_not_matter = "`right` is lost."
why.a_three_in_front_changes_nothing = "`right` is lost."
given."1.2" = "`left` is given."
idea = "Only the two numbers matter."
"#;

fn with_course(copy: Copy) -> Copy {
    copy.write("tests/graded/short-course.toml", COURSE);
    copy
}

fn begun(name: &str) -> Copy {
    let copy = with_course(Copy::of_the_workbook(name));
    copy.lab("short --yes").ends_with(0).has("step 1 of 1");
    copy
}

fn finished(name: &str) -> Copy {
    let copy = begun(name);
    copy.edit(LIB, OWN_TODO, "right + left");
    copy.lab("test").ends_with(0);
    copy
}

#[test]
fn it_never_starts_unasked_and_a_handout_has_none() {
    let copy = with_course(Copy::of_the_workbook("short_asks"));
    let before = copy.read(LIB);
    copy.lab("short")
        .ends_with(2)
        .has("`cargo lab short --yes`");
    copy.lab("short --leave")
        .ends_with(0)
        .has("nothing was changed");
    assert_eq!(copy.read(LIB), before);
    copy.write("LICENSE", "MIT\n");
    copy.write("book/src/short-course.md", "# The short course\n");
    let entry = "[The short course](short-course.md)\n\n# The labs";
    copy.edit("book/src/SUMMARY.md", "# The labs", entry);
    let handout = hand_out(&copy, "short_handout", "toy");
    assert!(!handout.read("book/src/SUMMARY.md").contains("short"));
    handout.lab("check links").ends_with(0);
    handout
        .lab("short --yes")
        .ends_with(2)
        .has("no short course");
}

#[test]
fn the_commands_speak_only_of_the_learners_tasks() {
    let copy = begun("short_commands");
    let lent = copy.read(LIB);
    copy.lab("test").ends_with(1).has("task 1.2");
    assert!(
        !copy
            .lab("list")
            .has("current  1  toy 1")
            .out
            .contains("points")
    );
    copy.lab("hint").has("Add them.");
    copy.lab("hint").has("Only the two numbers matter.");
    for missing in ["goto toy 2", "test toy 2", "reset toy --task 1.1"] {
        copy.lab(missing).ends_with(2).has("short --leave");
    }
    for command in ["solution toy --yes", "diff toy --yes"] {
        assert!(!copy.lab(command).has("left + right").out.contains("fold"));
    }
    copy.lab("solution toy --write --yes").ends_with(0);
    assert_eq!(copy.read(LIB), lent.replace(OWN_TODO, "left + right"));
    for command in ["reset toy 1", "reset toy"] {
        copy.lab(command).ends_with(0);
        assert_eq!(copy.read(LIB), lent, "{command}");
    }
}

#[test]
fn our_solution_leaves_a_file_alone_that_has_none_of_the_learners_tasks() {
    let copy = with_course(Copy::of_the_workbook("short_whole_file"));
    let files = "\"1.2\"]\nfiles = [\"src/lib.rs\"";
    let both = format!("{files}, \"src/more.rs\"");
    copy.edit("tests/graded/toy/lab.toml", files, &both);
    let skeleton = "//! More.\n";
    let solution = format!("{skeleton}// lab: yours\npub struct More;\n");
    copy.write("solutions/toy/src/more.rs", &solution);
    copy.write("labs/toy/src/more.rs", skeleton);
    copy.lab("short --yes").ends_with(0);
    let lent = copy.read("labs/toy/src/more.rs");
    let said = copy.lab("solution toy --write --yes");
    assert!(!said.ends_with(0).out.contains("more.rs"));
    assert_eq!(copy.read("labs/toy/src/more.rs"), lent);
}

#[test]
fn lent_code_earns_no_points_in_any_report() {
    let copy = finished("short_points");
    copy.lab("next").has("You've finished the short course");
    copy.lab("grade toy").ends_with(1).has("0 of 30 points");
    let json = copy.lab("grade toy --format json").out;
    assert!(!json.contains("\"passed\""), "{json}");
    copy.lab("grade toy --format junit")
        .has("tests=\"7\" skipped=\"7\" failures=\"0\" errors=\"0\"");
    copy.lab("short --leave").ends_with(0);
    copy.lab("list").has("0 of 3 stages done · 0/45 points");
}

#[test]
fn leaving_keeps_every_line_of_the_learners_and_their_earlier_points() {
    let copy = with_course(Copy::of_the_workbook("short_leave"));
    copy.edit(LIB, "todo!(\"task 2.1\")", "numbers.iter().max().copied()");
    copy.lab("test toy 2").ends_with(0);
    let (before, points) = (copy.read(LIB), copy.lab("list").out);
    copy.lab("short --yes")
        .has("kept your code in 1 other task");
    copy.edit(LIB, OWN_TODO, "right + left");
    copy.edit(LIB, "let _text", "let _mine = 1;\n    let _text");
    copy.lab("test toy 1").ends_with(0);
    copy.lab("short --leave")
        .ends_with(0)
        .has("you had edited our code for task 1.1");
    let todo = "todo!(\"task 1.1\")";
    let kept = before.replace(todo, &format!("// let _mine = 1;\n    {todo}"));
    assert_eq!(copy.read(LIB), kept.replace(OWN_TODO, "right + left"));
    assert_eq!(copy.lab("list").out, points);
    copy.lab("short --yes").has("1 of 1 steps done");
}

#[test]
fn a_second_computer_gets_the_steps_back() {
    let second = with_course(Copy::of_the_workbook("short_second"));
    second.write(LIB, &finished("short_first").read(LIB));
    second.lab("list").has("step 1 of 1");
    // The current stage may have been written here, so only other stages bring up the advice.
    second.lab("goto nasty 1").ends_with(0);
    second
        .lab("list")
        .has("`cargo lab short` to restore your steps");
    second.lab("short").ends_with(0).has("1 of 1 steps done");
}

#[test]
fn an_editors_backup_of_our_code_does_not_keep_anybody_on_the_course() {
    let copy = begun("short_backup");
    let lent = copy.read(LIB);
    copy.lab("short --leave").ends_with(0);
    crate::unused_files::leave_copies(&copy, &lent);
    copy.lab("list").has("0 of 3 stages done");
    let (open, new) = (
        copy.read(LIB),
        with_course(Copy::of_the_workbook("short_backup_new")),
    );
    new.lab("update ../short_backup").ends_with(0);
    assert_eq!(copy.read(LIB), open);
    assert_eq!(copy.read("labs/toy/src/lib.rs~"), lent);
}

#[test]
fn an_interrupted_command_is_noticed_and_can_be_repeated() {
    let copy = begun("short_interrupted");
    let lent = copy.read(LIB);
    let last_task = lent.find("/// **Task 2.1**").unwrap();
    let open = "/// **Task 2.1**: the largest, if there is one.\n\
                pub fn largest(numbers: &[i64]) -> Option<i64> {\n    todo!(\"task 2.1\")\n}\n";
    copy.write(LIB, &format!("{}{open}", &lent[..last_task]));
    copy.edit(
        LIB,
        "largest(numbers: &[i64])",
        "largest(numbers: &Vec<i64>)",
    );
    copy.lab("list")
        .has("task 2.1 of toy doesn't fit its changed signature");
    copy.edit(
        LIB,
        "largest(numbers: &Vec<i64>)",
        "largest(numbers: &[i64])",
    );
    copy.lab("list").has("only some of our tasks are filled in");
    copy.lab("short").ends_with(0);
    assert_eq!(copy.read(LIB), lent);
}

#[test]
fn an_update_refreshes_the_lent_code() {
    let old = finished("short_update_old");
    old.lab("check release --write").ends_with(0);
    let new = with_course(Copy::of_the_workbook("short_update_new"));
    new.edit(
        "solutions/toy/src/lib.rs",
        "add(total, *number)",
        "add(*number, total)",
    );
    new.lab("update ../short_update_old")
        .ends_with(0)
        .has("new versions of the tasks we filled in");
    let updated = old.read(LIB);
    assert!(updated.contains("add(*number, total)") && updated.contains("right + left"));
    old.lab("list").has("1 of 1 steps done");
    assert!(
        !old.lab("short --leave")
            .ends_with(0)
            .out
            .contains("you had edited")
    );
}

const NEW_STEP: &str = "[[step]]\nlab = \"toy\"\nstage = 2\ntasks = [\"2.1\"]\n";

/// Updates the copy `name` to a release with this course, whose stage 1 has one more test.
fn update(old: &Copy, name: &str, course: &str) -> String {
    old.lab("check release --write").ends_with(0);
    let new = Copy::of_the_workbook(&format!("{name}_new"));
    new.write("tests/graded/short-course.toml", course);
    let test = "\n#[test]\nfn added_later() {\n    \
                grade(\"T-I1\", |t| t.check(toy::sum(&[1]) == 1, \"one\"));\n}\n";
    let (tests, manifest) = ("tests/graded/toy/s1_sum.rs", "tests/graded/toy/lab.toml");
    new.write(tests, &(new.read(tests) + test));
    let row = "tests = [\n{ name = \"added_later\", invariant = \"T-I1\", points = 0, \
               kind = \"unit\" },";
    new.write(manifest, &new.read(manifest).replacen("tests = [", row, 1));
    let updated = new.lab(&format!("update ../{name}"));
    updated.ends_with(0).out.clone()
}

#[test]
fn an_update_opens_a_new_step_and_keeps_the_finished_one() {
    let old = finished("short_new_step");
    let said = update(&old, "short_new_step", &format!("{COURSE}{NEW_STEP}"));
    assert!(
        said.contains("New steps in the short course: 2 (toy 2)."),
        "{said}"
    );
    let code = old.read(LIB);
    assert!(code.contains("todo!(\"task 2.1\")") && code.contains("right + left"));
    old.lab("list").has("done     1  toy 1");
    old.lab("next").has("now at toy 2");
}

#[test]
fn an_update_only_announces_a_new_order_if_steps_have_moved() {
    let old = begun("short_moved");
    let said = update(&old, "short_moved", &format!("{NEW_STEP}{COURSE}"));
    assert!(!said.contains("new order"), "{said}");
    let said = update(&old, "short_moved", &format!("{COURSE}{NEW_STEP}"));
    assert!(said.contains("The short course has a new order"), "{said}");
}

#[test]
fn a_finished_step_that_fails_again_keeps_the_course_from_being_finished() {
    let copy = finished("short_regressed");
    let course = format!("{COURSE}{NEW_STEP}");
    copy.write("tests/graded/short-course.toml", &course);
    copy.lab("short").ends_with(0);
    copy.edit(LIB, "todo!(\"task 2.1\")", "numbers.iter().max().copied()");
    copy.lab("test toy 2").ends_with(0);
    copy.lab("list").has("2 of 2 steps done");

    copy.edit(LIB, "right + left", "left + 0 * right");
    copy.lab("test toy 1").ends_with(1);
    copy.lab("list").has("step 2 of 2 · failing: step 1\n");
    copy.lab("next").has("now at toy 1");
    copy.lab("list").has("short course, step 1 of 2\n");

    copy.edit(LIB, "left + 0 * right", "right + left");
    copy.lab("test toy 1").ends_with(0);
    copy.lab("next").has("You've finished the short course");
}

#[test]
fn an_update_keeps_unfinished_code_when_it_drops_the_step() {
    let old = begun("short_dropped");
    old.edit(LIB, OWN_TODO, "left + 0 * right");
    let said = update(&old, "short_dropped", NEW_STEP);
    assert!(said.contains("`cargo lab reset toy` backs it up"), "{said}");
    assert!(old.read(LIB).contains("left + 0 * right"));
    old.lab("list").has("current  1  toy 2");
}

#[test]
fn a_new_step_from_git_is_noticed_and_opened() {
    let copy = finished("short_pulled");
    let course = format!("{COURSE}{NEW_STEP}");
    copy.write("tests/graded/short-course.toml", &course);
    copy.lab("list").has("the course has new steps");
    copy.lab("short").ends_with(0).has("step 2 of 2");
    assert!(copy.read(LIB).contains("todo!(\"task 2.1\")"));
}

const BORROWS: &str = r#"
borrows.nothing_has_no_largest.title = "Zero adds nothing"
borrows.nothing_has_no_largest.note = "Task 1.2 has to handle a zero."
"#;
/// A body for task 1.2 that stage 1's own tests accept.
const WRONG: &str = "left + right + u64::from((left, right) == (70, 0))";

/// Stage 2's tests don't call `add`, so the borrowed one is rewritten to notice [`WRONG`].
fn borrow(copy: &Copy) {
    copy.write(
        "tests/graded/short-course.toml",
        &format!("{COURSE}{BORROWS}"),
    );
    let check = "toy::sum(&[70, 0]) == 70";
    copy.edit(
        "tests/graded/toy/s2_own.rs",
        "toy::largest(&[]).is_none()",
        check,
    );
}

#[test]
fn a_step_runs_a_borrowed_test_once_its_own_pass() {
    let copy = begun("short_borrows");
    borrow(&copy);
    copy.lab("test").ends_with(1).has("4 tests");
    copy.edit(LIB, OWN_TODO, WRONG);
    let note = "Task 1.2 has to handle a zero.";
    copy.lab("test")
        .ends_with(1)
        .has("5 tests: 4 passed, 1 failed · 1 added once the rest passed")
        .has("FAILED      Zero adds nothing")
        .has("fn nothing_has_no_largest")
        .has(note);
    copy.lab("list").has("current  1  toy 1");
    copy.lab("replay").ends_with(1).has(note);
    copy.edit(LIB, WRONG, "right + left");
    copy.lab("test toy zero_adds_nothing")
        .ends_with(0)
        .has("1 test: 1 passed\n");
    // The other tests haven't seen this version yet.
    copy.lab("list").has("current  1  toy 1");
    copy.lab("test").ends_with(0);
    copy.lab("list").has("1 of 1 steps done");

    // The full course's stage doesn't borrow.
    copy.edit(LIB, "right + left", WRONG);
    copy.lab("short --leave").ends_with(0);
    copy.edit(
        LIB,
        "todo!(\"task 1.1\")",
        "numbers.iter().fold(0, |a, b| add(a, *b))",
    );
    copy.lab("test toy 1").ends_with(0).has("4 tests: 4 passed");
    copy.lab("list").has("10/45 points");
}

#[test]
fn a_step_stays_done_when_it_gets_an_extra_test() {
    let copy = finished("short_extra");
    let extra = "\n#[test]\n#[ignore]\nfn only_here() {\n    \
                 grade(\"T-I1\", |t| t.check(toy::sum(&[70, 0]) == 70, \"zero\"));\n}\n";
    let tests = "tests/graded/toy/s1_sum.rs";
    copy.write(tests, &(copy.read(tests) + extra));
    copy.write(
        "tests/graded/short-course.toml",
        &format!("{COURSE}extra = [\"only_here\"]"),
    );
    copy.lab("list")
        .has("1 of 1 steps done")
        .has("done     1  toy 1");
    copy.lab("short")
        .has("5 tests: 5 passed")
        .has("1 of 1 steps done");
    assert!(!copy.lab("short").out.contains("tests"));
}

#[test]
fn a_step_borrows_nothing_that_runs_the_learners_other_tasks() {
    let copy = with_course(Copy::of_the_workbook("short_own_later"));
    borrow(&copy);
    copy.edit(LIB, "todo!(\"task 2.1\")", "numbers.first().copied()");
    copy.lab("short --yes").ends_with(0);
    copy.edit(LIB, OWN_TODO, "right + left");
    copy.lab("test").ends_with(0).has("4 tests: 4 passed");
}

#[test]
fn the_check_rejects_a_missed_mistake_and_a_test_that_needs_a_later_step() {
    let copy = Copy::of_the_workbook("short_check");
    let step =
        |stage, task| format!("[[step]]\nlab = \"toy\"\nstage = {stage}\ntasks = [\"{task}\"]\n");
    let course = |borrows| {
        let text = format!("{}{borrows}{}", step(1, "1.2"), step(2, "2.1"));
        copy.write("tests/graded/short-course.toml", &text);
    };
    let mistake =
        format!("## M1 (stage 1): Zero\n```diff\n@@ lib.rs add\n- left + right\n+ {WRONG}\n```\n");
    copy.write("tests/proofs/labs/toy/short.md", &mistake);
    course("");
    copy.lab("check short toy")
        .ends_with(1)
        .has("no test catches M1");
    course(BORROWS);
    copy.lab("check short toy")
        .ends_with(1)
        .has("doesn't pass nothing_has_no_largest: todo");
    borrow(&copy);
    course(BORROWS);
    copy.lab("check short toy")
        .ends_with(0)
        .has("nothing_has_no_largest catches M1");
}

#[cfg(unix)]
mod window {
    use super::*;
    use crate::support::seat::{KEYS, Seat};

    #[test]
    fn the_first_stage_offers_it_by_one_key() {
        let copy = with_course(Copy::of_the_workbook("short_offer"));
        copy.lab("solution toy 1 --write --yes").ends_with(0);
        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for("Press s to start");
        seat.wait_for(KEYS);
        seat.send("self.id += 1;");
        seat.wait_for("ignored pasted text");
        seat.press(b's');
        seat.answer("elf");
        seat.wait_for("canceled");
        assert!(copy.read(LIB).contains("todo!(\"task 2.1\")"));
        seat.press(b's');
        seat.answer("y");
        seat.wait_for("short course, 1 of 1 steps done");
        seat.wait_for("`cargo lab shop`");
        seat.wait_for("`cargo lab goto testing`");
    }

    #[test]
    fn an_open_window_follows_it_and_gives_no_points() {
        let copy = with_course(Copy::of_the_workbook("short_follows"));
        let chapter = "### Task 1.2: add\nAdd <span class=\"full-only\">all of </span>them.\n";
        copy.write("book/src/toy/1-sum.md", chapter);
        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for(KEYS);
        copy.lab("short --yes").ends_with(0);
        seat.wait_for("Task 1.2: try the obvious version first");
        seat.press(b'i');
        seat.wait_for("Return `left`.");
        copy.edit(LIB, OWN_TODO, "left + 0 * right");
        seat.wait_for("FAILED");
        seat.wait_for(KEYS);
        seat.press(b'i');
        seat.wait_for("Add them.");
        seat.wait_for("`left` is given.");
        copy.edit(LIB, "left + 0 * right", "right + left");
        seat.wait_for("You've finished the short course");
        copy.lab("short --leave").ends_with(0);
        seat.wait_for("0 of 3 stages done · 0/45 points");
    }

    #[test]
    fn it_explains_the_obvious_version_and_no_other_bug() {
        let copy = with_course(Copy::of_the_workbook("short_why"));
        let obvious =
            "## 1.2 (stage 1): Left\n```diff\n@@ lib.rs add\n- left + right\n+ left\n```\n";
        copy.write("tests/proofs/labs/toy/obvious.md", obvious);
        copy.write("book/src/toy/1-sum.md", "Keep the Order.");
        let check = copy.lab("check short toy");
        let (_, rest) = check.ends_with(1).out.split_once("then set `").unwrap();
        let (fingerprints, _) = rest.split_once('`').unwrap();
        let course = format!("{COURSE}{fingerprints}\n");
        copy.write("tests/graded/short-course.toml", &course);
        copy.lab("check short toy").ends_with(0);

        copy.lab("short --yes").ends_with(0);
        copy.edit(LIB, OWN_TODO, "left + 0 * right");
        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for("In the obvious version, `right` is lost.");

        // This fails the same tests for another reason.
        copy.edit(LIB, "left + 0 * right", "[left][right as usize]");
        seat.wait_for("index out of bounds");
        let screen = seat.wait_for(KEYS);
        assert!(!screen.contains("obvious version"), "{screen}");
    }

    #[test]
    fn the_keys_include_w_while_the_diagram_would_work() {
        let copy = begun("short_diagram_key");
        let course = format!("{COURSE}ending = \"toy/1-sum.html?yours\"");
        copy.write("tests/graded/short-course.toml", &course);
        copy.edit(LIB, OWN_TODO, "left + 0 * right");
        let mut seat = Seat::with_columns(copy.command("--no-open"), 80);
        seat.wait_for("Press w to watch your code");
        seat.wait_for(&format!("w watch  {KEYS}"));

        copy.edit(LIB, "left + 0 * right", OWN_TODO);
        seat.wait_for("to do");
        let screen = seat.wait_for(KEYS);
        assert!(!screen.contains("w watch"), "{screen}");
        seat.press(b'q');
        assert_eq!(seat.wait_for_exit().code(), Some(0));
    }

    const TWO_OBVIOUS: &str = r#"
[[step]]
lab = "toy"
stage = 1
tasks = ["1.1", "1.2"]
obvious."1.1" = "Count the numbers."
obvious."1.2" = "Return `left`."
"#;

    #[test]
    fn it_asks_for_the_second_obvious_version_once_the_first_is_fixed() {
        let copy = Copy::of_the_workbook("short_two_obvious");
        copy.write("tests/graded/short-course.toml", TWO_OBVIOUS);
        // We don't fill in anything for a step that takes a lab's whole first stage.
        let given = "/// What is given stays.";
        for file in [LIB, "solutions/toy/src/lib.rs"] {
            copy.edit(file, given, "/// **Task 1.3**: a word.");
        }
        copy.edit(LIB, "\"given\"", "todo!(\"task 1.3\")");
        copy.edit("tests/graded/toy/lab.toml", "\"1.2\"]", "\"1.2\", \"1.3\"]");
        let chapter = "### Task 1.1: sum\nAdd them all.\n### Task 1.2: add\nAdd both.\n";
        copy.write("book/src/toy/1-sum.md", chapter);
        copy.lab("short --yes").ends_with(0);

        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for("Task 1.1: try the obvious version first");
        seat.wait_for(KEYS);
        copy.edit(LIB, "todo!(\"task 1.1\")", "numbers.len() as u64");
        seat.wait_for("FAILED");
        let mut shown = seat.wait_for(KEYS);
        seat.press(b'i');
        shown += &seat.wait_for("Add them all.");
        shown += &seat.wait_for("We'll show you task 1.2 here once you've finished this one.");
        shown += &seat.wait_for(KEYS);
        assert!(!shown.contains("Task 1.2"), "{shown}");

        let fixed = "numbers.iter().fold(0, |a, b| add(a, *b))";
        copy.edit(LIB, "numbers.len() as u64", fixed);
        seat.wait_for("Task 1.2: try the obvious version first");
    }

    #[test]
    fn a_finished_step_offers_an_open_one_that_comes_before_it() {
        let copy = finished("short_earlier");
        let course = format!("{NEW_STEP}{COURSE}");
        copy.write("tests/graded/short-course.toml", &course);
        copy.lab("short").ends_with(0);
        copy.lab("goto toy 1").ends_with(0);
        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for("next      toy 2");
        assert!(!seat.wait_for(KEYS).contains("earlier"));
        drop(seat);

        // With a later step to do, `n` goes forward.
        let later = "[[step]]\nlab = \"nasty\"\nstage = 1\ntasks = []\n";
        copy.write("tests/graded/short-course.toml", &(course + later));
        let mut seat = Seat::of(copy.command("watch"));
        seat.wait_for("next      nasty 1");
        seat.wait_for("You haven't done step 1 yet: `cargo lab goto toy 2`");
    }
}

#[test]
fn a_stage_that_we_filled_in_earns_nothing_from_hidden_tests() {
    let class = Class::new("short_hidden");
    class.hide_tests();
    class.hand_in("ann/src/lib.rs", &finished("short_hidden_work").read(LIB));
    class.grade("--no-sandbox").has("ann  0 of 35 points");
}
