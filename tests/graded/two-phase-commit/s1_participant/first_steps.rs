//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_change_is_private_before_the_commit() {
    grade("F-I8 Isolation", |t| {
        t.script(&by_hand(&[A]).success(has_rows), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            let own = does(w, tx(1), 2, &[add(A, -10)]);
            w.expect_eq(own, vec![Some(80)], "a transaction withdrew 10 from 100 twice");
            let other = does(w, tx(2), 1, &[on(A, 0, Action::Read)]);
            w.expect_eq(
                other,
                vec![Some(100)],
                "another transaction should read the committed balance",
            );
        });
    });
}

#[test]
fn a_bank_votes_yes_on_work_that_it_has_done() {
    grade("F-I5 WAL rule", |t| {
        t.script(&by_hand(&[A]), Promise::default(), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            votes(w, A, tx(1), Vote::Yes);
            w.expect_eq(promises(w, A), vec![tx(1)], "the transactions that are prepared");
        });
    });
}
