//! Tests that only the short course runs. Its servers already have disks and snapshots.
//!
//! The tests for those in later stages elect a leader or store entries, which needs the tasks of
//! the next step.

use super::*;
use dist_raft::{InstallSnapshot, Op};

/// More than the number of effects in the handler that votes.
const EFFECTS: usize = 10;

#[test]
#[ignore = "only for the short course"]
fn a_vote_is_saved_before_the_reply() {
    grade("G-I7 DurableVote", |t| {
        let mut has_ever_voted = false;
        for k in 0..EFFECTS {
            has_ever_voted |= t.script(&manual(3, &FIVE), (), |w| {
                // S1 only reaches S2, so it can't win.
                w.partition(&[&[S1, S2], &[S3, S4, S5]]);
                w.crash_at_effect(S2, k);
                w.fire(S1, &ELECTION);
                w.run_for(MOMENT);
                reboot(w, S2);
                let has_voted = w.count_sent(S2, S1, is_granted) > 0;
                let text = "S2 sent S1 its vote, crashed, and forgot that vote, so it could vote \
                     again in term 1. Only `set_term_and_vote` saves a vote to disk. Call it \
                     before you send the reply";
                w.expect(!has_voted || see(w, S2).voted_for == Some(S1), text);
                has_voted
            });
        }
        t.check(has_ever_voted, "S1 was the only candidate, but S2 never voted for it");
    });
}

#[test]
#[ignore = "only for the short course"]
fn a_snapshot_counts_as_part_of_the_log() {
    grade("G-I4 LeaderCompleteness", |t| {
        let mut voter = One::boot(S2, Config::of_stage(5, THREE));
        voter.ask(Op::Watch);
        let snapshot = InstallSnapshot {
            term: Term(3),
            last_included_index: Index(3),
            last_included_term: Term(2),
            membership: Membership::of(THREE),
            offset: 0,
            data: b"image".to_vec(),
            done: true,
            round: 1,
        };
        voter.hear(S1, Msg::InstallSnapshot(snapshot));
        for (index, term, yes) in [(3, 2, true), (2, 2, false), (9, 1, false)] {
            let sent = voter.clone().hear(S3, request_vote(4, index, term));
            let text = format!(
                "S2's log ends at index 3 with term 2, but it no longer stores those entries, so \
                 only `last_index()` and `last_term()` know that. Its reply to a candidate whose \
                 log ends at index {index} with term {term} (to, term, granted)"
            );
            t.same(answer(&sent), Some((S3, Term(4), yes)), text);
        }
    });
}
