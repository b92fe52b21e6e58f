//! Brokers with empty directories, on a network that the test controls and a simulated clock.
//! `raft-server` uses the same code to decide when a member may vote.

use crate::controller::{broker, paused};
use dist_raft::{AppendEntries, AppendResult, Index, Term};
use log_server::broker::{Answer, Ask, Broker, Msg};
use log_server::cluster::{Command, Outcome, Topic};
use node::Addr;
use node::shell::{Shell, ShellConfig};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::timeout;

/// Many election timeouts.
const LONG: Duration = Duration::from_secs(20);

/// Decides whether a message from one broker reaches another.
type Links = fn(u32, u32, &Msg) -> bool;

struct Network {
    brokers: RefCell<BTreeMap<u32, Shell<Broker>>>,
    links: Cell<Links>,
}

impl Network {
    fn of_three(links: Links) -> Rc<Network> {
        let network = Rc::new(Network { brokers: RefCell::default(), links: Cell::new(links) });
        for id in 1..=3 {
            network.start_empty(id);
        }
        network
    }

    fn start_empty(self: &Rc<Self>, id: u32) {
        let shell = broker(ShellConfig::new(Addr(id)), dist_raft::Config::new([1, 2, 3].map(Addr)));
        for to in 1..=3 {
            let network = Rc::clone(self);
            shell.route(Addr(to), move |msg| {
                if network.links.get()(id, to, &msg) {
                    let receiver = network.broker(to);
                    spawn_local(async move { receiver.deliver(Addr(id), msg) });
                }
            });
        }
        self.brokers.borrow_mut().insert(id, shell);
    }

    fn broker(&self, id: u32) -> Shell<Broker> {
        self.brokers.borrow()[&id].clone()
    }

    /// Asks a broker to create a topic. Returns `None` if the cluster doesn't respond.
    async fn create(&self, id: u32, name: &str) -> Option<Outcome> {
        let topic = Topic {
            id: 0,
            settings: Default::default(),
            brokers: vec![Addr(1)],
            replication: 1,
            partitions: Vec::new(),
        };
        let create = Ask::Change(Command::Create(name.into(), topic, 1));
        match timeout(LONG, self.broker(id).call(create)).await.ok()? {
            Ok(Answer::Changed(outcome)) => Some(outcome),
            other => panic!("{other:?}"),
        }
    }

    /// Creates the topic `orders` while broker 3 is cut off, and replaces the disk of broker 2.
    async fn lose_second_copy(self: &Rc<Self>) {
        assert_eq!(self.create(3, "first").await, Some(Outcome::Done));
        self.links.set(|from, to, _| from != 3 && to != 3);
        assert_eq!(self.create(3, "cut-off").await, None);
        assert_eq!(self.create(1, "orders").await, Some(Outcome::Done));
        self.broker(2).shutdown().await.unwrap();
        self.start_empty(2);
    }
}

fn all(_: u32, _: u32, _: &Msg) -> bool {
    true
}

fn without_first(from: u32, to: u32, _: &Msg) -> bool {
    from != 1 && to != 1
}

/// For all that the two can tell, broker 1 has their only copy of a cluster's data.
#[test]
fn two_empty_brokers_wait_for_the_third() {
    paused(async {
        let network = Network::of_three(without_first);
        assert_eq!(network.create(2, "orders").await, None);
        network.links.set(all);
        assert_eq!(network.create(3, "other").await, Some(Outcome::Done));
    });
}

#[test]
fn a_replaced_broker_waits_for_a_broker_that_is_down() {
    paused(async {
        let network = Network::of_three(all);
        network.lose_second_copy().await;
        network.links.set(without_first);
        assert_eq!(network.create(3, "other").await, None);
        network.links.set(all);
        assert_eq!(network.create(2, "orders").await, Some(Outcome::Exists));
    });
}

#[test]
fn a_replaced_broker_only_votes_for_a_complete_log() {
    paused(async {
        let network = Network::of_three(all);
        network.lose_second_copy().await;
        // Broker 1 answers questions, but its log doesn't reach anyone.
        network.links.set(|from, _, msg| from != 1 || !matches!(msg, Msg::Raft(_)));
        assert_eq!(network.create(3, "other").await, None);

        // It can only become the controller with the vote of broker 2.
        network.links.set(|from, to, _| from != 3 && to != 3);
        assert_eq!(network.create(2, "orders").await, Some(Outcome::Exists));

        // Now that broker 2 has caught up, it can be elected too.
        network.links.set(without_first);
        assert_eq!(network.create(3, "orders").await, Some(Outcome::Exists));
    });
}

#[test]
fn two_replaced_brokers_dont_elect_each_other() {
    paused(async {
        let network = Network::of_three(all);
        network.lose_second_copy().await;
        network.broker(3).shutdown().await.unwrap();
        network.start_empty(3);
        network.links.set(|from, _, msg| from != 1 || !matches!(msg, Msg::Raft(_)));
        assert_eq!(network.create(3, "other").await, None);
        network.links.set(all);
        assert_eq!(network.create(2, "orders").await, Some(Outcome::Exists));
    });
}

/// Before it lost its disk, it may have voted for that controller's successor.
#[test]
fn a_replaced_broker_rejects_the_controller_of_an_earlier_term() {
    paused(async {
        let network = Network::of_three(all);
        network.lose_second_copy().await;
        network.links.set(|_, _, msg| !matches!(msg, Msg::Raft(_)));
        assert_eq!(network.create(2, "other").await, None);

        let (route, mut sent) = tokio::sync::mpsc::unbounded_channel();
        network.broker(2).route(Addr(3), move |msg| route.send(msg).unwrap());
        let heartbeat = dist_raft::Msg::AppendEntries(AppendEntries {
            term: Term(1),
            prev_log_index: Index(0),
            prev_log_term: Term(0),
            entries: Vec::new(),
            leader_commit: Index(0),
            round: 0,
        });
        network.broker(2).deliver(Addr(3), Msg::Raft(heartbeat));
        let Some(Msg::Raft(dist_raft::Msg::Appended(reply))) = sent.recv().await else {
            panic!("it didn't reply");
        };
        assert_eq!(reply.result, AppendResult::OldTerm);
    });
}
