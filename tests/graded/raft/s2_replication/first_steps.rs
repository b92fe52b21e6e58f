//! Small tests that pass before the stage is complete.

use super::*;

#[test]
fn a_deposed_leader_is_rejected() {
    grade("Figure 2", |t| {
        let mut follower = one(S2, &THREE, &[1, 2]);
        let sent = follower.hear(S1, append(1, (1, 1), Vec::new(), 0));
        let is_refused = matches!(&sent[..], [(S1, Msg::Appended(it))] if same(&it.result, &AppendResult::OldTerm));
        t.check(
            is_refused,
            format!("in term 2, a request from term 1 should get `OldTerm`, not {sent:?}"),
        );
    });
}

#[test]
fn a_follower_replaces_conflicting_entries() {
    grade("G-I3 LogMatching", |t| {
        let mut follower = one(S2, &THREE, &[1, 1, 2, 2]);
        follower.hear(S1, append(4, (2, 1), entries(3, &[4]), 0));
        let text = "the log 1 1 2 2, after an entry from term 4 arrives for index 3";
        t.same(terms(&follower.view()), vec![1, 1, 4], text);
    });
}

#[test]
fn a_leader_goes_back_after_a_conflict() {
    grade("G-I13 Progress", |t| {
        // An election in stage 2 may need the commit rule, which comes later.
        let cfg = Config { initial_log: entries(1, &[1, 1, 4]), ..Config::of_stage(1, THREE) };
        let mut leader = One::boot(S1, cfg);
        leader.fire(ELECTION);
        leader.hear(S3, vote(5, true));
        leader.enter_stage(2);
        let mut follower = one(S2, &THREE, &[1, 1, 2]);
        let mut sent = Vec::new();
        for (_, refusal) in follower.hear(S1, append(5, (3, 4), Vec::new(), 0)) {
            sent.extend(leader.hear(S2, refusal));
        }
        sent.extend(leader.fire(HEARTBEAT));
        let is_earlier =
            |msg: &Msg| matches!(msg, Msg::AppendEntries(it) if it.prev_log_index.0 < 3);
        let goes_back = sent.iter().any(|(to, msg)| *to == S2 && is_earlier(msg));
        t.check(
            goes_back,
            "S2 has a conflict at index 3, so the leader should try an earlier index",
        );
    });
}
