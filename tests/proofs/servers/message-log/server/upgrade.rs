//! The data folder of an earlier release opens whole.

use crate::client::{Client, Folder, with_server};
use crate::requests::*;
use kafka_protocol::messages::*;
use std::fs;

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

#[test]
fn records_and_offsets_of_the_first_release_are_there() {
    let folder = Folder::new("upgrade");
    for (name, hex) in FILES {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
        fs::write(path, (0..hex.len()).step_by(2).map(byte).collect::<Vec<u8>>()).unwrap();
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
