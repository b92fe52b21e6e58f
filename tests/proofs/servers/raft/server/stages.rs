//! A member whose peers were built after a later stage of the lab.

use crate::swarm::{MEMBERS, config};
use dist_raft::{Index, RequestVote, Term};
use node::driver::{self, Files, Input, Moment, Output};
use node::{LocalTime, WallTime};
use raft_server::format::first_snapshot;
use raft_server::member::EtcdNode;
use raft_server::message::{Change, Msg, Query};
use raft_server::stage::Stage;
use raft_server::store::Store;

/// Returns true if a member that was built at `stage` reacts to `msg`.
fn handles(stage: Stage, msg: &Msg) -> bool {
    let mut config = config(MEMBERS[0]);
    config.stage = stage;
    // With nobody to ask whether it has run before, it takes part immediately.
    config.first.truncate(1);
    let at = Moment {
        me: MEMBERS[0],
        now: LocalTime::from_micros(0),
        wall: WallTime::from_unix_micros(0),
    };
    let mut disk = Files::default();
    let mut member: EtcdNode = driver::boot(at, &config, &mut disk, &mut Output::default());

    let mut output = Output::default();
    let input = Input::Message(MEMBERS[1], msg.clone());
    driver::step(&mut member, at, &config, &mut disk, input, &mut output);
    !output.effects.is_empty()
}

#[test]
fn a_message_that_needs_a_later_stage_never_reaches_raft() {
    let snapshot = Msg::Raft(first_snapshot(&MEMBERS, Store::new().to_image()));
    assert!(!handles(Stage::Store, &snapshot));
    assert!(handles(Stage::Snapshots, &snapshot));

    let pre_vote = Msg::Raft(dist_raft::Msg::PreVote(RequestVote {
        term: Term(1),
        last_log_index: Index(0),
        last_log_term: Term(0),
        transfer: false,
    }));
    let change = Msg::Ask {
        boot: 1,
        number: 1,
        query: Query::Change(Change::Remove(3)),
    };
    // A member without stage 6 doesn't make the promise that the sender's lease relies on.
    let leased = Msg::Leased {
        election_timeout: config(MEMBERS[0]).raft.election_timeout.start,
        msg: first_snapshot(&MEMBERS, Store::new().to_image()),
    };
    for msg in [pre_vote, change, leased] {
        assert!(!handles(Stage::Snapshots, &msg), "{msg:?}");
        assert!(handles(Stage::Membership, &msg), "{msg:?}");
    }
}
