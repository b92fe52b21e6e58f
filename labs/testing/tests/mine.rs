//! Your own tests. To run them on your code, use `cargo test --test mine` in the lab's directory.

#[rustfmt::skip]
#[path = "../../../tests/graded/testing/support.rs"]
mod support;

use dist_testing::{Call, Op, checker, claims};
use support::drawing::parse;
use support::runs::Suite;

// ANCHOR: drawn
#[test]
#[ignore = "remove this line once you've finished stage 1"]
fn a_job_that_timed_out_may_show_up_late() {
    let history = parse(
        "
        Ann [ add 1: timeout ]
        Bob                    [ list: none ] [ list: 1 ]
        ",
    );
    assert_eq!(checker::check(&history), Ok(()));
}
// ANCHOR_END: drawn

// ANCHOR: sometimes
#[test]
#[ignore = "remove this line when you start stage 3"]
fn sometimes_two_workers_want_the_same_job() {
    let suite = Suite {
        check: claims::check,
        next: claims::next,
        faults: claims::faults,
    };
    let has_rivals = |history: &Vec<Call>| {
        let claims = || {
            history
                .iter()
                .filter(|call| matches!(call.op, Op::Claim(_)))
        };
        claims().any(|a| claims().any(|b| a.op == b.op && a.client != b.client))
    };
    let runs = (0..100)
        .map(|run| suite.correct_history(run))
        .filter(has_rivals)
        .count();
    assert!(runs >= 10, "it only happened in {runs} of 100 runs");
}
// ANCHOR_END: sometimes
