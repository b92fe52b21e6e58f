//! A follower installs the snapshot of its leader.

use super::*;

#[test]
fn a_crash_at_any_moment_of_an_installation() {
    grade("G-I12 SnapshotLabel", |t| {
        for k in 0..EFFECTS {
            t.script(&none_by(&[S3], compacting(4)), all(), |w| {
                elect(w, S1);
                fill(w, S1, 1..=2);
                w.isolate(S3);
                fill(w, S1, 3..=9);
                w.heal();
                w.crash_at_effect(S3, k);
                for _ in 0..8 {
                    beat(w, S1);
                    wake(w, S3);
                }
                all_have(w, &THREE, 9);
                w.crash(S3);
                w.restart(S3);
                w.isolate(S1);
                lead_again(w, S3);
                fill(w, S3, 10..=11);
                let state = x(w, S3);
                w.same(state, Some(texts(11)), "the value at S3, after it became the leader");
            });
        }
    });
}

#[test]
fn a_log_that_a_snapshot_has_replaced_does_not_come_back() {
    grade("G-I7 DurableVote", |t| {
        for k in 0..EFFECTS {
            t.script(&compacting(6), all(), |w| {
                // S3 leads first. It ends up with a log that's longer than the committed one,
                // mostly of entries that nobody else has.
                elect(w, S3);
                fill(w, S3, 1..=1);
                beat(w, S3);
                w.isolate(S3);
                for seq in 1..=12 {
                    ask(w, S3, 9, seq, "lost ");
                }
                lead_again(w, S1);
                fill(w, S1, 2..=6);
                // S3 learns S1's term. Then it crashes while a snapshot replaces its log,
                // or anywhere around it.
                w.hold(S3, S1);
                w.heal();
                w.fire(S1, &HEARTBEAT);
                w.run_for(MOMENT);
                w.crash_at_effect(S3, k);
                w.release(S3, S1);
                for _ in 0..8 {
                    beat(w, S1);
                    wake(w, S3);
                }
                all_have(w, &THREE, 6);
                // S2 is cut off, so S1 needs S3 to commit anything.
                w.isolate(S2);
                fill(w, S1, 7..=8);
                reboot(w, S3);
                w.crash(S1);
                w.heal();
                lead_again(w, S3);
                beat(w, S3);
                all_have(w, &[S2, S3], 8);
            });
        }
    });
}

#[test]
fn a_follower_that_was_cut_off_for_a_long_time_gets_a_snapshot() {
    grade("G-I10 StableLeader", |t| {
        t.script(&compacting(4), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=2);
            beat(w, S1);
            // S1 sends entries to S3 until the window is full, but none of them arrive. Then S1
            // compacts its log.
            w.isolate(S3);
            let ids: Vec<_> = (1..=12).map(|n| ask(w, S1, 20 + n, 1, &format!("w{n} "))).collect();
            for id in ids {
                settle(w, S1, id);
                is_done(w, S1, id, "a write that S1 and S2 could commit");
            }
            let index = see(w, S1).snapshot_index;
            w.expect(
                index.0 > see(w, S3).last_index().0,
                "S1 didn't take a snapshot of the entries that S3 is missing",
            );
            w.heal();
            for _ in 0..4 {
                beat(w, S1);
            }
            // Any two servers that can reach each other are a quorum.
            w.isolate(S2);
            append_at(w, S1, 1, 3, "3 ");
            beat(w, S1);
            catches_up(w, x(w, S3), x(w, S1), "the value at S3 after it was reconnected");
        });
    });
}

#[test]
fn a_late_snapshot_does_not_roll_the_state_back() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&compacting(4), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=1);
            w.isolate(S3);
            fill(w, S1, 2..=5);
            w.hold(S1, S3);
            w.heal();
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            let mut late = Vec::new();
            // Deliver the held messages to S3 one at a time, and note which ones are chunks.
            for _ in 0..20 {
                let waiting = w.waiting();
                let to_s3 = |(from, to, _): &(Addr, Addr, &Msg)| (*from, *to) == (S1, S3);
                let Some(msg) = waiting.into_iter().find(to_s3).map(|(.., m)| m.clone()) else {
                    if !late.is_empty() {
                        break;
                    }
                    w.fire(S1, &HEARTBEAT);
                    w.run_for(ms(2));
                    continue;
                };
                if is_snapshot(&msg) {
                    late.push(msg.clone());
                }
                w.deliver(S1, S3, |m| same(m, &msg));
                w.run_for(ms(2));
            }
            w.expect_of(PROGRESS, !late.is_empty(), "S1 has not sent a snapshot");
            w.cut_link(S3, S1);
            w.release(S1, S3);
            w.heal();
            fill(w, S1, 6..=7);
            for _ in 0..4 {
                beat(w, S1);
            }
            all_have(w, &THREE, 7);
        });
        // A single late chunk can't be installed, so this snapshot has to fit in one message.
        t.script(&in_one_piece(4), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=1);
            w.isolate(S3);
            fill(w, S1, 2..=4);
            w.hold(S1, S3);
            w.heal();
            for _ in 0..20 {
                if w.waiting().iter().any(|(.., msg)| is_snapshot(msg)) {
                    break;
                }
                if !give(w, S1, S3, any) {
                    w.fire(S1, &HEARTBEAT);
                    w.run_for(ms(2));
                }
            }
            let is_held = w.waiting().iter().any(|(.., msg)| is_snapshot(msg));
            w.expect_of(PROGRESS, is_held, "S1 compacted its log, but it didn't send a snapshot");

            // That snapshot takes 3 s. Meanwhile, S1 sends another, and S3 moves past both.
            w.delay(S1, S3, ms(3_000));
            w.release(S1, S3);
            w.delay(S1, S3, ms(1));
            for _ in 0..4 {
                beat(w, S1);
            }
            fill(w, S1, 5..=10);
            beat(w, S1);
            all_have(w, &THREE, 10);

            let applied = shop(w, S3).applied;
            w.run_for(ms(3_000));
            w.same(shop(w, S3).applied, applied, "S3's applied index, after a late snapshot");
            fill(w, S1, 11..=12);
            beat(w, S1);
            all_have(w, &THREE, 12);
        });
    });
}

#[test]
fn a_duplicate_snapshot_does_not_roll_the_state_back() {
    grade("G-I12 SnapshotLabel", |t| {
        t.script(&in_one_piece(4), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=1);
            w.isolate(S3);
            fill(w, S1, 2..=4);
            w.heal();
            // While S3 catches up, the messages that S1 sends it are duplicated, and the duplicates
            // arrive 3 s late.
            w.hold(S3, S1);
            for _ in 0..20 {
                w.duplicate_next(S1, S3, ms(3_000));
                if !give(w, S3, S1, any) {
                    w.fire(S1, &HEARTBEAT);
                    w.run_for(ms(2));
                }
            }
            w.release(S3, S1);
            let sent = w.count_sent(S1, S3, is_snapshot);
            w.expect_of(PROGRESS, sent > 0, "S1 compacted its log, but it didn't send a snapshot");
            // S3 continues, and makes a later snapshot.
            fill(w, S1, 5..=10);
            beat(w, S1);
            let (applied, behind) = (shop(w, S3).applied, see(w, S3).snapshot_index);
            w.expect(behind.0 >= 8, "S3 didn't take a later snapshot of its own");
            w.run_for(ms(4_000));
            w.same(
                shop(w, S3).applied,
                applied,
                "S3's applied index, after a late duplicate of a snapshot",
            );
            fill(w, S1, 11..=12);
            beat(w, S1);
            all_have(w, &THREE, 12);
        });
    });
}

#[test]
fn acknowledged_entries_after_a_matching_snapshot_stay() {
    grade("G-I4 LeaderCompleteness", |t| {
        t.script(&in_one_piece(6), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=2);
            beat(w, S1);
            // A heartbeat overtakes four entries on the way to S3, so S3 replies that it doesn't
            // have them.
            for other in [S2, S3] {
                hold_between(w, S1, other);
            }
            for seq in 3..=6 {
                ask(w, S1, 1, seq, &format!("{seq} "));
            }
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            give(w, S1, S3, |m| is_append(m) && !is_full(m));
            // Then S3 gets all four, but doesn't know that any of them is committed.
            while give(w, S1, S3, is_full) {}
            // S2 has all but the last. They are committed, and S1 makes a snapshot of them.
            for _ in 0..3 {
                give(w, S1, S2, is_full);
            }
            while give(w, S2, S1, any) {}
            // Only now does S1 learn that S3 was missing them, so it sends a snapshot.
            give(w, S3, S1, |m| is_appended(m) && !is_match(m));
            give(w, S1, S3, is_snapshot);
            // S3's copy of the last entry counts, because S3 acknowledged it.
            w.cut_link(S1, S2);
            w.release(S3, S1);
            w.run_for(MOMENT);
            w.crash(S1);
            w.release_all();
            for server in [S3, S2, S3, S2] {
                if leaders(w, &[S2, S3]).is_empty() {
                    stand(w, server);
                }
            }
            let leader = leaders(w, &[S2, S3]).first().map_or(S3, |(s, _)| *s);
            append_at(w, leader, 2, 1, "end ");
            beat(w, leader);
            let seen = [S2, S3].map(|server| x(w, server));
            catches_up(w, seen[0].clone(), seen[1].clone(), "the value at S2, and at S3");
        });
    });
}

/// Delivers one waiting message from `from` to `to` that matches `which`. Returns false if there
/// isn't one.
#[track_caller]
fn give(w: &mut Shop, from: Addr, to: Addr, which: impl Fn(&Msg) -> bool) -> bool {
    let mut waiting = w.waiting().into_iter();
    let waits = waiting.any(|(a, b, msg)| (a, b) == (from, to) && which(msg));
    if waits {
        w.deliver(from, to, which);
        w.run_for(ms(2));
    }
    waits
}

#[test]
fn a_duplicate_snapshot_does_not_delete_entries_after_a_restart() {
    grade("G-I4 LeaderCompleteness", |t| {
        t.script(&in_one_piece(6), all(), |w| {
            elect(w, S1);
            fill(w, S1, 1..=1);
            w.isolate(S3);
            fill(w, S1, 2..=6);
            w.heal();
            for _ in 0..6 {
                w.duplicate_next(S1, S3, ms(3_000));
                w.fire(S1, &HEARTBEAT);
                w.run_for(MOMENT);
            }
            // S2 is cut off, so S1 needs S3 to commit anything.
            w.isolate(S2);
            fill(w, S1, 7..=8);
            w.crash(S3);
            w.restart(S3);
            w.cut_link(S1, S3);
            w.run_for(ms(4_000));
            w.crash(S1);
            w.heal();
            lead_again(w, S3);
            beat(w, S3);
            all_have(w, &[S2, S3], 8);
        });
    });
}

#[test]
fn chunks_are_lost_and_leaders_change() {
    grade("G-I12 SnapshotLabel", |t| {
        for lost in 0..5 {
            t.script(&compacting(4), all(), |w| {
                elect(w, S1);
                fill(w, S1, 1..=1);
                w.isolate(S3);
                fill(w, S1, 2..=6);
                w.heal();
                w.drop_next(S1, S3, lost);
                w.fire(S1, &HEARTBEAT);
                w.run_for(ms(3));
                w.drop_next(S3, S1, lost);
                w.fire(S1, &HEARTBEAT);
                w.run_for(ms(4));
                // S3 may still be missing some or all of the snapshot. S1 takes a newer one, and
                // keeps sending.
                fill(w, S1, 7..=10);
                w.drop_next(S1, S3, lost);
                w.isolate(S1);
                lead_again(w, S2);
                w.fire(S2, &HEARTBEAT);
                w.run_for(ms(lost as u64 + 2));
                fill(w, S2, 11..=12);
                w.heal();
                for _ in 0..6 {
                    beat(w, S2);
                }
                all_have(w, &THREE, 12);
            });
        }
    });
}

#[test]
fn servers_with_snapshots_of_different_ages_agree() {
    grade("G-I3 LogMatching", |t| {
        // The servers take snapshots at different times, so a request can start before, at or after
        // the end of a snapshot.
        for (a, b) in [(2, 5), (3, 4), (5, 2), (4, 100), (100, 3)] {
            let cfg = |every| kv_by_hand(small(5, &THREE, every));
            let scene = stores_of(&THREE, |s| cfg(if s == S1 { a } else { b }));
            t.script(&scene, all(), |w| {
                elect(w, S1);
                fill(w, S1, 1..=4);
                beat(w, S1);
                w.isolate(S1);
                ask(w, S1, 9, 1, "lost ");
                w.run_for(MOMENT);
                lead_again(w, S2);
                fill(w, S2, 5..=7);
                w.heal();
                for _ in 0..4 {
                    beat(w, S2);
                }
                all_have(w, &THREE, 7);
                w.isolate(S2);
                lead_again(w, S1);
                fill(w, S1, 8..=9);
                w.heal();
                for _ in 0..4 {
                    beat(w, S1);
                }
                all_have(w, &THREE, 9);
            });
        }
        one_server::a_conflict_reaches_back_into_the_snapshot(t);
    });
}
