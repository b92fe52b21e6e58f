//! A lab with two routes, as a learner, an instructor and an author use it.

use crate::support::Copy;
use crate::support::class::Class;
use std::fs;

const LIB: &str = "labs/toy/src/lib.rs";
const GUIDED: &str = "labs/toy/src/tasks.rs";
const WHOLE: &str = "labs/toy/src/whole.rs";

const LIBRARY: &str = "//! Sums.

// route: guided

mod tasks;

pub use tasks::{given, largest, sum};

// route: end

/* route: whole

mod whole;

pub use whole::{largest, sum};

route: end */
";

const OUR_WHOLE: &str = "// lab: yours begin
mod largest;
mod sum;

pub use largest::largest;
pub use sum::sum;
// lab: yours end
// lab: starter pub fn sum(_: &[u64]) -> u64 {
// lab: starter     todo!(\"task 1.a\")
// lab: starter }
// lab: starter
// lab: starter pub fn largest(_: &[i64]) -> Option<i64> {
// lab: starter     todo!(\"task 2.a\")
// lab: starter }
";
const OUR_SUM: &str = "pub fn sum(our_numbers: &[u64]) -> u64 {
    our_numbers.iter().sum()
}
";
const OUR_LARGEST: &str = "pub fn largest(our_values: &[i64]) -> Option<i64> {
    our_values.iter().copied().max()
}
";

const STAGE_1: &str = r#"[stage.whole]
tasks = ["1.a", "1.b"]
files = ["src/whole.rs"]
solution = ["src/whole/sum.rs"]
hints = ["What is a sum?", "A loop is enough for it.", "1.a: Start from nothing."]
passes = { "1.a" = ["a_sum_of_nothing_is_zero"] }

[[stage]]
number = 2"#;
const STAGE_2: &str = r#"
[stage.whole]
tasks = ["2.a"]
files = ["src/whole.rs"]
solution = ["src/whole/largest.rs"]
hints = ["Which is largest?", "Compare.", "2.a: Use max."]
"#;

/// A learner's solution to both stages.
const MINE: &str = "pub fn sum(mine: &[u64]) -> u64 { mine.iter().sum() }
pub fn largest(mine: &[i64]) -> Option<i64> { mine.iter().max().copied() }
";

/// Gives the toy lab a whole route.
fn add_route(copy: &Copy) {
    let reference = |file: &str| format!("solutions/toy/src/{file}");
    copy.write(&reference("tasks.rs"), &copy.read(&reference("lib.rs")));
    copy.write(&reference("lib.rs"), LIBRARY);
    copy.write(&reference("whole.rs"), OUR_WHOLE);
    for (file, code) in [("whole/sum.rs", OUR_SUM), ("whole/largest.rs", OUR_LARGEST)] {
        copy.write(&reference(file), &format!("// lab: yours file\n{code}"));
    }

    for file in ["lab.toml", "bugs/T1.md", "bugs/T2.md", "variants/fold.md"] {
        let file = format!("tests/graded/toy/{file}");
        copy.write(&file, &copy.read(&file).replace("lib.rs", "tasks.rs"));
    }
    let manifest = "tests/graded/toy/lab.toml";
    copy.edit(manifest, "[[stage]]\nnumber = 2", STAGE_1);
    copy.write(manifest, &(copy.read(manifest) + STAGE_2));

    copy.write("book/src/toy/whole.md", "# The whole toy\n");
    copy.write(
        "book/src/toy/whole-1-sum.md",
        "# Sums\n\n### Task 1.a: nothing\n\nReturn zero.\n\n### Task 1.b: something\n\nAdd.\n",
    );
    copy.write(
        "book/src/toy/whole-2-own.md",
        "# Largest\n\n### Task 2.a: compare\n",
    );
    copy.lab("check files --write").has("routes");
}

fn with_routes(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    add_route(&copy);
    copy
}

fn on_whole_route(name: &str) -> Copy {
    let copy = with_routes(name);
    copy.lab("route toy whole")
        .ends_with(0)
        .has("book/src/toy/whole-1-sum.md · labs/toy/src/whole.rs");
    copy
}

#[test]
fn each_route_keeps_its_own_code_and_points() {
    let copy = with_routes("route_switch");
    copy.lab("goto toy").has("cargo lab route toy whole");
    copy.lab("solution toy --write --yes").ends_with(0);
    copy.lab("test toy 1").ends_with(0);
    let guided = [LIB, GUIDED].map(|file| copy.read(file));

    copy.lab("route toy Whole").ends_with(0);
    copy.lab("list toy")
        .has("whole route")
        .has(" 0 of 10 points");
    copy.lab("test toy 1").ends_with(1).has("task 1.a");
    copy.write(WHOLE, MINE);
    copy.lab("test toy 2").ends_with(0);
    copy.lab("grade toy --stages 1 --format json")
        .has(r#""route":"whole""#);

    copy.lab("route toy guided").has("now at toy 2");
    assert_eq!([LIB, GUIDED].map(|file| copy.read(file)), guided);
    assert_eq!(copy.read(WHOLE), MINE);
    copy.lab("list toy")
        .has("10 of 10 points")
        .has(" 0 of 20 points");

    copy.lab("route toy whole").ends_with(0);
    copy.lab("list toy").has("17 of 20 points");
}

#[test]
fn code_that_is_switched_off_does_not_have_to_compile() {
    let copy = on_whole_route("route_broken");
    copy.write(GUIDED, "fn broken( { std::time::Instant::now()");
    copy.write(WHOLE, MINE);
    copy.lab("test toy 1").ends_with(0);
}

#[test]
fn a_switch_that_cannot_work_changes_nothing_and_says_why() {
    let copy = with_routes("route_refused");
    copy.lab("route nasty whole")
        .ends_with(2)
        .has("These labs have two: toy");
    copy.lab("route toy hole")
        .ends_with(2)
        .has("use guided or whole");

    copy.edit(LIB, "// route: guided\n", "");
    let library = copy.read(LIB);
    copy.lab("route toy whole")
        .ends_with(2)
        .has("`// route: guided` above them");
    assert_eq!(copy.read(LIB), library);
}

#[test]
fn a_reset_or_our_solution_spares_the_other_route() {
    let copy = on_whole_route("route_reset");
    let starter = copy.read(WHOLE);
    copy.write(GUIDED, "// My guided work.\n");

    copy.lab("solution toy --write --yes").ends_with(0);
    copy.lab("test toy 1").ends_with(0);
    copy.lab("reset toy").has("reset the whole route of toy");
    assert_eq!(copy.read(WHOLE), starter);
    assert!(!copy.path("labs/toy/src/whole/sum.rs").exists());
    assert_eq!(copy.read(GUIDED), "// My guided work.\n");
    copy.lab("route toy").has("toy is on the whole route");

    copy.write(WHOLE, MINE);
    copy.write("labs/toy/src/whole/unused.rs", "// Later.\n");
    // Even without a `lib.rs`, we know whose files those are.
    fs::remove_file(copy.path(LIB)).unwrap();
    copy.lab("route toy guided").ends_with(0);
    copy.lab("reset toy").has("reset the guided route of toy");
    assert_eq!(copy.read(WHOLE), MINE);
    assert_eq!(copy.read("labs/toy/src/whole/unused.rs"), "// Later.\n");
}

#[test]
fn resetting_a_stage_restores_the_learners_submodules() {
    let copy = on_whole_route("route_reset_stage");
    let submodule = "labs/toy/src/whole/mine.rs";
    copy.write(WHOLE, "mod mine;\npub use mine::*;\n");
    copy.write(submodule, MINE);
    copy.lab("test toy 1").ends_with(0);

    copy.write(submodule, "A mess.");
    copy.lab("reset toy 2 --yes").ends_with(0);
    assert_eq!(copy.read(submodule), MINE);
}

#[test]
fn hints_and_solutions_follow_the_route() {
    let copy = on_whole_route("route_help");
    copy.write(WHOLE, MINE);
    copy.lab("hint toy 2").has("Which is largest?");
    copy.lab("test toy 1").ends_with(0);

    for command in ["solution toy 1", "diff toy 1", "solution toy"] {
        let said = copy.lab(command);
        said.ends_with(0).has("our_numbers");
        for secret in ["our_values", "tasks.rs", "Task 1.1"] {
            assert!(!said.out.contains(secret), "{command}: {}", said.out);
        }
    }
    copy.lab("solution toy 1 --write --yes")
        .ends_with(2)
        .has("wouldn't fit");
    assert_eq!(copy.read(WHOLE), MINE);

    copy.lab("route toy guided").ends_with(0);
    for command in ["solution toy --yes", "diff toy --yes"] {
        let said = copy.lab(command);
        assert!(!said.out.contains("our_numbers"), "{}", said.out);
    }
}

#[cfg(unix)]
#[test]
fn the_window_follows_a_switch_and_shows_the_open_tasks_failure() {
    use crate::support::seat::{KEYS, Seat};
    let copy = with_routes("route_window");
    copy.write(
        WHOLE,
        &MINE.replace("mine.iter().sum()", "mine.len() as u64 + 7"),
    );
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for(KEYS);

    copy.lab("route toy whole").ends_with(0);
    let screen = seat.wait_for("Task 1.a");
    // Without the route's order, the stage's first test would be shown.
    assert!(
        screen.contains("A sum of nothing is zero") && !screen.contains("Two and two"),
        "{screen}"
    );
    assert!(screen.contains("1 passed, 3 failed"), "{screen}");

    copy.edit(WHOLE, " + 7", "");
    seat.wait_for("The tests up to task 1.a pass, but not those of task 1.b");
}

#[cfg(unix)]
#[test]
fn a_bug_in_finished_code_is_neither_a_to_do_nor_the_next_task() {
    use crate::support::seat::{KEYS, Seat};
    let copy = on_whole_route("route_finished");
    copy.write(WHOLE, MINE);
    copy.lab("test toy 1").ends_with(0);
    copy.lab("goto toy 1").ends_with(0);

    // The first mistake fails both tasks, and the second only the last one.
    for mistake in ["mine.len() as u64 + 7", "mine.len() as u64"] {
        copy.write(WHOLE, &MINE.replace("mine.iter().sum()", mistake));
        let screen = Seat::of(copy.command("watch")).wait_for(KEYS);
        assert!(screen.contains("FAILED"), "{screen}");
        for misleading in ["to do", "but not those", "press i to read"] {
            assert!(!screen.contains(misleading), "{screen}");
        }
    }

    // What passed before a reset says nothing about the new code.
    copy.lab("reset toy --yes").ends_with(0);
    copy.write(
        WHOLE,
        &MINE.replace("mine.iter().sum()", "mine.len() as u64"),
    );
    let screen = Seat::of(copy.command("watch")).wait_for(KEYS);
    assert!(screen.contains("but not those of task 1.b"), "{screen}");
}

#[test]
fn an_update_keeps_the_route_and_both_routes_work() {
    let old = on_whole_route("route_update_old");
    old.lab("check release --write").ends_with(0);
    old.write(WHOLE, MINE);
    old.edit(GUIDED, "todo!(\"task 1.2\")", "right + left");
    old.lab("test toy 1").ends_with(0);

    let new = Copy::of_the_workbook("route_update_new");
    add_route(&new);
    new.edit(
        "solutions/toy/src/lib.rs",
        "mod tasks;\n",
        "mod tasks;\nmod words;\n",
    );
    new.write("solutions/toy/src/words.rs", "//! Provided.\n");
    new.lab("check files --write");
    new.lab("check release --write").ends_with(0);
    new.lab("update ../route_update_old").ends_with(0);

    assert!(old.read(LIB).contains("mod words;"));
    assert!(old.read(GUIDED).contains("right + left"));
    assert_eq!(old.read(WHOLE), MINE);
    old.lab("list toy")
        .has("whole route")
        .has("10 of 10 points");
}

/// Writes a handout of the toy lab, and returns it.
fn hand_out(copy: &Copy, name: &str, arguments: &str) -> Copy {
    let root = copy.root.with_file_name(name);
    if root.exists() {
        fs::remove_dir_all(&root).unwrap();
    }
    copy.lab(&format!("course handout ../{name} {arguments}"))
        .ends_with(0);
    Copy { root }
}

#[test]
fn a_handout_has_the_assigned_routes_and_neither_solution() {
    let copy = with_routes("route_handout");
    let both = hand_out(&copy, "route_handout_both", "toy --hints 1");
    both.lab("route toy whole").ends_with(0);
    both.lab("test toy 1").has("task 1.a");
    assert!(!both.read("tests/graded/toy/lab.toml").contains("A loop"));

    let course = "[[assignment]]\nname = 'one'\nlab = 'toy'\nstages = 1\nroute = 'whole'\n\
                  [[assignment]]\nname = 'two'\nlab = 'toy'\nstages = 2\n";
    copy.write("course.toml", course);
    let whole = hand_out(&copy, "route_handout_whole", "two");
    whole.lab("reset toy").ends_with(0);
    whole.lab("test toy 1").has("task 1.a");
    whole
        .lab("route toy guided")
        .ends_with(2)
        .has("your course has assigned the whole route");
    assert!(
        !whole
            .read("tests/graded/toy/lab.toml")
            .contains("plus sign")
    );
    assert!(!whole.path(GUIDED).exists() && !whole.path("solutions/toy/src/tasks.rs").exists());

    let guided = hand_out(&copy, "route_handout_guided", "toy --route guided");
    guided.lab("route toy whole").ends_with(2);
    assert!(!guided.path(WHOLE).exists());
    assert!(!guided.read("book/src/SUMMARY.md").contains("whole"));

    for handout in [both, whole, guided] {
        for dir in ["labs/toy", "solutions/toy"] {
            for text in lab_source::skeleton::read_sources(&handout.path(dir))
                .unwrap()
                .values()
            {
                assert!(!text.contains("our_") && !text.contains("left + right"));
            }
        }
    }
}

#[test]
fn results_name_the_route_and_an_assigned_one_is_required() {
    let class = Class::new("route_class");
    add_route(&class.copy);
    let copy = &class.copy;
    class.hand_in("ann/src/lib.rs", LIBRARY);
    class.hand_in("ann/src/tasks.rs", &copy.read("solutions/toy/src/tasks.rs"));
    class.hand_in("bob/whole.rs", MINE);
    copy.lab("route toy whole").ends_with(0);
    class.hand_in("cat/src/tasks.rs", &copy.read(GUIDED));
    class.hand_in("cat/src/lib.rs", &copy.read(LIB));
    class.hand_in("cat/src/whole.rs", &MINE.replace("mine", "numbers"));

    let rows = |results: &str| -> Vec<String> {
        let table = copy.read(&format!("{results}/course.csv"));
        let describe = |line: &str| {
            let cells: Vec<&str> = line.split(',').collect();
            format!("{} {} {}", cells[1], cells[2], cells[cells.len() - 1])
        };
        table.lines().map(describe).collect()
    };
    class.grade("--stages 1 --out any").ends_with(0);
    let whole = "graded 10 \"whole\"";
    assert_eq!(
        rows("any"),
        ["status points route", "graded 10 \"guided\"", whole, whole]
    );

    class
        .grade("--stages 1 --out one --route whole")
        .ends_with(1)
        .has("takes the guided route, but the whole route is assigned");
    class
        .grade("--stages 1 --out one")
        .has("as in the last run: --route whole");
    assert_eq!(rows("one")[1..], ["needs a look  \"\"", whole, whole]);
}

const WHOLE_ASSIGNED: &str = "assignment = [{name='one', lab='toy', stages=1, route='whole'}]";

/// A course on the whole route, in which Ann has solved the guided one.
fn on_the_wrong_route(name: &str) -> Class {
    let class = Class::new(name);
    add_route(&class.copy);
    class.copy.write("course.toml", WHOLE_ASSIGNED);
    class.hand_in("ann/src/lib.rs", LIBRARY);
    let solved = class.copy.read("solutions/toy/src/tasks.rs");
    class.hand_in("ann/src/tasks.rs", &solved);
    class
}

#[test]
fn a_command_that_names_the_lab_takes_the_route_from_the_course_file() {
    let class = on_the_wrong_route("route_by_lab");
    for options in ["--stages 1", "--stages 2 --out later", "--out all"] {
        class
            .grade(&format!("--no-sandbox {options}"))
            .ends_with(1)
            .has("the whole route is assigned");
    }
    let handout = hand_out(&class.copy, "route_by_lab_out", "toy");
    assert!(!handout.path(GUIDED).exists());

    let second = "}, {name='two', lab='toy', stages=2, route='guided'}]";
    class.copy.edit("course.toml", "}]", second);
    class.grade("--dry-run --stages 2 --out two").ends_with(0);
    let all = || class.grade("--dry-run --out all");
    all().ends_with(2).has("differ in their route");
    class.copy.edit("course.toml", "guided", "gided");
    all().ends_with(2).has("there is no route `gided`");
}

#[test]
fn only_the_instructor_learns_of_our_solution_and_withheld_files_are_not_starter_code() {
    let class = Class::new("route_copied");
    add_route(&class.copy);
    let copy = &class.copy;
    copy.write("course.toml", WHOLE_ASSIGNED);
    let comments: String = (1..=3)
        .map(|line| {
            format!("    // This is line {line} of our reasons for adding them like this.\n")
        })
        .collect();
    let ours = "solutions/toy/src/tasks.rs";
    copy.edit(
        ours,
        "    left + right",
        &format!("{comments}    left + right"),
    );
    class.hand_in("ann/whole.rs", MINE);
    class.hand_in("flo/whole.rs", &copy.read(ours));

    let said = class.grade("--no-sandbox --stages 1 --report gradescope");
    said.ends_with(0).has("flo  matches our solution");
    let table = copy.read("results/course.csv");
    assert_eq!(table.matches("our solution").count(), 1, "{table}");
    for file in ["feedback.html", "gradescope.json", "junit.xml"] {
        let text = copy.read(&format!("results/students/flo/{file}"));
        assert!(!text.contains("matches our"), "{text}");
    }

    let has = |file: &str| copy.path(&format!("results/{file}")).exists();
    assert!(has("skeleton/src+whole.rs") && !has("skeleton/src+tasks.rs"));
    assert!(has("sources/ann/src+lib.rs") && !has("sources/ann/src+tasks.rs"));
    assert!(has("sources/(our-solution)/src+tasks.rs"));
    assert!(has("sources/(our-solution-whole)/src+whole+sum.rs"));
}

#[test]
fn a_dry_run_finds_the_wrong_route() {
    on_the_wrong_route("route_dry")
        .copy
        .lab("course grade in one --dry-run")
        .ends_with(1)
        .has("ann: needs a look: ann: this work takes the guided route");
}

#[test]
fn an_accepted_route_stays_accepted_until_the_work_changes() {
    let class = on_the_wrong_route("route_accepted");
    class.hand_in("bo/tasks.rs", &class.copy.read("in/ann/src/tasks.rs"));
    let grade = |options: &str| class.grade(&format!("--no-sandbox --stages 1 {options}"));
    grade("").ends_with(1).has("2 needs a look");
    grade("--student ann --student bo --settle accept").ends_with(0);

    class
        .copy
        .edit("tests/graded/toy/s1_sum.rs", "== 4", "== 2 + 2");
    grade("--dry-run").ends_with(0);
    grade("").ends_with(0);
    for student in ["ann", "bo"] {
        let result = class.result("results", student);
        assert_eq!(result["points"], 10, "{result}");
        assert_eq!(result["report"]["labs"][0]["route"], "guided");
    }

    class
        .copy
        .edit("in/ann/src/tasks.rs", "left + right", "right + left");
    grade("")
        .ends_with(1)
        .has("changed: ann: 10 of 10 points -> needs a look");
    grade("--student ann --settle zero")
        .ends_with(0)
        .has("ann  0 of 10 points");
}

#[test]
fn an_untouched_handout_is_not_the_work_that_was_accepted() {
    let class = on_the_wrong_route("route_accepted_untouched");
    let handout = hand_out(&class.copy, "route_accepted_handout", "one");
    fs::remove_dir_all(class.copy.path("in/ann")).unwrap();
    class.hand_in("ann/toy/src/lib.rs", LIBRARY);
    let solved = class.copy.read("solutions/toy/src/tasks.rs");
    class.hand_in("ann/toy/src/tasks.rs", &solved);
    class.hand_in("ann/toy-orig/src/lib.rs", &handout.read(LIB));
    class.hand_in("ann/toy-orig/src/whole.rs", &handout.read(WHOLE));

    class.grade("--no-sandbox --stages 1").ends_with(1);
    class
        .grade("--no-sandbox --stages 1 --student ann --settle accept")
        .ends_with(0);
    assert_eq!(class.result("results", "ann")["points"], 10);
}

#[test]
fn a_submission_is_not_graded_on_the_wrong_route() {
    let class = Class::new("route_guess");
    add_route(&class.copy);
    // Ann looked at the guided route before she handed in.
    class.hand_in("ann/src/lib.rs", LIBRARY);
    class.hand_in("ann/src/whole.rs", MINE);
    // Bob's submodule has the name of a guided file.
    class.hand_in("bob/whole.rs", "mod tasks;\npub use tasks::*;\n");
    class.hand_in("bob/whole/tasks.rs", MINE);

    class.grade("--stages 1").ends_with(1);
    let note = class.result("results", "ann")["note"].to_string();
    assert!(note.contains("there's work on the whole route"), "{note}");
    let bob = class.result("results", "bob");
    assert_eq!(bob["status"], "graded", "{bob}");
    assert_eq!(bob["points"], 10);
}

#[test]
fn a_submission_without_the_markers_is_graded_on_its_own_route() {
    let class = Class::new("route_unmarked");
    add_route(&class.copy);
    class.hand_in("ann/src/lib.rs", "mod whole;\npub use whole::*;\n");
    class.hand_in("ann/src/whole.rs", MINE);
    class.hand_in("bob/src/lib.rs", "mod mine;\npub use mine::*;\n");
    class.hand_in("bob/src/whole.rs", &class.copy.read(WHOLE));
    class.hand_in("bob/src/mine.rs", &MINE.replace("mine", "numbers"));

    class.grade("--stages 1 --out any").ends_with(1);
    assert_eq!(class.result("any", "ann")["points"], 10);
    let note = class.result("any", "bob")["note"].to_string();
    assert!(note.contains("which route"), "{note}");

    class
        .grade("--stages 1 --out one --route whole")
        .ends_with(0);
    for student in ["ann", "bob"] {
        assert_eq!(class.result("one", student)["points"], 10);
    }
}

#[test]
fn hidden_tests_have_to_pass_on_each_accepted_route() {
    let class = Class::new("route_hidden");
    add_route(&class.copy);
    // One of them calls `given`, which only the guided route has.
    class.hide_tests();
    class
        .grade("")
        .ends_with(3)
        .has("on the whole route, the reference does not pass your hidden tests");
    class
        .grade("--route guided --out guided")
        .has("full points");
}

#[test]
fn a_handout_with_both_routes_does_not_change_the_students() {
    let copy = with_routes("route_kept");
    let student = hand_out(&copy, "route_kept_1", "toy --route whole");
    student.write(WHOLE, MINE);

    // This one has both routes, as it does once a later lab is compiled with our solution.
    let later = hand_out(&copy, "route_kept_2", "toy");
    later.lab("update ../route_kept_1").ends_with(0);
    student.lab("route toy").has("toy is on the whole route");
    student.lab("test toy 1").ends_with(0);
}

#[test]
fn the_authors_check_covers_the_whole_route() {
    let copy = with_routes("route_check");
    copy.lab("check toy")
        .has("toy, whole route: 7 tests, none passes untouched")
        .has("toy, whole route: another correct solution passes");

    copy.edit("solutions/toy/src/whole/sum.rs", ".sum()", ".product()");
    copy.edit(
        "tests/graded/toy/lab.toml",
        "= [\"a_sum_of",
        "= [\"the_sum_of",
    );
    copy.lab("check toy")
        .ends_with(1)
        .has("stage 1 has no test the_sum_of_nothing_is_zero")
        .has("toy, whole route: a correct solution fails");
}
