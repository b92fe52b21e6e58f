//! A test in which nothing succeeds shows nothing, and does not pass.

use crate::odd::{Odd, scenario};
use node::Addr;
use sim::explore::Scope;
use sim::{Scenario, Test, grade, ms};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The odd nodes answer each operation with its own number: here only a large one is a success.
fn demanding(at_least: fn(&u64) -> bool) -> Scenario<crate::odd::Pair> {
    scenario(Odd::Nothing).success(at_least)
}

fn verdict(body: impl Fn(&mut Test)) -> String {
    let graded = catch_unwind(AssertUnwindSafe(|| grade("T-I1", |t| body(t))));
    let said = graded.err().map(|why| *why.downcast::<String>().unwrap());
    said.unwrap_or_default()
}

fn asks(t: &mut Test, good: fn(&u64) -> bool) {
    t.script(&demanding(good), (), |w| {
        w.op(Addr(0), 3);
        w.run_for(ms(10));
    });
}

#[test]
fn a_script_in_which_nothing_succeeds_does_not_pass() {
    assert_eq!(verdict(|t| asks(t, |n| *n == 3)), "");
    let text = verdict(|t| asks(t, |n| *n > 3));
    assert!(text.contains("none of the 1 operations"), "{text}");
    // One run in which something does is enough for the others of the same test.
    let both = verdict(|t| {
        asks(t, |n| *n > 3);
        asks(t, |n| *n == 3);
    });
    assert_eq!(both, "");
}

#[test]
fn nor_does_a_swarm_or_an_exploration() {
    let swarm = |good| verdict(move |t| t.swarm(&demanding(good), ()));
    assert_eq!(swarm(|n| *n == 3), "");
    let text = swarm(|n| *n > 7);
    assert!(text.contains("0 of 1000 operations succeeded"), "{text}");
    let scope = Scope::new().client([(Addr(0), 3)]);
    let explored = |good| verdict(|t| t.explore(&demanding(good), (), &scope));
    assert_eq!(explored(|n| *n == 3), "");
    let text = explored(|n| *n > 3);
    assert!(text.contains("none of the 1 operations"), "{text}");
}
