//! A member that lost its data directory, and is started again with its usual command line.

use crate::cluster::{Member, Sockets, folder, get, local, put, settled, start};
use crate::restore::{fixture, prepared, start_all, value};
use raft_server::net::NetConfig;
use raft_server::pb::etcdserverpb as pb;
use raft_server::restore::restore;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

fn data(config: &NetConfig) -> &Path {
    config.data.as_ref().expect("has a directory")
}

async fn restart(config: &NetConfig) -> Member {
    let (_, port) = config.peers[&config.id].rsplit_once(':').expect("has one");
    let sockets = Sockets::bind_at(port.parse().expect("is a port")).await;
    start(sockets, config.clone())
}

/// Starts three members, from `backup` if there is one.
async fn cluster(folder: &TempDir, backup: Option<PathBuf>) -> (Vec<Member>, Vec<NetConfig>) {
    let members = prepared(folder, |_| backup.clone()).await;
    let configs = members.iter().map(|(_, config)| config.clone()).collect();
    let members = start_all(members);
    settled(&members).await;
    (members, configs)
}

/// Stops all members after a write that member 3 misses, and deletes the directory of member 2.
async fn lose_second_copy(mut members: Vec<Member>, configs: &[NetConfig]) {
    members.remove(2).stopped().await;
    settled(&members).await;
    let written = members[0].kv().await.put(put("balance", "20")).await;
    written.expect("is served");
    for member in members {
        member.stopped().await;
    }
    fs::remove_dir_all(data(&configs[1])).expect("is there");
}

/// Starts a member, which has to exit without having served a read.
async fn assert_refused(config: &NetConfig) {
    let member = restart(config).await;
    let mut kv = member.kv().await;
    let read = async { while kv.range(get("balance")).await.is_err() {} };
    let err = tokio::select! {
        ended = member.ended() => ended.expect_err("is refused").to_string(),
        () = read => panic!("member {} served a read", config.id),
    };
    assert!(err.contains("has run before"), "{err}");
    assert!(err.contains(&data(config).display().to_string()), "{err}");
}

#[test]
fn it_is_refused_every_time_and_the_write_survives() {
    let folder = folder();
    local(async {
        let (members, configs) = cluster(&folder, None).await;
        lose_second_copy(members, &configs).await;
        let third = restart(&configs[2]).await;
        assert_refused(&configs[1]).await;
        assert_refused(&configs[1]).await;

        let members = [restart(&configs[0]).await, third];
        settled(&members).await;
        assert_eq!(value(&members[1], "balance", 0).await, Some(b"20".into()));
    });
}

#[test]
fn it_is_refused_if_it_restores_the_backup_again() {
    let folder = folder();
    let backup = fixture("etcd-3.4.23.db");
    local(async {
        let (members, configs) = cluster(&folder, Some(backup.clone())).await;
        lose_second_copy(members, &configs).await;
        let _third = restart(&configs[2]).await;
        let restored = restore(&backup, data(&configs[1]), &configs[1]).await;
        restored.expect("is restored");
        assert_refused(&configs[1]).await;
    });
}

#[test]
fn it_is_refused_by_a_member_whose_directory_is_from_an_earlier_release() {
    let folder = folder();
    local(async {
        let (members, configs) = cluster(&folder, None).await;
        lose_second_copy(members, &configs).await;
        for config in [&configs[0], &configs[2]] {
            fs::remove_file(data(config).join("raft/started")).expect("is there");
        }
        let third = restart(&configs[2]).await;
        assert_refused(&configs[1]).await;

        // These two don't wait for the lost member.
        settled(&[restart(&configs[0]).await, third]).await;
    });
}

#[test]
fn its_replacement_joins_and_is_refused_once_it_loses_its_own_directory() {
    let folder = folder();
    local(async {
        let (mut members, configs) = cluster(&folder, None).await;
        members.remove(1).stopped().await;
        settled(&members).await;
        let mut admin = members[0].cluster().await;
        let removed = admin.member_remove(pb::MemberRemoveRequest { id: 2 }).await;
        removed.expect("is removed");
        let sockets = Sockets::bind().await;
        let address = format!("127.0.0.1:{}", sockets.peer);
        let voter = pb::MemberAddRequest {
            peer_ur_ls: vec![format!("http://{address}")],
            is_learner: false,
        };
        admin.member_add(voter).await.expect("is added");

        // As in the README, its `--peers` still lists the removed member.
        let mut peers = configs[0].peers.clone();
        peers.insert(4, address);
        let mut config = NetConfig::new(4, peers);
        config.join = true;
        config.data = Some(folder.path().join("new4"));
        let fourth = start(sockets, config.clone());
        settled(std::slice::from_ref(&fourth)).await;
        fourth.stopped().await;

        fs::remove_dir_all(data(&config)).expect("is there");
        assert_refused(&config).await;
    });
}
