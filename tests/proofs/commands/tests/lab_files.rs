//! A lab stands once, in its `lab.toml`, and the learner's folder is the learner's.

use crate::support::{Copy, Said};
use std::fs;
use std::process::Command;

const MANIFEST: &str = "tests/graded/toy/lab.toml";

/// Plain cargo, started in a folder of the copy.
fn cargo(copy: &Copy, folder: &str, line: &str) -> Said {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(line.split(' ')).current_dir(copy.path(folder));
    Said::of(cargo.env_remove("CARGO_TARGET_DIR").output().unwrap())
}

#[test]
fn what_follows_from_lab_toml_is_checked_and_written() {
    let copy = Copy::of_the_workbook("generated");
    copy.lab("check generated").ends_with(0);
    copy.edit(
        MANIFEST,
        "slug = \"own\"",
        "slug = \"max\"\npages = [\"more.md\"]",
    );
    copy.lab("check generated")
        .has("lists the page book/src/toy/more.md, which is missing");
    copy.write("book/src/toy/more.md", "# More sums\n");
    let files = "tests/graded/toy/Cargo.toml, tests/graded/toy/stages.rs, labs/toy/Cargo.toml, labs/toy/README.md, book/src/SUMMARY.md";
    copy.lab("check generated").ends_with(1).has(files);
    copy.lab("check generated --write").ends_with(0);
    copy.lab("check generated").ends_with(0);
    let entries = "  - [2. Largest](toy/2-max.md)\n  - [More sums](toy/more.md)\n- [Tricks]";
    assert!(copy.read("book/src/SUMMARY.md").contains(entries));
    assert!(
        copy.read("tests/graded/toy/stages.rs")
            .contains("mod s2_max;")
    );
}

#[test]
fn order_and_programs_come_from_lab_toml() {
    let copy = Copy::of_the_workbook("order");
    let program =
        "order = 7\n[[program]]\nname = \"no-abacus\"\nversion = \"-V\"\ninstall = \"carve one\"\n";
    copy.edit(MANIFEST, "order = 1\n", program);
    copy.edit(
        "tests/graded/nasty/lab.toml",
        "points = 15\n",
        "points = 15\norder = 3\n",
    );
    copy.lab("next").has("now at nasty 1");
    copy.lab("doctor --port 0").has("for toy: carve one");
}

#[test]
fn cargo_in_the_labs_folder_tests_the_learners_code_and_a_broken_manifest_is_restored() {
    let copy = Copy::of_the_workbook("own_folder");
    let runs_the_skeleton = || {
        cargo(&copy, "labs/toy/src", "test --offline --test s1_sum")
            .ends_with(101)
            .has("task 1.1");
    };
    runs_the_skeleton();
    copy.edit("labs/toy/src/lib.rs", "//! Sums.", "//! My sums.");
    copy.write("labs/toy/Cargo.toml", "[package");
    cargo(&copy, "", "metadata --offline --no-deps").ends_with(0);
    copy.lab("reset toy --manifest")
        .ends_with(0)
        .has("your version is backed up in .lab/backup/toy/");
    runs_the_skeleton();
    fs::remove_file(copy.path("labs/toy/Cargo.toml")).unwrap();
    copy.lab("reset toy --manifest").ends_with(0);
    copy.lab("check generated").ends_with(0);
    assert!(copy.read("labs/toy/src/lib.rs").contains("My sums"));
}

#[test]
fn a_stage_is_built_with_its_own_features_only() {
    let copy = Copy::solved("stage_features");
    copy.edit(
        MANIFEST,
        "slug = \"own\"",
        "slug = \"own\"\nfeatures = [\"slow\"]",
    );
    let features = "default = [\"slow\"]\nslow = []";
    copy.edit(
        "solutions/toy/Cargo.toml",
        "default = [\"server\"]",
        features,
    );
    copy.lab("check generated --write").ends_with(0);
    let marker = "#[cfg(feature = \"slow\")]\ncompile_error!(\"with slow\");\n/// What is given";
    copy.edit("labs/toy/src/lib.rs", "/// What is given", marker);
    copy.lab("test toy 1").ends_with(0);
    copy.lab("test toy 2").ends_with(1).has("with slow");
}

#[test]
fn an_update_brings_the_manifest_to_a_workbook_that_has_none() {
    let old = Copy::of_the_workbook("no_manifest_old");
    fs::remove_file(old.path("labs/toy/Cargo.toml")).unwrap();
    old.write("labs/toy/README.md", "My notes.\n");
    let new = Copy::of_the_workbook("no_manifest_new");
    new.lab("update ../no_manifest_old").ends_with(0);
    assert_eq!(
        old.read("labs/toy/Cargo.toml"),
        new.read("labs/toy/Cargo.toml")
    );
    assert_eq!(old.read("labs/toy/README.md"), "My notes.\n");
}
