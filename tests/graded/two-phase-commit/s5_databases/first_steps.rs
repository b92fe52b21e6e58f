//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_prepared_transaction_gets_a_yes_vote() {
    grade("F-I3 Validity", |t| {
        t.script(&driver_alone(), (), |w| {
            let vote = vote_after(w, 1, SqlResult::Tag("PREPARE TRANSACTION".into()));
            w.expect_of(RESOLVE, vote.is_some(), "the driver didn't answer the request to prepare");
            let text = "the database prepared the transaction. The driver's reply";
            w.expect_eq(vote, Some(Reply::Vote(Vote::Yes)), text);
        });
    });
}
