//! Clients that are many, slow, or stop in the middle.

use crate::client::{Client, Folder, config, framed, with, with_server};
use crate::requests::*;
use bytes::BytesMut;
use dist_message_log::{Acks, Refusal, Reply, Request, TopicPartition};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::{Decodable, Encodable};
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

#[test]
fn a_request_can_be_split_at_every_byte() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let mut body = BytesMut::new();
        produce(0, one("lamp").bytes()).encode(&mut body, 7).unwrap();
        let request = framed(ApiKey::Produce as i16, 7, 1, &body);
        for (split, offset) in (0..=request.len()).zip(0..) {
            let (first, second) = request.split_at(split);
            client.write(first).await;
            tokio::task::yield_now().await;
            client.write(second).await;
            let mut answer = client.frame().await.unwrap().split_off(4);
            let answer = ProduceResponse::decode(&mut answer, 7).unwrap();
            let partition = &answer.responses[0].partition_responses[0];
            assert_eq!((partition.error_code, partition.base_offset), (0, offset));
        }
        assert_eq!(server.buffered(), 0);
    });
}

#[test]
fn ten_thousand_clients_can_be_idle() {
    with_server(None, async |server| {
        let mut idle = Vec::new();
        for _ in 0..10_000 {
            let mut client = Client::new(&server);
            client.write(&framed(ApiKey::ListGroups as i16, 0, 1, &[])).await;
            assert!(client.frame().await.is_some());
            idle.push(client);
        }
        assert_eq!(server.buffered(), 0, "an idle connection costs no buffer");
        assert_eq!(create(&mut idle[0], 1, &[]).await, 0);
        assert_eq!(produced(&mut idle[9_999], 0, one("lamp").bytes()).await, (0, 0));
    });
}

#[test]
fn clients_that_take_nothing_cannot_take_the_memory() {
    let mut config = config(None);
    config.max_buffered = 4 << 20;
    with(config, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let large = one(&"x".repeat(900_000));
        assert_eq!(produced(&mut client, 0, large.bytes()).await, (0, 0));
        let mut slow = Vec::new();
        for _ in 0..50 {
            let mut client = Client::new(&server);
            client.send(ApiKey::Fetch, 10, &fetch(0, 0, 0)).await;
            tokio::task::yield_now().await;
            assert!(server.buffered() <= 4 << 20, "{} bytes", server.buffered());
            slow.push(client);
        }
        // Some were closed. The first ones get their answer when they take it, and then there is room again.
        let answer: FetchResponse = slow[0].answer(10).await;
        assert_eq!(batches(&answer).len(), 1);
        drop(slow);
        while server.buffered() > 0 {
            tokio::task::yield_now().await;
        }
        assert_eq!(all(&mut client, 0, 0).await.len(), 1);
    });
}

#[test]
fn who_stops_in_the_middle_of_a_request_is_closed() {
    let mut config = config(None);
    config.patience = Duration::from_millis(1);
    with(config, async |server| {
        let (mut idle, mut half) = (Client::new(&server), Client::new(&server));
        half.write(&framed(ApiKey::ListGroups as i16, 0, 1, &[])[..9]).await;
        assert!(half.frame().await.is_none());
        idle.write(&framed(ApiKey::ListGroups as i16, 0, 1, &[])).await;
        assert!(idle.frame().await.is_some());
    });
}

#[test]
fn what_was_answered_before_a_wrong_request_still_arrives() {
    with(config(None), async |server| {
        let mut client = Client::new(&server);
        let right = framed(ApiKey::ListGroups as i16, 0, 1, &[]);
        let wrong = framed(99, 0, 2, &[]);
        client.write(&[right, wrong].concat()).await;
        assert!(client.frame().await.is_some());
        assert!(client.frame().await.is_none());
    });
}

#[test]
fn waiting_fetches_hold_a_limited_number_of_bytes() {
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        assert_eq!(produced(&mut client, 0, one(&"x".repeat(7 << 20)).bytes()).await, (0, 0));
        let mut request = fetch(0, 0, 60_000).with_min_bytes(i32::MAX).with_max_bytes(i32::MAX);
        request.topics[0].partitions[0].partition_max_bytes = i32::MAX;
        let mut consumers: Vec<Client> = (0..10).map(|_| Client::new(&server)).collect();
        for consumer in &mut consumers {
            consumer.send(ApiKey::Fetch, 10, &request).await;
            assert_eq!(offset_of(&mut client, 0, -1).await, 1);
        }
        // Nine of them fit. The tenth didn't wait for this record.
        assert_eq!(produced(&mut client, 0, one("late").bytes()).await, (0, 1));
        assert_eq!(batches(&consumers[9].answer(10).await).len(), 1);
    });
}

#[test]
fn batches_that_wait_for_the_disk_are_limited_in_bytes() {
    let folder = Folder::new("held");
    with_server(Some(folder.path()), async |server| {
        assert_eq!(create(&mut Client::new(&server), 1, &[]).await, 0);
        let (partition, batch) = (TopicPartition::new("orders", 0), one(&"x".repeat(15 << 20)));
        let produce = || {
            let request = Request::Produce { acks: Acks::Leader, batch: batch.clone() };
            server.logs().ask(&partition, request)
        };
        // The third batch waits for the first segment's sync, which can't start before an `await`.
        (0..20).for_each(|_| drop(produce()));
        assert_eq!(produce().await, Some(Reply::Refused(Refusal::Offline)));
    });
}

#[test]
fn a_name_that_is_repeated_in_a_request_is_answered_once() {
    use metadata_request::MetadataRequestTopic;
    use offset_fetch_request::OffsetFetchRequestTopic;
    with_server(None, async |server| {
        let mut client = Client::new(&server);
        assert_eq!(create(&mut client, 1, &[]).await, 0);
        let topic = MetadataRequestTopic::default().with_name(Some(orders()));
        let request = MetadataRequest::default().with_topics(Some(vec![topic; 3]));
        let answer: MetadataResponse = client.call(ApiKey::Metadata, 5, &request).await;
        assert_eq!(answer.topics.len(), 1);

        let topic = OffsetFetchRequestTopic::default().with_name(orders());
        let topics = vec![topic.with_partition_indexes(vec![0; 3]); 3];
        let request = OffsetFetchRequest::default().with_topics(Some(topics));
        let answer: OffsetFetchResponse = client.call(ApiKey::OffsetFetch, 2, &request).await;
        assert_eq!(answer.topics.iter().flat_map(|topic| &topic.partitions).count(), 1);

        let request = DescribeGroupsRequest::default().with_groups(vec![GroupId("shop".into()); 3]);
        let answer: DescribeGroupsResponse = client.call(ApiKey::DescribeGroups, 0, &request).await;
        assert_eq!(answer.groups.len(), 1);
    });
}

/// A process that ends with the test.
pub struct Process(Child);

impl Process {
    /// Starts a server on a free port, and returns that port too.
    pub fn start(command: &mut Command) -> (Process, u16) {
        command.args(["--listen", "127.0.0.1:0"]);
        let mut server = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(server.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let (_, port) = line.split_once("127.0.0.1:").unwrap();
        let (port, _) = port.split_once(',').unwrap();
        (Process(server), port.parse().unwrap())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// A server in a process of its own, which may open so many files, and its port.
fn limited(files: u32, folder: &Folder) -> (Process, u16) {
    let limit = format!("ulimit -n {files} && exec \"$0\" \"$@\"");
    let mut command = Command::new("sh");
    command.args(["-c", &limit, env!("CARGO_BIN_EXE_log-server-reference")]);
    Process::start(command.arg("--data").arg(folder.path()))
}

#[test]
fn partitions_and_clients_can_be_more_than_the_files_that_may_be_open() {
    let folder = Folder::new("limited");
    let (_server, port) = limited(64, &folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let mut client = Client::connect(port).await.unwrap();
        assert_eq!(create(&mut client, 200, &[("segment.bytes", "1024")]).await, 0);
        for offset in 0..3 {
            let batch = one(&"x".repeat(1000));
            assert_eq!(produced(&mut client, 0, batch.bytes()).await, (0, offset));
        }
        let mut others = Vec::new();
        for _ in 0..100 {
            others.extend(Client::connect(port).await);
            assert_eq!(offset_of(&mut client, 0, -1).await, 3);
        }
        // These need the file of an old segment, and a new one.
        assert_eq!(all(&mut client, 0, 0).await.len(), 3);
        assert_eq!(produced(&mut client, 1, one("lamp").bytes()).await, (0, 0));
    });
}

#[test]
fn a_server_that_runs_out_of_files_names_the_limit() {
    let folder = Folder::new("ulimit");
    let (mut server, port) = limited(64, &folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let mut client = Client::connect(port).await.unwrap();
        assert_eq!(create(&mut client, 100, &[]).await, 0);
        for partition in 0..30 {
            assert_eq!(produced(&mut client, partition, one("lamp").bytes()).await, (0, 0));
        }
        assert_eq!(Client::connect(port).await.unwrap().frame().await, None);
        for partition in 30..100 {
            let request = produce(partition, one("lamp").bytes());
            let _until_it_stops: Option<ProduceResponse> =
                client.try_call(ApiKey::Produce, 7, &request).await;
        }
    });
    let mut said = String::new();
    server.0.stderr.take().unwrap().read_to_string(&mut said).unwrap();
    let lines: Vec<&str> = said.lines().collect();
    assert!(matches!(lines[..], [first, _] if first.contains("turning away")), "{said}");
    assert!(lines.iter().all(|line| line.contains("ulimit -n")), "{said}");
}

#[test]
#[cfg(target_os = "linux")]
fn the_fetches_that_a_batch_wakes_share_it() {
    let folder = Folder::new("shared");
    let (server, port) = limited(256, &folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let mut producer = Client::connect(port).await.unwrap();
        assert_eq!(create(&mut producer, 1, &[]).await, 0);
        // A fetch waits once for each partition that it names, so this one stands in for 200
        // consumers, without their 200 responses.
        let mut request = fetch(0, 0, 60_000);
        let partition = request.topics[0].partitions[0].clone();
        let with_limit = |extra| partition.clone().with_partition_max_bytes((1 << 20) + extra);
        request.topics[0].partitions = (0..200).map(with_limit).collect();
        let mut body = BytesMut::new();
        request.encode(&mut body, 10).unwrap();

        // The server only sends the first response once the second request has to wait.
        let mut consumer = Client::connect(port).await.unwrap();
        let first = framed(ApiKey::ListGroups as i16, 0, 1, &[]);
        consumer.write(&[first, framed(ApiKey::Fetch as i16, 10, 2, &body)].concat()).await;
        assert!(consumer.frame().await.is_some());
        let before = crate::memory::peak(server.0.id());

        let value = "x".repeat(900_000);
        assert_eq!(produced(&mut producer, 0, one(&value).bytes()).await, (0, 0));
        let mut response = consumer.frame().await.unwrap().split_off(4);
        assert_eq!(values(&FetchResponse::decode(&mut response, 10).unwrap()), [value]);

        let growth = crate::memory::peak(server.0.id()) - before;
        assert!(growth < 50 << 20, "{} MiB", growth >> 20);
    });
}
