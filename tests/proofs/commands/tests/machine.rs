//! A verdict is about the code on the screen, whatever the machine's settings, clocks and folders say; a fault of the machine is
//! no verdict.

use crate::support::{Copy, compiled_files};
use serde_json::Value;
use std::fs::{self, File};
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

const BROKEN: (&str, &str) = ("left + right", "left + wright");

/// Gives every file below `folder` this time.
fn set_times(folder: &Path, time: SystemTime) {
    for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
        match entry.file_type().unwrap().is_dir() {
            true => set_times(&entry.path(), time),
            false => {
                let file = File::options().append(true).open(entry.path());
                file.unwrap().set_modified(time).unwrap();
            }
        }
    }
}

#[test]
fn two_clones_in_one_target_folder_are_judged_each_by_its_own_program() {
    let (solved, fresh) = (
        Copy::solved("shared/solved"),
        Copy::of_the_workbook("shared/fresh"),
    );
    // A config above both names the folder.
    let config = solved.path("../.cargo");
    fs::create_dir_all(&config).unwrap();
    let text = "[build]\ntarget-dir = \"built\"\nbuild-dir = \"built\"\n";
    fs::write(config.join("config.toml"), text).unwrap();
    let test = |copy: &Copy| {
        let mut command = copy.command("test toy 1");
        command.env_remove("CARGO_TARGET_DIR");
        crate::support::Said::of(command.output().unwrap())
    };
    test(&solved).ends_with(0).has("4 tests: 4 passed");
    test(&fresh).ends_with(1).has("4 tests: 4 to do");
    test(&solved).ends_with(0).has("4 tests: 4 passed");
}

#[test]
fn a_relative_target_folder_is_as_good_as_another() {
    let (solved, fresh) = (
        Copy::solved("relative/solved"),
        Copy::of_the_workbook("relative/fresh"),
    );
    let test = |copy: &Copy| {
        let mut command = copy.command("test toy 1");
        command.env("CARGO_TARGET_DIR", "../built");
        crate::support::Said::of(command.output().unwrap())
    };
    test(&solved).ends_with(0);
    test(&fresh).ends_with(1).has("4 tests: 4 to do");
}

#[test]
fn old_files_in_the_place_of_others_are_compiled_after_a_plain_cargo_too() {
    let copy = Copy::of_the_workbook("after_cargo");
    let mut cargo = std::process::Command::new(env!("CARGO"));
    cargo
        .args([
            "test",
            "--package",
            "toy-lab",
            "--test",
            "s1_sum",
            "--no-run",
        ])
        .current_dir(&copy.root)
        .env("CARGO_TARGET_DIR", copy.path("target"));
    assert!(cargo.status().unwrap().success());
    let solution = copy.read("solutions/toy/src/lib.rs");
    copy.write("labs/toy/src/lib.rs", &solution);
    set_times(&copy.path("labs/toy/src"), UNIX_EPOCH);
    copy.lab("test toy 1").ends_with(0).has("4 tests: 4 passed");
}

#[test]
fn a_dependency_that_is_restored_from_a_backup_is_compiled_again() {
    const SIM: &str = "tests/sim/src/lib.rs";
    let copy = Copy::solved("restored_dependency");
    let original = copy.read(SIM);
    copy.write(SIM, &format!("{original}fn unused_marker() {{}}\n"));
    copy.lab("test toy 1").ends_with(0).has("unused_marker");

    copy.write(SIM, &original);
    set_times(&copy.path("tests/sim/src"), UNIX_EPOCH);
    let said = copy.lab("grade toy --stages 1");
    assert!(
        !said.has("Compiling sim").err.contains("unused_marker"),
        "{said:?}"
    );
}

#[test]
fn a_unit_test_can_include_any_file_of_its_lab() {
    const LIB: &str = "labs/toy/src/lib.rs";
    let copy = Copy::solved("unit_test_data");
    copy.write("labs/toy/data/four.txt", "4");
    let test = "#[cfg(test)]\nmod tests {\n#[test] fn reads() { assert_eq!(include_str!(\"../data/four.txt\"), \"4\"); }\n}";
    copy.write(LIB, &(copy.read(LIB) + test));
    copy.lab("test toy --mine").has("ok          tests::reads");
}

#[test]
fn a_save_compiles_only_what_it_has_changed() {
    let copy = Copy::solved("save");
    let compiles_lab = || {
        copy.lab("test toy 1")
            .ends_with(0)
            .err
            .contains("Compiling toy-lab")
    };
    let built = copy.root.join(copy.build_folder()).join("runner");
    let programs = || compiled_files(&built).len();
    copy.lab("test toy 2");
    assert!(compiles_lab() && !compiles_lab());
    let of_both_stages = programs();
    copy.edit("labs/toy/src/lib.rs", BROKEN.0, "right + left");
    assert!(compiles_lab());
    assert_eq!(
        programs(),
        of_both_stages,
        "the save has cleaned the package"
    );
}

#[cfg(unix)]
#[test]
fn a_link_that_leads_to_other_sources_is_followed() {
    let copy = Copy::solved("link");
    let link = copy.path("labs/toy/src");
    fs::rename(&link, copy.path("right")).unwrap();
    std::os::unix::fs::symlink(copy.path("right"), &link).unwrap();
    copy.lab("test toy 1").ends_with(0);
    copy.write(
        "wrong/lib.rs",
        &copy.read("right/lib.rs").replace(BROKEN.0, "left - right"),
    );
    fs::remove_file(&link).unwrap();
    std::os::unix::fs::symlink(copy.path("wrong"), &link).unwrap();
    copy.lab("test toy 1").ends_with(1);
}

#[test]
fn a_build_from_the_future_is_not_taken_for_the_newest() {
    let copy = Copy::solved("future");
    copy.lab("test toy 1").ends_with(0);
    let later = SystemTime::now() + Duration::from_secs(7200);
    set_times(&copy.path("target"), later);
    // Once is enough, or each save would compile everything until the clock has caught up.
    copy.lab("test toy 1").ends_with(0);
    let again = copy.lab("test toy 1");
    assert!(!again.err.contains("Compiling"), "{}", again.err);
    set_times(&copy.path("target"), later);
    copy.edit("labs/toy/src/lib.rs", BROKEN.0, BROKEN.1);
    copy.lab("test toy 1")
        .ends_with(1)
        .has("4 tests: 4 not built");
    copy.edit("labs/toy/src/lib.rs", BROKEN.1, "left - right");
    copy.lab("test toy 1").ends_with(1).has("3 failed");
    // The kit has changed, and what uses it must follow it.
    let quiet = "let outcome = \"passed\"; if outcome";
    copy.edit("tests/sim/src/lib.rs", "if outcome", quiet);
    copy.lab("test toy 1").ends_with(1);
    copy.edit("tests/sim/src/lib.rs", "pub fn grade", "pub fn grades");
    copy.lab("test toy 1").ends_with(1).has("4 not built");
}

#[test]
fn a_compile_error_is_reported_whatever_cargo_is_told_to_print() {
    let copy = Copy::solved("progress_bar");
    copy.edit("labs/toy/src/lib.rs", BROKEN.0, BROKEN.1);
    let mut command = copy.command("grade toy --format json");
    command
        .env("CARGO_TERM_PROGRESS_WHEN", "always")
        .env("CARGO_TERM_PROGRESS_WIDTH", "80");
    let said = crate::support::Said::of(command.output().unwrap());
    said.ends_with(1);
    let report: Value = serde_json::from_str(&said.out).unwrap();
    let test = &report["labs"][0]["stages"][0]["tests"][0];
    assert_eq!(test["verdict"], "not_built");
    let message = test["message"].as_str().unwrap();
    let place = "cannot find value `wright` in this scope (labs/toy/src/lib.rs:";
    assert!(message.contains(place), "{message}");
}

#[test]
fn warnings_cost_no_points() {
    let copy = Copy::solved("warnings");
    let needless = "{ let mut sum = left; sum + right }";
    copy.edit("labs/toy/src/lib.rs", BROKEN.0, needless);
    for (name, value) in [
        ("RUSTFLAGS", "-D warnings"),
        ("CARGO_BUILD_RUSTFLAGS", "--forbid unused_mut"),
        ("CARGO_BUILD_WARNINGS", "deny"),
    ] {
        let output = copy.command("test toy 1").env(name, value).output();
        crate::support::Said::of(output.unwrap())
            .ends_with(0)
            .has("variable does not need to be mutable");
    }
}

#[test]
fn a_config_that_denies_warnings_does_not_stop_a_benchmark() {
    let copy = Copy::solved("warnings_in_config");
    let manifest = r#"
package = { name = "lab-bench", edition = "2024" }
bench = [{ name = "toy", harness = false }]

[features]
toy-yours = []
"#;
    copy.write("tests/exercises/bench/Cargo.toml", manifest);
    copy.write(
        "tests/exercises/bench/benches/toy.rs",
        r#"fn main() { let mut time = 7; println!("measured {time}") }"#,
    );
    copy.edit(
        "Cargo.toml",
        "members = [",
        r#"members = ["tests/exercises/bench", "#,
    );
    let config = r#"build = { rustflags = ["-Dwarnings"], warnings = "deny" }"#;
    copy.write(".cargo/config.toml", config);
    copy.lab("bench toy")
        .ends_with(0)
        .has("variable does not need to be mutable")
        .has("measured 7");
}

#[cfg(unix)]
#[test]
fn no_variable_overrides_the_profiles_or_denies_warnings() {
    use std::os::unix::fs::PermissionsExt;
    let copy = Copy::solved("cargo_variables");
    let cargo = env!("CARGO");
    copy.write(
        "cargo",
        &format!("#!/bin/sh\nenv >>\"$0.env\"\nexec '{cargo}' \"$@\"\n"),
    );
    fs::set_permissions(copy.path("cargo"), fs::Permissions::from_mode(0o755)).unwrap();

    let unwanted = [
        "CI=true",
        "TF_BUILD=True",
        "CARGO_INCREMENTAL=0",
        "CARGO_BUILD_WARNINGS=deny",
    ];
    let mut command = copy.command("test toy 1");
    command.envs(unwanted.map(|setting| setting.split_once('=').unwrap()));
    let output = command.env("CARGO", copy.path("cargo")).output().unwrap();
    crate::support::Said::of(output).ends_with(0);
    let seen = copy.read("cargo.env");
    assert_eq!(seen.lines().find(|line| unwanted.contains(line)), None);
}

#[test]
fn a_machine_at_fault_is_named_and_changes_no_verdict() {
    let copy = Copy::solved("at_fault");
    copy.lab("test toy 1").ends_with(0);
    let progress = copy.read(".lab/progress.json");
    let faults = [
        (
            "TMPDIR",
            "/nowhere/at all",
            "/nowhere/at all (from TMPDIR) doesn't exist",
        ),
        ("TMPDIR", "tmp", "is a relative path: set TMPDIR"),
        ("CARGO", "/nowhere/cargo", "/nowhere/cargo"),
        (
            "CARGO_BUILD_TARGET",
            "sparc-unknown-none-elf",
            "sparc-unknown-none-elf",
        ),
    ];
    for (name, value, said) in faults {
        for line in ["test toy 1", "grade toy --format json"] {
            let output = copy.command(line).env(name, value).output();
            let heard = crate::support::Said::of(output.unwrap());
            heard.ends_with(3).has(said);
            assert_eq!(heard.out, "", "{name}={value}");
        }
    }
    assert_eq!(copy.read(".lab/progress.json"), progress);
}

#[test]
fn a_plain_cargo_in_two_clones_with_one_target_folder_tests_each_clones_code() {
    let copies = [
        Copy::solved("plain/solved"),
        Copy::of_the_workbook("plain/fresh"),
    ];
    let config = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../.cargo/config.toml");
    let passes = copies.each_ref().map(|copy| {
        copy.write(".cargo/config.toml", &fs::read_to_string(config).unwrap());
        let mut cargo = std::process::Command::new(env!("CARGO"));
        cargo
            .args(["test", "--package", "toy-lab", "--test", "s1_sum"])
            .current_dir(&copy.root)
            .env("CARGO_TARGET_DIR", copy.path("../built"));
        cargo.output().unwrap().status.success()
    });
    assert_eq!(passes, [true, false]);
}

#[test]
fn an_exercise_runs_the_code_on_the_screen_too() {
    let copy = Copy::solved("exercise");
    let member = "members = [\"tests/exercises/real\", ";
    copy.edit("Cargo.toml", "members = [", member);
    copy.write(
        "tests/exercises/real/Cargo.toml",
        "[package]\nname = \"real\"\nedition = \"2024\"\n[features]\ntoy = []\n[dependencies]\ntoy-lab = { path = \"../../graded/toy\" }\n",
    );
    let main = "fn main() { std::process::exit(i32::from(toy::sum(&[2, 2]) != 4)) }\n";
    copy.write("tests/exercises/real/src/main.rs", main);
    copy.lab("real toy").ends_with(0);
    copy.edit("labs/toy/src/lib.rs", BROKEN.0, "left + right + 1");
    set_times(&copy.path("labs/toy/src"), UNIX_EPOCH);
    copy.lab("real toy").ends_with(1);
}

#[test]
fn a_workbook_that_was_moved_leaves_no_build_behind() {
    let mut copy = Copy::solved("moved/here");
    copy.lab("test toy 1").ends_with(0);
    let there = copy.root.with_file_name("there");
    let _ = fs::remove_dir_all(&there);
    fs::rename(&copy.root, &there).unwrap();
    copy.root = there;
    copy.lab("test toy 1").ends_with(0);
    assert_eq!(fs::read_dir(copy.path("target/lab")).unwrap().count(), 1);
}
