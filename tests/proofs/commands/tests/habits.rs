//! What a Rust programmer does without reading the book: plain cargo, a debugger, unit tests, a new crate.

use crate::support::laptop::Laptop;
use crate::support::{Copy, Said};
use std::fs::File;
use std::path::Path;
use std::process::Command;

fn cargo(folder: &Path, line: &str) -> Command {
    let mut cargo = lab_base::cargo::command();
    cargo.args(line.split(' ')).current_dir(folder);
    cargo
        .env_remove("CARGO_TARGET_DIR")
        .env_remove("CARGO_BUILD_BUILD_DIR");
    cargo
}

fn run(folder: &Path, line: &str) -> Said {
    Said::of(cargo(folder, line).output().unwrap())
}

#[test]
#[ignore = "needs gdb"]
fn gdb_shows_the_node_and_the_message_in_a_handler() {
    let laptop = Laptop::with_settings(&[]);
    let client = "labs/rpc/src/client.rs";
    laptop.save(
        client,
        &laptop.read(client).replace("todo!(\"task 1.1\")", ""),
    );
    let server = laptop.read("labs/rpc/src/server.rs");
    let line = 1 + server
        .lines()
        .position(|it| it.contains("cx.send("))
        .unwrap();
    laptop.save(
        "typed",
        &format!("break server.rs:{line}\nrun\nprint *self\nprint msg\n"),
    );
    for folder in ["", "labs/rpc"] {
        let mut gdb = cargo(
            &laptop.root.join(folder),
            "gdb -p rpc-lab --test s1_retry a_lost_reply",
        );
        gdb.stdin(File::open(laptop.root.join("typed")).unwrap());
        Said::of(gdb.env_remove("DEBUGINFOD_URLS").output().unwrap())
            .has("Counter (1)")
            .has("Request{amount: 1}");
    }
}

#[test]
fn cargo_in_the_top_folder_says_each_time_that_it_leaves_the_labs_out() {
    let laptop = Laptop::with_settings(&[]);
    run(&laptop.root, "tree --depth 0").has("workspace-note");
    for command in ["check", "check", "build", "test some_name"] {
        let said = run(&laptop.root, &format!("{command} -p workspace-note"));
        let notes = said.ends_with(0).err.matches("doesn't check your labs");
        assert!(
            notes.count() == 1 && !said.err.contains("warning"),
            "{said:?}"
        );
    }
}

#[test]
fn cargo_doc_in_a_labs_folder_shows_the_lab() {
    let copy = Copy::of_the_workbook("habits_doc");
    run(&copy.path("labs/toy"), "doc --offline").ends_with(0);
    assert!(
        copy.read("labs/toy/target/doc/toy/fn.sum.html")
            .contains("adds up")
    );
}

#[test]
fn mine_runs_unit_tests_without_points() {
    const CODE: &str = "labs/toy/src/lib.rs";
    let copy = Copy::solved("habits_unit");
    let catches = "#[test] fn catches() { assert_eq!(toy::largest(&[-1]), Some(-1)); }";
    copy.write("labs/toy/tests/mine.rs", catches);
    let tests =
        "#[test] fn adds() { assert_eq!(add(1, 1), 3); }\n#[test] #[ignore] fn skipped() {}";
    copy.write(CODE, &(copy.read(CODE) + tests));
    let said = copy.lab("test toy --mine");
    said.ends_with(1).has("PANICKED    adds").has("right: 3");
    assert!(!said.out.contains("skipped"), "{}", said.out);
    let points = copy.lab("list").out;
    copy.edit(CODE, "1), 3)", "1), 2)");
    copy.lab("test toy --mine")
        .ends_with(0)
        .has("ok          adds");
    assert_eq!(copy.lab("list").out, points);
}

#[test]
fn a_crate_in_the_graded_manifest_fails_the_stages_also_in_a_handout() {
    let copy = Copy::solved("habits_crate");
    let solution = copy.read("labs/toy/src/lib.rs");
    let handout = crate::hunt::hand_out(&copy, "habits_handout", "toy");
    for (copy, advice) in [(copy, "remove `sim` from"), (handout, "restore")] {
        copy.write("labs/toy/src/lib.rs", &solution);
        let manifest = "tests/graded/toy/Cargo.toml";
        copy.write(manifest, &copy.read(manifest).replace('\n', "\r\n"));
        copy.lab("test toy 1").ends_with(0);
        run(
            &copy.root,
            "add --offline -p toy-lab sim --target cfg(all())",
        )
        .ends_with(0);

        let advice = format!("{advice} {manifest}");
        copy.lab("test toy 1").ends_with(1).has(&advice);
        copy.lab("test toy --mine").ends_with(1).has(&advice);
        copy.lab("grade toy").has(&advice).has(" 0 of 30 points");
    }
}

#[cfg(unix)]
#[test]
fn a_second_computer_says_how_to_get_the_points_back_until_they_are_back() {
    const ADVICE: &str = "`cargo lab grade` to restore your points";
    let copy = Copy::of_the_workbook("habits_computer");
    // Its code in the fixture is no skeleton.
    copy.lab("reset nasty").ends_with(0);
    assert!(!copy.lab("list").out.contains(ADVICE));
    copy.write(
        "labs/toy/src/lib.rs",
        &copy.read("solutions/toy/src/lib.rs"),
    );
    let mut seat = crate::support::seat::Seat::of(copy.command("watch"));
    assert!(seat.wait_for("q quit").contains(ADVICE));
    seat.press(b'q');
    assert!(seat.wait_for_exit().success());
    copy.lab("list").has(ADVICE);
    copy.lab("grade toy");
    assert!(!copy.lab("list").has("2 of 3 stages").out.contains(ADVICE));
}

#[cfg(unix)]
#[test]
fn writing_the_first_task_before_the_first_run_is_not_moving_to_another_computer() {
    let copy = Copy::of_the_workbook("habits_early");
    copy.lab("reset nasty").ends_with(0);
    // As in the warm-up, the next stage has no `todo!` of its own.
    let manifest = "tests/graded/toy/lab.toml";
    let second = "[\"2.1\"]\nfiles = [\"src/lib.rs\"]";
    copy.edit(manifest, second, &second.replace("lib", "second"));
    for side in ["labs", "solutions"] {
        copy.write(&format!("{side}/toy/src/second.rs"), "");
    }
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    let list = copy.lab("list").out;
    let screen = crate::support::seat::Seat::of(copy.command("watch")).wait_for("q quit");
    assert!(screen.contains("toy 1 is done"), "{screen}");
    for said in [list, screen] {
        assert!(!said.contains("another computer"), "{said}");
    }
}

#[test]
fn unit_tests_find_the_packages_files_as_they_do_with_cargo() {
    let copy = Copy::solved("habits_test_data");
    copy.write("labs/toy/tests/data/ttl.txt", "900");
    let tests = r#"
        #[test]
        fn relative() { std::fs::read("tests/data/ttl.txt").unwrap(); }
        #[test]
        fn at_run_time() {
            let dir = std::env::var("CARGO_MANIFEST_DIR").unwrap();
            std::fs::read(dir + "/tests/data/ttl.txt").unwrap();
        }
        #[test]
        fn included() {
            let ttl = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/ttl.txt"));
            assert_eq!(ttl, "900");
        }"#;
    let library = "labs/toy/src/lib.rs";
    copy.write(library, &(copy.read(library) + tests));

    let said = copy.lab("test toy --mine");
    for name in ["relative", "at_run_time", "included"] {
        let has_passed = |line: &str| line.split_whitespace().take(2).eq(["ok", name]);
        assert!(said.out.lines().any(has_passed), "{name}: {}", said.out);
    }
}

#[test]
fn a_servers_data_in_the_labs_directory_is_not_copied() {
    let copy = Copy::solved("habits_server_data");
    copy.write("labs/toy/broker1/0.log", "records");
    copy.lab("test toy 1").ends_with(0);

    let copied = copy.build_folder().join("lab-copies/toy-lab/labs/toy");
    assert!(copy.root.join(&copied).join("src/lib.rs").exists());
    assert!(!copy.root.join(&copied).join("broker1").exists());
}

#[test]
fn a_task_whose_signature_rules_out_a_todo_can_be_reset() {
    let library = "labs/toy/src/lib.rs";
    for (name, signature) in [
        ("const", "const fn add(left: u64, right: u64) -> u64"),
        ("impl", "fn add(left: u64, right: u64) -> impl Into<u64>"),
    ] {
        let copy = Copy::solved(&format!("habits_signature_{name}"));
        copy.edit(library, "fn add(left: u64, right: u64) -> u64", signature);
        copy.edit(library, "add(total, *number)", "add(total, *number).into()");
        copy.lab("reset toy --task 1.2").ends_with(0);
        copy.lab("test toy 1").has("task 1.2").has("to do");
    }
}
