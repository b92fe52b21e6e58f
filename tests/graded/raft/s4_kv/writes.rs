//! Each write takes effect exactly once.

use super::*;

#[test]
fn the_table_knows_each_clients_last_write() {
    grade("G-I9 ExactlyOnce", |t| {
        let mut table = Sessions::default();
        let (a, b) = (ClientId(1), ClientId(2));
        t.same(
            table.look_up(a, 1),
            Known::New,
            "what the table knows about a new client's first write",
        );
        table.record(a, 1, Some("before".into()));
        let told = Known::Done(Some("before".into()));
        t.same(table.look_up(a, 1), told, "what the table knows about the client's last write");
        t.same(
            table.look_up(a, 2),
            Known::New,
            "what the table knows about the client's next write",
        );
        t.same(
            table.look_up(a, 7),
            Known::New,
            "what the table knows about write 7 after write 1, if the writes between them were \
             lost",
        );
        t.same(
            table.look_up(b, 1),
            Known::New,
            "what the table knows about another client's first write",
        );
        let text = "what the table knows about a client's second write, when its first was lost \
             with the leader";
        t.same(table.look_up(b, 2), Known::New, text);
        table.record(a, 2, None);
        t.same(
            table.look_up(a, 2),
            Known::Done(None),
            "what the table knows about the client's last write after a second one",
        );
        t.same(
            table.look_up(a, 1),
            Known::Old,
            "what the table knows about the write before the last one",
        );
        table.record(b, 5, None);
        t.same(
            table.look_up(a, 3),
            Known::New,
            "what the table knows about the first client's next write, after another client's \
             write",
        );
        t.same(table.look_up(b, 4), Known::Old, "what the table knows about write 4 after write 5");
    });
}

#[test]
fn a_write_is_applied_once() {
    grade("G-I9 ExactlyOnce", |t| {
        let mut state = State::default();
        let answer = |before: Option<&str>| KvRet::Done(before.map(String::from));
        let first = write(1, 1, add("x", "a "));
        t.same(
            state.apply(first.clone()),
            answer(None),
            "the reply to the first write, which has the previous value",
        );
        t.same(
            state.apply(first.clone()),
            answer(None),
            "a write that's committed again gets the same reply as the first time. That reply",
        );
        let second = write(1, 2, add("x", "b "));
        t.same(state.apply(second.clone()), answer(Some("a ")), "the reply to the second write");
        t.same(
            state.apply(second),
            answer(Some("a ")),
            "a write that's committed again gets the same reply as the first time. That reply",
        );
        t.same(
            state.apply(first.clone()),
            KvRet::OldWrite,
            "a late copy of write 1 changes nothing once write 2 is applied. Its reply",
        );
        let second = write(1, 2, add("x", "b "));
        let twice = "the reply to the repeated second write, after a late duplicate of the first";
        t.same(state.apply(second), answer(Some("a ")), twice);
        t.same(state.apply(first), KvRet::OldWrite, "the reply to a third copy of the first write");
        let other = write(2, 1, add("x", "c "));
        t.same(state.apply(other), answer(Some("a b ")), "the reply to another client's write");
        let x = state.store.get("x").map(String::as_str);
        t.same(x, Some("a b c "), "the value after three writes, some of them repeated");
        // A write's response is the value from before the write, no matter what the value is now.
        let third = write(1, 3, Update::Delete { key: "x".into() });
        t.same(state.apply(third.clone()), answer(Some("a b c ")), "the reply to a deletion");
        state.apply(write(2, 2, put("x", "d ")));
        t.same(
            state.apply(third),
            answer(Some("a b c ")),
            "a write that's committed again gets the same reply as the first time. That reply",
        );
        let x = state.store.get("x").map(String::as_str);
        t.same(
            x,
            Some("d "),
            "the value after a repeated deletion, which must not delete a later value",
        );
        let swap = |seq, from: &str, to: &str| Update::Swap {
            key: "x".into(),
            from: Some(from.into()),
            to: format!("{to}{seq} "),
        };
        t.same(
            state.apply(write(2, 3, swap(3, "?", "e"))),
            answer(Some("d ")),
            "the reply to a swap that expects a different value",
        );
        t.same(
            state.apply(write(2, 4, swap(4, "d ", "f"))),
            answer(Some("d ")),
            "the reply to a swap that expects the current value",
        );
        let x = state.store.get("x").map(String::as_str);
        t.same(
            x,
            Some("f4 "),
            "the value after two swaps, when the second one expected the right value",
        );
        // A swap that found a different value also counts as done, so it must not take effect
        // later.
        let early = write(3, 1, swap(1, "g ", "h"));
        t.same(
            state.apply(early.clone()),
            answer(Some("f4 ")),
            "the reply to a swap that expects a value that is written later",
        );
        state.apply(write(1, 4, put("x", "g ")));
        t.same(
            state.apply(early),
            answer(Some("f4 ")),
            "the reply to the repeated swap, after this value was written",
        );
        let x = state.store.get("x").map(String::as_str);
        t.same(x, Some("g "), "the value after the repeated swap, which must not take effect now");
        no_client_is_forgotten(t);
    });
}

/// If a client were forgotten, its repeated write would be applied again.
fn no_client_is_forgotten(t: &mut sim::Test) {
    let mut state = crowd();
    let again = (0..CROWD).find(|client| !knows(&mut state, *client));
    let text = format!(
        "{CROWD} clients each wrote once and then repeated the write: the first client that got a \
         different reply"
    );
    t.same(again, None, text);
}

#[test]
fn a_client_gets_the_reply_to_its_own_write() {
    grade("G-I8 Linearizable", |t| {
        let mut one = leads_alone(4);
        t.same(
            one.view().raft.commit_index,
            Index(1),
            "the commit index of the new leader S1, once a majority has its empty entry",
        );
        let text = "`applied` has to advance for an empty entry too. Its value after entry 1";
        t.same(one.view().applied, Index(1), text);
        let (mine, _) = one.ask(KvOp::Write(write(1, 1, add("x", "mine "))));
        t.same(one.answer(mine), None, "the reply to a write that only one of three servers has");
        // By now S2 leads term 2, and has committed other entries in place of this write.
        let entries = vec![command(2, 2, 1, "theirs "), command(2, 2, 2, "more ")];
        one.hear(S2, append(2, (1, 1), entries, 3));
        let told = one.answer(mine);
        let lost = matches!(told, None | Some(KvRet::NotLeader { .. }));
        t.check(
            lost,
            format!(
                "another leader's entry was committed at the index of a client's write, so the \
                 client should get NotLeader, not {told}",
                told = shown(&told)
            ),
        );
        let x = one.view().store.get("x").cloned();
        t.same(
            x,
            Some("theirs more ".into()),
            "another leader's writes have to be applied too. The value at S1",
        );
        t.check_of(
            PROGRESS,
            one.answer(mine).is_some(),
            "another leader's entry replaced a write, so its client should get NotLeader, but it \
             got no reply",
        );
        a_write_may_be_committed_by_the_next_leader(t);
    });
}

/// One message tells S1 that there is a later leader, and what this leader has committed.
fn a_write_may_be_committed_by_the_next_leader(t: &mut sim::Test) {
    let no_op = Entry { term: Term(2), payload: Payload::Empty };
    let ask = || {
        let mut one = leads_alone(4);
        let (mine, _) = one.ask(KvOp::Write(write(1, 1, add("x", "mine "))));
        (one, mine)
    };
    let (mut one, mine) = ask();
    one.hear(S2, append(2, (1, 1), vec![no_op.clone()], 2));
    let told = one.answer(mine);
    let lost = matches!(told, Some(KvRet::NotLeader { .. }));
    t.check(
        lost,
        format!(
            "an empty entry was committed at the index of a client's write, so the client \
             should get NotLeader, not {told}",
            told = shown(&told)
        ),
    );
    let (mut one, mine) = ask();
    one.hear(S2, append(2, (2, 1), vec![no_op], 3));
    let text = "the reply to a write that S1 accepted in term 1 and S2 committed in term 2 (Raft \
         has to report the commit before its new role)";
    t.same(one.answer(mine), done(None), text);
}

#[test]
fn each_write_in_a_batch_gets_its_own_reply() {
    grade("G-I8 Linearizable", |t| {
        let mut one = leads_alone(4);
        let ask = |one: &mut Alone<Kv>, client, text| {
            one.ask(KvOp::Write(write(client, 1, add("x", text)))).0
        };
        let a = ask(&mut one, 1, "a ");
        let b = ask(&mut one, 2, "b ");
        let c = ask(&mut one, 3, "c ");
        // One reply commits all but the last write, and another reply commits that one.
        one.ack(S2, 3);
        t.same(
            one.answer(a),
            done(None),
            "the reply to the first of three writes, after the first two are committed",
        );
        t.same(one.answer(b), done(Some("a ")), "the reply to the second of three writes");
        t.same(one.answer(c), None, "the reply to the third write, which is not committed yet");
        one.ack(S3, 4);
        t.same(
            one.answer(c),
            done(Some("a b ")),
            "the reply to the third write after it is committed",
        );
        let view = one.view();
        t.same(view.applied, Index(4), "the index of the last applied entry");
        t.same(view.sessions.len(), 3, "the number of clients with a session");
        let answers = one.told.len();
        one.ack(S2, 4);
        t.same(one.told.len(), answers, "the number of replies after a repeated acknowledgment");
    });
}

#[test]
fn a_store_serves_its_clients() {
    grade("G-I8 Linearizable", |t| {
        let all = (Linearizable, ExactlyOnce::default(), Content::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            reads(w, S1, None, "a read before the first write");
            append_at(w, S1, 1, 1, "a ");
            append_at(w, S1, 2, 1, "b ");
            reads(w, S1, Some("a b "), "a read after two writes");
            let ids: Vec<_> = (1..=6).map(|n| ask(w, S1, 10 + n, 1, &format!("{n} "))).collect();
            beat(w, S1);
            for id in ids {
                is_done(w, S1, id, "a write in a batch");
            }
            reads(w, S1, Some("a b 1 2 3 4 5 6 "), "a read after all writes");
            let id = w.op(S2, get("x"));
            let hint = Some(S1);
            w.same(
                w.answer(id).cloned(),
                Some(KvRet::NotLeader { hint }),
                "the reply from S2, which follows S1, to a read",
            );
            let id = ask(w, S3, 1, 2, "no ");
            w.same(
                w.answer(id).cloned(),
                Some(KvRet::NotLeader { hint }),
                "the reply from S3, which follows S1, to a write",
            );
            for server in THREE {
                let seen = (shop(w, server).applied, x(w, server));
                let wanted = (Index(9), Some("a b 1 2 3 4 5 6 ".into()));
                catches_up(
                    w,
                    seen,
                    wanted,
                    format!("the store of {server} (applied index, value)"),
                );
            }
        });
    });
}

#[test]
fn the_store_survives_restarts() {
    grade("G-I9 ExactlyOnce", |t| {
        let all = (Linearizable, ExactlyOnce::default(), Content::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            append_at(w, S1, 1, 2, "b ");
            beat(w, S1);
            for server in THREE {
                w.crash(server);
            }
            for server in THREE {
                w.restart(server);
            }
            elect(w, S2);
            append_at(w, S2, 1, 2, "b ");
            append_at(w, S2, 1, 3, "c ");
            reads(w, S2, Some("a b c "), "a read after three writes and a restart");
        });
    });
}

#[test]
fn a_write_that_is_repeated_at_the_next_leader_takes_effect_once() {
    grade("G-I9 ExactlyOnce", |t| {
        let all = (Linearizable, ExactlyOnce::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            // S1 commits b, and crashes before its client gets the answer.
            w.cut_link(S2, S1);
            w.cut_link(S3, S1);
            ask(w, S1, 1, 2, "b ");
            w.run_for(MOMENT);
            w.crash(S1);
            elect(w, S2);
            let again = ask(w, S2, 1, 2, "b ");
            settle(w, S2, again);
            w.same(
                w.answer(again).cloned(),
                done(Some("a ")),
                "the reply to a write that S1 committed before it crashed, and that the client \
                 repeats at S2",
            );
            reads(
                w,
                S2,
                Some("a b "),
                "a read after a write that may have been sent several times",
            );
            w.restart(S1);
            w.heal();
            beat(w, S2);
            catches_up(w, x(w, S1), Some("a b ".into()), "the value at S1");
        });
    });
}

#[test]
fn a_write_that_is_sent_twice_at_the_same_time_takes_effect_once() {
    grade("G-I9 ExactlyOnce", |t| {
        let all = (Linearizable, ExactlyOnce::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            let first = ask(w, S1, 1, 1, "a ");
            let again = ask(w, S1, 1, 1, "a ");
            let other = ask(w, S1, 2, 1, "b ");
            let third = ask(w, S1, 1, 1, "a ");
            beat(w, S1);
            for id in [first, again, third] {
                w.same(
                    w.answer(id).cloned(),
                    done(None),
                    "the reply to one of three copies of a write",
                );
            }
            w.same(
                w.answer(other).cloned(),
                done(Some("a ")),
                "the reply to another client's write",
            );
            let next = ask(w, S1, 1, 2, "c ");
            let late = ask(w, S1, 1, 1, "a ");
            beat(w, S1);
            w.same(
                w.answer(next).cloned(),
                done(Some("a b ")),
                "the reply to the client's next write",
            );
            let old = !matches!(w.answer(late), Some(KvRet::Done(before)) if before.is_some());
            w.expect(old, "a late duplicate of the first write was applied again");
            // The late duplicate must not make the client's last write look new, either.
            let again = ask(w, S1, 1, 2, "c ");
            beat(w, S1);
            let told = w.answer(again).cloned();
            w.same(told, done(Some("a b ")), "the reply to the repeated second write");
            reads(w, S1, Some("a b c "), "a read after some writes were sent several times");
            for server in THREE {
                let seen = shop(w, server).sessions.get(&1).copied();
                w.same(seen, Some(2), format!("{server}: the number of the client's last write"));
            }
        });
    });
}

#[test]
fn a_write_that_was_lost_with_its_leader_takes_effect_when_resent() {
    grade("G-I9 ExactlyOnce", |t| {
        let all = (Linearizable, ExactlyOnce::default());
        t.script(&stores_by_hand(4, &THREE), all, |w| {
            elect(w, S1);
            append_at(w, S1, 1, 1, "a ");
            beat(w, S1);
            w.isolate(S1);
            let lost = ask(w, S1, 1, 2, "b ");
            w.run_for(MOMENT);
            elect(w, S2);
            append_at(w, S2, 2, 1, "c ");
            append_at(w, S2, 1, 2, "b ");
            w.heal();
            beat(w, S2);
            let answer = reply(w, S1, lost, "the write of b, which it lost with its leadership");
            let unknown = matches!(answer, KvRet::NotLeader { .. });
            let text = "S1 lost its leadership before b was committed, and the client was answered";
            w.expect(unknown, format!("{text} {}", shown(&answer)));
            lead(w, S1, 3);
            reads(w, S1, Some("a c b "), "a read after some writes were sent several times");
        });
    });
}
