//! A member that starts again: with its folder, and perhaps with other members in `--peers`.

use crate::cluster::{Member, Sockets, config, folder, get, local, members, put, settled, start};
use crate::strangers::set_term;
use crate::watches::Watches;
use dist_raft::{Entry, Index, Membership, Payload, Term};
use node::Addr;
use raft_server::net::NetError;
use raft_server::pb::etcdserverpb as pb;
use std::collections::BTreeMap;
use std::slice::from_ref;
use tempfile::TempDir;

/// Starts member 1 with this folder, and with these others in `--peers`.
async fn first(folder: &TempDir, others: &[Sockets]) -> Member {
    first_or_joining(folder, others, false).await
}

async fn first_or_joining(folder: &TempDir, others: &[Sockets], join: bool) -> Member {
    let own = Sockets::bind().await;
    let mut peers = BTreeMap::from([(1, format!("127.0.0.1:{}", own.peer))]);
    for (id, other) in (2..).zip(others) {
        peers.insert(id, format!("127.0.0.1:{}", other.peer));
    }
    let mut config = config(1, &peers);
    config.data = Some(folder.path().into());
    config.join = join;
    start(own, config)
}

/// The ids of the members that this member knows.
async fn known_to(member: &Member) -> Vec<u64> {
    let request = pb::MemberListRequest::default();
    let listed = member.cluster().await.member_list(request).await;
    let listed = listed.expect("is served").into_inner().members;
    listed.iter().map(|member| member.id).collect()
}

#[test]
fn a_restart_adds_no_voters() {
    let folder = folder();
    local(async {
        // They never run.
        let others = [Sockets::bind().await, Sockets::bind().await];
        let member = first(&folder, &[]).await;
        settled(from_ref(&member)).await;
        member.stopped().await;

        let Err(NetError::Node(why)) = first(&folder, &others).await.ended().await else {
            panic!("it does not start");
        };
        let why = why.to_string();
        assert!(why.contains("--peers names members"), "{why}");

        let member = first(&folder, &[]).await;
        let found = member.kv().await.range(get("settled")).await;
        assert_eq!(found.expect("is served").into_inner().count, 1);
        let learner = pb::MemberAddRequest {
            peer_ur_ls: vec![format!("http://127.0.0.1:{}", others[0].peer)],
            is_learner: true,
        };
        let added = member.cluster().await.member_add(learner).await;
        added.expect("is added");
        member.stopped().await;

        // Now the log says who votes.
        let member = first(&folder, &others[..1]).await;
        settled(from_ref(&member)).await;
    });
}

#[test]
fn other_files_in_the_directory_are_left_alone() {
    let folder = folder();
    let backup = folder.path().join("plan.new~");
    std::fs::write(&backup, "an editor's backup").expect("can be written");
    local(async {
        let member = first(&folder, &[]).await;
        settled(from_ref(&member)).await;
        member.stopped().await;
    });
    assert!(backup.exists());
}

#[test]
fn a_restart_drops_no_voters() {
    let folder = folder();
    local(async {
        // They never run.
        let others = [Sockets::bind().await, Sockets::bind().await];
        let member = first(&folder, &others).await;
        // It answers only after it has stored its first voters.
        member.status().await;
        member.stopped().await;

        let Err(NetError::Node(why)) = first(&folder, &[]).await.ended().await else {
            panic!("it does not start");
        };
        let why = why.to_string();
        assert!(why.contains("leaves out voters"), "{why}");
    });
}

#[test]
fn a_member_that_has_joined_takes_no_voters_from_its_options() {
    let folder = folder();
    local(async {
        let others = [Sockets::bind().await];
        let member = first_or_joining(&folder, &others, true).await;
        member.status().await;
        member.stopped().await;

        let member = first(&folder, &[]).await;
        assert_eq!(known_to(&member).await, [0; 0]);
    });
}

#[test]
fn the_first_voters_count_again_when_a_change_is_overwritten() {
    let folder = folder();
    local(async {
        let others = [Sockets::bind().await, Sockets::bind().await];
        let member = first(&folder, &others).await;
        member.status().await;
        let ports = [member.peer, others[0].peer, others[1].peer];
        member.stopped().await;
        let address = |port| format!("127.0.0.1:{port}");
        let mut peers: BTreeMap<u32, String> = (1..).zip(ports.map(address)).collect();
        let [second, third] = others;
        let own = Sockets::bind_at(ports[0]).await;
        let majority = [(2, second), (3, third)].map(|(id, sockets)| {
            let mut config = config(id, &peers);
            config.data = Some(folder.path().join(id.to_string()));
            set_term(&config, 1);
            start(sockets, config)
        });
        settled(&majority).await;

        // Only this log has the removal of member 3, so any leader overwrites it.
        let removal = Entry {
            term: Term(0),
            payload: Payload::Config(Membership::of([Addr(1), Addr(2)])),
        };
        let raft = folder.path().join("raft");
        std::fs::create_dir_all(&raft).expect("is made");
        std::fs::write(raft.join("log"), node::record(&(Index(1), removal))).expect("is written");

        // Its log names the voters, so it may start with a fourth member in `--peers`.
        let fourth = Sockets::bind().await;
        peers.insert(4, address(fourth.peer));
        let mut config = config(1, &peers);
        config.data = Some(folder.path().into());
        set_term(&config, 1);
        let member = start(own, config);
        settled(from_ref(&member)).await;
        assert_eq!(known_to(&member).await, [1, 2, 3]);
    });
}

#[test]
fn a_watch_from_now_on_does_not_see_what_was_there_before_a_restart() {
    let folder = folder();
    local(async {
        let member = first(&folder, &[]).await;
        settled(from_ref(&member)).await;
        let mut kv = member.kv().await;
        for n in 0..3 {
            kv.put(put("job", format!("old {n}")))
                .await
                .expect("is served");
        }
        member.stopped().await;

        let member = first(&folder, &[]).await;
        let mut watch = Watches::open(&member, "job", 0).await;
        let done = member.kv().await.put(put("job", "new")).await;
        done.expect("is served");
        let told = watch.next().await;
        let seen = told.events[0].kv.as_ref().expect("has one");
        assert_eq!(seen.value, b"new");
    });
}

#[test]
fn members_write_their_images_at_different_entries() {
    let folder = folder();
    local(async {
        let data = |id: u32| folder.path().join(id.to_string());
        let cluster = members(3, |config| {
            config.data = Some(data(config.id));
            config.limits.log_bytes = 64 << 10;
        })
        .await;
        settled(&cluster).await;
        let written = |id: &u32| data(*id).join("raft/snapshot").exists();
        let images = || (1..=3).filter(written).count();
        let mut clients = Vec::new();
        for member in &cluster {
            clients.push(member.kv().await);
        }
        while images() == 0 {
            let done = clients[0].put(put("k", vec![b'x'; 1_000])).await;
            done.expect("is served");
            // Each has applied it when it has answered, and its image is on the disk.
            for kv in &mut clients {
                kv.range(get("k")).await.expect("is served");
            }
        }
        assert_eq!(images(), 1);
    });
}
