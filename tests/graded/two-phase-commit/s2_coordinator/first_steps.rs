//! Small tests that pass before the stage is complete.

use super::*;
use dist_commit::Action;

#[test]
fn each_bank_is_asked_for_its_vote() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(2, &[A, B]).success(has_rows), (), |w| {
            w.hold(A, COORDINATOR);
            w.hold(B, COORDINATOR);
            for (seq, banks) in [(1, BTreeSet::from([A, B])), (2, BTreeSet::from([A]))] {
                let gid = begins(w);
                let view = see_coordinator(w);
                let wanted = Gid { epoch: view.epoch, seq, coordinator: COORDINATOR };
                w.expect_eq(gid, wanted, "IDs have the view's epoch, and count up from 1. The ID");
                let is_listed = view.undecided.iter().any(|open| open.gid == gid);
                w.expect(is_listed, format!("{gid} has begun, so it should be in `undecided`"));

                does(w, gid, 1, &[on(A, seq as usize - 1, Action::Add(-10))]);
                w.op(COORDINATOR, Op::Commit(gid, banks.clone()));
                w.run_for(MOMENT);
                let request = Msg::Request(gid, Request::Prepare { participants: banks.clone() });
                for bank in banks {
                    let is_asked = w.count_sent(COORDINATOR, bank, |msg| *msg == request) > 0;
                    let text = "should be asked to prepare, with a list of all the participants";
                    w.expect(is_asked, format!("bank {} {text}", letter(bank)));
                }
            }
        });
    });
}
