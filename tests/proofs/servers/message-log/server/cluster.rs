//! Three brokers as processes of their own, killed at any moment.

use crate::client::{Client, Folder};
use crate::controller::founding_log;
use crate::groups::{commit, settled, stored};
use crate::requests::*;
use crate::storage::segments;
use dist_message_log::{Batch, ProducerEpoch, ProducerId, Sequence, Stamp};
use dist_raft::{Index, Term};
use kafka_protocol::ResponseError;
use kafka_protocol::messages::metadata_request::MetadataRequestTopic;
use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::*;
use kafka_protocol::protocol::StrBytes;
use node::Addr;
use std::fs::{self, File, OpenOptions};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Nothing in a test takes so long, unless it is wrong.
const PATIENCE: Duration = Duration::from_secs(240);
/// Between two looks at whether something has happened.
const POLL: Duration = Duration::from_millis(20);

/// One cluster at a time: the port of a broker that does not run is free for everybody.
static ALONE: Mutex<()> = Mutex::new(());

pub struct Brokers {
    _alone: MutexGuard<'static, ()>,
    pub folder: Folder,
    /// Where clients reach each broker.
    ports: Vec<u16>,
    peers: String,
    running: Vec<Option<Child>>,
}

impl Brokers {
    /// None of them runs yet.
    pub fn new(name: &str) -> Brokers {
        let alone = ALONE.lock().unwrap_or_else(PoisonError::into_inner);
        let free: Vec<TcpListener> =
            (0..6).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
        let ports: Vec<u16> = free.iter().map(|at| at.local_addr().unwrap().port()).collect();
        let peers = (1..=3).map(|id| format!("{id}=127.0.0.1:{}", ports[2 + id]));
        Brokers {
            _alone: alone,
            folder: Folder::new(name),
            ports: ports[..3].to_vec(),
            peers: peers.collect::<Vec<String>>().join(","),
            running: vec![None, None, None],
        }
    }

    fn start_all(name: &str) -> Brokers {
        let mut brokers = Brokers::new(name);
        (0..3).for_each(|index| brokers.start(index));
        brokers
    }

    pub fn start(&mut self, index: usize) {
        self.start_with(index, Stdio::inherit());
    }

    fn start_with(&mut self, index: usize, stderr: Stdio) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_log-server-reference"));
        command.args(["--id", &(index + 1).to_string(), "--peers", &self.peers]);
        command.args(["--listen", &format!("127.0.0.1:{}", self.ports[index])]);
        command.arg("--data").arg(self.folder.path().join((index + 1).to_string()));
        self.running[index] = Some(command.stdout(Stdio::null()).stderr(stderr).spawn().unwrap());
    }

    /// Makes a broker that has never run start in this term of Raft.
    fn set_term(&self, index: usize, term: u64) {
        let raft = self.folder.path().join(format!("{}/cluster/raft", index + 1));
        fs::create_dir_all(&raft).unwrap();
        let vote = postcard::to_vec(&(Term(term), None::<Addr>)).unwrap();
        fs::write(raft.join("vote"), vote).unwrap();
    }

    /// `kill -9`.
    fn kill(&mut self, index: usize) {
        if let Some(mut child) = self.running[index].take() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }

    /// Starts a broker, and waits until it is registered and all replicas are in sync.
    async fn rejoin(&mut self, index: usize) {
        self.start(index);
        loop {
            let request = MetadataRequest::default().with_topics(None);
            if let Some(mut client) = Client::connect(self.ports[index]).await
                && in_sync(&client.call(ApiKey::Metadata, 5, &request).await)
            {
                return;
            }
            sleep(POLL).await;
        }
    }

    /// A client of any broker that runs.
    async fn any(&self) -> Client {
        loop {
            for (port, _) in
                self.ports.iter().zip(&self.running).filter(|(_, child)| child.is_some())
            {
                if let Some(client) = Client::connect(*port).await {
                    return client;
                }
            }
            sleep(POLL).await;
        }
    }

    /// What the brokers say about the topic, once `wanted` is true of it.
    async fn topic(&self, wanted: impl Fn(&MetadataResponse) -> bool) -> MetadataResponse {
        loop {
            let topic = MetadataRequestTopic::default().with_name(Some(orders()));
            let request = MetadataRequest::default().with_topics(Some(vec![topic]));
            let asked = self.any().await.try_call(ApiKey::Metadata, 5, &request).await;
            if let Some(answer) = asked.filter(|answer| wanted(answer)) {
                return answer;
            }
            sleep(POLL).await;
        }
    }

    /// A client of the partition's leader.
    async fn leader(&self) -> Client {
        loop {
            let leads = |answer: &MetadataResponse| {
                answer.topics[0].partitions.first().is_some_and(|p| p.leader_id.0 > 0)
            };
            let leader = self.topic(leads).await.topics[0].partitions[0].leader_id.0;
            if let Some(client) = Client::connect(self.ports[leader as usize - 1]).await {
                return client;
            }
            sleep(POLL).await;
        }
    }

    /// Stores a batch under `acks=all`, however often it has to be sent.
    pub async fn store(&self, client: &mut Option<Client>, batch: &Batch) -> i64 {
        loop {
            let mut leader = match client.take() {
                Some(client) => client,
                None => self.leader().await,
            };
            let request = produce(0, batch.bytes());
            let answer: Option<ProduceResponse> =
                leader.try_call(ApiKey::Produce, 7, &request).await;
            if let Some(answer) = answer {
                let partition = &answer.responses[0].partition_responses[0];
                if partition.error_code == 0 {
                    *client = Some(leader);
                    return partition.base_offset;
                }
            }
            sleep(POLL).await;
        }
    }

    /// The group's coordinator, once the brokers agree that it runs.
    async fn coordinator(&self) -> (usize, Client) {
        loop {
            let request = FindCoordinatorRequest::default().with_key(group().0);
            let found = self.any().await.try_call(ApiKey::FindCoordinator, 0, &request).await;
            let found = found.map_or(-1, |found: FindCoordinatorResponse| found.node_id.0);
            if let Ok(index) = usize::try_from(found - 1)
                && let Some(client) = Client::connect(self.ports[index]).await
            {
                return (index, client);
            }
            sleep(POLL).await;
        }
    }

    /// The group's committed offset, and the coordinator that has answered.
    pub async fn committed(&self) -> (i64, usize) {
        let request = OffsetFetchRequest::default().with_group_id(group()).with_topics(None);
        loop {
            let (index, mut client) = self.coordinator().await;
            let answer: Option<OffsetFetchResponse> =
                client.try_call(ApiKey::OffsetFetch, 2, &request).await;
            if let Some(answer) = answer.filter(|answer| answer.error_code == 0) {
                return (answer.topics[0].partitions[0].committed_offset, index);
            }
            sleep(POLL).await;
        }
    }
}

impl Drop for Brokers {
    fn drop(&mut self) {
        (0..3).for_each(|index| self.kill(index));
    }
}

/// Whether all brokers run, and all replicas of the partition are in sync.
fn in_sync(answer: &MetadataResponse) -> bool {
    let partition = answer.topics[0].partitions.first();
    answer.brokers.len() == 3 && partition.is_some_and(|p| p.isr_nodes.len() == 3)
}

fn group() -> GroupId {
    GroupId(StrBytes::from_static_str("shop"))
}

/// The records 0, 1, 2 and so on of one idempotent producer.
fn numbered(number: u32) -> Batch {
    let (id, epoch) = (ProducerId(1_000_000), ProducerEpoch(0));
    one(&number.to_string()).stamped(Stamp { id, epoch, sequence: Sequence(number) })
}

pub fn run(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async { timeout(PATIENCE, test).await.expect("ends in time") });
}

#[test]
fn no_acknowledged_record_is_lost_doubled_or_moved_by_kills() {
    let mut brokers = Brokers::start_all("kills");
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[]).await, 0);
        let (mut client, mut number) = (None, 0);
        for round in 0..4 {
            brokers.topic(in_sync).await;
            for _ in 0..20 {
                assert_eq!(brokers.store(&mut client, &numbered(number)).await, i64::from(number));
                number += 1;
            }
            // The next batch is under way when the leader, another broker, or all of them are killed.
            let mut leader = brokers.leader().await;
            leader.send(ApiKey::Produce, 7, &produce(0, numbered(number).bytes())).await;
            let killed = if round == 3 { vec![0, 1, 2] } else { vec![round] };
            killed.iter().for_each(|index| brokers.kill(*index));
            if round == 3 {
                killed.iter().for_each(|index| brokers.start(*index));
            }
            assert_eq!(brokers.store(&mut client, &numbered(number)).await, i64::from(number));
            number += 1;
            if round < 3 {
                brokers.start(round);
            }
        }
        let found = all(&mut client.unwrap(), 0, 0).await;
        let wanted = (0..number).map(|number| (i64::from(number), number.to_string()));
        assert_eq!(found, wanted.collect::<Vec<(i64, String)>>());
    });
}

#[test]
fn another_replica_leads_after_the_leader_has_found_damage() {
    let brokers = Brokers::start_all("damage");
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[("segment.bytes", "1024")]).await, 0);
        let leader = brokers.topic(in_sync).await.topics[0].partitions[0].leader_id.0;
        let mut client = None;
        for number in 0..40 {
            assert_eq!(brokers.store(&mut client, &numbered(number)).await, i64::from(number));
        }
        let old = &segments(&brokers.folder, &format!("{leader}/orders-0"))[0];
        OpenOptions::new().write(true).open(old).unwrap().set_len(100).unwrap();
        let request = fetch(0, 0, 0);
        let answer: FetchResponse = client.unwrap().call(ApiKey::Fetch, 10, &request).await;
        assert_eq!(error(&answer), ResponseError::KafkaStorageError.code());
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &numbered(40)).await, 40);
        assert_eq!(all(&mut client.unwrap(), 0, 0).await.len(), 41);
    });
}

#[test]
fn a_broker_that_has_lost_a_folder_gets_its_records_back() {
    let mut brokers = Brokers::start_all("replaced");
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[]).await, 0);
        let leader = brokers.topic(in_sync).await.topics[0].partitions[0].leader_id.0 as usize;
        assert_eq!(brokers.store(&mut None, &numbered(0)).await, 0);
        // The message about a damaged segment advises this.
        brokers.kill(leader - 1);
        fs::remove_dir_all(brokers.folder.path().join(format!("{leader}/orders-0"))).unwrap();
        brokers.rejoin(leader - 1).await;
        assert_eq!(brokers.store(&mut None, &numbered(1)).await, 1);
        // A whole disk is replaced, and the controller remembers what was on it.
        let replaced = brokers.topic(in_sync).await.controller_id.0 as usize % 3 + 1;
        brokers.kill(replaced - 1);
        fs::remove_dir_all(brokers.folder.path().join(replaced.to_string())).unwrap();
        brokers.rejoin(replaced - 1).await;
        let copy = |id| fs::read(&segments(&brokers.folder, &format!("{id}/orders-0"))[0]).unwrap();
        assert!((1..=3).all(|id| copy(id) == copy(replaced)));
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &numbered(2)).await, 2);
        let wanted = [0, 1, 2].map(|number| (number, number.to_string()));
        assert_eq!(all(&mut client.unwrap(), 0, 0).await, wanted);
    });
}

#[test]
fn the_restart_of_a_follower_begins_a_leader_epoch() {
    let mut brokers = Brokers::start_all("epoch");
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[]).await, 0);
        let leader = brokers.topic(in_sync).await.topics[0].partitions[0].leader_id.0 as usize;
        assert_eq!(brokers.store(&mut None, &numbered(0)).await, 0);
        brokers.kill(leader % 3);
        brokers.rejoin(leader % 3).await;
        // This record is committed only after the leader has learned of the restart.
        assert_eq!(brokers.store(&mut None, &numbered(1)).await, 1);
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &numbered(2)).await, 2);
        let found = batches(&client.unwrap().call(ApiKey::Fetch, 10, &fetch(0, 0, 0)).await);
        assert!(found[0].leader_epoch() < found[2].leader_epoch());
    });
}

#[test]
fn only_a_confirmed_leader_says_that_an_offset_is_beyond_the_log() {
    let mut brokers = Brokers::start_all("beyond");
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[]).await, 0);
        let leader = brokers.topic(in_sync).await.topics[0].partitions[0].leader_id.0 as usize;
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &numbered(0)).await, 0);
        let (mut client, request) = (client.unwrap(), fetch(0, 5, 0));
        let answer = client.call(ApiKey::Fetch, 10, &request).await;
        assert_eq!(error(&answer), ResponseError::OffsetOutOfRange.code());
        // For all that the leader knows, the others have a new leader with more records.
        (0..3).filter(|index| *index != leader - 1).for_each(|index| brokers.kill(index));
        let answer = client.call(ApiKey::Fetch, 10, &request).await;
        assert_eq!(error(&answer), ResponseError::NotLeaderOrFollower.code());
    });
}

#[test]
fn committed_offsets_survive_their_coordinator() {
    let mut brokers = Brokers::start_all("offsets");
    run(async {
        let three = |answer: &MetadataResponse| answer.brokers.len() == 3;
        brokers.topic(three).await;
        let (first, mut client) = brokers.coordinator().await;
        let partition = OffsetCommitRequestPartition::default().with_committed_offset(7);
        let topic = OffsetCommitRequestTopic::default()
            .with_name(orders())
            .with_partitions(vec![partition]);
        let commit = OffsetCommitRequest::default()
            .with_group_id(group())
            .with_generation_id_or_member_epoch(-1)
            .with_topics(vec![topic]);
        let answer: OffsetCommitResponse = client.call(ApiKey::OffsetCommit, 2, &commit).await;
        assert_eq!(answer.topics[0].partitions[0].error_code, 0);
        brokers.kill(first);
        let (offset, coordinator) = brokers.committed().await;
        assert_ne!(coordinator, first);
        assert_eq!(offset, 7);
    });
}

#[test]
fn a_member_goes_on_with_the_next_coordinator() {
    let mut brokers = Brokers::start_all("member");
    run(async {
        brokers.topic(in_sync).await;
        let (first, mut client) = brokers.coordinator().await;
        let member = settled(&mut client).await;
        assert_eq!(stored(&mut client, &commit(&member, 1, 5)).await, 0);
        brokers.kill(first);
        loop {
            let (_, mut client) = brokers.coordinator().await;
            let code = stored(&mut client, &commit(&member, 1, 6)).await;
            if code != ResponseError::NotCoordinator.code() {
                return assert_eq!(code, 0);
            }
            sleep(POLL).await;
        }
    });
}

#[test]
fn a_broker_with_the_directory_of_another_cluster_is_refused() {
    let mut brokers = Brokers::new("stranger");
    let path = |name: &str| brokers.folder.path().join(name);
    let (directories, old, said) =
        (["1", "2", "3"].map(path), path("old"), ["a", "b", "c"].map(path));
    run(async {
        let mut ids = Vec::new();
        // The old cluster is in a later term, so its broker would win an election.
        for term in [50, 0] {
            for index in 0..3 {
                brokers.set_term(index, term);
                brokers.start(index);
            }
            let id = brokers.topic(in_sync).await.cluster_id.unwrap();
            ids.push(id.strip_prefix("log-server-").unwrap().to_owned());
            assert_eq!(brokers.store(&mut None, &one(&term.to_string())).await, 0);
            (0..3).for_each(|index| brokers.kill(index));
            if term > 0 {
                fs::rename(&directories[2], &old).unwrap();
                directories[..2].iter().for_each(|it| fs::remove_dir_all(it).unwrap());
            }
        }
        fs::remove_dir_all(&directories[2]).unwrap();
        fs::rename(&old, &directories[2]).unwrap();

        for index in [2, 0, 1] {
            brokers.start_with(index, File::create(&said[index]).unwrap().into());
        }
        for (said, directory) in said.iter().zip(&directories) {
            let line = format!("data is in {}\n", directory.display());
            while !fs::read_to_string(said).unwrap().contains(&line) {
                sleep(POLL).await;
            }
            let said = fs::read_to_string(said).unwrap();
            assert!(ids.iter().all(|id| said.contains(id)), "{ids:?}: {said}");
        }
        brokers.kill(2);
        let mut client = None;
        assert_eq!(brokers.store(&mut client, &one("next")).await, 1);
        assert_eq!(all(&mut client.unwrap(), 0, 0).await[0].1, "0");
    });
}

#[test]
fn a_broker_whose_id_was_never_committed_takes_the_one_that_was() {
    let mut brokers = Brokers::new("founding");
    (0..3).for_each(|index| brokers.set_term(index, 1));
    let records =
        (1..).zip(founding_log()).flat_map(|(at, entry)| node::record(&(Index(at), entry)));
    fs::write(brokers.folder.path().join("1/cluster/raft/log"), records.collect::<Vec<u8>>())
        .unwrap();
    brokers.start(1);
    brokers.start(2);
    run(async {
        assert_eq!(create(&mut brokers.any().await, 1, &[]).await, 0);
        brokers.rejoin(0).await;
    });
}
