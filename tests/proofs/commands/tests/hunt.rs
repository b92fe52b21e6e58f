//! `cargo lab hunt`, and the commands that take a hunt in the place of a lab.

use crate::support::{Copy, Said};
use std::fs;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

const CODE: &str = ".lab/hunts/odd-bill/src/lib.rs";
const PAGE: &str = "tests/graded/toy/bugs/T1.md";

/// The toy lab with the hunt `odd-bill` in stage 1, and `warm-winter` in stage 2.
fn with_hunts(copy: Copy) -> Copy {
    for (id, name) in [("T1", "odd-bill"), ("T2", "warm-winter")] {
        let page = format!("tests/graded/toy/bugs/{id}.md");
        let block = format!(
            "\n<!-- hunt\nname = \"{name}\"\nminutes = 10\nreport = \"The number is too high.\"\n\
             hints = [\"Which input?\", \"Which function?\", \"Which line?\"]\n-->\n"
        );
        copy.write(&page, &(copy.read(&page) + &block));
    }
    copy
}

/// Runs `cargo lab hunt` until its first failure.
fn start(copy: &Copy, words: &str) {
    let mut command = copy.command(&format!("hunt {words} --port 0"));
    command.stderr(fs::File::create(copy.path("window.log")).unwrap());
    let mut window = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(window.stdout.take().unwrap()).lines();
    let summary = lines.find(|line| line.as_ref().unwrap().contains(" tests: "));
    window.kill().unwrap();
    window.wait().unwrap();
    let summary = summary.unwrap_or_else(|| panic!("{}", copy.read("window.log")));
    assert!(summary.unwrap().contains("failed"));
}

fn started(name: &str) -> Copy {
    let copy = with_hunts(Copy::of_the_workbook(name));
    start(&copy, "odd-bill --yes");
    copy
}

fn fix(copy: &Copy) {
    copy.edit(CODE, "total + u64::from(wrong)", "total");
}

#[test]
fn a_hunt_asks_first_until_its_stages_are_done() {
    let copy = with_hunts(Copy::solved("hunt_asks"));
    copy.lab("hunt odd-bill")
        .ends_with(2)
        .has("`cargo lab hunt odd-bill --yes`");
    for command in ["test", "watch", "reset", "solution", "hint", "replay"] {
        copy.lab(&format!("{command} odd-bill"))
            .ends_with(2)
            .has("haven't started");
    }
    copy.lab("hunt odd-bil").ends_with(2).has("`odd-bill`");
    assert!(!copy.path(".lab/hunts").exists());
    copy.lab("test toy 1").ends_with(0);
    copy.lab("hunt toy")
        .has("ready   odd-bill")
        .has("        warm-winter");
    start(&copy, "odd-bill");
}

#[test]
fn only_the_behaviour_gives_the_bug_away() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_hides"));
    let name = "name = \"a_three_in_front_changes_nothing\"";
    let with_title = format!("{name}, title = \"A leading three\"");
    copy.edit("tests/graded/toy/lab.toml", name, &with_title);
    copy.edit(PAGE, "let wrong = ", "let   wrong=");
    for file in [PAGE, "solutions/toy/src/lib.rs"] {
        copy.write(file, &copy.read(file).replace('\n', "\r\n"));
    }
    start(&copy, "odd-bill --yes");
    let mut seen = copy.read(CODE);
    assert!(seen.contains("let wrong = ") && seen.contains("todo!(\"task 2.1\")"));
    for line in ["test odd-bill", "replay odd-bill", "test odd-bill 1 none"] {
        let said = copy.lab(line);
        seen.extend([&*said.out, &said.err]);
    }
    seen += &copy.read(".lab/hunt-runs/odd-bill/.lab/traces/last.json");
    assert!(
        seen.contains("cargo lab replay odd-bill test_4") && seen.contains("Order"),
        "{seen}"
    );
    for secret in [
        "T1",
        "first number",
        "in_front",
        "leading",
        "fn test_",
        "does_not_matter",
        "s1_sum.rs",
        "Look in",
        "warning",
        "best",
        "Task",
        "§1",
    ] {
        assert!(!seen.contains(secret), "{secret} in {seen}");
    }
    copy.lab("test odd-bill 1 a_leading_three")
        .ends_with(2)
        .has("has no test");
}

#[test]
fn a_fix_tells_the_story_and_leaves_the_learners_work_alone() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_solved"));
    copy.lab("test toy 1").ends_with(1);
    let work = || {
        [
            "labs/toy/src/lib.rs",
            ".lab/progress.json",
            ".lab/results.json",
        ]
        .map(|it| copy.read(it))
    };
    let before = work();
    start(&copy, "odd-bill --yes");
    assert_eq!(copy.lab("hint odd-bill").out, "  H1  Which input?\n");
    copy.lab("hint odd-bill").has("H2  Which function?");
    copy.lab("solution odd-bill")
        .ends_with(2)
        .has("haven't solved");
    copy.lab("diff odd-bill").ends_with(2).has("haven't solved");
    copy.lab("diff odd-bill --yes")
        .ends_with(0)
        .has("-    let wrong");
    for command in ["goto", "list", "grade", "explore", "real", "bench"] {
        let said = copy.lab(&format!("{command} odd-bill"));
        said.ends_with(2).has("is a hunt").has("such as `toy`");
    }
    fix(&copy);
    copy.write(".lab/hunts/odd-bill/README.md", "My notes");
    copy.lab("reset odd-bill --task 1.1")
        .ends_with(2)
        .has("no tasks");
    copy.lab("reset odd-bill --manifest").ends_with(0);
    copy.lab("test odd-bill --seeds 1").ends_with(0);
    assert_eq!(copy.read(".lab/hunts/odd-bill/README.md"), "My notes");
    fs::write(copy.path("tests/graded/toy/bugs/._T1.md"), [0xff]).unwrap();
    copy.lab("list").has("started hunt odd-bill");
    copy.lab("test odd-bill")
        .ends_with(0)
        .has("Bug T1: a sum")
        .has("The story.");
    copy.lab("list").has("solved  hunt odd-bill");
    assert_eq!(work(), before);
    copy.lab("replay").has("no failure has been recorded");
    copy.lab("reset odd-bill")
        .has("backed up in .lab/backup/odd-bill/");
    copy.lab("test odd-bill").ends_with(1);
    assert_eq!(copy.lab("hint odd-bill").out, "  H1  Which input?\n");
}

#[test]
fn a_fix_that_breaks_an_earlier_stage_does_not_count() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_earlier"));
    copy.edit(
        "tests/graded/toy/bugs/T2.md",
        "mine: true",
        "test: a_negative_largest_is_found",
    );
    start(&copy, "warm-winter --yes");
    // The bug's own test is the first of its stage.
    copy.lab("test warm-winter test_5")
        .ends_with(1)
        .has("-3 and -2");
    let code = ".lab/hunts/warm-winter/src/lib.rs";
    copy.edit(code, ".max(Some(0))", "");
    copy.edit(code, "left + right", "left * right");
    copy.lab("test warm-winter")
        .ends_with(1)
        .has("3 tests: 3 passed")
        .has("two and two");
    copy.lab("hunt").has("started warm-winter");
}

#[test]
fn cargo_and_the_commands_work_in_the_hunts_folder() {
    let copy = started("hunt_folder");
    let folder = copy.path(".lab/hunts/odd-bill");
    let mut cargo = lab_base::cargo::command();
    cargo
        .args(["check", "--quiet", "--all-targets"])
        .current_dir(&folder);
    assert_eq!(Said::of(cargo.output().unwrap()).ends_with(0).err, "");
    let plain = lab_base::cargo::command()
        .arg("test")
        .current_dir(&folder)
        .output();
    Said::of(plain.unwrap()).has("doesn't test your fix. Use `cargo lab test`");
    copy.edit(CODE, "left + right", "left + rihgt");
    let said = copy
        .command("test")
        .current_dir(folder.join("src"))
        .output();
    Said::of(said.unwrap())
        .ends_with(1)
        .has(&format!("--> {CODE}:"));
}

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
fn the_course_file_releases_hunts_for_all_later_weeks_and_asks_while_a_stage_is_due() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_weeks"));
    let weeks = r#"assignment = [
        { name = "first", lab = "toy", stages = 1 },
        { name = "second", lab = "nasty", stages = 1, hunts = ["toy"] },
        { name = "third", lab = "toy", stages = 2 },
        { name = "fourth", lab = "nasty", stages = 1 },
    ]"#;
    copy.write("course.toml", weeks);
    for (words, complaint) in [
        ("second", "these labs: toy. Add --yes"),
        ("third", "these labs: toy. Add --yes"),
        ("toy --stages 1 --hunts toy", "these labs: toy. Add --yes"),
        ("fourth --hunts toy", "in the course file"),
        ("nasty --hunts toy", "hunts of `toy`"),
        ("toy --hunts sum --hunts toy --yes", "a whole lab"),
    ] {
        let line = format!("course handout ../hunt_none {words}");
        copy.lab(&line).ends_with(2).has(complaint);
    }
    for (week, listed) in [("first", "hasn't released any"), ("fourth", "odd-bill")] {
        hand_out(&copy, "hunt_week", week).lab("hunt").has(listed);
    }
}

#[test]
fn a_handout_has_only_released_hunts_and_an_update_keeps_a_started_one() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_course"));
    let student = hand_out(&copy, "hunt_student", "toy");
    student.lab("hunt").has("hasn't released any");
    assert!(!student.read(PAGE).contains("Which line?"));
    let update = |words| {
        let next = hand_out(&copy, "hunt_next", words);
        next.lab("update ../hunt_student").ends_with(0);
    };
    update("toy --hunts toy --yes");
    update("toy nasty");
    start(&student, "odd-bill --yes");
    fix(&student);
    copy.edit("solutions/toy/src/lib.rs", "left + right", "right + left");
    update("toy --hunts toy --yes");
    student
        .lab("test odd-bill")
        .ends_with(0)
        .has("an update changed this hunt");
    student.lab("reset odd-bill").ends_with(0);
    assert!(student.read(CODE).contains("right + left"));
    assert_eq!(student.lab("hint odd-bill").err, "");
}

#[test]
fn the_check_refuses_a_hunt_that_passes_or_gives_something_away() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_check"));
    copy.edit(
        "Cargo.toml",
        "[profile.book]",
        "[profile.runner.package.nasty-lab]\ndebug = false\n[profile.book]",
    );
    copy.lab("check hunts")
        .ends_with(0)
        .has("warm-winter: 7 tests pass when fixed");
    let page = copy.read(PAGE);
    for (from, to, complaint) in [
        (
            "Some(&3)",
            "Some(&u64::MAX)",
            "no test in the bug's stage fails",
        ),
        ("let wrong", "let mut wrong", "its build says: warning"),
        ("too high", "T1", "the learner can read `T1`"),
    ] {
        copy.write(PAGE, &page.replace(from, to));
        copy.lab("check hunts toy odd-bill")
            .ends_with(1)
            .has(complaint);
    }
    copy.write(PAGE, &page.replace("odd-bill", "sum"));
    copy.lab("check files").ends_with(1).has("has this name");
    copy.edit(
        "solutions/toy/src/lib.rs",
        "    best\n",
        "    // lab: yours\n    best\n",
    );
    copy.lab("check hunts").has("also solves a later stage");
}

#[cfg(unix)]
#[test]
fn a_finished_stage_offers_its_hunt() {
    let copy = with_hunts(Copy::solved("hunt_offer"));
    let mut seat = crate::support::seat::Seat::of(copy.command("watch"));
    assert!(seat.wait_for("q quit").contains("cargo lab hunt odd-bill"));
    seat.press(b'q');
    assert!(seat.wait_for_exit().success());
}

#[cfg(unix)]
#[test]
fn the_window_leads_from_the_report_to_the_story() {
    let copy = with_hunts(Copy::of_the_workbook("hunt_window"));
    let command = copy.command("hunt odd-bill --port 0");
    let mut seat = crate::support::seat::Seat::with_columns(command, 80);
    seat.wait_for("[y/N]");
    seat.press(b'y');
    seat.press(b'\n');
    let screen = seat.wait_for("q quit");
    assert!(
        screen.contains("The number is too high.") && screen.contains("Test 4"),
        "{screen}"
    );
    seat.press(b'h');
    seat.answer("");
    seat.wait_for("canceled");
    seat.send("which rustc\n");
    seat.wait_for("ignored pasted text");
    seat.press(b'h');
    seat.wait_for("Hint 1 is free.");
    seat.answer("y");
    seat.wait_for("H1  Which input?");
    fix(&copy);
    seat.wait_for("The story.");
    seat.press(b'l');
    assert!(seat.wait_for("warm-winter").contains("solved"));
    seat.press(b'q');
    assert!(seat.wait_for_exit().success());
}
