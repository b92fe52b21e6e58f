//! A contributor's usual commands use what a plain `cargo test` has compiled. Cargo compiles a crate again for each other set of its
//! features, so the sets must be equal. `tests/tools/same-features` is the place to ask for a feature that is missing.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .ancestors()
        .nth(3)
        .unwrap()
}

/// Each crate that the tests of these packages are built with, and its features.
fn crates(packages: &[&str]) -> BTreeSet<(String, String)> {
    let mut tree = Command::new(env!("CARGO"));
    tree.args([
        "tree", "--locked", "--prefix", "none", "--format", "{p}|{f}|",
    ]);
    tree.args(packages.iter().flat_map(|name| ["--package", name]));
    let output = tree.current_dir(root()).output().unwrap();
    assert!(
        output.status.success(),
        "{}",
        String::from_utf8_lossy(&output.stderr)
    );
    let parse = |line: &str| {
        let mut parts = line.split('|').map(str::to_string);
        Some((parts.next()?, parts.next()?))
    };
    String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(parse)
        .collect()
}

#[test]
fn the_tests_of_one_package_need_no_crate_with_other_features() {
    let all = crates(&[]);
    let labs = lab_core::workbook::manifest::lab_names(&root().join("tests/graded")).unwrap();
    let solutions: Vec<String> = labs.iter().map(|lab| format!("{lab}-solution")).collect();
    let others = "node sim live lab-check lab-core lab-course lab-grade lab-learn lab-end-to-end lab-proofs sim-proofs";
    for package in solutions
        .iter()
        .map(String::as_str)
        .chain(others.split(' '))
    {
        let own = crates(&[package]);
        let is_in_all = |(name, _): &&(String, String)| all.iter().any(|(other, _)| other == name);
        let again: Vec<_> = own.difference(&all).filter(is_in_all).collect();
        assert!(
            own.len() > 10 && again.is_empty(),
            "`cargo test -p {package}` compiles again: {again:?}"
        );
    }
}
