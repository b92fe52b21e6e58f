//! `cargo lab check further`: what becomes of each wrong solution has its name. And the diffs of bug pages, whose comments age.

use crate::support::Copy;

const FURTHER: &str = "\
# Further ways to get a sum wrong

## V1 (stage 1): Two and two are five
```diff
@@ lib.rs add
- left + right
+ left + right + u64::from(left == 2 && right == 2)
```

## S1 (stage 2): A largest that starts at zero
```diff
@@ lib.rs largest
- let mut best = None;
+ let mut best = Some(0);
```

## E1 (stage 2): The largest of the negative ones is lost
```diff
@@ lib.rs largest
- best
+ best.filter(|best| *best >= 0)
  }
```

## L1 (stage 1): A sum that looks at its first number
```diff
@@ lib.rs sum
- numbers.iter().fold(0, |total, number| add(total, *number))
+ let total = numbers.iter().fold(0, |total, number| add(total, *number));
+ total + u64::from(numbers.first() == Some(&7))
```

## P1 (stage 1): A place that is not there
```diff
@@ lib.rs add
- left - right
+ right
```

## C1 (stage 1): A text for a number
```diff
@@ lib.rs add
- left + right
+ \"2\"
```
";

fn toy(name: &str) -> Copy {
    let copy = Copy::of_the_workbook(name);
    copy.write("tests/graded/toy/further.md", FURTHER);
    let test = "name = \"nothing_has_no_largest\", title = \"An empty list's largest is missing\", invariant = \"T-I3\", points = 5, kind = ";
    copy.edit(
        "tests/graded/toy/lab.toml",
        &format!("{test}\"unit\""),
        &format!("{test}\"explored\""),
    );
    copy
}

#[test]
fn the_end_of_each_wrong_solution_has_its_name() {
    let copy = toy("further_ends");
    copy.lab("check further toy")
        .ends_with(1)
        .has("V1 caught by two_and_two_are_four (vector, T-I1): Two and two are five")
        .has("S1 caught by nothing_has_no_largest (explorer, T-I3): A largest")
        .has("E1 caught by a_negative_largest_is_found (script, T-I4): The largest")
        .has("L1 SURVIVED (every vector, script and exploration passes): A sum")
        .has("P1 DOES NOT APPLY: `add` in src/lib.rs has no line `left - right`: A place")
        .has("C1 DOES NOT COMPILE: error[E0308]: mismatched types")
        .has("toy: not caught: L1, P1, C1");
    // With the swarms, luck is told and does not count.
    copy.lab("check further toy L1 V1 --seeds 20")
        .ends_with(1)
        .has("V1 caught by two_and_two_are_four (vector, T-I1; swarm 0/20)")
        .has("L1 SURVIVED (every vector, script and exploration passes; swarm 1/20)")
        .has("toy: not caught: L1");
}

#[test]
fn a_caught_foreign_mistake_leaves_its_screens() {
    let copy = toy("foreign_screens");
    let mistake = FURTHER
        .split("## ")
        .find(|it| it.starts_with("L1"))
        .unwrap();
    copy.write(
        "tests/proofs/labs/toy/foreign/lib.rs",
        &copy.read("solutions/toy/src/lib.rs"),
    );
    copy.write(
        "tests/proofs/labs/toy/foreign/sum.md",
        &format!("## {mistake}"),
    );
    copy.lab("check foreign toy L1 --screens seen")
        .ends_with(0)
        .has("toy: 1 of 1 mistakes are caught")
        .has("replays: 1, with a median of");
    let window = copy.read("seen/toy/L1.window.txt");
    assert!(
        window.contains("Look at") && window.lines().count() <= 24,
        "{window}"
    );
    assert!(copy.read("seen/toy/L1.replay.txt").contains("BROKEN"));
}

#[test]
fn the_check_of_ci_runs_a_sample() {
    let copy = toy("further_sample");
    let only = |id: &str| {
        let section = FURTHER.split("## ").find(|section| section.starts_with(id));
        copy.write(
            "tests/graded/toy/further.md",
            &format!("## {}", section.unwrap()),
        );
    };
    copy.commit("The workbook");
    only("V1");
    copy.lab("check toy --sample")
        .has("toy: 1 further wrong solutions, all caught");
    only("L1");
    copy.lab("check toy --sample")
        .ends_with(1)
        .has("toy: not caught: L1");
}

#[test]
fn an_id_that_is_not_there_is_named() {
    let copy = toy("further_ids");
    let said = copy.lab("check further toy V1 X9 S1 Y7");
    said.ends_with(2)
        .has("the lab `toy` has no `X9`, `Y7` here");
    copy.write(
        "tests/graded/toy/further.md",
        &FURTHER.replace("(stage 2)", "(stage 5)"),
    );
    copy.lab("check further toy V1")
        .ends_with(3)
        .has("further.md:10: the lab has no stage `5`");
}

#[test]
fn a_diff_with_aged_comments_is_written_again() {
    let copy = Copy::of_the_workbook("further_comments");
    let (old, new) = (
        "// A brace } in a comment,",
        "// A brace }, written again,\n    //",
    );
    copy.edit("solutions/toy/src/lib.rs", old, new);
    copy.lab("check toy")
        .ends_with(1)
        .has("toy: T1.md: the diff shows comments that the reference no longer has")
        .has("T1 caught by a_three_in_front_changes_nothing");
    copy.lab("check toy --write").ends_with(0);
    let page = copy.read("tests/graded/toy/bugs/T1.md");
    let context = "     // A brace }, written again,
     // and \"one {\" in a string: '}'.
     let _text = \"a { brace\";
-    numbers.iter()";
    assert!(page.contains(context), "{page}");
    assert!(page.ends_with("\n```\n"), "{page}");
}
