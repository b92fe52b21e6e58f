//! What `cargo lab site` and `cargo lab live` refuse, and what a handout's site lacks. `tests/proofs/scripts/live.sh` builds real ones.

use crate::support::{Copy, Said};
use std::fs;
use std::os::unix::fs::PermissionsExt;

/// A workbook whose lab has scenes.
fn with_scenes(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.write("tests/graded/toy/live.rs", "");
    copy
}

/// Runs `site` with a script in place of the program that this variable names.
fn site_with(copy: &Copy, words: &str, variable: &str, script: &str) -> Said {
    copy.write("stand-in", &format!("#!/bin/sh\n{script}\n"));
    fs::set_permissions(copy.path("stand-in"), fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = copy.command(&format!("site {words}"));
    Said::of(
        command
            .env(variable, copy.path("stand-in"))
            .output()
            .unwrap(),
    )
}

#[test]
fn without_the_target_it_says_what_to_install() {
    let copy = with_scenes("site_target");
    site_with(&copy, "public", "RUSTC", "echo /no/such/folder")
        .ends_with(3)
        .has("rustup target add wasm32-unknown-unknown");
    assert!(!copy.path("public").exists());
}

#[test]
fn a_folder_with_other_files_is_left_alone() {
    let copy = with_scenes("site_folder");
    copy.write("public/index.html", "mine");
    copy.lab("site public").ends_with(2).has("isn't empty");
    assert_eq!(copy.read("public/index.html"), "mine");
    copy.lab("site").ends_with(2).has("cargo lab site <FOLDER>");
}

#[test]
fn a_handout_runs_no_reference_unless_the_instructor_names_one() {
    let copy = with_scenes("site_handout");
    let student = Copy {
        root: copy.root.with_file_name("site_handout_out"),
    };
    let _ = fs::remove_dir_all(&student.root);
    copy.lab("course handout ../site_handout_out toy")
        .ends_with(0);
    student
        .lab("live toy")
        .ends_with(3)
        .has("no reference solution");
    let book = r#"mkdir -p "$5" && echo page >"$5/index.html""#;
    site_with(&student, "public", "LAB_BOOK", book)
        .ends_with(0)
        .has("--references");
    assert_eq!(student.read("public/index.html"), "page\n");
    assert_eq!(student.read("public/assets/live/engines.json"), "{}");
    student
        .lab("site public --references .")
        .ends_with(2)
        .has("has no reference solution");
    // With the full workbook, it goes on to the compiler.
    site_with(
        &student,
        "public --references ../site_handout",
        "RUSTC",
        "echo /no/such/folder",
    )
    .has("rustup target add");
}
