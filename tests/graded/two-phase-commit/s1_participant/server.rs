//! Stage 1: what `bank-server` needs from a bank.

use crate::support::*;
use dist_commit::{Account, Action, Decision, Reply, Request, Vote};
use sim::Test;

/// Checks the replies to requests that arrive as operations. A session hangs if one is missing.
pub fn every_operation_gets_its_reply(t: &mut Test) {
    let mut served = Served::boot(bank_config(1, A));
    served.bank.label(tx(1), "empty");
    let [commit, abort] = [Decision::Commit, Decision::Abort].map(Request::Finish);
    let no_rows = Reply::Rows { step: 1, rows: Vec::new() };
    let cases = [
        (1, prepare(), Reply::Vote(Vote::Yes), "a vote on a transaction that only has a label"),
        (1, abort.clone(), Reply::Finished(Decision::Abort), "an abort"),
        (2, work(1, &[]), no_rows, "work without statements"),
        (2, commit, Reply::Finished(Decision::Commit), "a commit"),
        (3, abort, Reply::Finished(Decision::Abort), "an abort of an unknown transaction"),
    ];
    for (number, (n, request, reply, what)) in (1..).zip(cases) {
        let replies = served.op(number, tx(n), request);
        t.check_eq(replies, vec![(number, reply)], format!("what `on_op` replies to {what}"));
    }
}

/// Checks which accounts a transaction sees, while it or another one opens and closes some.
pub fn a_transaction_sees_its_accounts(t: &mut Test) {
    let mut served = Served::boot(bank_config(1, A));
    let jobs = [on(A, 0, Action::Close), named(A, "a3", Action::Open(5))];
    served.op(1, tx(1), work(1, &jobs));
    for (n, names, who) in [(1, ["a2", "a3"], "that transaction"), (2, ["a1", "a2"], "another one")]
    {
        let wanted = names.map(Account::from).to_vec();
        let text = format!("a transaction closed a1 and opened a3. For {who}, the accounts");
        let visible: Vec<Account> = served.bank.visible(tx(n)).into_iter().collect();
        t.check_eq(visible, wanted.clone(), format!("{text} in `visible`"));
        let mut seen = ["a1", "a2", "a3"].map(Account::from).to_vec();
        seen.retain(|account| served.bank.sees(tx(n), account));
        t.check_eq(seen, wanted, format!("{text} for which `sees` is true"));
    }
}
