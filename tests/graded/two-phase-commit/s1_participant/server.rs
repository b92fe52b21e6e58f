//! Stage 1: what `bank-server` needs from a bank.

use crate::support::*;
use dist_commit::{Account, Action, Decision, Refused, Reply, Request, Vote};
use node::Node;
use sim::Test;

/// Checks the replies to requests that arrive as operations. A session hangs if one is missing.
pub fn every_operation_gets_its_reply(t: &mut Test) {
    let mut served = Served::boot(bank_config(1, A));
    let [commit, abort] = [Decision::Commit, Decision::Abort].map(Request::Finish);
    let no_rows = Reply::Rows { step: 1, rows: Vec::new() };
    let cases = [
        (4, work(1, &[add(A, -500)]), Reply::Refused(Refused::Overdrawn), "an overdraft"),
        (4, prepare(), Reply::Vote(Vote::No), "a vote on a rejected transaction"),
        (5, work(2, &[]), Reply::Refused(Refused::Lost), "work after a missing step"),
        (2, work(1, &[]), no_rows, "work without statements"),
        (2, commit, Reply::Finished(Decision::Commit), "a commit"),
        (3, abort.clone(), Reply::Finished(Decision::Abort), "an abort of an unknown transaction"),
        (1, prepare(), Reply::Vote(Vote::Yes), "a vote on a transaction that only has a label"),
        (1, work(1, &[]), Reply::Refused(Refused::InUse), "work after the vote"),
        (1, abort, Reply::Finished(Decision::Abort), "an abort"),
    ];
    for (number, (n, request, reply, what)) in (1..).zip(cases) {
        // The referee can't follow a bank after a direct call, so the label comes as late as it can.
        if (n, &request) == (1, &prepare()) {
            served.bank.label(tx(1), "empty");
        }
        let replies = served.op(number, tx(n), request);
        t.check_eq(
            replies,
            vec![(number, reply)],
            format!("what `on_op` replies to {what} (operation, reply)"),
        );
    }
}

/// Checks which accounts a transaction sees, while it or another one opens and closes some.
pub fn a_transaction_sees_its_accounts(t: &mut Test) {
    let mut served = Served::boot(bank_config(1, A));
    let jobs = [
        on(A, 0, Action::Close),
        on(A, 1, Action::Close),
        on(A, 1, Action::Open(5)),
        named(A, "a3", Action::Open(5)),
        named(A, "a4", Action::Open(5)),
        named(A, "a4", Action::Close),
    ];
    served.op(1, tx(1), work(1, &jobs));
    for (n, names, who) in [(1, ["a2", "a3"], "that transaction"), (2, ["a1", "a2"], "another one")]
    {
        let wanted = names.map(Account::from).to_vec();
        let text = format!(
            "a transaction closed a1, reopened a2, opened a3, and opened and closed a4. For {who}, \
             the accounts"
        );
        let visible: Vec<Account> = served.bank.visible(tx(n)).into_iter().collect();
        t.check_eq(visible, wanted.clone(), format!("{text} in `visible`"));
        let mut seen = ["a1", "a2", "a3", "a4"].map(Account::from).to_vec();
        seen.retain(|account| served.bank.sees(tx(n), account));
        t.check_eq(seen, wanted, format!("{text} for which `sees` is true"));
    }
}

/// Labels a transaction before, between and after its steps.
pub fn a_label_changes_nothing_else(t: &mut Test) {
    let mut served = Served::boot(bank_config(1, A));
    for step in [1, 2] {
        served.bank.label(tx(1), "early");
        served.op(step.into(), tx(1), work(step, &[add(A, -10)]));
    }
    served.bank.label(tx(1), "late");
    let labels = served.bank.view(moment(A).now).branches.into_iter().map(|branch| branch.label);
    t.check_eq(labels.collect(), vec!["late".to_owned()], "the view after the label was replaced");

    served.op(3, tx(1), Request::Finish(Decision::Commit));
    let rows = served.bank.view(moment(A).now).accounts;
    let total: i64 = rows.iter().filter_map(|row| row.balance).sum();
    t.check_eq(total, 180, "the total, after a labeled transaction withdrew 10 from 200 twice");
}
