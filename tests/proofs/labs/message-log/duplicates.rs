//! Messages that arrive twice.

use crate::support::brokers::*;
use crate::support::*;
use sim::{grade, ms};

#[test]
fn a_copy_of_the_leaders_answer_starts_no_second_chain_of_fetches() {
    grade("E-I12 Progress", |t| {
        t.script(&brokers(4, 2, &[S1, S2]), (), |w| {
            start(w);
            w.hold(S2, S1);
            w.duplicate_next(S1, S2, ms(1));
            w.op(S1, produce("pay 4711"));
            w.run_for(ms(5));
            w.expect_eq(values(w, S2), vec!["pay 4711".to_owned()], "the follower's log");
            w.expect_eq(w.waiting().len(), 1, "the follower's fetches after the two answers");
            w.release(S2, S1);
            w.run_for(ms(5));
        });
    });
}
