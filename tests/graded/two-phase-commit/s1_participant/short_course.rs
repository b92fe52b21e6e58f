//! Tests that only the short course runs. The full course checks the rest of a branch's state in
//! stages 3 and 4, whose tests need a coordinator.

use super::*;
use dist_commit::Participant;
use node::Addr;

/// Returns bank A after it has changed one account, read the other, voted yes, and restarted.
fn restarted_after_a_yes(participants: [Addr; 2]) -> Participant {
    let mut served = Served::boot(bank_config(4, A));
    let requests = [
        work(1, &[add(A, -10), on(A, 1, Action::Share)]),
        Request::Prepare { participants: participants.into() },
    ];
    for (n, request) in (1..).zip(requests) {
        served.op(n, tx(1), request);
    }
    served.restart();
    served.bank
}

#[test]
#[ignore = "only for the short course"]
fn a_promise_saves_the_whole_branch() {
    grade("F-I5 WAL rule", |t| {
        let advice = "`prepare` has to write the whole `Branch` to the log";
        let bank = restarted_after_a_yes([A, B]);
        let branches = bank.view(moment(A).now).branches;
        let keeps_reads = branches.iter().any(|branch| !branch.reads.is_empty());
        let text = "after a yes and a restart, the accounts that the transaction read are unlocked";
        t.check(keeps_reads, format!("{text}. {advice}"));
        // The view doesn't include the participants, so compare two banks instead.
        let keeps_participants = bank != restarted_after_a_yes([A, C]);
        let text = "after a yes and a restart, the bank doesn't know the other participants";
        t.check(keeps_participants, format!("{text}. {advice}"));
    });
}
