//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn an_audit_names_each_account_at_its_bank() {
    grade("F-I8 Conservation", |t| {
        let all = all_accounts(&[A, B]);
        let mut named = Vec::new();
        for Job { participant, statements } in audit(&all) {
            named.extend(statements.into_iter().map(|it| (participant, it.account)));
        }
        named.sort();
        t.check_eq(named, all, "the bank and the account of each statement");
    });
}

#[test]
fn a_reader_does_not_wait_for_a_reader() {
    grade("F-I6 HoldLocks", |t| {
        t.script(&locking().success(has_rows), (), |w| {
            for n in [1, 2] {
                let seen = does(w, tx(n), 1, &[on(A, 0, Action::Share)]);
                w.expect_eq(seen, vec![Some(100)], "what a reader sees");
            }
        });
    });
}
