//! Stage 3: tests when the coordinator forgets a commit, and what it can tell a client afterward.

use super::restarts_with_all;
use crate::support::*;
use dist_commit::{
    Cast, CastConfig, CoordinatorConfig, Decision, Gid, Msg, Op, Outcome, Past, Reply, Request,
    Vote,
};
use sim::{Kept, Scenario, Script, Test, ms};
use std::collections::BTreeSet;

/// Returns a scenario with bank A and a coordinator with these settings. No timer fires by itself.
fn remembering(remember: usize, log_limit: u64) -> Scenario<Cast> {
    manual(coordinated(3, &[A])).configured(|_, cfg| {
        if let CastConfig::Coordinator(cfg) = cfg {
            cfg.remember = remember;
            cfg.log_limit = log_limit;
        }
    })
}

/// Has the client, acting as a participant, acknowledge the commit of `gid`.
#[track_caller]
fn acknowledges(w: &mut Script<Cast>, gid: Gid) {
    w.op(CLIENT, Op::Say(COORDINATOR, Msg::Reply(gid, Reply::Finished(Decision::Commit))));
    w.run_for(ms(5));
}

/// Checks that duplicate acknowledgments have no effect, before or after the last participant's,
/// and that a read-only transaction needs none.
pub fn an_acknowledgement_counts_once(t: &mut Test) {
    t.script(&remembering(100, 1 << 20), (), |w| {
        let gid = begins(w);
        does(w, gid, 1, &[add(A, -10)]);
        w.op(COORDINATOR, Op::Commit(gid, BTreeSet::from([A, CLIENT])));
        w.run_for(ms(5));
        w.hold(COORDINATOR, A);
        client_votes(w, gid, Vote::Yes);

        for _ in 0..2 {
            acknowledges(w, gid);
            let open = see_coordinator(w).committed;
            let waits_for_a = open.iter().any(|commit| commit.unacknowledged.contains(&A));
            w.expect(
                waits_for_a,
                format!(
                    "the coordinator should still be waiting for A's acknowledgment, but \
                     `committed` is {open:?}"
                ),
            );
        }

        w.release(COORDINATOR, A);
        w.run_for(ms(5));
        for _ in 0..2 {
            has_forgotten(w, "both participants acknowledged the commit");
            w.expect_eq(
                see_coordinator(w).past,
                vec![gid],
                "both participants acknowledged the commit. `past`",
            );
            acknowledges(w, gid);
        }

        let reader = begins(w);
        w.op(COORDINATOR, Op::Commit(reader, BTreeSet::from([CLIENT])));
        client_votes(w, reader, Vote::ReadOnly);
        w.expect_eq(
            unfinished(w),
            vec![],
            "no participant can ask about a read-only transaction. `committed`",
        );
    });
}

/// Makes `past` drop commits from two epochs, and checks that a transaction's outcome is only
/// unknown if it could be one of them.
pub fn only_what_was_dropped_is_unknown(t: &mut Test) {
    for log_limit in [1 << 20, 0] {
        t.script(&remembering(0, log_limit), (), |w| {
            let deposit = |w: &mut Script<Cast>| {
                succeeds(w, Op::Run(vec![add(A, 1)]), "A is the only participant")
            };
            let expect_outcome =
                |w: &mut Script<Cast>, gid: Gid, expected: Outcome, state: &str| {
                    let actual = outcome(w, gid);
                    w.expect_eq(
                        actual,
                        expected,
                        format!("`remember` is 0. The outcome of {gid}, which {state}"),
                    );
                };

            let open = begins(w);
            let unacknowledged = committed_without_the_client(w);
            let first = deposit(w);
            expect_outcome(w, open, Outcome::InProgress, "is undecided");
            expect_outcome(w, unacknowledged, Outcome::Committed, "is still in `committed`");

            restarts_with_all(w);
            let aborted = begins(w);
            w.op(COORDINATOR, Op::Abort(aborted));
            expect_outcome(
                w,
                aborted,
                Outcome::Aborted,
                "was aborted, and is newer than all dropped commits",
            );
            expect_outcome(
                w,
                first,
                Outcome::Unknown,
                "was committed and dropped before a restart",
            );

            restarts_with_all(w);
            let second = deposit(w);
            restarts_with_all(w);
            for gid in [first, second] {
                expect_outcome(
                    w,
                    gid,
                    Outcome::Unknown,
                    "was committed and dropped before a restart",
                );
            }
            expect_outcome(w, unacknowledged, Outcome::Committed, "is still in `committed`");
        });
    }
}

/// Compacts the log while two commits are unacknowledged, and crashes at each effect in turn,
/// keeping some of the unsynced writes. No commit may be lost.
pub fn a_crash_keeps_a_part_of_the_shorter_log(t: &mut Test) {
    for (whole, effect) in (1..=3).flat_map(|whole| (1..EFFECTS).map(move |effect| (whole, effect)))
    {
        t.script(&remembering(100, 0), (), |w| {
            let ended = succeeds(w, Op::Run(vec![add(A, 1)]), "A is the only participant");
            let [first, second, third] = [(); 3].map(|()| committed_without_the_client(w));

            w.pause_at_effect(COORDINATOR, effect);
            acknowledges(w, second);
            w.crash_keeping(COORDINATOR, |_| Kept { whole, torn: 0 });
            w.restart(COORDINATOR);

            let when = format!("a crash after {effect} effects kept {whole} unsynced writes");
            for gid in [ended, first, second, third] {
                let actual = outcome(w, gid);
                w.expect_eq(actual, Outcome::Committed, format!("{when}: the outcome of {gid}"));
            }

            let open: Vec<Gid> = see_coordinator(w)
                .committed
                .iter()
                .filter(|commit| commit.gid != second && commit.unacknowledged.contains(&CLIENT))
                .map(|commit| commit.gid)
                .collect();
            w.expect_eq(open, vec![first, third], format!("{when}: commits that are still open"));
            let is_new = see_coordinator(w).epoch > third.epoch;
            w.expect(is_new, format!("{when}, and the restart still needs a higher epoch"));
        });
    }
}

/// Loses A's acknowledgments. A has no reason to ask, so only a repeated commit can bring another.
pub fn a_commit_is_repeated_until_it_is_acknowledged(t: &mut Test) {
    for when in ["is still running", "has restarted"] {
        t.script(&coordinated(3, &[A]), SafeForget::default(), |w| {
            all_vote_yes(w, Op::Run(vec![add(A, 1)]), &[A]);
            w.cut_link(A, COORDINATOR);
            w.run_for(MOMENT);
            if when == "has restarted" {
                restarts(w, COORDINATOR);
            }
            w.run_for(ms(500));
            w.heal();
            w.run_for(ms(500));
            let text = "should repeat the commit until A acknowledges it";
            has_forgotten(w, &format!("the coordinator {when}, and {text}"));
        });
    }
}

/// Checks that a client may take a long time over a transaction from `Op::Begin`, but not forever.
pub fn an_abandoned_transaction_is_aborted(t: &mut Test) {
    t.script(&coordinated(3, &[A]), (), |w| {
        let committed = succeeds(w, Op::Run(vec![add(A, 1)]), "A is the only participant");
        let gid = begins(w);
        let patience = CoordinatorConfig::of_stage(3).patience;
        for (wait, wanted, age) in [(990, Outcome::InProgress, 990), (20, Outcome::Aborted, 1_010)]
        {
            w.run_for(patience * wait);
            let seen = outcome(w, gid);
            w.expect_eq(seen, wanted, format!("the outcome, {age} × `patience` after `Op::Begin`"));
        }

        let seen = outcome(w, Gid { seq: 99, coordinator: CLIENT, ..committed });
        w.expect_eq(seen, Outcome::Unknown, "the outcome of another coordinator's transaction");
    });
}

/// Checks that no ID is used again after the log was shortened, wherever the epoch is stored.
pub fn a_shorter_log_keeps_the_epoch(t: &mut Test) {
    t.script(&remembering(0, 0), (), |w| {
        let mut last = 0;
        for _ in 0..3 {
            let gid = succeeds(w, Op::Run(vec![add(A, 1)]), "A is the only participant");
            let text = "the coordinator shortened its log and restarted, so it needs a new epoch";
            w.expect(gid.epoch >= last, format!("{text}, but it began {gid}"));
            last = gid.epoch.saturating_add(1);
            restarts(w, COORDINATOR);
        }
    });
}

/// Withholds the acknowledgments of two commits while other transactions keep committing, through
/// two restarts. Then does it all again, after the coordinator has had nothing to resend.
pub fn a_busy_coordinator_repeats_every_commit(t: &mut Test) {
    let repeat_every = CoordinatorConfig::of_stage(3).repeat_every;
    let sent = |w: &Script<Cast>, to, gid| {
        w.count_sent(COORDINATOR, to, |msg| {
            *msg == Msg::Request(gid, Request::Finish(Decision::Commit))
        })
    };
    t.script(&coordinated(3, &[A]), (), |w| {
        // Any `Finished` is an acknowledgment.
        for end in [Decision::Commit, Decision::Abort] {
            let gids = [(); 2].map(|()| committed_without_the_client(w));
            for restart in [false, false, true, false, true, false] {
                if restart {
                    restarts(w, COORDINATOR);
                }
                // After a restart, A may have to acknowledge the commits again.
                w.run_for(if restart { repeat_every + ms(5) } else { ms(5) });
                let before = gids.map(|gid| (sent(w, CLIENT, gid), sent(w, A, gid)));
                for _ in 0..5 {
                    w.op(COORDINATOR, Op::Run(vec![add(A, 1)]));
                    w.run_for(repeat_every / 5 + ms(1));
                }
                for (gid, (to_client, to_a)) in gids.into_iter().zip(before) {
                    let resent = sent(w, CLIENT, gid) - to_client;
                    let text = format!(
                        "the commit of {gid} should be resent every `repeat_every`, however many \
                         others commit meanwhile, but in that time it was resent {resent} times"
                    );
                    w.expect_of(RESOLVE, (1..=2).contains(&resent), text);
                    let text = format!("A has acknowledged the commit of {gid}. Resends to A");
                    w.expect_eq(sent(w, A, gid) - to_a, 0, text);
                }
            }

            for gid in gids {
                w.op(CLIENT, Op::Say(COORDINATOR, Msg::Reply(gid, Reply::Finished(end))));
            }
            w.run_for(repeat_every * 3);
            has_forgotten(w, &format!("the last participant replied `Finished({end:?})`"));
        }
    });
}

/// Mixes commits, aborts, late acknowledgments and restarts, and then asks about every transaction.
pub fn every_restart_finds_the_same_past(t: &mut Test) {
    const REMEMBER: usize = 2;
    for (seed, log_limit) in (0..12).zip([0, 60, 150, 1 << 20].into_iter().cycle()) {
        let repeat_every = CoordinatorConfig::of_stage(3).repeat_every;
        let scene = remembering(REMEMBER, log_limit).configured(|_, cfg| {
            if let CastConfig::Coordinator(cfg) = cfg {
                cfg.repeat_every = repeat_every;
            }
        });
        t.script(&scene, (), |w| {
            let mut dice = Dice::new(seed);
            let mut waiting = vec![committed_without_the_client(w)];
            let (mut committed, mut aborted) = (waiting.clone(), Vec::new());
            let mut past = Past::default();
            for _ in 0..14 {
                match dice.below(5) {
                    0 => {
                        let open = begins(w);
                        aborted.push(open);
                        restarts_with_all(w);
                        // A may have to acknowledge the open commits again.
                        w.run_for(repeat_every + ms(5));
                        let text = format!("the coordinator began {open} and restarted");
                        let is_new = see_coordinator(w).epoch > open.epoch;
                        w.expect(is_new, format!("{text}, so it needs a higher epoch"));
                    }
                    1 | 2 if !waiting.is_empty() => {
                        let gid = waiting.remove(dice.below(waiting.len()));
                        acknowledges(w, gid);
                        past.add(gid, REMEMBER);
                    }
                    _ => {
                        let gid = committed_without_the_client(w);
                        waiting.push(gid);
                        committed.push(gid);
                    }
                }
                w.expect_eq(unfinished(w), waiting.clone(), "unacknowledged commits: `committed`");
                let text = "`past` should have the newest `remember` commits that ended. `past`";
                let newest = past.committed.iter().copied().collect();
                w.expect_eq(see_coordinator(w).past, newest, text);
            }

            for gid in committed.iter().chain(&aborted).copied() {
                let is_kept = waiting.contains(&gid) || past.committed.contains(&gid);
                let may_be_dropped = !is_kept && Some(gid) <= past.dropped;
                let truth =
                    if aborted.contains(&gid) { Outcome::Aborted } else { Outcome::Committed };
                for op in [Op::Outcome(gid), Op::Abort(gid), Op::Commit(gid, BTreeSet::from([A]))] {
                    let text = format!("{gid} was {truth:?}, and `past` is {past:?}, but {op:?}");
                    let said = result_of(w, op);
                    let is_true =
                        said == Some(truth) || may_be_dropped && said == Some(Outcome::Unknown);
                    w.expect(is_true, format!("{text} said {said:?}"));
                }
            }
            for gid in aborted {
                let text = "for a bank, an unknown transaction is aborted, however old it is. The \
                            coordinator's reply to an inquiry";
                learns(w, COORDINATOR, gid, Decision::Abort, text);
            }
        });
    }
}
