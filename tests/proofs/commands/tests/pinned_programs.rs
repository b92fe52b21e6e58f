//! A test program stays usable while cargo compiles its target again.

use crate::support::{Copy, Said};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

/// A compiler that first empties its output directory, as cargo does from 1.102 on.
const EMPTYING_COMPILER: &str = r#"#!/bin/sh
for word; do
  [ "$previous" = --out-dir ] && find "$word" -mindepth 1 -delete
  previous=$word
done
exec rustc "$@"
"#;

/// Changes a signature, so it can't share a program with the reference and the bug T2.
const BUG_WITH_ITS_OWN_BUILD: &str = "---
id: T0
stage: 2
invariant: T-I4
title: a largest that skips the first number
mine: true
---

## T0: a largest that skips the first number

The story.

```diff
--- a/solutions/toy/src/lib.rs
+++ b/solutions/toy/src/lib.rs
@@ -21,3 +21,4 @@
 /// **Task 2.1**: the largest, if there is one.
-pub fn largest(numbers: &[i64]) -> Option<i64> {
+pub fn largest(all: &[i64]) -> Option<i64> {
+    let numbers = &all[1..];
     let mut best = None;
```
";

const OWN_TEST: &str = "#[test]
fn one_negative_number() {
    assert_eq!(toy::largest(&[-1]), Some(-1));
}
";

#[test]
fn a_bug_with_its_own_build_does_not_delete_the_program_of_the_others() {
    let copy = Copy::solved("emptied_output");
    copy.write("tests/graded/toy/bugs/T0.md", BUG_WITH_ITS_OWN_BUILD);
    copy.write("labs/toy/tests/mine.rs", OWN_TEST);
    copy.write("compiler", EMPTYING_COMPILER);
    fs::set_permissions(copy.path("compiler"), Permissions::from_mode(0o755)).unwrap();

    let mut command = copy.command("test toy --mine");
    command.env("RUSTC", copy.path("compiler"));
    Said::of(command.output().unwrap())
        .ends_with(0)
        .has("2 of 3  your tests on T0 … `one_negative_number` catches it")
        .has("3 of 3  your tests on T2 … `one_negative_number` catches it");

    let pinned = copy.root.join(copy.build_folder()).join("pinned");
    let entries = fs::read_dir(pinned).unwrap();
    let left: Vec<_> = entries.map(|entry| entry.unwrap().file_name()).collect();
    assert_eq!(left, [".lock"]);
}
