//! Code that does not compile: an independent stage costs only its own points, and a missing crate is explained.

use crate::support::class::Class;
use crate::support::{Copy, Said};
use serde_json::Value;
use std::fs;

const LIBRARY: &str =
    "pub mod big;\npub mod sums;\nmod shared;\npub use big::largest;\npub use sums::sum;\n";
const SUMS: &str = "/// **Task 1.1**\npub fn sum(numbers: &[u64]) -> u64 {\n    crate::shared::same(numbers).iter().sum()\n}\n";
const BIG: &str = "/// **Task 2.1**\npub fn largest(numbers: &[i64]) -> Option<i64> {\n    crate::shared::same(numbers).iter().max().copied()\n}\n";
const SHARED: &str = "pub fn same<T>(it: T) -> T {\n    it\n}\n";

/// Writes a finished lab with a module for each stage, and one that both use.
fn finish(copy: &Copy, folder: &str) {
    for (file, text) in [
        ("lib", LIBRARY),
        ("sums", SUMS),
        ("big", BIG),
        ("shared", SHARED),
    ] {
        copy.write(&format!("{folder}/src/{file}.rs"), text);
    }
}

fn make_independent(copy: &Copy) {
    for (from, to) in [
        ("order = 1", "order = 1\nindependent = true"),
        ("own_tests = true\n", ""),
        ("src/lib.rs", "src/sums.rs"),
        ("src/lib.rs", "src/big.rs"),
    ] {
        copy.edit("tests/graded/toy/lab.toml", from, to);
    }
    fs::remove_dir_all(copy.path("tests/graded/toy/bugs")).unwrap();
    finish(copy, "solutions/toy");
    finish(copy, "labs/toy");
}

/// For each stage its points, or the reason why it is not built.
fn stages(said: &Said) -> Vec<String> {
    let report: Value = serde_json::from_str(&said.out).unwrap_or_else(|_| panic!("{said:?}"));
    let stages = report["labs"][0]["stages"].as_array().unwrap().iter();
    let outcome = |stage: &Value| match &stage["tests"][0] {
        test if test["verdict"] == "not_built" => test["message"].to_string(),
        _ => stage["points"].to_string(),
    };
    stages.map(outcome).collect()
}

#[test]
fn a_stage_that_does_not_compile_costs_only_its_own_points() {
    let copy = Copy::of_the_workbook("independent_kinds");
    make_independent(&copy);
    let grade = || stages(&copy.lab("grade toy --format json"));
    let path = copy.path("labs/toy/src/big.rs");
    let changed = |from, to| Some(BIG.replace(from, to).into_bytes());
    for (bytes, reason) in [
        (
            changed(".copied()", ""),
            "mismatched types (labs/toy/src/big.rs:3:5)",
        ),
        (
            changed("}\n", ""),
            "unclosed delimiter (labs/toy/src/big.rs:3:",
        ),
        (changed("i64", "u64"), "s2_own.rs"),
        (Some([b"// \xe9\n", BIG.as_bytes()].concat()), "UTF-8"),
        (None, "file not found for module `big`"),
    ] {
        match &bytes {
            Some(bytes) => fs::write(&path, bytes).unwrap(),
            None => fs::remove_file(&path).unwrap(),
        }
        let stages = grade();
        assert!(
            stages[0] == "10" && stages[1].contains(reason),
            "{stages:?}"
        );
        assert_eq!(fs::read(&path).ok(), bytes);
    }
    // Cargo does not take the last build's copy for these files.
    assert!(grade()[1].contains("file not found"));
    copy.write("labs/toy/src/big.rs", BIG);
    assert_eq!(grade(), ["10", "20"]);
}

#[test]
fn a_stage_is_lost_with_the_code_that_it_uses_and_names_the_real_error() {
    let copy = Copy::of_the_workbook("independent_shared");
    make_independent(&copy);
    let grade = || stages(&copy.lab("grade toy --format json"));
    let uses = |file: &str, text: &str, function: &str| {
        let code = format!("{text}pub fn uses() -> u8 {{ crate::{function}() }}\n");
        copy.write(&format!("labs/toy/src/{file}.rs"), &code);
    };
    // Only stage 2 uses the faulty part of the shared module.
    copy.write(
        "labs/toy/src/shared.rs",
        &format!("{SHARED}pub fn one() -> u8 {{ true }}\n"),
    );
    uses("big", BIG, "shared::one");
    let stages = grade();
    assert!(
        stages[0] == "10" && stages[1].contains("src/shared.rs:4:"),
        "{stages:?}"
    );

    // The shared module uses stage 2, whose syntax error hides all other errors.
    uses("shared", SHARED, "big::one");
    copy.write(
        "labs/toy/src/big.rs",
        &format!("{BIG}pub fn one() -> u8 {{ 1\n"),
    );
    copy.lab("test toy 1")
        .ends_with(0)
        .has("labs/toy/src/big.rs:5");
    uses("sums", SUMS, "big::one");
    assert!(grade().iter().all(|it| it.contains("unclosed delimiter")));
    copy.write("labs/toy/src/sums.rs", &SUMS.replace(".sum()", ""));
    copy.lab("test toy 1")
        .ends_with(1)
        .has("--> labs/toy/src/sums.rs:3:5");
}

#[test]
fn a_class_keeps_the_points_and_hidden_tests_of_the_stage_that_compiles() {
    let class = Class::new("independent_class");
    make_independent(&class.copy);
    class.hide_tests();
    let hidden = "tests/graded/toy/hidden/tests.rs";
    class.copy.edit(
        hidden,
        "toy::given() == \"given\"",
        "toy::largest(&[7]) == Some(7)",
    );
    finish(&class.copy, "in/ann");
    class.hand_in("ann/src/big.rs", &BIG.replace(".copied()", ""));
    class.hand_in("ann/src/sums.rs", &format!("{SUMS}// By Ann.\n"));
    class.grade("--no-sandbox").has("stage 2 does not compile");
    assert_eq!(class.table("results")[0].3, ["12", "0"]);
}

#[test]
fn a_crate_that_the_lab_lacks_is_explained_without_cargo_add() {
    let copy = Copy::solved("independent_crate");
    let solution = copy.read("labs/toy/src/lib.rs");
    for (code, command) in [
        ("fn dice() -> u8 { rand::random() }", "test toy 1"),
        ("use rand;", "grade toy --format json"),
        ("use rand::Rng;", "grade toy --format junit"),
        ("extern crate rand;", "test toy 1"),
    ] {
        copy.write("labs/toy/src/lib.rs", &format!("{solution}{code}\n"));
        let said = copy.lab(command);
        said.ends_with(1)
            .has("t add a crate to a lab")
            .has("labs/toy/Cargo.toml");
        assert!(!said.err.contains("cargo add"), "{said:?}");
    }
}
