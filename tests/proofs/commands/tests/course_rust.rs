//! A course stays on one version of Rust, and an update doesn't take a workbook's pin away.

use crate::release::git;
use crate::support::class::Class;
use crate::support::{Copy, Said};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

const PIN: &str = "rust-toolchain.toml";

/// Nobody in the class has written any code, so grading doesn't compile anything.
const GRADE: &str = "course grade in toy --no-sandbox";

fn instructor(name: &str) -> Copy {
    let class = Class::new(name);
    class.hand_in("ann/src/lib.rs", &class.skeleton());
    class.copy.write(".gitignore", "/target/\n/.lab/\n");
    class.copy
}

fn pin_of(channel: &str) -> String {
    format!("[toolchain]\nchannel = \"{channel}\"\n")
}

/// The command, with a compiler that claims to have this version.
fn command_with(copy: &Copy, rust: &str, line: &str) -> Command {
    // A new name for each version, because cargo remembers what a compiler told it.
    let name = format!("target/rustc-{rust}");
    if !copy.path(&name).exists() {
        let script = format!(
            "#!/bin/sh\n[ \"$1\" = --version ] || exec rustc \"$@\"\necho 'rustc {rust} (mock)'\n"
        );
        copy.write(&name, &script);
        fs::set_permissions(copy.path(&name), fs::Permissions::from_mode(0o755)).unwrap();
    }
    let mut command = copy.command(line);
    command.env("RUSTC", copy.path(&name));
    command
}

fn lab_with(copy: &Copy, rust: &str, line: &str) -> Said {
    Said::of(command_with(copy, rust, line).output().unwrap())
}

/// A path next to the workbook that isn't in use.
fn beside(copy: &Copy, name: &str) -> Copy {
    let root = copy.root.with_file_name(name);
    if root.exists() {
        fs::remove_dir_all(&root).unwrap();
    }
    Copy { root }
}

#[track_caller]
fn hand_out(copy: &Copy, rust: &str, name: &str) -> (Copy, Said) {
    let handout = beside(copy, name);
    let said = lab_with(copy, rust, &format!("course handout ../{name} toy"));
    said.ends_with(0);
    (handout, said)
}

#[track_caller]
fn assert_pins(copy: &Copy, version: &str) {
    let text = copy.read(PIN);
    assert!(text.contains(&pin_of(version)), "{text}");
}

#[test]
fn the_first_handout_records_the_running_rust_for_all_later_ones() {
    let copy = instructor("rust_first");
    let (first, said) = hand_out(&copy, "1.102.0", "rust_first_1");
    said.has("Your course now uses Rust 1.102.0")
        .has("rustup toolchain install")
        .has("cargo lab course rust VERSION");
    assert_pins(&copy, "1.102.0");
    for component in ["rustfmt", "rust-analyzer", "rust-src"] {
        assert!(first.read(PIN).contains(component), "{component}");
    }

    let (second, said) = hand_out(&copy, "1.103.0", "rust_first_2");
    assert_pins(&second, "1.102.0");
    assert!(!said.out.contains("Rust"), "{said:?}");
}

#[test]
fn only_a_supported_stable_rust_is_recorded() {
    let copy = instructor("rust_unstable");
    let handout = beside(&copy, "rust_unstable_out");
    for rust in ["1.103.0-nightly", "1.103.0-beta.2"] {
        lab_with(&copy, rust, "course handout ../rust_unstable_out toy")
            .ends_with(2)
            .has("cargo lab course rust VERSION");
    }
    for word in ["stable", "1.102", "1.102.0-beta"] {
        copy.lab(&format!("course rust {word}"))
            .ends_with(2)
            .has("isn't the full version");
    }
    copy.lab("course rust 1.99.0").ends_with(2).has("too old");
    assert!(!copy.path(PIN).exists() && !handout.root.exists());
}

#[test]
fn grading_stops_at_another_compiler() {
    let copy = instructor("rust_other");
    copy.lab("course rust 1.102.0").ends_with(0);
    for rust in ["1.101.0", "1.103.0", "1.102.0-nightly"] {
        lab_with(&copy, rust, GRADE)
            .ends_with(3)
            .has("rust-toolchain.toml names Rust 1.102.0")
            .has("rustup toolchain install");
    }
    let mut without_rustup = command_with(&copy, "1.101.0", GRADE);
    Said::of(
        without_rustup
            .env_remove("RUSTUP_TOOLCHAIN")
            .output()
            .unwrap(),
    )
    .ends_with(3)
    .has("doesn't come from rustup");
    assert!(!copy.path("results").exists());

    let (handout, _) = hand_out(&copy, "1.102.0", "rust_other_out");
    handout.write("in/ann/src/lib.rs", &handout.read("labs/toy/src/lib.rs"));
    for (workbook, rust, option) in [
        (&copy, "1.101.0", "--dry-run"),
        (&copy, "1.102.1", ""),
        (&handout, "1.101.0", "--in-handout"),
    ] {
        lab_with(workbook, rust, &format!("{GRADE} {option}"))
            .ends_with(0)
            .has(&format!("note: the compiler here is rustc {rust}"));
    }
    assert_eq!(lab_with(&copy, "1.102.0", GRADE).ends_with(0).err, "");
}

#[test]
fn a_pin_that_was_edited_by_hand_is_understood() {
    let copy = instructor("rust_edited");
    let from_windows = format!("\u{feff}{}", pin_of("1.102").replace('\n', "\r\n"));
    copy.write(PIN, &from_windows);
    assert_eq!(lab_with(&copy, "1.102.1", GRADE).ends_with(0).err, "");
    lab_with(&copy, "1.103.0", GRADE).ends_with(3);

    copy.write(PIN, &pin_of("stable"));
    let unversioned = "doesn't name a version of Rust";
    lab_with(&copy, "1.103.0", GRADE)
        .ends_with(0)
        .has(unversioned);
    hand_out(&copy, "1.103.0", "rust_edited_out")
        .1
        .has(unversioned);

    for legacy in ["1.101.0\r\n".to_string(), pin_of("1.101.0")] {
        copy.write("rust-toolchain", &legacy);
        lab_with(&copy, "1.103.0", GRADE)
            .ends_with(3)
            .has("rust-toolchain names Rust 1.101.0");
        assert_pins(&hand_out(&copy, "1.103.0", "rust_edited_out").0, "1.101.0");
    }
    copy.lab("course rust 1.103.0").ends_with(0);
    lab_with(&copy, "1.103.0", GRADE).ends_with(0);
}

#[test]
fn a_course_keeps_its_rust_through_git_pull() {
    let main = instructor("rust_pull_main");
    main.write(PIN, &pin_of("1.100.0"));
    main.commit("Release");
    let [clone, new_clone] = ["rust_pull", "rust_pull_new"].map(|name| beside(&main, name));
    git(&main, &["clone", ".", "../rust_pull"]);
    fs::remove_file(main.path(PIN)).unwrap();
    main.commit("Remove the pin");
    git(&clone, &["pull"]);
    // The clone is months old, so git has forgotten all but the pull.
    git(&clone, &["reflog", "delete", "HEAD@{1}"]);

    let advice = "cargo lab course rust 1.100.0";
    lab_with(&clone, "1.102.0", GRADE).ends_with(3).has(advice);
    lab_with(&clone, "1.100.0", GRADE).ends_with(0).has(advice);
    let (handout, said) = hand_out(&clone, "1.102.0", "rust_pull_out");
    said.has("Rust 1.100.0, which this clone used to pin");
    assert_pins(&handout, "1.100.0");

    git(&main, &["clone", ".", "../rust_pull_new"]);
    assert_pins(
        &hand_out(&new_clone, "1.102.0", "rust_pull_out").0,
        "1.102.0",
    );
}

#[test]
fn a_course_without_a_record_keeps_the_rust_of_its_results() {
    let copy = instructor("rust_results");
    lab_with(&copy, "1.102.0", GRADE)
        .ends_with(0)
        .has("hasn't recorded a version of Rust");
    lab_with(&copy, "1.103.0", GRADE)
        .ends_with(3)
        .has("cargo lab course rust 1.102.0");
    assert_pins(&hand_out(&copy, "1.103.0", "rust_results_out").0, "1.102.0");

    copy.lab("course rust 1.103.0").ends_with(0);
    copy.edit("Cargo.toml", "version = \"0.1.0\"", "version = \"0.2.0\"");
    lab_with(&copy, "1.103.0", GRADE)
        .ends_with(0)
        .has("differ in the compiler (rustc 1.102.0");
}

#[test]
fn an_update_keeps_an_earlier_releases_pin_unless_it_is_too_old() {
    let [old, new] = ["rust_kept", "rust_kept_new"].map(Copy::of_the_workbook);
    let list = "tests/release.sha256";
    old.write(PIN, &pin_of("1.100.0"));
    old.lab("check release --write").ends_with(0);
    let hash = lab_source::file_list::hash(old.read(PIN).as_bytes());
    old.write(list, &format!("{}{hash}  {PIN}\n", old.read(list)));
    // The pin of a full workbook is its owner's, and isn't passed on.
    new.lab("course rust 1.102.0").ends_with(0);
    new.lab("new made").ends_with(0);
    assert!(!new.path("made").join(PIN).exists());

    let update = "update ../rust_kept";
    new.lab(update)
        .ends_with(0)
        .has("kept      rust-toolchain.toml");
    new.lab(update).ends_with(0).has("nothing was changed");
    assert_pins(&old, "1.100.0");
    old.lab("check release").ends_with(0);
    old.lab("update --undo").ends_with(0);
    assert_pins(&old, "1.100.0");

    old.write(PIN, &pin_of("1.95.0"));
    new.lab(update).ends_with(0).has("this release needs 1.100");
    assert!(!old.path(PIN).exists());
    old.lab("update --undo").ends_with(0);
    assert_pins(&old, "1.95.0");
}

#[test]
fn a_course_moves_on_from_a_rust_that_is_too_old() {
    let copy = instructor("rust_outgrown");
    copy.write(PIN, &pin_of("1.95.0"));
    copy.commit("Release");
    lab_with(&copy, "1.95.0", GRADE).ends_with(0);
    let advice = "Move your course to 1.100.0 or later";
    lab_with(&copy, "1.100.1", GRADE).ends_with(3).has(advice);
    let rejected = beside(&copy, "rust_outgrown_out");
    lab_with(&copy, "1.100.1", "course handout ../rust_outgrown_out toy")
        .ends_with(2)
        .has(advice);
    assert!(!rejected.root.exists());

    fs::remove_file(copy.path(PIN)).unwrap();
    copy.commit("Remove the pin");
    let (handout, _) = hand_out(&copy, "1.100.1", "rust_outgrown_out");
    assert_pins(&handout, "1.100.1");
}

#[test]
fn a_handout_brings_its_pin_to_a_student() {
    let copy = instructor("rust_student_course");
    let (student, _) = hand_out(&copy, "1.101.0", "rust_student");
    copy.lab("course rust 1.102.0").ends_with(0);
    let (next, _) = hand_out(&copy, "1.101.0", "rust_student_next");

    let update = "update ../rust_student";
    next.lab(update)
        .ends_with(0)
        .has("rust-toolchain.toml: your course uses Rust 1.102.0\n");
    assert_pins(&student, "1.102.0");
    student.lab("update --undo").ends_with(0);
    assert_pins(&student, "1.101.0");

    student.write(PIN, &pin_of("stable"));
    next.lab(update)
        .ends_with(0)
        .has("your course uses Rust 1.102.0; you had changed it");
    assert_pins(&student, "1.102.0");

    student.write(PIN, &pin_of("1.103.0"));
    next.lab(update)
        .ends_with(0)
        .has("1.102.0, which is older than your 1.103.0");
}
