//! A step for a star runs by default and shows its failure, but changes no points, no exit code and
//! no JUnit result. That's why our labs only use stars for costs.

use crate::support::Copy;
use lab_core::workbook::Workbook;
use std::path::Path;

const NAME: &str = "a_long_list_has_a_sum";
const TITLE: &str = "A long list has a sum";

/// A finished toy lab whose first stage has a step for a star, in which the sum of ten ones must be `wanted`.
fn with_a_star(name: &str, wanted: u64) -> Copy {
    let copy = Copy::solved(name);
    let row = format!("stars = [{{ name = \"{NAME}\", invariant = \"T-I1\", kind = \"unit\" }}]");
    let hints = "hints = [\"Add them.\"";
    copy.edit(
        "tests/graded/toy/lab.toml",
        hints,
        &format!("{row}\n{hints}"),
    );
    let file = "tests/graded/toy/s1_sum.rs";
    let check = format!("t.check(toy::sum(&[1; 10]) == {wanted}, \"ten ones\")");
    let test = format!("#[test]\nfn {NAME}() {{ grade(\"T-I1\", |t| {check}); }}\n");
    copy.write(file, &(copy.read(file) + &test));
    copy
}

#[test]
fn a_failed_star_is_shown_and_costs_nothing() {
    let copy = with_a_star("stars_failed", 11);
    let said = copy.lab("test toy 1");
    said.ends_with(0).has("4 tests: 4 passed");
    said.has(&format!("no star     {TITLE}")).has("ten ones");
    copy.lab("replay").has("ten ones");
    copy.lab(&format!("test toy 1 {NAME}"))
        .ends_with(0)
        .has("ten ones");
    let junit = copy.lab("grade toy --stages 1 --format junit");
    junit
        .ends_with(0)
        .has("tests=\"4\" skipped=\"0\" failures=\"0\"");
    assert!(!junit.out.contains(NAME), "{}", junit.out);
    let list = copy.lab("list");
    assert!(!list.has("10 of 10").out.contains('★'), "{}", list.out);
    copy.lab("check toy").ends_with(1).has(NAME);
}

#[test]
fn a_star_is_earned_only_with_all_tests() {
    let copy = with_a_star("stars_earned", 10);
    let (file, right) = ("labs/toy/src/lib.rs", copy.read("labs/toy/src/lib.rs"));
    copy.edit(file, "    left + right\n", "    left + right.min(1)\n");
    let red = copy.lab("test toy 1");
    assert!(!red.ends_with(1).out.contains(TITLE), "{}", red.out);
    copy.write(file, &right);
    copy.lab("test toy 1")
        .ends_with(0)
        .has(&format!("★           {TITLE}"));
    copy.lab("list").has("★ A long list has a sum");
}

#[test]
fn a_foreign_mistake_that_only_loses_a_star_survives() {
    let copy = with_a_star("stars_foreign", 10);
    let reference = copy.read("solutions/toy/src/lib.rs");
    copy.write("tests/proofs/labs/toy/foreign/lib.rs", &reference);
    let mistake = "## F1 (stage 1): Ten ones have no sum\n\
        ```diff\n\
        @@ lib.rs sum\n\
        + if numbers == [1; 10] { return 0; }\n \
        numbers.iter().fold(0, |total, number| add(total, *number))\n\
        ```\n";
    copy.write("tests/proofs/labs/toy/foreign/sum.md", mistake);

    copy.lab("check foreign toy F1")
        .ends_with(1)
        .has("F1 SURVIVED")
        .has("toy: 0 of 1 mistakes are caught");
}

#[test]
fn every_test_of_correctness_in_our_labs_is_worth_points() {
    // These ask for more speed, and for fewer calls, than the contract does.
    let costs = [
        "a_hundred_holds_end_in_time",
        "a_repeated_order_is_not_published_again",
    ];
    let workbook = Workbook::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")).unwrap();

    let mut unscored = Vec::new();
    for lab in &workbook.labs {
        let stars = lab.stages.iter().flat_map(|stage| &stage.stars);
        let names = stars.map(|star| star.name.as_str());
        unscored.extend(names.filter(|name| !costs.contains(name)));

        for test in lab.stages.iter().flat_map(|stage| stage.tests()) {
            // In the testing lab, a false alarm cancels the points for catches instead.
            let is_gate = lab.name == "testing" && test.invariant == "NoFalseAlarm";
            if test.has_zero_points() && !is_gate {
                unscored.push(&test.name);
            }
        }
    }
    assert!(unscored.is_empty(), "give these points: {unscored:#?}");
}
