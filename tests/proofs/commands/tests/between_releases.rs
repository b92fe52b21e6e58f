//! Between two releases, no command takes a change of ours for the learner's: in a clone, a download, a handout or a new workbook.

use crate::release::git;
use crate::support::Copy;
use crate::support::class::Class;
use serde_json::{Value, json};
use std::fs;

const CHANGED_BY_US: &str = "tests/graded/toy/s1_sum.rs";
const ADDED_BY_US: &str = "tests/graded/toy/added.txt";
const CHANGED_BY_LEARNER: &str = "tests/graded/toy/s2_own.rs";
const WORKFLOW: &str = ".github/workflows/book.yml";
const SETTINGS: [&str; 4] = [
    ".vscode/settings.json",
    ".gitattributes",
    ".devcontainer/devcontainer.json",
    ".ignore",
];

fn append(copy: &Copy, file: &str, line: &str) {
    copy.write(file, &format!("{}{line}\n", copy.read(file)));
}

/// Our repository, with changes since its last release.
fn main_branch(name: &str) -> Copy {
    let main = Copy::of_the_workbook(name);
    main.write(".gitignore", "/target/\n/.lab/\n");
    main.lab("reset nasty").ends_with(0);
    main.lab("check release --write").ends_with(0);
    fs::rename(
        main.path("tests/release.sha256"),
        main.path("tests/last-release.sha256"),
    )
    .unwrap();
    append(&main, CHANGED_BY_US, "// Ours.");
    for file in SETTINGS.iter().chain(&[ADDED_BY_US, WORKFLOW]) {
        main.write(file, "# Ours.\n");
    }
    main.commit("Change");
    main
}

fn change_again(main: &Copy) {
    append(main, CHANGED_BY_US, "// Ours again.");
    fs::remove_file(main.path(ADDED_BY_US)).unwrap();
    main.commit("Change again");
}

/// A place next to `main` where no folder is yet.
fn beside(main: &Copy, name: &str) -> Copy {
    let root = main.root.with_file_name(name);
    let _ = fs::remove_dir_all(&root);
    Copy { root }
}

fn clone_of(main: &Copy, name: &str) -> Copy {
    let clone = beside(main, name);
    git(
        main,
        &[
            "clone",
            "--quiet",
            "--no-local",
            "--depth=1",
            ".",
            &format!("../{name}"),
        ],
    );
    clone
}

#[track_caller]
fn assert_grade_names(copy: &Copy, baseline: &str, changed: &[&str]) {
    let said = copy.lab("grade toy --stages 1 --format json");
    let report: Value = serde_json::from_str(&said.ends_with(1).out).unwrap();
    assert_eq!(report["changed"], json!(changed));
    assert_eq!(report["baseline"], baseline);
}

#[track_caller]
fn assert_update_names_only_the_learners_change(new: &Copy, old: &Copy) {
    let name = old.root.file_name().unwrap().display();
    let said = new.lab(&format!("update ../{name}"));
    said.ends_with(0)
        .has(&format!("{CHANGED_BY_LEARNER}: you had changed it"));
    assert_eq!(
        said.out.matches("you had changed").count(),
        1,
        "{}",
        said.out
    );
    assert_grade_names(old, "list", &[]);
}

#[test]
fn a_clone_has_no_list_and_blames_nothing_on_the_learner() {
    let main = main_branch("between_clone_main");
    let clone = clone_of(&main, "between_clone");
    clone.lab("check release").ends_with(0);
    change_again(&main);
    git(&clone, &["pull", "--ff-only"]);
    assert_grade_names(&clone, "unknown", &[]);
}

#[test]
fn a_class_is_graded_in_a_clone_that_has_written_a_list() {
    let class = Class {
        copy: clone_of(&main_branch("between_class_main"), "between_class"),
    };
    class.copy.lab("check release --write").ends_with(0);
    append(&class.copy, CHANGED_BY_LEARNER, "// Mine.");
    class.hand_in("ann/src/lib.rs", &class.reference());
    class.grade("--no-sandbox").ends_with(0);
    let result = class.result("results", "ann");
    assert_eq!(result["report"]["changed"], json!([CHANGED_BY_LEARNER]));
}

#[test]
fn a_download_cannot_tell_and_keeps_a_copy() {
    let main = main_branch("between_download_main");
    let download = clone_of(&main, "between_download");
    fs::remove_dir_all(download.path(".git")).unwrap();
    append(&download, CHANGED_BY_LEARNER, "// Mine.");
    download
        .lab("grade toy --stages 1")
        .has("can't tell whether any provided files changed");
    change_again(&main);
    append(
        &main,
        "book/src/toy/1-sum.md",
        "The last release's list knows the old page.",
    );
    let said = main.lab("update ../between_download");
    said.ends_with(0).has("2 files that you may have changed");
    assert!(!said.out.contains(": you had changed"), "{}", said.out);
    // No list has this file, so it may be the learner's.
    assert_grade_names(&download, "list", &[ADDED_BY_US]);
    download.lab("update --undo").ends_with(0);
    assert!(download.read(CHANGED_BY_LEARNER).ends_with("// Mine.\n"));
}

#[track_caller]
fn assert_has_settings_and_no_workflows(copy: &Copy) {
    for file in SETTINGS {
        assert_eq!(copy.read(file), "# Ours.\n", "{file}");
    }
    assert!(!copy.path(".github").exists());
}

#[test]
fn a_new_workbook_lists_what_it_got() {
    let main = main_branch("between_new_main");
    let new = beside(&main, "between_new");
    main.lab("new ../between_new").ends_with(0);
    assert_has_settings_and_no_workflows(&new);
    new.lab("check release").ends_with(0).has("up to date");
    append(&new, CHANGED_BY_LEARNER, "// Mine.");
    assert_grade_names(&new, "list", &[CHANGED_BY_LEARNER]);
    change_again(&main);
    assert_update_names_only_the_learners_change(&main, &new);
}

#[test]
fn a_handout_lists_what_it_got() {
    let main = main_branch("between_handout_main");
    let old = beside(&main, "between_handout");
    let new = beside(&main, "between_handout_new");
    // Cargo rewrites it in the handout.
    main.write("Cargo.lock", "version = 4\n");
    main.lab("course handout ../between_handout toy")
        .ends_with(0);
    assert_has_settings_and_no_workflows(&old);
    append(&old, CHANGED_BY_LEARNER, "// Mine.");
    assert_grade_names(&old, "list", &[CHANGED_BY_LEARNER]);
    change_again(&main);
    main.lab("course handout ../between_handout_new toy")
        .ends_with(0);
    assert_update_names_only_the_learners_change(&new, &old);
    fs::remove_file(old.path("tests/release.sha256")).unwrap();
    assert_grade_names(&old, "unknown", &["tests/release.sha256"]);
}

#[test]
fn an_update_brings_editor_settings_and_keeps_the_learners() {
    let main = main_branch("between_settings_main");
    let old = Copy::of_the_workbook("between_settings");
    old.lab("check release --write").ends_with(0);
    main.lab("update ../between_settings").ends_with(0);
    assert_has_settings_and_no_workflows(&old);
    old.lab("update --undo").ends_with(0);

    let [own, edited, untouched, _] = SETTINGS;
    let mine = [own, ".vscode/launch.json", WORKFLOW];
    for file in mine {
        old.write(file, "# Mine.\n");
    }
    main.lab("update ../between_settings")
        .ends_with(0)
        .has(&format!("kept      {own}"));
    old.write(edited, "# Mine.\n");
    for file in SETTINGS {
        main.write(file, "# Newer.\n");
    }
    main.lab("update ../between_settings").ends_with(0);
    assert_eq!(old.read(untouched), "# Newer.\n");
    for file in mine.iter().chain(&[edited]) {
        assert_eq!(old.read(file), "# Mine.\n", "{file}");
    }
    assert_grade_names(&old, "list", &[]);
}

#[test]
fn a_checkout_with_crlf_gives_the_same_handout() {
    let main = main_branch("between_crlf_main");
    append(&main, "Cargo.toml", "[workspace.lints.rust]");
    main.write("tests/course/setup.sh", "#!/bin/sh\n");
    main.write("tests/binary", "\0\r\n");
    let links = "[One](../../../tests/course/setup.sh) [Two](../../../tests/binary)";
    append(&main, "book/src/toy/README.md", links);
    main.commit("Add");
    let windows = beside(&main, "between_crlf");
    git(
        &main,
        &[
            "clone",
            "--config",
            "core.autocrlf=true",
            ".",
            "../between_crlf",
        ],
    );
    assert!(windows.read("Cargo.toml").contains("\r\n"));
    let [expected, found] = [&main, &windows].map(|source| {
        let handout = beside(&main, "between_crlf_handout");
        source
            .lab("course handout ../between_crlf_handout toy")
            .ends_with(0);
        assert!(handout.read("Cargo.toml").contains("unexpected_cfgs"));
        assert_eq!(handout.read("tests/course/setup.sh"), "#!/bin/sh\n");
        assert_eq!(handout.read("tests/binary"), "\0\r\n");
        handout.read("tests/release.sha256")
    });
    assert_eq!(found, expected);
}

#[test]
fn a_raised_dependency_leaves_the_labs_lock_files_alone() {
    let main = Copy::of_the_workbook("between_locks");
    let lock = |version: &str| {
        format!(
            "[[package]]\nname = \"a\"\nversion = \"{version}\"\nsource = \"registry+file:///a\"\n"
        )
    };
    main.write("labs/toy/Cargo.lock", &lock("1.0.0"));
    main.write("Cargo.lock", &lock("1.0.1"));
    main.lab("check generated")
        .ends_with(1)
        .has("labs/nasty/Cargo.lock");
    main.write("labs/nasty/Cargo.lock", &lock("1.0.0"));
    main.lab("check generated").ends_with(0);
    main.lab("check generated --write").ends_with(0);
    assert_eq!(main.read("labs/toy/Cargo.lock"), lock("1.0.0"));
}
