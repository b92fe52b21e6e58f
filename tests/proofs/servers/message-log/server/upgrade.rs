//! The data folder of an earlier release opens whole.

use crate::client::{Client, Folder, with_server};
use crate::cluster::{Brokers, run};
use crate::requests::*;
use kafka_protocol::messages::*;
use std::fs;
use std::path::Path;

/// The files that commit 1e6562e has written, in hexadecimal: three records, an image of the state with an offset of the group
/// `shop`, and a log behind it with an offset of the group `late`.
const FILES: [(&str, &str); 6] = [
    (
        "cluster/raft/log",
        "1f000000de1065f91701011b01fdb9fee7beef9803150107046c61746501066f72646572730003",
    ),
    (
        "cluster/raft/snapshot",
        "01160101010000cc020101fdb9fee7beef98031401093132372e302e302e3180e40101066f72646572730100\
         0000000101010101010101010101010100020666696c6c657201f90178787878787878787878787878787878\
         7878787878787878787878787878787878787878787878787878787878787878787878787878787878787878\
         7878787878787878787878787878787878787878787878787878787878787878787878787878787878787878\
         7878787878787878787878787878787878787878787878787878787878787878787878787878787878787878\
         7878787878787878787878787878787878787878787878787878787878787878787878787878787878787878\
         7878787878787878787878787878787878787878787878787878787878787878787878787878787878787878\
         7878787878787878787878787800010473686f7001066f72646572730002010100",
    ),
    ("cluster/raft/vote", "010101"),
    (
        "orders-0/00000000000000000000.log",
        "00000000000000000000005400000001020470801d0000000000020000000000000064000000000000006400\
         00000000000001000000000000000000031400000001086c616d700016000002010a63686169720016000004\
         010a7461626c6500",
    ),
    ("orders-0/clean", "31"),
    ("orders-0/topic", "31"),
];

fn write_hex(path: &Path, hex: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
    fs::write(path, (0..hex.len()).step_by(2).map(byte).collect::<Vec<u8>>()).unwrap();
}

#[test]
fn records_and_offsets_of_the_first_release_are_there() {
    let folder = Folder::new("upgrade");
    for (name, hex) in FILES {
        write_hex(&folder.path().join(name), hex);
    }
    for _start in 0..2 {
        with_server(Some(folder.path()), async |server| {
            let mut client = Client::new(&server);
            let answer: FetchResponse = client.call(ApiKey::Fetch, 10, &fetch(0, 0, 10_000)).await;
            assert_eq!(values(&answer), ["lamp", "chair", "table"]);
            assert!(new_producer(&mut client).await > batches(&answer)[0].stamp().unwrap().id.0);
            for (group, offset) in [("shop", 2), ("late", 3)] {
                let request = OffsetFetchRequest::default()
                    .with_group_id(GroupId(group.into()))
                    .with_topics(None);
                let answer: OffsetFetchResponse =
                    client.call(ApiKey::OffsetFetch, 2, &request).await;
                assert_eq!(answer.topics[0].partitions[0].committed_offset, offset, "{group}");
            }
        });
    }
}

/// `files` has a line for each file of three brokers: its path, and its bytes in hexadecimal.
/// `boot` is the id of the machine's start in which they were written.
///
/// The topic has `min.insync.replicas=2`. With `enable.idempotence`, kcat has written the records
/// 0 to 5 to all brokers, and 6 to 11 while broker 3 was down. Broker 3 caught up, broker 1 went
/// down, and kcat wrote 12 to 17. Then the group `shop` committed offset 17.
fn cluster_opens_whole(files: &str, boot: &[u8]) {
    let mut brokers = Brokers::new("upgrade");
    for (name, hex) in files.lines().map(|line| line.split_once(' ').unwrap()) {
        write_hex(&brokers.folder.path().join(name), hex);
    }
    for id in 1..=3 {
        fs::write(brokers.folder.path().join(format!("{id}/boot~")), boot).unwrap();
    }
    // The last leader stays down. Broker 3 has to lead, so its stored return has to count.
    brokers.start(0);
    brokers.start(2);
    run(async {
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &one("18")).await, 18);
        let leader = client.as_mut().unwrap();
        let wanted: Vec<(i64, String)> = (0..=18).map(|at| (at, at.to_string())).collect();
        assert_eq!(all(leader, 0, 0).await, wanted);
        let stored = batches(&leader.call(ApiKey::Fetch, 10, &fetch(0, 17, 0)).await);
        assert_eq!(brokers.store(&mut client, &stored[0]).await, 17, "kcat's retry is a copy");
        assert_eq!(brokers.committed().await.0, 17);
    });
}

#[test]
fn a_stopped_cluster_of_an_earlier_release_opens_whole() {
    cluster_opens_whole(include_str!("../fixtures/f0808333-stopped.txt"), b"an earlier start");
}

// On other systems, a broker cannot tell `kill -9` from a loss of power.
#[cfg(target_os = "linux")]
#[test]
fn a_killed_cluster_of_an_earlier_release_opens_whole() {
    let boot = fs::read("/proc/sys/kernel/random/boot_id").unwrap();
    cluster_opens_whole(include_str!("../fixtures/f0808333-killed.txt"), &boot);
}
