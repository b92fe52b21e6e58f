//! People keep links to the book and commands that name a test, so the anchors and the test names of a release have to stay.

use crate::release::git_in;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::verdict::as_name;
use std::fs;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// Checks out the last release as `name`. Each release passes these tests, so the last one covers the earlier ones.
fn last_release(name: &str) -> PathBuf {
    let releases = fs::read_to_string(root().join("tests/releases.txt")).unwrap();
    let (commit, _) = releases.lines().last().unwrap().split_once(' ').unwrap();
    let released = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    if released.exists() {
        fs::remove_dir_all(&released).unwrap();
    }
    let place = released.to_str().unwrap();
    git_in(&root(), &["clone", "--shared", "--no-checkout", ".", place]);
    git_in(&released, &["checkout", commit]);
    released
}

#[test]
#[ignore = "needs the repository's history"]
fn each_anchor_of_the_last_release_is_still_on_its_page() {
    let released = last_release("released-anchors");
    let pages = git_in(
        &released,
        &["ls-files", "book/src/*.md", ":!book/src/assets"],
    );
    assert!(pages.lines().count() > 100, "{pages}");
    let mut lost = Vec::new();
    for page in pages.lines() {
        let before = lab_check::anchors_of(&released.join(page)).unwrap();
        let now = lab_check::anchors_of(&root().join(page)).unwrap();
        lost.extend(before.difference(&now).map(|id| format!("{page}#{id}")));
    }
    assert!(lost.is_empty(), "give these IDs a place again: {lost:#?}");
}

#[test]
#[ignore = "needs the repository's history"]
fn each_name_of_a_test_in_the_last_release_still_means_that_test() {
    let released = Workbook::at(last_release("released-tests")).unwrap();
    let workbook = Workbook::at(root()).unwrap();
    let mut lost = Vec::new();
    for lab in &released.labs {
        let stages = &workbook.lab(&lab.name).unwrap().stages;
        for test in lab.stages.iter().flat_map(Stage::all_tests) {
            let mut names = vec![test.name.clone()];
            names.extend(test.title.as_deref().map(as_name));
            names.extend(test.aliases.iter().cloned());
            for name in names {
                let mut today = stages.iter().flat_map(Stage::all_tests);
                if !today.any(|it| it.name == test.name && it.is_called(&name)) {
                    lost.push(format!("{} {}: {name}", lab.name, test.name));
                }
            }
        }
    }
    assert!(lost.is_empty(), "add these to `aliases`: {lost:#?}");
}
