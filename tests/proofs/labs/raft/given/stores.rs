//! `raft.rs`, `kv.rs` and `read_index.rs`: clients that go away, clients whose server leads no more, and when a
//! snapshot is taken.

use crate::support::*;
use dist_raft::{
    Change, Command, Config, Index, InstallSnapshot, Kv, KvConfig, KvOp, KvRet, Membership, Msg,
    Op, Raft, Ret, State, Term, encode,
};

/// S1 leads term 1 of three, whose first entry is committed. Nobody asks before it stands.
fn shop(compact_every: Option<u64>) -> Alone<Kv> {
    let raft = Config {
        pre_vote: false,
        check_quorum: false,
        lease: false,
        durable: false,
        ..Config::of_stage(6, THREE)
    };
    let mut one = Alone::boot(S1, KvConfig { raft, compact_every });
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.hear(S2, matched(1, 1));
    one
}

fn writes(one: &mut Alone<Kv>, client: u64, text: &str) -> u64 {
    one.ask(KvOp::Write(write(client, 1, add("x", text)))).0
}

/// The answer of `from` to the last round that was begun.
fn answers_round(one: &mut Alone<Kv>, round: u64, index: u64) -> Vec<(node::Addr, Msg)> {
    let mut answer = matched(1, index);
    if let Msg::Appended(m) = &mut answer {
        m.round = round;
    }
    one.hear(S2, answer)
}

fn round(sent: &[(node::Addr, Msg)]) -> Option<u64> {
    let rounds = sent.iter().filter_map(|(_, msg)| match msg {
        Msg::AppendEntries(m) => Some(m.round),
        _ => None,
    });
    rounds.max()
}

#[test]
fn who_goes_away_is_told_nothing_and_others_are() {
    let mut one = shop(None);
    let gone = writes(&mut one, 1, "a");
    let stays = writes(&mut one, 2, "b");
    one.cancel(gone);
    one.hear(S2, matched(1, 3));
    assert_eq!(one.answer(gone), None);
    assert_eq!(one.answer(stays), done(Some("a")), "both are applied");

    let (gone, sent) = one.ask(get("x"));
    let first = round(&sent).expect("a round begins");
    let (stays, _) = one.ask(get("x"));
    let (change, _) = one.ask(KvOp::Change(Change::AddLearner(S4)));
    one.cancel(gone);
    answers_round(&mut one, first + 1, 3);
    assert_eq!(one.answer(gone), None);
    assert_eq!(one.answer(stays), value(Some("ab")));
    one.hear(S2, matched(1, 4));
    assert_eq!(one.answer(change), Some(KvRet::Changed), "a change waits on");
    let (gone, _) = one.ask(KvOp::Change(Change::Remove(S4)));
    one.cancel(gone);
    one.hear(S2, matched(1, 5));
    assert_eq!(one.answer(gone), None);
    assert!(!one.view().raft.membership.has(S4), "it is done all the same");
}

#[test]
fn a_raft_forgets_who_goes_away() {
    let cfg = Config { durable: false, ..Config::of_stage(4, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    let (watch, _) = one.ask(Op::Watch);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    let (gone, _) = one.ask(Op::Read);
    let (stays, _) = one.ask(Op::Read);
    one.cancel(gone);
    one.hear(S2, matched(1, 1));
    let told = one.told.len();
    let mut answer = matched(1, 1);
    if let Msg::Appended(m) = &mut answer {
        m.round = 9;
    }
    one.hear(S2, answer);
    assert_eq!(one.answer(gone), None);
    let index = Index(1);
    assert_eq!(one.answer(stays), Some(Ret::ReadAt { index }));
    let committed = |(to, ret): &(u64, Ret)| *to == watch && matches!(ret, Ret::Committed { .. });
    assert!(one.told[..told].iter().any(committed), "the watch goes on");
    one.cancel(watch);
    let told = one.told.len();
    one.ask(Op::Propose("x".into()));
    one.hear(S2, matched(1, 2));
    assert_eq!(one.view().commit_index, Index(2));
    assert!(one.told[told..].iter().all(|(to, _)| *to != watch));
}

#[test]
fn a_change_goes_on_without_its_client() {
    let cfg = Config { durable: false, pre_vote: false, ..Config::of_stage(6, THREE) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.fire(ELECTION);
    one.hear(S2, vote(1, true));
    one.hear(S2, matched(1, 1));
    let (gone, _) = one.ask(Op::Change(Change::AddLearner(S4)));
    one.cancel(gone);
    one.hear(S2, matched(1, 2));
    assert_eq!(one.answer(gone), None);
    assert!(one.view().membership.learners.contains(&S4));
}

#[test]
fn reads_that_came_meanwhile_begin_a_round_when_the_last_one_is_answered() {
    let mut one = shop(None);
    let (first, sent) = one.ask(get("x"));
    let began = round(&sent).expect("a round begins");
    let (second, sent) = one.ask(get("x"));
    assert_eq!(round(&sent), None, "one is under way");
    let sent = answers_round(&mut one, began, 1);
    assert_eq!(one.answer(first), value(None));
    assert_eq!(one.answer(second), None, "its round is to begin");
    assert_eq!(round(&sent), Some(began + 1), "and begins at once");
    answers_round(&mut one, began + 1, 1);
    assert_eq!(one.answer(second), value(None));
}

#[test]
fn a_server_that_leads_no_more_sends_its_clients_on() {
    let mut one = shop(None);
    let write = writes(&mut one, 1, "a");
    let (read, _) = one.ask(get("x"));
    let (change, _) = one.ask(KvOp::Change(Change::AddLearner(S4)));
    one.hear(S2, append(2, (1, 1), Vec::new(), 1));
    for waits in [write, read, change] {
        let hint = one.answer(waits);
        let to_s2 = matches!(
            hint,
            Some(KvRet::NotLeader { hint: Some(S2) } | KvRet::NotLeader { hint: None })
        );
        assert!(to_s2, "{waits}: {hint:?}");
    }
    let hint = Some(S2);
    assert_eq!(one.answer(write), Some(KvRet::NotLeader { hint }));
}

#[test]
fn a_snapshot_in_place_of_the_log_leaves_no_client_waiting() {
    let mut one = shop(None);
    let all: Vec<u64> = (1..=4).map(|n| writes(&mut one, n, "a")).collect();
    let state = State { applied: Index(3), ..State::default() };
    let request = InstallSnapshot {
        term: Term(2),
        last_included_index: Index(3),
        last_included_term: Term(2),
        membership: Membership::of(THREE),
        offset: 0,
        data: encode(&state).bytes().to_vec(),
        done: true,
        round: 1,
    };
    one.hear(S2, Msg::InstallSnapshot(request));
    assert_eq!(one.view().applied, Index(3));
    for write in all {
        let answer = one.answer(write);
        assert!(matches!(answer, Some(KvRet::NotLeader { .. })), "{answer:?}");
    }
}

#[test]
fn a_snapshot_is_taken_each_so_many_entries() {
    let mut one = shop(Some(3));
    let mut taken = Vec::new();
    for n in 2..=8 {
        writes(&mut one, n, "a");
        one.hear(S2, matched(1, n));
        taken.push(one.view().raft.snapshot_index.0);
    }
    assert_eq!(taken, [0, 3, 3, 3, 6, 6, 6]);
}

#[test]
fn a_command_is_the_bytes_that_were_given() {
    let command = Command::from("text");
    assert_eq!(command.bytes(), b"text");
    let again: Command = dist_raft::decode(&encode(&command));
    assert_eq!(again, command);
}

#[test]
fn who_watches_is_told_everything_and_at_once() {
    let cfg = Config { durable: false, ..Config::of_stage(4, [S1]) };
    let mut one: Alone<Raft> = Alone::boot(S1, cfg);
    one.ask(Op::Watch);
    let role = |mine| Ret::Role { leader: Some(S1), term: Term(1), mine };
    let committed = |index, command: Option<&str>| Ret::Committed {
        index: Index(index),
        term: Term(1),
        command: command.map(Command::from),
    };
    let news = |one: &mut Alone<Raft>| {
        std::mem::take(&mut one.told).into_iter().map(|(_, ret)| ret).collect::<Vec<_>>()
    };
    assert_eq!(news(&mut one), [], "nothing has happened yet");
    one.fire(ELECTION);
    assert_eq!(news(&mut one), [committed(1, None), role(true)]);
    one.ask(Op::Propose("x".into()));
    let accepted = Ret::Accepted { index: Index(2), term: Term(1) };
    assert_eq!(news(&mut one), [accepted, committed(2, Some("x"))]);
    one.ask(Op::Watch);
    assert_eq!(news(&mut one), [committed(1, None), committed(2, Some("x")), role(true)], "anew");
}

#[test]
fn what_is_in_the_snapshot_is_not_put_there_again() {
    let mut one = One::boot(S1, Config::of_stage(5, [S1]));
    one.fire(ELECTION);
    one.ask(Op::Watch);
    let compact = |one: &mut One, image: &str| {
        one.ask(Op::Compact { index: Index(1), image: image.into() }).0
    };
    assert_eq!(compact(&mut one, "first"), [Ret::Compacted]);
    let files = one.files.0.clone();
    assert_eq!(compact(&mut one, "second"), [Ret::Compacted]);
    assert_eq!(one.files.0, files);
}
