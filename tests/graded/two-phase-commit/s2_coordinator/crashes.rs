//! Stage 2: what the coordinator knows after a crash.

use super::commits_with_client;
use crate::support::*;
use dist_commit::{
    CommittedView, Coordinator, CoordinatorConfig, DECISION_FILE, Gid, Op, Outcome, Vote,
};
use node::driver::{self, Files, Output};
use sim::{Kept, Test, ms};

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

/// Checks the outcome of a transaction in each state, before and after a restart.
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

/// Crashes the coordinator while it writes its first or its third commit, and checks that it finds
/// the commits from before and after that one.
pub fn a_torn_record_is_removed(t: &mut Test) {
    for (earlier, torn) in [(0, 5), (2, 5), (2, 10)] {
        t.script(&coordinated(2, &[A, B]), (), |w| {
            let mut commits = Vec::new();
            for _ in 0..earlier {
                commits.push(succeeds(w, transfer(A, B, 10), "both banks can commit"));
            }
            let (_, lost) = all_vote_yes(w, transfer(A, B, 10), &[A, B]);
            w.slow_sync(COORDINATOR);
            w.run_for(ms(5));
            w.crash_keeping(COORDINATOR, |_| Kept { whole: 0, torn });
            w.restart(COORDINATOR);
            let when = format!("a crash left {torn} bytes of a commit's record");
            w.expect_eq(unfinished(w), commits.clone(), format!("{when}. `committed`"));

            operator_ends(w, lost, &[A, B]);
            commits.push(succeeds(w, transfer(A, B, 10), "both banks can commit"));
            restarts(w, COORDINATOR);
            let text = "another commit was written after them. `committed` after a restart";
            w.expect_eq(unfinished(w), commits.clone(), format!("{when}, and {text}"));

            let epochs = [lost.epoch, commits[earlier].epoch, begins(w).epoch];
            let text = format!("{when}. Each start needs a higher epoch, but they were {epochs:?}");
            w.expect(epochs.is_sorted_by(|a, b| a < b), text);
        });
    }
}

/// Damages the log's first record, or its last one, which is complete rather than torn.
pub fn a_damaged_record_stops_the_coordinator(t: &mut Test) {
    for which in ["first", "last"] {
        t.script(&coordinated(2, &[A, B]), (), |w| {
            for _ in 0..3 {
                succeeds(w, transfer(A, B, 10), "both banks can commit");
            }
            w.crash(COORDINATOR);
            let len = w.file(COORDINATOR, DECISION_FILE).map_or(0, |bytes| bytes.len());
            w.expect(len > 8, "the coordinator should keep its commits in `DECISION_FILE`");
            // The first 8 bytes are a record's header.
            let at = if which == "first" { 8 } else { len - 1 };
            w.damage(COORDINATOR, DECISION_FILE, |file| file[at] ^= 1);
            w.restart(COORDINATOR);
            let said = w.stopped(COORDINATOR).unwrap_or_default();
            let text =
                "is complete but damaged, so the coordinator should stop with `broken disk: …`";
            w.expect(said.starts_with("broken disk:"), format!("the log's {which} record {text}"));
        });
    }
}

/// `tx-server` creates the log before the first start, so that it can notice if the log gets lost.
pub fn an_empty_log_is_a_first_start(t: &mut Test) {
    let boot = || {
        let mut files = Files([(DECISION_FILE.to_owned(), Vec::new().into())].into());
        let cfg = CoordinatorConfig::of_stage(2);
        driver::boot::<Coordinator>(moment(COORDINATOR), &cfg, &mut files, &mut Output::default());
    };
    let text = "the coordinator should start on a disk that only has an empty `DECISION_FILE`";
    t.check(std::panic::catch_unwind(boot).is_ok(), text);
}
