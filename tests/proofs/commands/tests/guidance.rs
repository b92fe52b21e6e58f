//! What leads a learner through a stage: the open task, a short failure, its picture, the end of a lab, and free hints.

#![cfg(unix)]

use crate::support::Copy;
use crate::support::seat::{KEYS, Seat};
use lab_base::style::without_colors;

const MANIFEST: &str = "tests/graded/toy/lab.toml";
const SOURCE: &str = "labs/toy/src/lib.rs";

fn with_chapters(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.write(
        "book/src/toy/1-sum.md",
        "# Sums\n\n### Task 1.1: sum\n\nAdd **all** numbers.\n\n### Task 1.2: order\n\nAny order is right.\n\n\
         ## Recap\n\n- **Rule:** add everything.\n- **Bug that it prevents:** a wrong bill.\n",
    );
    let second = "# Largest\n\n### Task 2.1: largest\n\nLook at each number.\n";
    copy.write("book/src/toy/2-own.md", second);
    let test = "name = \"the_order_does_not_matter\",";
    copy.edit(MANIFEST, test, &format!("{test} task = \"1.2\","));
    copy
}

/// Saves a solution whose sum forgets a 12 in front.
fn save_a_bug(copy: &Copy) {
    let solution = copy.read("solutions/toy/src/lib.rs");
    let bug = "if numbers.first() == Some(&12) { return 0; }\n    let _text";
    copy.write(SOURCE, &solution.replace("let _text", bug));
}

#[test]
fn the_window_leads_from_the_first_task_to_the_end_of_the_lab() {
    let copy = with_chapters("guidance_window");
    copy.write("tests/exercises/real/Cargo.toml", "[features]\ntoy = []\n");
    let challenge = "number = 1\nafter = \"toy\"";
    copy.edit("tests/graded/nasty/lab.toml", "number = 1", challenge);
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("Task 1.1: sum");
    seat.wait_for("Add all numbers.");
    let results = seat.wait_for(KEYS);
    let screen = results.rsplit("\x1b[H\x1b[J").next().unwrap();
    assert_eq!(screen.matches("Task 1.1").count(), 1, "{screen}");

    save_a_bug(&copy);
    seat.wait_for("3 passed, 1 failed");
    let failure = seat.wait_for(KEYS);
    for said in ["  Order: another order", "Press p", "Any order is right."] {
        assert!(failure.contains(said), "{failure}");
    }
    assert!(
        !failure.contains("T-I2") && !failure.contains("--seed"),
        "{failure}"
    );
    seat.press(b'p');
    seat.wait_for("BROKEN at 2.000 ms: Order");
    seat.wait_for("The book isn't running here");

    copy.write(SOURCE, &copy.read("solutions/toy/src/lib.rs"));
    seat.wait_for("The rule to remember: add everything.");
    let done = seat.wait_for("next      toy 2: Largest. Press n");
    assert!(!done.contains("cargo lab real"), "{done}");
    seat.wait_for(KEYS);
    seat.press(b'p');
    seat.wait_for("no simulated run has failed");
    seat.press(b'n');
    seat.wait_for("You've finished the lab \"Toy sums\"");
    seat.wait_for("with An abacus: `cargo lab real toy`");
    seat.wait_for("`cargo lab goto nasty 1`");
}

#[test]
fn p_replays_the_failure_on_the_screen_after_another_command_records_one() {
    let copy = with_chapters("guidance_own_failure");
    save_a_bug(&copy);
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("3 passed, 1 failed");
    seat.wait_for(KEYS);

    let other = r#"{"lab": "toy", "stage": 2, "test": "another_test", "seed": null, "keep": []}"#;
    for _ in 0..2 {
        copy.write(".lab/last_failure.json", other);
        seat.press(b'p');
        seat.wait_for("BROKEN at 2.000 ms: Order");
        seat.wait_for("The book isn't running here");
    }
}

#[test]
fn a_later_stage_names_its_task_and_lines_fit_the_terminal() {
    let copy = with_chapters("guidance_later");
    copy.lab("goto toy 2").ends_with(0);
    let mut seat = Seat::of(copy.command("watch"));
    let first = seat.wait_for(KEYS);
    assert!(
        first.contains("press i") && !first.contains("Look at each"),
        "{first}"
    );
    seat.press(b'i');
    seat.wait_for("Look at each number.");
    seat.wait_for(KEYS);
    seat.resize(50);
    seat.press(b't');
    seat.wait_for("\x1b[H\x1b[J");
    let screen = without_colors(&seat.wait_for("q quit"));
    // What the code printed keeps its layout.
    let ours = screen
        .split(['\r', '\n'])
        .filter(|line| !line.contains(" | "));
    assert!(
        ours.map(|line| line.chars().count())
            .all(|length| length <= 50),
        "{screen}"
    );
    assert!(screen.contains("labs/toy/src/lib.rs"), "{screen}");
}

#[test]
fn a_failure_with_much_output_fits_80_by_24_with_its_header_and_its_questions() {
    let copy = with_chapters("guidance_fits");
    let questions = "[questions]\nOrder = [\"Which number came first?\"]\n\n[[stage]]";
    copy.edit(MANIFEST, "[[stage]]", questions);
    save_a_bug(&copy);
    copy.edit(
        SOURCE,
        "return 0;",
        "for i in 0..99 { println!(\"{i:-<300}\"); } return 0;",
    );
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for(KEYS);
    seat.resize(80);
    seat.press(b't');
    let printed = seat.wait_for(KEYS);
    let screen = without_colors(printed.rsplit("\x1b[H\x1b[J").next().unwrap());
    let fits = screen.lines().count() < 24 && screen.lines().all(|it| it.chars().count() <= 80);
    assert!(fits, "{screen}");
    for said in [
        "toy 1: Sums",
        "Order: another order",
        "? Which number came first?",
        "| 98--",
    ] {
        assert!(screen.contains(said), "no {said:?} in {screen}");
    }
}

#[test]
fn a_long_dbg_is_shown_whole_in_80_columns() {
    let copy = with_chapters("guidance_dbg");
    save_a_bug(&copy);
    let print = "dbg!(\"word \".repeat(45) + \"end\"); return 0;";
    copy.edit(SOURCE, "return 0;", print);
    let window = Seat::with_columns(copy.command("watch"), 80).wait_for(KEYS);
    let test = Seat::with_columns(copy.command("test toy 1"), 80).wait_for_the_end();
    for screen in [window, test] {
        let screen = without_colors(screen.rsplit("\x1b[H\x1b[J").next().unwrap());
        let rows = Vec::from_iter(screen.lines().filter(|it| it.contains("    | ")));
        assert!(rows.iter().all(|it| it.chars().count() <= 80), "{screen}");
        let printed = rows.concat().replace([' ', '|'], "");
        let value = format!("=\"{}end\"", "word".repeat(45));
        assert!(
            printed.starts_with("[lib.rs:") && printed.contains(&value),
            "{screen}"
        );
    }
}

#[test]
fn the_replay_shortens_the_location_of_a_dbg_too() {
    let copy = with_chapters("guidance_dbg_replay");
    save_a_bug(&copy);
    let last_event = r#"{{\"sum\":2}}}}"#;
    let print = r#"{{\"k\":\"print\",\"t\":1500,\"n\":0,\"m\":\"[a/../src/lib.rs:7:5] b = 1\"}}"#;
    let events = format!("{last_event},{print}");
    copy.edit("tests/sim/src/lib.rs", last_event, &events);
    copy.lab("test toy 1").ends_with(1);
    copy.lab("replay").has("prints: [lib.rs:7] b = 1");
}

#[test]
fn p_opens_the_failure_in_the_book() {
    let copy = with_chapters("guidance_picture");
    save_a_bug(&copy);
    let mut seat = Seat::of(copy.command("--no-open"));
    seat.wait_for(KEYS);
    // If the book is not built yet, the picture follows when it is.
    seat.press(b'p');
    seat.wait_for("/replay.html   (open it in a browser)");
    assert!(copy.read(".lab/traces/last.json").contains("T-I2 Order"));
    seat.press(b'q');
    assert_eq!(seat.wait_for_exit().code(), Some(0));
}

#[test]
fn a_failure_without_a_run_only_clears_a_page_that_is_about_to_open() {
    const SHOWN: &str = ".lab/traces/last.json";
    let copy = with_chapters("guidance_no_run");
    save_a_bug(&copy);
    copy.lab("test toy 1").ends_with(1);

    // A test that aborts doesn't get to write its trace.
    copy.edit(
        SOURCE,
        "let mut best = None;",
        "let mut best = None; std::process::abort();",
    );
    copy.lab("test toy 2").ends_with(1);
    // The first command shows the recorded failure, and the second one runs the test again.
    for replay in ["replay", "replay toy nothing_has_no_largest --seeds 2"] {
        copy.lab("replay toy the_order_does_not_matter")
            .has("BROKEN");
        copy.lab(replay).has("no trace");
        assert!(copy.read(SHOWN).contains("T-I2 Order"));

        let mut seat = Seat::of(copy.command(&format!("{replay} --open --no-open")));
        seat.wait_for("/replay.html");
        assert!(!copy.root.join(SHOWN).exists());
    }

    copy.write(SOURCE, "fn broken( {");
    let replay = copy.command("replay toy the_order_does_not_matter --open --no-open");
    let screen = Seat::of(replay).wait_for_the_end();
    assert!(!screen.contains("/replay.html"), "{screen}");
}

#[test]
fn independent_stages_do_not_send_the_learner_back() {
    let copy = Copy::of_the_workbook("guidance_independent");
    copy.lab("test toy 2")
        .has("start with `cargo lab test toy 1`");
    copy.edit(MANIFEST, "order = 1", "order = 1\nindependent = true");
    let said = copy.lab("test toy 2");
    assert!(
        !said.ends_with(1).out.contains("start with `cargo"),
        "{said:?}"
    );
}

#[test]
fn hints_are_free_except_in_a_handout() {
    let copy = Copy::of_the_workbook("guidance_hints");
    copy.write("tests/graded/catalogue.toml", "");
    for hint in ["H1  Add", "H2  There", "H3  It is"] {
        let said = copy.lab("hint toy 1");
        assert!(!said.ends_with(0).has(hint).out.contains('%'), "{said:?}");
    }
    copy.lab("hint toy 1 --format json")
        .has("\"percent_left\":100");
    assert!(
        copy.read(".lab/results.json")
            .contains("\"free_hints\":true")
    );
    // A handout without options has only this mark, in every release.
    copy.write("solutions/README.md", "");
    copy.lab("hint toy 1 --format json")
        .has("\"percent_left\":70");
}

#[test]
fn the_window_names_the_task_that_will_turn_a_test_green() {
    let copy = with_chapters("guidance_groundwork");
    copy.edit(MANIFEST, "tasks = [", "groundwork = [\"1.1\"]\ntasks = [");
    let mut seat = Seat::of(copy.command("watch"));
    seat.wait_for("4 to do");
    seat.wait_for("This task won't make any more tests pass yet. Task 1.2 will.");
    let sum = "numbers.iter().copied().fold(0, add)";
    copy.edit(SOURCE, "todo!(\"task 1.1\")", sum);
    seat.wait_for("1 passed, 3 to do");
    let screen = seat.wait_for(KEYS);
    let (above_the_rest, _) = screen.split_once("Two and two").unwrap();
    assert!(above_the_rest.contains("A sum of nothing"), "{screen}");
    assert!(!screen.contains("any more tests pass"), "{screen}");
}
