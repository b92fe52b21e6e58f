//! A leader hands its leadership over.

use super::*;

#[test]
fn a_leader_hands_over_its_leadership() {
    grade("G-I10 StableLeader", |t| {
        t.script(&members(&THREE, &[]), all(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            let id = w.op(S1, Op::Transfer(S2));
            w.run_for(MOMENT);
            beat(w, S1);
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S2, Term(2))],
                "the leader after a transfer to S2",
            );
            w.same(w.answer(id).cloned(), Some(Ret::Transferred), "the reply to the transfer");
            propose(w, S2, "b");
            beat(w, S2);
            commits(w, S3, Index(4), "S3's commit index");
        });
    });
}

#[test]
fn the_next_leader_gets_the_whole_log_first() {
    grade("G-I10 StableLeader", |t| {
        t.script(&members(&THREE, &[]), all(), |w| {
            elect(w, S1);
            beat(w, S1);
            w.isolate(S2);
            propose(w, S1, "a");
            propose(w, S1, "b");
            beat(w, S1);
            let id = w.op(S1, Op::Transfer(S2));
            w.run_for(MOMENT);
            let refused = w.op(S1, Op::Propose("c".into()));
            let answer = w.answer(refused).cloned();
            let busy = matches!(answer, Some(Ret::NotLeader { .. }));
            w.expect(
                busy,
                format!(
                    "S1 is handing over its leadership, but it answered a command with {answer}",
                    answer = shown(&answer)
                ),
            );
            w.heal();
            for _ in 0..3 {
                beat(w, S1);
            }
            w.same_leaders(
                leaders(w, &THREE),
                vec![(S2, Term(2))],
                "the leader after a transfer to S2, which first had to catch up",
            );
            w.same(w.answer(id).cloned(), Some(Ret::Transferred), "the reply to the transfer");
        });
    });
}

#[test]
fn a_transfer_that_takes_too_long_is_abandoned() {
    grade("G-I10 StableLeader", |t| {
        t.script(&members(&THREE, &[]), all(), |w| {
            elect(w, S1);
            beat(w, S1);
            w.crash(S2);
            let id = w.op(S1, Op::Transfer(S2));
            // These servers have election timeouts of 100 to 200 s.
            w.run_until(ms(250_000), |w| w.answer(id).is_some());
            let answer = w.answer(id).cloned();
            w.same(
                answer,
                Some(Ret::Refused(Refusal::TransferTimedOut)),
                "the reply to a transfer to S2, which is down",
            );
            propose(w, S1, "a");
            beat(w, S1);
            commits(w, S3, Index(2), "S3's commit index after S1 has given up on the transfer");
            let other = w.op(S1, Op::Transfer(S3));
            w.run_for(MOMENT);
            beat(w, S1);
            w.same(
                w.answer(other).cloned(),
                Some(Ret::Transferred),
                "the reply to a second transfer, to S3",
            );
        });
    });
}
