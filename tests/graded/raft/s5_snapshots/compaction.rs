//! Compaction in a cluster, with crashes.

use super::*;

#[test]
fn logs_are_compacted_when_nothing_fails() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&compacting(3), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=10);
            beat(w, S1);
            all_have(w, &THREE, 10);
            for server in THREE {
                let view = see(w, server);
                let short = view.snapshot_index.0 >= 8 && view.log.len() <= 3;
                w.expect(
                    short,
                    format!(
                        "{server} takes a snapshot every 3 entries, but its snapshot ends at \
                         entry {}, and its log has {} more",
                        view.snapshot_index.0,
                        view.log.len()
                    ),
                );
            }
            reads(w, S1, Some(&texts(10)), "a read after ten writes");
        });
    });
}

#[test]
fn a_server_that_lags_behind_gets_a_snapshot() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&compacting(4), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=2);
            w.isolate(S3);
            fill(w, S1, 3..=14);
            w.heal();
            // Each chunk may need a heartbeat.
            for _ in 0..6 {
                beat(w, S1);
            }
            let sent = w.count_sent(S1, S3, is_snapshot);
            w.expect_of(
                PROGRESS,
                sent > 0,
                "S1 no longer has the entries that S3 needs, but it didn't send a snapshot",
            );
            let is_large = |msg: &Msg| matches!(msg, Msg::InstallSnapshot(m) if m.data.len() > 16);
            let large = w.count_sent(S1, S3, is_large);
            w.expect(
                large == 0,
                "`chunk_bytes` is 16, but S1 sent a larger chunk. A real server's network drops a \
                 message that's too large",
            );
            all_have(w, &THREE, 14);
            fill(w, S1, 15..=16);
            beat(w, S1);
            all_have(w, &THREE, 16);
        });
    });
}

#[test]
fn a_snapshot_contains_the_sessions() {
    grade("G-I9 ExactlyOnce", |t| {
        t.script(&compacting(4), all(), |w| {
            elect(w, S1);
            append_at(w, S1, 7, 1, "once ");
            w.isolate(S3);
            append_at(w, S1, 7, 2, "only ");
            for n in 1..=8 {
                append_at(w, S1, 1, n, &format!("{n} "));
            }
            w.heal();
            for _ in 0..6 {
                beat(w, S1);
            }
            w.isolate(S1);
            lead(w, S3, 2);
            // The client retries, as if it had never gotten its response.
            let again = ask(w, S3, 7, 2, "only ");
            settle(w, S3, again);
            w.same(
                w.answer(again).cloned(),
                done(Some("once ")),
                "the reply to a repeated write, after a snapshot or a restart",
            );
            let wanted = format!("once only {}", texts(8));
            reads(
                w,
                S3,
                Some(&wanted),
                "a read after a client repeated a write that's in S3's snapshot",
            );
        });
    });
}

#[test]
fn the_sessions_survive_restarts() {
    grade("G-I9 ExactlyOnce", |t| {
        t.script(&compacting(3), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=7);
            beat(w, S1);
            for server in THREE {
                w.crash(server);
            }
            for server in THREE {
                w.restart(server);
            }
            elect(w, S2);
            let again = ask(w, S2, 1, 7, "7 ");
            settle(w, S2, again);
            w.same(
                w.answer(again).cloned(),
                done(Some(&texts(6))),
                "the reply to a repeated write, after a snapshot or a restart",
            );
            fill(w, S2, 8..=9);
            beat(w, S2);
            all_have(w, &THREE, 9);
        });
    });
}

#[test]
fn entries_after_a_snapshot_survive_a_restart() {
    grade("G-I4 LeaderCompleteness", |t| {
        t.script(&compacting(5), all(), |w| {
            elect(w, S1);
            for round in 0..4 {
                fill(w, S1, 3 * round + 1..=3 * round + 3);
                beat(w, S1);
                for server in THREE {
                    w.crash(server);
                }
                for server in THREE {
                    w.restart(server);
                }
                lead_again(w, S1);
                beat(w, S1);
                all_have(w, &THREE, 3 * round + 3);
            }
        });
    });
}

#[test]
fn a_crash_at_any_moment_of_a_compaction() {
    grade("G-I4 LeaderCompleteness", |t| {
        for k in 0..EFFECTS {
            t.script(&compacting(3), all(), |w| {
                elect(w, S1);
                fill(w, S1, 1..=1);
                beat(w, S1);
                // S2 shortens its log after the next entry, or when it learns that this entry is
                // committed.
                w.isolate(S3);
                w.crash_at_effect(S2, k);
                ask(w, S1, 1, 2, "2 ");
                beat(w, S1);
                wake(w, S2);
                w.crash_at_effect(S2, k);
                beat(w, S1);
                reboot(w, S2);
                beat(w, S1);
                fill(w, S1, 2..=4);
                // S2 must still have everything that it acknowledged.
                w.crash(S1);
                w.crash(S2);
                w.restart(S2);
                w.heal();
                lead_again(w, S2);
                fill(w, S2, 5..=6);
                w.restart(S1);
                for _ in 0..6 {
                    beat(w, S2);
                }
                all_have(w, &THREE, 6);
            });
        }
    });
}

#[test]
fn each_entry_is_in_the_log_or_in_the_snapshot() {
    grade("G-I4 LeaderCompleteness", |t| {
        for k in 0..EFFECTS {
            t.script(&compacting(3), all(), |w| {
                elect(w, S1);
                fill(w, S1, 1..=1);
                beat(w, S1);
                // S1 and S2 both crash while they compact their logs.
                w.isolate(S3);
                ask(w, S1, 1, 2, "2 ");
                w.crash_at_effect(S1, k);
                w.crash_at_effect(S2, k);
                beat_if_up(w, S1);
                for server in [S1, S2] {
                    reboot(w, server);
                }
                // Whose log is longer depends on where they crashed.
                for server in [S2, S1, S2, S1] {
                    if leaders(w, &[S1, S2]).is_empty() {
                        stand(w, server);
                    }
                }
                let leader = leaders(w, &[S1, S2]).first().map_or(S1, |(s, _)| *s);
                fill(w, leader, 2..=3);
                w.heal();
                for _ in 0..6 {
                    beat(w, leader);
                }
                all_have(w, &THREE, 3);
            });
        }
    });
}

#[track_caller]
fn beat_if_up(w: &mut Shop, server: Addr) {
    w.run_for(MOMENT);
    for _ in 0..3 {
        if w.view(server).is_some() && has_timer(w, server, HEARTBEAT) {
            w.fire(server, &HEARTBEAT);
        }
        w.run_for(MOMENT);
    }
}

/// S3 is cut off several times, and restarts each time.
fn a_server_lives_on_what_it_was_sent(t: &mut sim::Test) {
    t.script(&none_by(&[S3], compacting(4)), all(), |w| {
        elect(w, S1);
        fill(w, S1, 1..=2);
        for last in [8, 14] {
            w.isolate(S3);
            fill(w, S1, last - 5..=last);
            w.heal();
            for _ in 0..6 {
                beat(w, S1);
            }
            all_have(w, &THREE, last);
            reboot(w, S3);
            beat(w, S1);
            all_have(w, &THREE, last);
        }
        w.isolate(S1);
        lead_again(w, S3);
        fill(w, S3, 15..=16);
        all_have(w, &[S3], 16);
    });
}

/// S4 gets a snapshot from a leader. Then S4 becomes the leader, and S5 needs entries from that
/// snapshot.
fn a_snapshot_is_sent_on(t: &mut sim::Test) {
    t.script(&none_by(&[S4, S5], compacting_of(&FIVE, 4)), all(), |w| {
        elect(w, S1);
        fill(w, S1, 1..=2);
        w.isolate(S4);
        w.isolate(S5);
        fill(w, S1, 3..=8);
        w.heal();
        w.isolate(S5);
        for _ in 0..6 {
            beat(w, S1);
        }
        all_have(w, &FIVE[..4], 8);
        w.crash(S1);
        lead_again(w, S4);
        w.heal();
        for _ in 0..6 {
            beat(w, S4);
        }
        all_have(w, &FIVE[1..], 8);
    });
}

#[test]
fn a_leader_may_have_its_whole_log_in_the_snapshot() {
    grade("G-I10 StableLeader", |t| {
        a_server_lives_on_what_it_was_sent(t);
        a_snapshot_is_sent_on(t);
        t.script(&compacting(1), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=5);
            beat(w, S1);
            w.crash(S1);
            lead_again(w, S2);
            fill(w, S2, 6..=7);
            w.restart(S1);
            beat(w, S2);
            all_have(w, &THREE, 7);
            w.crash(S2);
            lead_again(w, S1);
            fill(w, S1, 8..=8);
            all_have(w, &[S1], 8);
        });
    });
}

/// If two writes weren't synced, it's possible that only the first one survives a crash.
#[test]
fn a_half_finished_compaction_does_not_lose_entries() {
    grade("G-I4 LeaderCompleteness", |t| {
        for k in 0..EFFECTS {
            t.script(&manual(5, &THREE), Safety::default(), |w| {
                let cut_behind = |w: &mut Play, index| {
                    let (index, image) = (Index(index), "image".into());
                    w.op(S2, Op::Compact { index, image });
                };
                w.op(S2, Op::Watch);
                elect(w, S1);
                propose(w, S1, "a");
                beat(w, S1);
                cut_behind(w, 1);
                w.same(
                    see(w, S2).snapshot_index,
                    Index(1),
                    "the last index in S2's first snapshot",
                );
                propose(w, S1, "b");
                w.run_for(MOMENT);
                // The next snapshot takes the place of the first, and entry 3 stays in the log.
                w.pause_at_effect(S2, k);
                cut_behind(w, 2);
                w.crash_keeping(S2, |_| Kept { whole: 1, torn: 0 });
                w.restart(S2);
                let last = see(w, S2).last_index();
                w.same(
                    last,
                    Index(3),
                    "the last index of S2, which has acknowledged three entries",
                );
            });
        }
        one_server::a_boot_finds_the_snapshot(t);
    });
}
