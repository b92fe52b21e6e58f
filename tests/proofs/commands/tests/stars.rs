//! A step for a star runs by default and shows its failure, but changes no points, no exit code and no JUnit result.

use crate::support::Copy;

const NAME: &str = "a_long_list_has_a_sum";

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
    said.has(&format!("no star     {NAME}")).has("ten ones");
    copy.lab("replay").has("ten ones");
    copy.lab(&format!("test toy 1 {NAME}"))
        .ends_with(0)
        .has("ten ones");
    let junit = copy.lab("grade toy --stages 1 --format junit");
    junit.ends_with(0).has("tests=\"4\" failures=\"0\"");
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
    assert!(!red.ends_with(1).out.contains(NAME), "{}", red.out);
    copy.write(file, &right);
    copy.lab("test toy 1")
        .ends_with(0)
        .has(&format!("★           {NAME}"));
    copy.lab("list").has("★ a long list has a sum");
}
