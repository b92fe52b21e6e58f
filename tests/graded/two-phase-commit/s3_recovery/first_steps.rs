//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_bank_that_hasnt_voted_unlocks_its_account_after_a_timeout() {
    grade("F-I7 Resolve", |t| {
        t.script(&coordinated(3, &[A]).success(has_rows), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            w.run_for(silence() * 2);
            w.expect_of(
                RESOLVE,
                is_free(w, A),
                "A timed out before it voted, so it should unlock its account",
            );
        });

        // `bank-server` turns `recovers` off, because a person at a prompt can take any time.
        t.script(&by_hand(&[A]).success(has_rows), (), |w| {
            does(w, tx(1), 1, &[add(A, -10)]);
            w.run_for(silence() * 2);
            w.expect(!is_free(w, A), "`recovers` is off, so A should keep the transaction");
        });

        inquiries::only_its_own_requests_end_a_silence(t);
        inquiries::a_bank_keeps_asking(t);
        inquiries::a_bank_asks_the_other_one(t);
    });
}

#[test]
fn a_bank_answers_another_participant() {
    grade("F-I1 Agreement", inquiries::a_bank_is_asked_twice);
}
