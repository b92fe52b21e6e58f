//! Nothing of a follower's last run counts after its restart. The tests carry each message between
//! the partitions of two brokers, and apply their commands to the controller's state.

use crate::client::Folder;
use crate::requests::one;
use dist_message_log::{Acks, Flush, Msg, Offset, ReplicaConfig, Request, TopicPartition};
use log_server::cluster::{Command, Envelope, Place, Registration, State, Topic};
use log_server::logs::{CONTROLLER, Logs, LogsConfig, Outgoing, Served, Settings};
use node::Addr;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::LocalSet;
use tokio::time::sleep;

const LEADER: Addr = Addr(1);
const FOLLOWER: Addr = Addr(2);
const LAG_MAX: Duration = Duration::from_secs(3);

fn orders() -> TopicPartition {
    TopicPartition::new("orders", 0)
}

struct Pair {
    state: State,
    /// The number of the last envelope, which is also the life of a registration.
    envelopes: u64,
    brokers: BTreeMap<Addr, (Logs, UnboundedReceiver<Outgoing>)>,
    disks: BTreeMap<Addr, Folder>,
}

impl Pair {
    fn logs(&self, broker: Addr) -> &Logs {
        &self.brokers[&broker].0
    }

    fn end(&self, broker: Addr) -> Offset {
        self.logs(broker).first_since(&orders(), i64::MAX).unwrap()
    }

    /// Starts a broker, with its records or without them.
    fn start(&mut self, me: Addr, keeps_records: bool) {
        if !keeps_records {
            self.disks.insert(me, Folder::new("pair"));
        }
        let mut replica = ReplicaConfig::of_stage(6, Some(CONTROLLER));
        (replica.log.flush, replica.lag_max) = (Flush::Written, LAG_MAX);
        let data = Some(self.disks[&me].path().to_path_buf());
        self.brokers.insert(me, Logs::new(LogsConfig { me, data, replica }));
        self.register(me, keeps_records);
    }

    fn register(&mut self, broker: Addr, is_complete: bool) {
        let complete = is_complete.then(|| (orders(), 1)).into_iter().collect();
        self.apply(broker, Command::Register(Registration { place: Place::default(), complete }));
    }

    /// Applies a command, and gives both brokers the new state.
    fn apply(&mut self, from: Addr, command: Command) {
        self.envelopes += 1;
        let number = self.envelopes;
        let life = match command {
            Command::Register(_) => number,
            _ => self.state.members[&from].life,
        };
        self.state.apply(&Envelope { from, life, number, commands: vec![command] }).unwrap();
        let Some(topic) = self.state.topics.get("orders") else { return };
        for (logs, _) in self.brokers.values() {
            let (settings, state) = (topic.settings, topic.partitions[0].clone());
            logs.serve(&orders(), Served { topic: 1, settings, state, first_new_producer: 0 });
        }
    }

    /// Takes what a broker has sent to the other one. Its proposals reach the controller.
    async fn sent(&mut self, from: Addr) -> Vec<Msg> {
        // The clock is paused: it moves only when no task has work left, also on the disk.
        sleep(Duration::from_millis(1)).await;
        let mut sent = Vec::new();
        while let Ok((of, _, msg)) = self.brokers.get_mut(&from).unwrap().1.try_recv() {
            match msg {
                Msg::AlterPartition(proposal) => self.apply(from, Command::Alter(of, proposal)),
                msg => sent.push(msg),
            }
        }
        sent
    }

    fn deliver(&self, from: Addr, messages: &[Msg]) {
        let to = if from == LEADER { FOLLOWER } else { LEADER };
        for msg in messages {
            self.logs(to).deliver(&orders(), from, msg.clone());
        }
    }

    /// Delivers what a broker has sent, and returns a copy.
    async fn carry(&mut self, from: Addr) -> Vec<Msg> {
        let sent = self.sent(from).await;
        self.deliver(from, &sent);
        sent
    }

    /// Carries messages until the follower waits for new records.
    async fn catch_up(&mut self) {
        self.carry(FOLLOWER).await;
        while !self.carry(LEADER).await.is_empty() {
            self.carry(FOLLOWER).await;
        }
    }

    async fn append(&self, value: &str) {
        let request = Request::Produce { acks: Acks::Leader, batch: one(value) };
        self.logs(LEADER).ask(&orders(), request).await.unwrap();
    }

    fn committed(&self) -> Offset {
        self.logs(LEADER).readable(&orders()).unwrap().end
    }
}

/// Runs a test with a partition that commits a record only when both brokers have it.
fn with_pair(test: impl AsyncFnOnce(Pair)) {
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    let runtime = runtime.enable_all().start_paused(true).build().unwrap();
    LocalSet::new().block_on(&runtime, async {
        let (brokers, disks) = (BTreeMap::new(), BTreeMap::new());
        let mut pair = Pair { state: State::default(), envelopes: 0, brokers, disks };
        pair.start(LEADER, false);
        pair.start(FOLLOWER, false);
        let settings = Settings { min_insync: Some(2), ..Settings::default() };
        // The first topic begins with the second of its brokers.
        let brokers = vec![FOLLOWER, LEADER];
        let topic = Topic { id: 0, settings, brokers, replication: 2, partitions: Vec::new() };
        pair.apply(LEADER, Command::Create("orders".into(), topic, 1));
        test(pair).await;
    });
}

#[test]
fn a_fetch_from_before_a_crash_readmits_no_follower() {
    with_pair(async |mut pair| {
        pair.append("pay 4711").await;
        pair.catch_up().await;
        assert_eq!(pair.committed(), Offset(1));
        pair.start(FOLLOWER, false);
        // The leader reviews its followers before a new fetch has arrived. Then it is lost.
        tokio::time::advance(LAG_MAX / 2).await;
        assert_eq!(pair.sent(LEADER).await, []);
        pair.apply(FOLLOWER, Command::Lost(LEADER, pair.state.members[&LEADER].life));
        let leader = pair.state.topics["orders"].partitions[0].leader;
        assert_eq!(leader, None, "the follower has lost the record");
    });
}

#[test]
fn a_fetch_from_before_a_crash_commits_no_record() {
    with_pair(async |mut pair| {
        pair.append("pay 4711").await;
        pair.carry(FOLLOWER).await;
        pair.carry(LEADER).await;
        assert_eq!(pair.end(FOLLOWER), Offset(1));
        let late = pair.sent(FOLLOWER).await;
        pair.start(FOLLOWER, false);
        // The new run fetches, and the leader's answer is lost.
        pair.carry(FOLLOWER).await;
        pair.sent(LEADER).await;
        pair.deliver(FOLLOWER, &late);
        assert_eq!(pair.committed(), Offset(0), "only the leader has the record");
    });
}

#[test]
fn an_answer_from_before_a_restart_truncates_no_record() {
    with_pair(async |mut pair| {
        pair.append("lamp").await;
        pair.catch_up().await;
        // The leader is elected twice more, and appends a record in between.
        pair.register(LEADER, true);
        pair.append("pay 4711").await;
        pair.register(LEADER, true);
        pair.carry(FOLLOWER).await;
        let late = pair.carry(LEADER).await;
        assert!(matches!(late[..], [Msg::EpochEndOffset(_)]), "{late:?}");
        pair.catch_up().await;
        assert_eq!(pair.committed(), Offset(2));
        // The follower asks where the second epoch ends, and gets the answer about the first one.
        pair.start(FOLLOWER, true);
        pair.deliver(LEADER, &late);
        assert_eq!(pair.end(FOLLOWER), Offset(2));
    });
}
