//! Reads under a lease.

use super::*;

#[test]
fn a_lease_alone_is_not_enough_for_a_read() {
    grade("G-I8 Linearizable", |t| {
        let cfg = Config {
            durable: false,
            initial_log: entries(1, &[1, 1]),
            ..Config::of_stage(6, THREE)
        };
        let mut one: Alone<Raft> = leaderless(Alone::boot(S1, cfg));
        one.fire(ELECTION);
        one.hear(S2, pre_voted(2, true));
        let sent = one.hear(S2, vote(2, true));
        t.same(one.view().leads(), true, "whether S1 leads term 2");
        // S2 is missing an entry before the no-op, so it replies to the round, but with a conflict.
        let conflict = Conflict { prev_log_index: Index(2), term: None, first_index: Index(2) };
        one.hear(S2, result_to(&sent, 2, AppendResult::Conflict(conflict)));
        let (read, sent) = one.ask(Op::Read);
        t.same(
            one.answer(read),
            None,
            "the reply to a read when a majority has answered S1, but no entry from its term is \
             committed",
        );
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        one.hear(S2, answer_to(&sent, 2, 3));
        let index = Index(3);
        t.same(
            one.answer(read),
            Some(Ret::ReadAt { index }),
            "the reply to that read once an entry from S1's term is committed",
        );
        // While the lease lasts, a read doesn't wait for anything, and S1 doesn't send any
        // messages.
        let (read, sent) = one.ask(Op::Read);
        t.same(
            one.answer(read),
            Some(Ret::ReadAt { index }),
            "the reply to a read under the lease",
        );
        t.same(sent, Vec::new(), "the messages sent for a read under the lease");
        let until = one.view().lease_until;
        t.same(until.is_some(), true, "whether the view shows the lease");
        one.wait(ms(75));
        let (read, sent) = one.ask(Op::Read);
        let text =
            "the reply to a read, half of the minimum election timeout after the lease started";
        t.same(one.answer(read), Some(Ret::ReadAt { index }), text);
        t.same(sent, Vec::new(), "the messages sent for that read");
        one.wait(ms(125));
        let (read, _) = one.ask(Op::Read);
        t.same(one.answer(read), None, "the first reply to a read after the lease has expired");

        let mut one = leader_with(Config { lease: false, ..Config::of_stage(6, THREE) }, &THREE);
        let sent = one.fire(HEARTBEAT);
        one.hear(S2, answer_to(&sent, 1, 1));
        let text = "whether S1 answers a read without a round, when `lease` isn't set";
        t.same(has_lease(&mut one), false, text);
    });
}

#[test]
fn a_lease_ends_before_the_voters_promise_does() {
    grade("G-I8 Linearizable", |t| {
        // Smallest election timeout and heartbeat in ms, and the drift of the clocks in ppm.
        let setups =
            [(150, 50, 10_000), (1_000, 100, 10_000), (10_000, 50, 10_000), (10_000, 50, 50_000)];
        for (timeout, heartbeat, drift_ppm) in setups {
            let cfg = Config {
                durable: false,
                election_timeout: ms(timeout)..ms(2 * timeout),
                heartbeat: ms(heartbeat),
                drift_ppm,
                ..Config::of_stage(6, THREE)
            };
            let case = format!(
                "minimum election timeout {timeout} ms, heartbeat {heartbeat} ms, clock drift up \
                 to {drift_ppm} ppm"
            );
            let mut voter: Alone<Raft> = Alone::boot(S2, cfg.clone());
            voter.hear(S1, append(1, (0, 0), Vec::new(), 0));
            for (wait, would) in [(timeout - 1, false), (2, true)] {
                voter.wait(ms(wait));
                let answer = said(voter.hear(S3, pre_vote(2, (1, 1)))).map(|(yes, _)| yes);
                let text = "whether S2 grants a pre-vote 1 ms before the minimum election timeout \
                     ends, and 1 ms after";
                t.same(answer, Some(would), format!("{case}: {text}"));
            }
            // S2's clock may be fast and S1's slow.
            let longest =
                timeout * (1_000_000 - u64::from(drift_ppm)) / (1_000_000 + u64::from(drift_ppm));
            let mut one = leader_with(cfg, &THREE);
            let sent = one.fire(HEARTBEAT);
            one.hear(S2, answer_to(&sent, 1, 1));
            for (wait, held) in [(0, true), (longest + 1, false)] {
                one.wait(ms(wait));
                let text = format!(
                    "{case}: whether S1 answers a read without a round, {wait} ms after the \
                         last one"
                );
                t.same(has_lease(&mut one), held, text);
            }
        }
    });
}

fn three_stores() -> Scenario<Kv> {
    stores(6, &THREE)
}

/// S1 leads, has committed a write of `a`, and has a lease.
#[track_caller]
fn s1_leads(w: &mut Shop, limit: Duration) {
    let led = w.run_until(limit, |w| see(w, S1).leads());
    w.expect_of(STABLE_LEADER, led, "S1 didn't become the leader");
    let id = ask(w, S1, 1, 1, "a ");
    w.run_until(limit, |w| w.answer(id).is_some());
    w.same(w.answer(id).cloned(), done(None), "the reply to the first write");
    let is_shown = w.run_until(ms(3_000), |w| see(w, S1).lease_until.is_some());
    w.expect_of(PROGRESS, is_shown, "a majority answers S1, but its view shows no lease");
}

/// S2 becomes the leader and commits a write of `b`. Reads are sent to S1 all the time. The history
/// shows whether its answers were right.
#[track_caller]
fn s2_takes_over(w: &mut Shop, step: Duration, steps: u32) {
    let mut written = None;
    for _ in 0..steps {
        w.run_for(step);
        if written.is_none() && see(w, S2).leads() {
            written = Some(ask(w, S2, 2, 1, "b "));
            w.run_for(ms(6));
        }
        if see(w, S1).leads() {
            w.op(S1, get("x"));
        }
    }
    let told = written.and_then(|id| w.answer(id).cloned());
    w.same(told, done(Some("a ")), "the new leader S2's reply to a write");
}

#[test]
fn reads_under_a_lease() {
    grade("G-I8 Linearizable", |t| {
        t.script(&three_stores(), Linearizable, |w| {
            draws(w, ms(250), ms(299));
            s1_leads(w, ms(3_000));
            for seq in 2..12 {
                let id = w.op(S1, get("x"));
                w.run_for(ms(100));
                let read = matches!(reply(w, S1, id, "a read"), KvRet::Value(Some(_)));
                w.expect(read, "S1 has a lease, but a read was not answered with a value");
                let id = ask(w, S1, 1, seq, &format!("{seq} "));
                w.run_for(ms(30));
                is_done(w, S1, id, "a write");
            }
        });
    });
}

#[test]
fn a_lease_expires_by_the_clock() {
    grade("G-I8 Linearizable", |t| {
        for offset in 0..15 {
            t.script(&three_stores(), Linearizable, |w| {
                draws(w, ms(160), ms(299));
                s1_leads(w, ms(3_000));
                w.run_for(ms(300 + 10 * offset));
                w.isolate(S1);
                s2_takes_over(w, ms(5), 100);
            });
        }
    });
}

#[test]
fn a_lease_starts_when_its_round_is_sent() {
    grade("G-I8 Linearizable", |t| {
        for offset in 0..5 {
            t.script(&three_stores(), Linearizable, |w| {
                draws(w, ms(150), ms(299));
                s1_leads(w, ms(3_000));
                // From here on, replies are slow.
                w.delay(S2, S1, ms(100));
                w.delay(S3, S1, ms(100));
                w.run_for(ms(300 + 10 * offset));
                w.isolate(S1);
                s2_takes_over(w, ms(5), 80);
            });
        }
    });
}

#[test]
fn a_lease_is_safe_with_clocks_that_drift() {
    grade("G-I8 Linearizable", |t| {
        let cfg = || {
            let kv = kv(6, &THREE);
            let raft = Config {
                election_timeout: ms(10_000)..ms(20_000),
                heartbeat: ms(2_000),
                ..kv.raft
            };
            KvConfig { raft, ..kv }
        };
        for offset in 0..4 {
            t.script(&stores_of(&THREE, |_| cfg()), Linearizable, |w| {
                // S1's clock runs slow and the others run fast, by the maximum drift that's
                // allowed.
                w.set_rate(S1, -10_000);
                w.set_rate(S2, 10_000);
                w.set_rate(S3, 10_000);
                draws(w, ms(10_000), ms(19_000));
                w.fire(S1, &ELECTION);
                s1_leads(w, ms(1_000));
                w.run_for(ms(10_000 + 500 * offset));
                w.isolate(S1);
                w.run_for(ms(7_000));
                s2_takes_over(w, ms(10), 600);
            });
        }
    });
}

#[test]
fn a_lease_ends_when_the_leadership_is_handed_over() {
    grade("G-I8 Linearizable", |t| {
        t.script(&three_stores(), Linearizable, |w| {
            draws(w, ms(250), ms(299));
            s1_leads(w, ms(3_000));
            w.run_for(ms(210));
            w.op(S1, KvOp::Transfer(S2));
            w.cut_link(S2, S1);
            w.cut_link(S3, S1);
            s2_takes_over(w, ms(3), 60);
        });
    });
}

/// S2 has received TimeoutNow and will get S3's vote. Until then, S3 continues to answer S1.
fn no_answer_brings_a_lease_back(t: &mut sim::Test) {
    for age in [0, 60] {
        let mut one = leader(&THREE);
        for follower in [S2, S3] {
            one.ack(follower, 1);
        }
        one.wait(ms(100));
        let before = one.fire(HEARTBEAT);
        one.wait(ms(age));
        one.ask(Op::Transfer(S2));
        let after = one.fire(HEARTBEAT);
        for (sent, when) in [(before, "before"), (after, "after")] {
            one.hear(S3, answer_to(&sent, 1, 1));
            let text = format!(
                "whether S1 has a lease after it sent TimeoutNow to S2; its last lease \
                 started {} ms ago, and S3 has answered a round from {when} the transfer",
                100 + age
            );
            t.same(has_lease(&mut one), false, text);
        }
    }
}

/// TimeoutNow arrives at S2 only after S1 has given up the transfer.
fn a_lease_does_not_come_back_when_a_handover_is_given_up(t: &mut sim::Test) {
    let word = |msg: &Msg| matches!(msg, Msg::TimeoutNow { .. });
    t.script(&three_stores(), Linearizable, |w| {
        draws(w, ms(250), ms(299));
        s1_leads(w, ms(3_000));
        w.run_for(ms(210));
        w.hold(S1, S2);
        let handover = w.op(S1, KvOp::Transfer(S2));
        for _ in 0..150 {
            while w.waiting().iter().any(|(_, to, msg)| *to == S2 && !word(msg)) {
                w.deliver(S1, S2, |msg| !word(msg));
            }
            w.run_for(ms(2));
        }
        let told = w.answer(handover).cloned();
        let given_up = Some(KvRet::Refused(Refusal::TransferTimedOut));
        w.same(told, given_up, "the reply to a transfer whose TimeoutNow does not arrive");
        w.cut_link(S2, S1);
        w.cut_link(S3, S1);
        w.deliver(S1, S2, word);
        s2_takes_over(w, ms(3), 60);
    });
}

#[test]
fn a_lease_does_not_come_back_after_a_transfer() {
    grade("G-I8 Linearizable", |t| {
        no_answer_brings_a_lease_back(t);
        a_lease_does_not_come_back_when_a_handover_is_given_up(t);
        t.script(&three_stores(), Linearizable, |w| {
            draws(w, ms(250), ms(299));
            s1_leads(w, ms(3_000));
            w.run_for(ms(210));
            let term = see(w, S1).current_term;
            // The answers to a round are in flight when S1 sends TimeoutNow.
            w.hold(S3, S1);
            w.cut_link(S2, S1);
            let before = w.count_sent(S1, S3, is_append);
            w.run_until(ms(60), |w| w.count_sent(S1, S3, is_append) > before);
            w.run_for(ms(3));
            w.op(S1, KvOp::Transfer(S2));
            w.run_until(ms(30), |w| see(w, S2).leads());
            w.expect_of(
                STABLE_LEADER,
                see(w, S2).leads(),
                "S2 has received TimeoutNow, but does not lead",
            );
            let b = ask(w, S2, 2, 1, "b ");
            w.run_for(ms(6));
            w.same(w.answer(b).cloned(), done(Some("a ")), "the new leader S2's reply to a write");
            // S3 answered S1 before it voted for S2.
            let old = |m: &Msg| matches!(m, Msg::Appended(m) if m.term.0 <= term.0);
            while w.waiting().iter().any(|(a, b, m)| (*a, *b) == (S3, S1) && old(m)) {
                w.deliver(S3, S1, old);
            }
            for _ in 0..10 {
                if see(w, S1).leads() {
                    w.op(S1, get("x"));
                }
                w.run_for(ms(3));
            }
        });

        let lease = true;
        stable_leader::answers_when_it_steps_down(t, lease);
    });
}

fn is_piece(msg: &Msg) -> bool {
    matches!(msg, Msg::InstallSnapshot(_))
}

/// S2 lags far behind, and receives only chunks of a snapshot from S1. If S1 counts the answers for
/// its lease, S2 must not vote for S3.
fn a_voter_that_is_sent_a_snapshot_keeps_to_its_leader(t: &mut sim::Test) {
    let scene = three_stores().configured(|server, cfg| {
        cfg.raft.chunk_bytes = 2;
        cfg.compact_every = (server == S1).then_some(4);
    });
    t.script(&scene, Linearizable, |w| {
        draws(w, ms(299), ms(160));
        s1_leads(w, ms(3_000));
        w.isolate(S2);
        for seq in 2..=8 {
            ask(w, S1, 1, seq, &format!("{seq} "));
            w.run_for(ms(6));
        }
        w.heal();
        let begun = w.run_until(ms(200), |w| w.count_sent(S1, S2, is_piece) > 0);
        w.expect_of(
            PROGRESS,
            begun,
            "S1 no longer has the entries that S2 needs, but it has not sent a snapshot",
        );
        w.hold(S1, S2);
        cut_between(w, S1, S3);
        let mut written = None;
        for step in 0..200 {
            w.run_for(ms(5));
            if written.is_none() && see(w, S3).leads() {
                w.cut_link(S2, S1);
                written = Some(ask(w, S3, 2, 1, "b "));
            }
            // The latest chunk arrives every 20 ms for half a second.
            let pieces = w.waiting().iter().filter(|(.., msg)| is_piece(msg)).count();
            if step < 100 && step % 4 == 0 && pieces > 0 {
                (1..pieces).for_each(|_| w.lose(S1, S2, is_piece));
                w.deliver(S1, S2, is_piece);
            }
            if see(w, S1).leads() {
                w.op(S1, get("x"));
            }
        }
        let told = written.and_then(|id| w.answer(id).cloned());
        w.expect_of(
            PROGRESS,
            matches!(told, Some(KvRet::Done(_))),
            format!(
                "S3 should become the leader and accept a write, but it answered {told}",
                told = shown(&told)
            ),
        );
    });
}

#[test]
fn voters_keep_their_promise_to_a_leader_with_a_lease() {
    grade("G-I8 Linearizable", |t| {
        a_voter_that_is_sent_a_snapshot_keeps_to_its_leader(t);
        for offset in 0..10 {
            t.script(&three_stores(), Linearizable, |w| {
                draws(w, ms(150 + offset), ms(299));
                s1_leads(w, ms(3_000));
                w.run_for(ms(200));
                // S2 no longer receives messages from S1, but S3 does.
                cut_between(w, S1, S2);
                let mut written = None;
                for _ in 0..250 {
                    w.run_for(ms(2));
                    if written.is_none() && see(w, S2).leads() {
                        w.cut_link(S3, S1);
                        written = Some(ask(w, S2, 2, 1, "b "));
                        w.run_for(ms(4));
                    }
                    if see(w, S1).leads() {
                        w.op(S1, get("x"));
                    }
                }
            });
        }
    });
}

#[test]
fn a_voter_keeps_its_promise_after_a_restart() {
    grade("G-I8 Linearizable", |t| {
        for offset in 0..15 {
            t.script(&three_stores(), Linearizable, |w| {
                draws(w, ms(150), ms(299));
                s1_leads(w, ms(3_000));
                w.run_for(ms(200));
                cut_between(w, S1, S2);
                w.run_for(ms(300 + 10 * offset));
                w.crash(S3);
                w.restart(S3);
                w.next_within(S3, &[ms(299); 100]);
                w.cut_link(S1, S3);
                w.cut_link(S3, S1);
                let mut written = None;
                for _ in 0..100 {
                    w.run_for(ms(3));
                    if written.is_none() && see(w, S2).leads() {
                        written = Some(ask(w, S2, 2, 1, "b "));
                        w.run_for(ms(4));
                    }
                    if see(w, S1).leads() {
                        w.op(S1, get("x"));
                    }
                }
            });
        }
    });
}

#[test]
fn a_leader_that_was_paused_has_no_lease() {
    grade("G-I8 Linearizable", |t| {
        for how in 0..3 {
            t.script(&three_stores(), Linearizable, |w| {
                draws(w, ms(200), ms(299));
                s1_leads(w, ms(3_000));
                w.run_for(ms(220));
                match how {
                    0 => w.pause(S1),
                    1 => w.pause_at_effect(S1, 0),
                    _ => w.pause_at_effect(S1, 1),
                }
                w.run_for(ms(1_000));
                w.expect_of(
                    STABLE_LEADER,
                    see(w, S2).leads(),
                    "S1 was paused for 1 s, but S2 isn't the leader",
                );
                let b = ask(w, S2, 2, 1, "b ");
                w.run_for(ms(20));
                w.same(
                    w.answer(b).cloned(),
                    done(Some("a ")),
                    "the new leader S2's reply to a write",
                );
                w.resume(S1);
                for _ in 0..10 {
                    w.op(S1, get("x"));
                    w.run_for(ms(2));
                }
            });
        }
    });
}
