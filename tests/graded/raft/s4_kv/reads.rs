//! No read is stale.

use super::*;

/// The rounds of the requests that were sent to `to`.
fn rounds(sent: &[(Addr, Msg)], to: Addr) -> Vec<u64> {
    let of = sent.iter().filter(|(addr, _)| *addr == to);
    of.filter_map(|(_, msg)| match msg {
        Msg::AppendEntries(m) => Some(m.round),
        _ => None,
    })
    .collect()
}

fn answered(round: u64, index: u64) -> Msg {
    let Msg::Appended(mut m) = matched(1, index) else {
        unreachable!("the helper builds this kind of message");
    };
    m.round = round;
    Msg::Appended(m)
}

/// The configuration of a Raft without a store or a disk.
fn config(servers: &[Addr]) -> Config {
    diskless(kv(4, servers)).raft
}

/// S1 leads term 1 of three servers, without a store. The others have its first entry.
fn leader() -> Alone<Raft> {
    lead_alone(Alone::boot(S1, config(&THREE)))
}

fn read_at(index: u64) -> Option<Ret> {
    Some(Ret::ReadAt { index: Index(index) })
}

#[test]
fn a_read_waits_for_replies_to_a_later_round() {
    grade("G-I8 Linearizable", |t| {
        let mut one = leader();
        one.ask(Op::Propose("no quorum has this".into()));
        let before = rounds(&one.fire(HEARTBEAT), S2);
        let (read, sent) = one.ask(Op::Read);
        t.same(
            one.answer(read),
            None,
            "the reply to a read before any follower has answered its round",
        );
        for round in before.iter().copied() {
            one.hear(S2, answered(round, 1));
            one.hear(S3, answered(round, 1));
        }
        t.same(
            one.answer(read),
            None,
            "the reply to a read when the followers have only answered earlier rounds",
        );
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        let round = rounds(&sent, S2).into_iter().max().unwrap_or_default();
        let is_new = before.iter().all(|earlier| round > *earlier);
        t.check(
            is_new,
            "no round of heartbeats with a higher number started after the read arrived",
        );
        one.hear(S2, answered(round, 1));
        let text = "the reply to a read after S2 has answered its round, while a later write isn't \
             committed";
        t.same(one.answer(read), read_at(1), text);
        t.same(
            one.view().last_index(),
            Index(2),
            "the last index after a read, which needs no entry",
        );
        a_read_waits_for_a_commit(t);
        a_deposed_leader_redirects_its_reads(t);
    });
}

fn a_read_waits_for_a_commit(t: &mut sim::Test) {
    let mut one: Alone<Raft> = Alone::boot(S1, config(&THREE));
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    let (read, sent) = one.ask(Op::Read);
    let sent = [sent, one.fire(HEARTBEAT)].concat();
    one.hear(S2, answer_to(&sent, 1, 0));
    let text = "a new leader doesn't know what's committed until its own entry is. Its reply to a \
         read before then";
    t.same(one.answer(read), None, text);
    one.hear(S2, answer_to(&sent, 1, 1));
    t.same(
        one.answer(read),
        read_at(1),
        "the reply to that read once the leader's entry is committed",
    );

    let mut one: Alone<Raft> = Alone::boot(S1, config(&[S1]));
    one.fire(ELECTION);
    let (read, _) = one.ask(Op::Read);
    one.fire(HEARTBEAT);
    t.same(one.answer(read), read_at(1), "the reply to a read at the only server of a cluster");
}

fn a_deposed_leader_redirects_its_reads(t: &mut sim::Test) {
    let mut one = leader();
    let (read, _) = one.ask(Op::Read);
    one.hear(S2, vote(2, false));
    redirects(t, one.answer(read), "read");
}

#[test]
fn a_read_needs_replies_from_a_majority_of_the_voters() {
    grade("G-I8 Linearizable", |t| {
        let mut one: Alone<Raft> = Alone::boot(S1, config(&FIVE));
        one.fire(ELECTION);
        for voter in [S2, S3] {
            one.hear(voter, vote(1, true));
        }
        for follower in [S2, S3, S4, S5] {
            one.ack(follower, 1);
        }
        let (read, sent) = one.ask(Op::Read);
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        let round = rounds(&sent, S2).into_iter().max().unwrap_or_default();
        for _ in 0..3 {
            one.hear(S2, answered(round, 1));
            t.same(
                one.answer(read),
                None,
                "the reply to a read after S1 and S2, out of five voters, have answered its round",
            );
        }
        one.hear(S4, answered(round, 1));
        t.same(
            one.answer(read),
            read_at(1),
            "the reply to a read after S1, S2 and S4, out of five voters, have answered its round",
        );
        half_the_voters_confirm_no_read(t);
    });
}

/// A read needs a majority of the voters to answer its round, and exactly half isn't a majority.
fn half_the_voters_confirm_no_read(t: &mut sim::Test) {
    for servers in [&FIVE[..2], &FIVE[..4]] {
        let mut one: Alone<Raft> = Alone::boot(S1, config(servers));
        one.fire(ELECTION);
        for other in &servers[1..] {
            one.hear(*other, vote(1, true));
        }
        for other in &servers[1..] {
            one.ack(*other, 1);
        }
        let (read, sent) = one.ask(Op::Read);
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        let round = rounds(&sent, S2).into_iter().max().unwrap_or_default();
        for (n, server) in (1..).zip(servers) {
            // S1 has answered its own round.
            if *server != S1 {
                one.hear(*server, answered(round, 1));
            }
            let text = format!(
                "whether a read is answered, when {n} of {} voters have answered its round",
                servers.len()
            );
            t.same(one.answer(read).is_some(), n * 2 > servers.len(), text);
        }
    }
}

#[test]
fn a_conflict_also_counts_as_a_reply_to_a_round() {
    grade("G-I8 Linearizable", |t| {
        // S2's log is shorter than S1's, so it rejects the request. That still shows that S1
        // reached it.
        let mut cfg = config(&THREE);
        cfg.initial_log = vec![command(1, 2, 1, "old")];
        let mut one: Alone<Raft> = Alone::boot(S1, cfg);
        one.fire(ELECTION);
        let term = one.view().current_term;
        one.hear(S3, vote(term.0, true));
        one.ack(S3, 2);
        let (read, sent) = one.ask(Op::Read);
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        let round = rounds(&sent, S2).into_iter().max().unwrap_or_default();
        let (prev_log_index, first_index) = (Index(1), Index(1));
        let conflict = Conflict { prev_log_index, term: None, first_index };
        let result = AppendResult::Conflict(conflict);
        one.hear(S2, Msg::Appended(Appended { term, round, result }));
        t.same(
            one.answer(read),
            read_at(2),
            "the reply to a read after S2 has answered its round with a conflict",
        );

        let mut one = leader();
        let (read, sent) = one.ask(Op::Read);
        let sent = [sent, one.fire(HEARTBEAT)].concat();
        let round = rounds(&sent, S2).into_iter().max().unwrap_or_default();
        let Msg::Appended(mut m) = matched(1, 0) else {
            unreachable!("the helper builds this kind of message");
        };
        (m.round, m.result) = (round, AppendResult::OldTerm);
        m.term = Term(0);
        one.hear(S2, Msg::Appended(m.clone()));
        t.same(
            one.answer(read),
            None,
            "the reply to a read, after a follower's reply from an earlier term",
        );
        // Pretend that S1 led before and then restarted, so its rounds started over at 1. S2 now
        // rejects a request from before the restart.
        (m.round, m.term) = (round + 9, Term(1));
        one.hear(S2, Msg::Appended(m.clone()));
        let text =
            "the reply to a read, after the rejection of a request that S1 sent in an earlier term";
        t.same(one.answer(read), None, text);
        one.hear(S3, answered(round, 1));
        t.same(
            one.answer(read),
            read_at(1),
            "the reply to a read after S1 and S3, out of three voters, have answered its round",
        );
    });
}

/// S1 commits `a` with S2, but not S3. Then S1 is cut off, and S2 leads term 2. None of S2's
/// entries reach S3.
fn a_new_leader_that_has_committed_nothing(w: &mut Shop) {
    elect(w, S1);
    beat(w, S1);
    cut_between(w, S1, S3);
    // S2 has the entry, and does not know yet that it is committed.
    w.hold(S2, S1);
    let id = ask(w, S1, 1, 1, "a ");
    w.run_for(MOMENT);
    w.cut_link(S1, S2);
    w.release(S2, S1);
    w.run_for(MOMENT);
    w.same(w.answer(id).cloned(), done(None), "the reply to the write of a, which S1 and S2 have");
    w.cut_link(S2, S1);
    hold_between(w, S2, S3);
    w.fire(S2, &ELECTION);
    pass(w, S2, S3, |msg| !is_full(msg));
    let view = see(w, S2);
    w.expect_of(
        STABLE_LEADER,
        view.leads(),
        format!("S2 has S3's vote, but it's a {:?}", view.role),
    );
}

#[test]
fn a_new_leader_only_answers_reads_once_it_knows_what_is_committed() {
    grade("G-I8 Linearizable", |t| {
        t.script(&stores_by_hand(4, &THREE), Linearizable, |w| {
            a_new_leader_that_has_committed_nothing(w);
            let read = w.op(S2, get("x"));
            for _ in 0..3 {
                pass(w, S2, S3, |msg| !is_full(msg));
                w.fire(S2, &HEARTBEAT);
            }
            pass(w, S2, S3, |msg| !is_full(msg));
            let early = w.answer(read).cloned();
            w.expect(
                early.is_none() || same(&early, &value(Some("a "))),
                format!(
                    "the write of a was answered, but then a read at the new leader S2 returned \
                     {early}",
                    early = shown(&early)
                ),
            );
            w.release_all();
            settle(w, S2, read);
            w.same(
                w.answer(read).cloned(),
                value(Some("a ")),
                "the new leader S2's reply to a read, after its own entry is committed",
            );
        });
        // After a restart, the only server of a cluster does not know what is committed either.
        let cfg = Config::of_stage(4, [S1]);
        let mut one = One::boot(S1, cfg.clone());
        one.fire(ELECTION);
        one.ask(Op::Propose("a".into()));
        t.same(one.view().commit_index, Index(2), "the commit index of a cluster with one server");
        let mut one = One::boot_from(S1, cfg, one.files);
        one.slow_disk = true;
        one.fire(ELECTION);
        let (mut told, _) = one.ask(Op::Read);
        one.fire(HEARTBEAT);
        told.extend(one.told());
        let text = "the replies to a read when the only server has restarted and its first entry \
             isn't on disk yet";
        t.same(told, vec![], text);
        one.disk_catches_up();
        t.same(
            one.told(),
            vec![Ret::ReadAt { index: Index(3) }],
            "the replies to that read once the entry is on disk",
        );
    });
}

#[test]
fn a_leader_that_was_replaced_does_not_answer_reads() {
    grade("G-I8 Linearizable", |t| {
        t.script(&stores_by_hand(4, &THREE), Linearizable, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            beat(w, S1);
            // The replies to an earlier round are still in flight.
            w.hold(S2, S1);
            w.hold(S3, S1);
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            w.isolate(S1);
            elect(w, S2);
            append_at(w, S2, 2, 1, "b ");
            let read = w.op(S1, get("x"));
            let more = w.op(S1, get("x"));
            let expect_silence = |w: &mut sim::Script<Kv>| {
                let told = [read, more].into_iter().find_map(|id| w.answer(id).cloned());
                let told = told.map(|ret| match ret {
                    KvRet::Value(value) => shown(&value),
                    other => shown(&other),
                });
                let text = format!(
                    "S1 answered a read with {}, although S2 had replaced it and committed a newer \
                     value. S1 is cut off, so its reads have to wait",
                    told.as_deref().unwrap_or_default()
                );
                w.expect(told.is_none(), text);
            };
            // We check twice, so that a failing run ends at the step that sent the response.
            expect_silence(w);
            w.release(S2, S1);
            w.release(S3, S1);
            w.run_for(MOMENT);
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            expect_silence(w);
            w.heal();
            beat(w, S2);
            for id in [read, more] {
                let told = reply(w, S1, id, "a read that was waiting when it stepped down");
                let refused = matches!(told, KvRet::NotLeader { hint } if hint != Some(S1));
                w.expect(
                    refused,
                    format!(
                        "S1 found out that it was replaced, and answered a waiting read with \
                         {told}",
                        told = shown(&told)
                    ),
                );
            }
            reads(w, S2, Some("a b "), "a read at S2, the new leader");
        });
    });
}

#[test]
fn a_read_does_not_join_a_round_that_has_already_started() {
    grade("G-I8 Linearizable", |t| {
        t.script(&stores_by_hand(4, &THREE), Linearizable, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            beat(w, S1);
            w.hold(S2, S1);
            w.hold(S3, S1);
            let first = w.op(S1, get("x"));
            w.fire(S1, &HEARTBEAT);
            w.run_for(MOMENT);
            w.isolate(S1);
            elect(w, S2);
            append_at(w, S2, 2, 1, "b ");
            // The first read's round started, and was answered, before b was written.
            let second = w.op(S1, get("x"));
            w.release(S2, S1);
            w.release(S3, S1);
            w.run_for(MOMENT);
            let told = w.answer(second).cloned();
            w.same(told, None, "S1's reply to a read that arrived after S2 had committed b");
            let first = w.answer(first).cloned();
            w.expect(
                first.is_none() || same(&first, &value(Some("a "))),
                format!(
                    "a read that arrived before b was written was answered with {first}",
                    first = shown(&first)
                ),
            );
            w.heal();
            reads(w, S2, Some("a b "), "a read at S2, the current leader");
        });
        the_store_answers_every_confirmed_read(t);
    });
}

/// One round confirms all the reads that arrived before it started.
fn the_store_answers_every_confirmed_read(t: &mut sim::Test) {
    let mut one = leads_alone(4);
    one.ask(KvOp::Write(write(1, 1, add("x", "no quorum has this"))));
    let asked = ["first", "second", "third"].map(|which| (which, one.ask(get("x")).0));
    let text = "a read has to wait for its read index. The reply to one that doesn't have it yet";
    t.same(one.answer(asked[0].1), None, text);

    let round = rounds(&one.fire(HEARTBEAT), S2).into_iter().max().unwrap_or_default();
    one.hear(S2, answered(round, 1));
    for (which, read) in asked {
        let text = format!(
            "every read whose index is applied gets the value. The reply to the {which} of three"
        );
        t.same(one.answer(read), value(None), text);
    }
}

/// After a restart, the rounds are counted from the beginning. So an answer from before the restart
/// can have the number of a later round.
fn answers_from_before_a_restart_confirm_nothing(t: &mut sim::Test) {
    t.script(&stores_by_hand(4, &THREE), Linearizable, |w| {
        elect(w, S1);
        w.hold(S2, S1);
        for _ in 0..12 {
            w.fire(S1, &HEARTBEAT);
        }
        w.run_for(MOMENT);
        let waiting = w.waiting().into_iter();
        let old: Vec<Msg> = waiting.map(|(_, _, msg)| msg.clone()).collect();
        w.expect_of(PROGRESS, old.len() >= 12, "fewer than 12 replies from S2 are in flight");
        w.crash(S1);
        w.restart(S1);
        elect(w, S1);
        append_at(w, S1, 1, 1, "a ");
        // Only S3 has answered S1 in term 2. Now S1 is cut off, and S3 leads.
        w.isolate(S1);
        elect(w, S3);
        append_at(w, S3, 2, 1, "b ");
        let read = w.op(S1, get("x"));
        for msg in &old {
            w.deliver(S2, S1, |m| same(m, msg));
        }
        w.fire(S1, &HEARTBEAT);
        w.run_for(MOMENT);
        w.same(
            w.answer(read).cloned(),
            None,
            "S1's reply to a read, when S2 has answered only rounds from before S1's restart",
        );
    });
}

#[test]
fn replies_from_an_earlier_term_do_not_confirm_a_read() {
    grade("G-I8 Linearizable", |t| {
        answers_from_before_a_restart_confirm_nothing(t);
        t.script(&stores_by_hand(4, &THREE), Linearizable, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            beat(w, S1);
            // S1 sends many rounds in term 1, and the replies are delayed for a long time.
            w.hold(S2, S1);
            w.hold(S3, S1);
            for _ in 0..8 {
                w.fire(S1, &HEARTBEAT);
            }
            w.run_for(MOMENT);
            // S1 follows S2 in term 2, and then leads term 3. The replies from term 3 overtake the
            // old ones.
            w.cut_link(S2, S1);
            w.cut_link(S3, S1);
            elect(w, S2);
            w.heal();
            let old: Vec<(Addr, Msg)> = w
                .waiting()
                .into_iter()
                .filter(|(from, to, _)| *to == S1 && *from != S1)
                .map(|(from, _, msg)| (from, msg.clone()))
                .collect();
            let is_old = |msg: &Msg| old.iter().any(|(_, m)| same(m, msg));
            for server in [S2, S3] {
                pass_new(w, server, &is_old);
            }
            for _ in 0..4 {
                if see(w, S2).leads() {
                    w.fire(S2, &HEARTBEAT);
                    w.run_for(ms(2));
                }
                pass_new(w, S2, &is_old);
                pass_new(w, S3, &is_old);
            }
            stand(w, S1);
            for _ in 0..6 {
                pass_new(w, S2, &is_old);
                pass_new(w, S3, &is_old);
                w.run_for(ms(2));
            }
            let view = see(w, S1);
            w.expect_of(
                STABLE_LEADER,
                view.leads(),
                format!("S1 should lead again, but it's a {:?}", view.role),
            );
            // S1 is cut off, and S3 takes over and writes. Only then do the replies from term 1
            // arrive.
            w.isolate(S1);
            elect(w, S3);
            append_at(w, S3, 2, 1, "b ");
            let read = w.op(S1, get("x"));
            for (from, msg) in &old {
                w.deliver(*from, S1, |m| same(m, msg));
            }
            w.run_for(MOMENT);
            w.same(
                w.answer(read).cloned(),
                None,
                "S1's reply to a read when all the replies to its rounds are from term 1",
            );
            reads(w, S3, Some("a b "), "a read at S3, the current leader");
        });
    });
}

/// Delivers the waiting messages from `from` to S1, except the old ones.
#[track_caller]
fn pass_new(w: &mut Shop, from: Addr, old: &impl Fn(&Msg) -> bool) {
    loop {
        let news = |(a, b, msg): &(Addr, Addr, &Msg)| (*a, *b) == (from, S1) && !old(msg);
        let waiting = w.waiting();
        let Some(msg) = waiting.into_iter().find(news).map(|(.., msg)| msg.clone()) else {
            return;
        };
        w.deliver(from, S1, |m| same(m, &msg));
        w.run_for(ms(1));
    }
}

#[test]
fn a_slow_disk_only_delays_replies() {
    grade("G-I8 Linearizable", |t| {
        let all = (Linearizable, ExactlyOnce::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            w.isolate(S3);
            w.slow_sync(S2);
            let b = ask(w, S1, 1, 2, "b ");
            w.run_for(MOMENT);
            w.same(
                w.answer(b).cloned(),
                None,
                "the reply to the write of b, while S2's disk is busy",
            );
            w.crash(S2);
            w.restart(S2);
            w.run_for(MOMENT);
            beat(w, S1);
            w.same(
                w.answer(b).cloned(),
                done(Some("a ")),
                "the reply to the write of b, after S2's restart",
            );
            reads(
                w,
                S1,
                Some("a b "),
                "a read after a write that may have been sent several times",
            );
        });
    });
}

#[test]
fn every_order_of_events_with_a_read_after_an_election() {
    grade("G-I8 Linearizable", |t| {
        // Explore the two reads separately. A read at the old leader and one at the new leader
        // don't share any messages, and exploring both together takes ten times as long.
        for reader in [S2, S1] {
            every_order_of_a_read_at(t, reader);
        }
    });
}

fn every_order_of_a_read_at(t: &mut sim::Test, reader: Addr) {
    let scope = Scope::new()
        .budget(Budget { fires: 1, ..Budget::default() })
        .only_timers(|server, timer| server == S2 && same(timer, &HEARTBEAT))
        .client([(reader, Op::Read)]);
    let invariants = (FreshReads::default(), StateMachineSafety::default());
    t.script(&manual(4, &THREE), invariants, |w| {
        elect(w, S1);
        beat(w, S1);
        cut_between(w, S1, S3);
        w.hold(S2, S1);
        propose(w, S1, "a");
        w.run_for(MOMENT);
        w.cut_link(S1, S2);
        w.release(S2, S1);
        w.run_for(MOMENT);
        commits(w, S1, Index(2), "S1's commit index, when S1 and S2 have a");
        w.heal();
        w.cut_link(S2, S1);
        hold_between(w, S2, S3);
        w.hold(S1, S2);
        w.hold(S1, S3);
        w.fire(S2, &ELECTION);
        w.deliver(S2, S3, is_request_vote);
        let answered = w.explore(&scope).tally.succeeded;
        // S1 is replaced, and may never answer.
        w.expect_of(
            PROGRESS,
            reader == S1 || answered > 0,
            "S2 leads and is connected, but it doesn't answer the read in any order of events",
        );
    });
}

/// Sends one read to a [`dist_raft::Raft`] without a store, which responds with an index.
#[test]
fn a_read_gets_the_commit_index() {
    grade("G-I8 Linearizable", |t| {
        t.script(&manual(4, &THREE), FreshReads::default(), |w| {
            elect(w, S1);
            propose(w, S1, "a");
            beat(w, S1);
            let read = w.op(S1, Op::Read);
            w.run_for(MOMENT);
            beat(w, S1);
            let told = w.answer(read).cloned();
            w.same(told, Some(Ret::ReadAt { index: Index(2) }), "a leader's reply to a read");
            let other = w.op(S2, Op::Read);
            let told = w.answer(other).cloned();
            w.same(
                told,
                Some(Ret::NotLeader { hint: Some(S1) }),
                "the reply from S2, which follows S1, to a read",
            );
        });
    });
}
