//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn each_bank_is_asked_for_its_vote() {
    grade("F-I3 Validity", |t| {
        t.script(&coordinated(2, &[A, B]).success(has_rows), (), |w| {
            let gid = begins(w);
            does(w, gid, 1, &[add(A, -10)]);
            w.hold(A, COORDINATOR);
            w.hold(B, COORDINATOR);
            w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A, B])));
            w.run_for(MOMENT);
            for bank in [A, B] {
                let is_asked = w.count_sent(COORDINATOR, bank, is_prepare) > 0;
                w.expect(is_asked, format!("bank {} should be asked to prepare", letter(bank)));
            }
        });
    });
}
