//! Stage 2: what the coordinator knows after a crash.

use super::commits_with_client;
use crate::support::*;
use dist_commit::{
    Cast, CastConfig, CommittedView, Coordinator, CoordinatorConfig, DECISION_FILE, DecisionRecord,
    Gid, Op, Outcome, Past, Vote,
};
use node::driver::{self, Files, Output};
use node::record;
use sim::{Script, Test, ms};
use std::collections::BTreeSet;

/// Checks that each restart gives the coordinator a higher epoch, even if it committed nothing in
/// the previous one and the wall clock goes backward.
pub fn every_start_has_a_greater_number(t: &mut Test) {
    t.script(&coordinated(2, &[A]), (), |w| {
        let mut last: Option<Gid> = None;
        for _ in 0..4 {
            let (_, gid) = starts(w, Op::Run(vec![add(A, 1)]));
            let greater = last.is_none_or(|last| gid.epoch > last.epoch);
            let text =
                format!("the coordinator used {last:?} before its restart, and {gid} after it");
            w.expect(greater, format!("{text}, but the new epoch should be greater"));
            last = Some(gid);
            w.step_wall(COORDINATOR, -3_600_000_000);
            restarts(w, COORDINATOR);
        }
    });
}

/// Checks that even a commit with a single writer is durable before that participant or the client
/// learns of it.
pub fn a_commit_of_one_writer_is_durable(t: &mut Test) {
    for k in 0..EFFECTS {
        t.script(&coordinated(2, &[A]), (), |w| {
            let (id, gid) = commits_with_client(w);
            w.run_for(ms(5));
            w.crash_at_effect(COORDINATOR, k);
            client_votes(w, gid, Vote::ReadOnly);
            restarts(w, COORDINATOR);
            if is_committed(w, id) || money(w, &[A]) == [90] {
                let text = "the client or A learned of the commit. `committed` after a crash";
                let wanted = CommittedView { gid, unacknowledged: vec![A] };
                w.expect_eq(see_coordinator(w).committed, vec![wanted], text);
            }
        });
    }
}

/// Checks the outcome that task 2.6 reports for a transaction in each state, before and after a
/// restart.
pub fn every_state_has_its_outcome(t: &mut Test) {
    t.script(&coordinated(2, &[A, B]), (), |w| {
        let committed = succeeds(w, transfer(A, B, 10), "both banks can commit");
        let aborted = begins(w);
        w.op(COORDINATOR, Op::Abort(aborted));
        let (working, (_, voting)) = (begins(w), commits_with_client(w));
        for open in [Outcome::InProgress, Outcome::Aborted] {
            let cases = [
                (committed, Outcome::Committed, "was committed"),
                (aborted, Outcome::Aborted, "was aborted"),
                (working, open, "has begun"),
                (voting, open, "was waiting for votes"),
                (Gid { seq: 99, ..committed }, Outcome::Aborted, "never began"),
            ];
            let when = if open == Outcome::Aborted { "after" } else { "before" };
            for (gid, wanted, state) in cases {
                let text = format!("{when} a restart: the outcome of a transaction that {state}");
                let said = outcome(w, gid);
                w.expect_eq(said, wanted, text);
            }
            let wanted = CommittedView { gid: committed, unacknowledged: vec![A, B] };
            let text = format!("`committed` {when} a restart");
            w.expect_eq(see_coordinator(w).committed, vec![wanted], text);
            restarts(w, COORDINATOR);
        }
    });
}

/// Restarts the coordinator with `log` as its decision log.
fn starts_with(w: &mut Script<Cast>, log: Vec<u8>) {
    w.crash(COORDINATOR);
    w.damage(COORDINATOR, DECISION_FILE, |file| *file = log);
    w.restart(COORDINATOR);
}

/// Restarts the coordinator with three logs: one with more ended commits than `past` may hold, one
/// that's nothing but a torn record, and one whose last record is damaged.
pub fn other_logs_are_read(t: &mut Test) {
    let scene = coordinated(2, &[A, B]).configured(|_, cfg| {
        if let CastConfig::Coordinator(cfg) = cfg {
            cfg.remember = 1;
        }
    });
    t.script(&scene, (), |w| {
        let last = succeeds(w, transfer(A, B, 10), "both banks can commit");
        let old = |seq: u32| Gid { seq: 1_000 + seq, ..last };
        let commit = |seq| record(&DecisionRecord::Committed(old(seq), BTreeSet::from([A, B])));
        let end = |seq| record(&DecisionRecord::Ended(old(seq)));
        starts_with(w, [commit(1), commit(2), end(1), end(2)].concat());
        let text = "two commits have ended, and `remember` is 1. `past`";
        w.expect_eq(see_coordinator(w).past, vec![old(2)], text);

        starts_with(w, commit(1)[..5].to_vec());
        let next = succeeds(w, transfer(A, B, 10), "both banks can commit");
        restarts(w, COORDINATOR);
        w.expect_eq(unfinished(w), vec![next], "`committed`, after a torn first record");

        let mut log = [commit(1), commit(2)].concat();
        *log.last_mut().expect("two records") ^= 1;
        starts_with(w, log);
        let said = w.stopped(COORDINATOR).unwrap_or_default();
        let text = "the last record is complete but damaged, so the coordinator should stop \
             with `broken disk: …`";
        w.expect(said.starts_with("broken disk:"), text);
    });
}

/// Checks that `Past::dropped` is restored too. No view reveals it before stage 3, so this compares
/// two coordinators.
pub fn what_was_dropped_is_read(t: &mut Test) {
    let [with, without] = [Some(tx(7)), None].map(|dropped| -> Coordinator {
        let log = record(&DecisionRecord::Past(Past { committed: BTreeSet::new(), dropped }));
        let mut files = Files([(DECISION_FILE.to_owned(), log.into())].into());
        let cfg = CoordinatorConfig::of_stage(2);
        driver::boot(moment(COORDINATOR), &cfg, &mut files, &mut Output::default())
    });
    t.check(
        with != without,
        "after a restart, the coordinator ignores what a `Past` record says was dropped",
    );
}
