//! The results that earlier releases stored still open, and a later run adds to them.
//!
//! Each directory in `fixtures/results` is what that commit's `course grade` wrote for the toy lab,
//! apart from the logs and the feedback. Ann has 27 points, and Bob's code doesn't compile.

use crate::support::class::Class;
use crate::support::copy;
use std::path::Path;

fn a_late_submission_joins_the_results_of(release: &str) {
    let class = Class::new(&format!("old_results_{release}"));
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/results");
    copy(&fixtures.join(release), &class.copy.path("results"));
    class.copy.write("seed.key", "a key for the fixture\n");
    let old_rows = class.table("results")[..2].to_vec();

    class
        .copy
        .lab("course merge results --out merged")
        .ends_with(0);
    assert_eq!(class.table("merged")[..2], old_rows);

    class.hand_in("cy/src/lib.rs", &class.reference());
    class
        .grade("--no-sandbox")
        .has("this run adds to the results of");
    let table = class.table("results");
    assert_eq!(table[..2], old_rows);
    let (name, status, points, _) = &table[2];
    assert_eq!([name, status, points], ["cy", "graded", "27"]);
    assert_eq!(
        class.result("results", "cy")["report"]["seed_key_id"],
        class.result("results", "ann")["report"]["seed_key_id"]
    );
}

#[test]
fn a_late_submission_joins_the_results_of_0_1() {
    a_late_submission_joins_the_results_of("1e6562e");
}

#[test]
fn a_late_submission_joins_the_results_of_0_3() {
    a_late_submission_joins_the_results_of("5752a13e");
}

#[test]
fn a_late_submission_joins_the_results_of_0_4() {
    a_late_submission_joins_the_results_of("f0808333");
}
