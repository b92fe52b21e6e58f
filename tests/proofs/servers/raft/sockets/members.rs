//! Members that come and go, and leadership that moves.

use crate::cluster::{
    Member, Sockets, config, get, leader, local, members, put, refused, settled, start,
};
use raft_server::net::{NetConfig, NetError};
use raft_server::pb::etcdserverpb as pb;
use raft_server::pb::etcdserverpb::cluster_client::ClusterClient;
use std::collections::BTreeMap;
use std::time::Duration;
use tonic::Code;

fn learner(peer: u16) -> pb::MemberAddRequest {
    pb::MemberAddRequest {
        peer_ur_ls: vec![format!("http://127.0.0.1:{peer}")],
        is_learner: true,
    }
}

fn voter(peer: u16) -> pb::MemberAddRequest {
    pb::MemberAddRequest {
        is_learner: false,
        ..learner(peer)
    }
}

async fn hash(member: &Member) -> (u32, i64) {
    let request = pb::HashKvRequest::default();
    let told = member.maintenance().await.hash_kv(request).await;
    let told = told.expect("is told").into_inner();
    (told.hash, told.header.expect("has one").revision)
}

/// All members share one thread with the image, which takes longer than a short election on a busy machine.
fn patient(config: &mut NetConfig) {
    config.election_timeout = Duration::from_secs(3);
    config.heartbeat = Duration::from_millis(300);
}

/// Starts member 4, which joins these.
fn join(cluster: &[Member], sockets: Sockets) -> Member {
    let mut peers: BTreeMap<u32, String> = BTreeMap::new();
    for member in cluster {
        peers.insert(member.id as u32, format!("127.0.0.1:{}", member.peer));
    }
    peers.insert(4, format!("127.0.0.1:{}", sockets.peer));
    let mut config = config(4, &peers);
    config.join = true;
    patient(&mut config);
    config.client_urls = vec![format!("http://127.0.0.1:{}", sockets.client)];
    start(sockets, config)
}

/// Asks for it until it is done. On a busy machine the leader may change, and nobody say whether it is.
async fn promoted(admin: &mut ClusterClient, id: u64) {
    let mut unsure = false;
    while let Err(why) = admin.member_promote(pb::MemberPromoteRequest { id }).await {
        if unsure && why.message().contains("can only promote a learner") {
            break;
        }
        let behind = why.message().contains("in sync with leader");
        assert!(behind || why.code() == Code::Unavailable, "{why}");
        unsure |= !behind;
    }
}

#[test]
fn a_member_joins_through_a_snapshot_in_pieces_and_leaves() {
    local(async {
        let cluster = members(3, |config| {
            config.limits.log_bytes = 1 << 20;
            patient(config);
        });
        let cluster = cluster.await;
        settled(&cluster).await;
        let mut kv = cluster[0].kv().await;
        // Three times as much as the log may hold: who comes now needs the image, in many pieces.
        for n in 0..32 {
            let done = kv.put(put(&format!("k{n}"), vec![n; 100_000])).await;
            done.expect("is served");
        }
        let sockets = Sockets::bind().await;
        let mut admin = cluster[1].cluster().await;
        let added = admin.member_add(learner(sockets.peer)).await;
        let added = added.expect("is added").into_inner();
        let id = added.member.expect("has one").id;
        assert_eq!(id, 4);
        let twice = admin.member_add(learner(sockets.peer)).await;
        refused(twice, Code::FailedPrecondition, "Peer URLs already exists");
        // It has not even been started.
        let promote = || pb::MemberPromoteRequest { id };
        refused(
            admin.member_promote(promote()).await,
            Code::FailedPrecondition,
            "in sync with leader",
        );
        let fourth = join(&cluster, sockets);
        promoted(&mut admin, id).await;
        let mut own = fourth.kv().await;
        let found = loop {
            // A voter as soon as it knows that it is one.
            match own.range(get("k31")).await {
                Ok(found) => break found.into_inner(),
                Err(why) => {
                    let waits = why.code() == Code::Unavailable;
                    assert!(waits || why.message().contains("learner"), "{why}");
                }
            }
        };
        assert_eq!(found.kvs[0].value, vec![31; 100_000]);
        let before = hash(&cluster[0]).await;
        while hash(&fourth).await != before {}
        // On a busy machine the server asks the leader again, and takes it for done if the first question was heard.
        let again = loop {
            let again = admin.member_promote(promote()).await;
            if again.is_err() {
                break again;
            }
        };
        refused(
            again,
            Code::FailedPrecondition,
            "can only promote a learner",
        );
        let remove = || pb::MemberRemoveRequest { id };
        admin.member_remove(remove()).await.expect("is removed");
        assert_eq!(fourth.ended().await, Err(NetError::Removed));
        refused(
            admin.member_remove(remove()).await,
            Code::NotFound,
            "member not found",
        );
        let list = admin
            .member_list(pb::MemberListRequest { linearizable: true })
            .await;
        assert_eq!(list.expect("is told").into_inner().members.len(), 3);
        kv.put(put("k", "after")).await.expect("is served");
    });
}

#[test]
fn a_voter_is_added_only_if_the_cluster_can_wait_for_it() {
    local(async {
        // The new member, which is never started.
        let new = Sockets::bind().await;
        let alone = members(1, |_| {}).await;
        settled(&alone).await;
        let added = alone[0].cluster().await.member_add(voter(new.peer)).await;
        refused(added, Code::Unimplemented, "member add --learner");
        settled(&alone).await;

        let mut cluster = members(3, |_| {}).await;
        settled(&cluster).await;
        let at = leader(&cluster).await;
        let mut admin = cluster[at].cluster().await;
        let added = admin.member_add(voter(new.peer)).await;
        let added = added.expect("three of four run").into_inner();
        let id = added.member.expect("has one").id;
        let removed = admin.member_remove(pb::MemberRemoveRequest { id }).await;
        removed.expect("is removed");

        cluster.remove((at + 1) % 3).stopped().await;
        let at = leader(&cluster).await;
        let mut admin = cluster[at].cluster().await;
        let added = admin.member_add(voter(new.peer)).await;
        refused(added, Code::Unavailable, "unhealthy cluster");
        settled(&cluster).await;
    });
}

#[test]
fn leadership_moves_where_it_is_told_to() {
    local(async {
        let cluster = members(3, |_| {}).await;
        settled(&cluster).await;
        for _ in 0..5 {
            let from = leader(&cluster).await;
            let to = (from + 1) % cluster.len();
            let request = pb::MoveLeaderRequest {
                target_id: cluster[to].id,
            };
            let not_here = cluster[to].maintenance().await.move_leader(request).await;
            refused(not_here, Code::FailedPrecondition, "not leader");
            let moved = cluster[from].maintenance().await.move_leader(request).await;
            moved.expect("moves");
            assert_eq!(leader(&cluster).await, to);
            let mut kv = cluster[from].kv().await;
            kv.put(put("k", "v")).await.expect("is served");
        }
        let at = leader(&cluster).await;
        let nobody = pb::MoveLeaderRequest { target_id: 9 };
        let refusal = cluster[at].maintenance().await.move_leader(nobody).await;
        refused(refusal, Code::FailedPrecondition, "bad leader transferee");
    });
}

fn update(id: u64, peer: u16) -> pb::MemberUpdateRequest {
    pb::MemberUpdateRequest {
        id,
        peer_ur_ls: vec![format!("http://127.0.0.1:{peer}")],
    }
}

#[test]
fn an_update_is_rejected_if_the_others_would_keep_dialing_the_old_address() {
    local(async {
        let cluster = members(3, patient).await;
        settled(&cluster).await;
        let elsewhere = Sockets::bind().await;

        for member in &cluster {
            let mut admin = member.cluster().await;
            let moved = admin.member_update(update(3, elsewhere.peer)).await;
            refused(moved, Code::Unimplemented, "restart every member");
            let taken = admin.member_update(update(3, cluster[0].peer)).await;
            refused(taken, Code::FailedPrecondition, "Peer URLs already exists");

            let unchanged = admin.member_update(update(3, cluster[2].peer)).await;
            unchanged.expect("the others dial this address");
        }
    });
}

#[test]
fn the_newest_member_is_reached_at_its_updated_address() {
    local(async {
        let cluster = members(3, patient).await;
        settled(&cluster).await;
        let wrong = Sockets::bind().await;
        let right = Sockets::bind().await;
        let mut admin = cluster[0].cluster().await;
        let added = admin.member_add(learner(wrong.peer)).await;
        added.expect("is added");

        let updated = admin.member_update(update(4, right.peer)).await;
        updated.expect("no other member has it in --peers");
        let fourth = join(&cluster, right);
        promoted(&mut admin, 4).await;

        // A member that joins now has member 4 in its `--peers`.
        let fifth = Sockets::bind().await;
        let added = admin.member_add(learner(fifth.peer)).await;
        added.expect("is added");
        let moved = admin.member_update(update(fourth.id, wrong.peer)).await;
        refused(moved, Code::Unimplemented, "restart every member");
    });
}

#[test]
fn the_only_member_can_update_its_address() {
    local(async {
        let alone = members(1, |_| {}).await;
        settled(&alone).await;
        let request = update(1, Sockets::bind().await.peer);

        let mut admin = alone[0].cluster().await;
        let updated = admin.member_update(request.clone()).await;
        let members = updated.expect("nobody dials it").into_inner().members;
        assert_eq!(members[0].peer_ur_ls, request.peer_ur_ls);
    });
}
