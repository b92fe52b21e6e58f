//! People keep links to the book and commands that name a test, so the anchors and the test names of a release have to stay.

use crate::release::git_in;
use lab_core::workbook::Workbook;
use lab_core::workbook::manifest::Stage;
use lab_core::workbook::tables::{read_table, table};
use lab_core::workbook::verdict::as_name;
use std::collections::{BTreeMap, BTreeSet};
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

/// Returns the address of every page and anchor in a checkout's book, such as `lock/1-table.html#predict`.
fn addresses(checkout: &Path) -> BTreeSet<String> {
    let source = checkout.join("book/src");
    let pages = git_in(&source, &["ls-files", "*.md", ":!assets"]);
    assert!(pages.lines().count() > 100, "{pages}");
    let mut addresses = BTreeSet::new();
    for page in pages.lines() {
        let address = page.replace(".md", ".html");
        let anchors = lab_check::anchors_of(&source.join(page)).unwrap();
        addresses.extend(anchors.iter().map(|id| format!("{address}#{id}")));
        addresses.insert(address);
    }
    addresses
}

/// Returns the redirects in a checkout's `book.toml`, from the old address to the new one.
fn redirects(checkout: &Path) -> BTreeMap<String, String> {
    let config = read_table(&checkout.join("book/book.toml")).unwrap();
    let html = table(&table(&config, "output"), "html");
    let mut redirects = BTreeMap::new();
    for (old, new) in table(&html, "redirect") {
        // mdBook ignores an anchor's redirect on an existing page if the slash is missing.
        let old = old.strip_prefix('/').expect("it starts with a slash");
        // The new address is relative to the old page.
        let dir = &old[..old.rfind('/').map_or(0, |slash| slash + 1)];
        redirects.insert(old.to_owned(), format!("{dir}{}", new.as_str().unwrap()));
    }
    redirects
}

#[test]
#[ignore = "needs the repository's history"]
fn each_address_of_the_last_release_still_leads_somewhere() {
    let released = last_release("released-anchors");
    let today = addresses(&root());
    let forwarded = redirects(&root());

    let mut lost = addresses(&released);
    lost.extend(redirects(&released).into_keys());
    lost.retain(|old| !today.contains(old) && !forwarded.contains_key(old));
    assert!(lost.is_empty(), "give these a place again: {lost:#?}");

    for (old, new) in &forwarded {
        assert!(!today.contains(old), "{old} exists, but is redirected");
        assert!(today.contains(new), "{old} leads to the missing {new}");
    }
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
