//! The clients' blocking queries.
//!
//! A query names a [`Topic`] and the [`Version`] of it that the client has seen. It waits until its
//! timeout, or until a handler changes the topic and calls [`Turn::wake`]. Either way, its
//! reply is [`Answer::WaitEnded`].

use super::answer::{Answer, Reply};
use super::keys;
use super::kv::KvRange;
use super::node::{Timer, Turn};
use super::refused::Refused;
use super::request::Request;
use super::services::content_hash;
use hash_ring::Service;
use node::OpId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Something that a query can wait on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Topic {
    Kv(KvRange),
    /// The instances of a service. `watches.rs` finds out when they change.
    Instances(Service),
    /// The list of services.
    Services,
    Sessions,
    /// The nodes, which never change here.
    Nodes,
    /// The checks, and the instances that they check.
    Checks,
    /// The registration of the instance with this ID.
    Definition(String),
}

/// Identifies one state of a topic.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Version {
    /// A change index. A client that hasn't seen any state sends 0.
    Index(u64),
    /// A content hash. A client that hasn't seen any state sends an empty one.
    Hash(String),
}

impl Version {
    /// Returns true if a client that has this version should get `current` without waiting.
    fn is_behind(&self, current: &Version) -> bool {
        match (self, current) {
            (Version::Index(seen), Version::Index(current)) => *seen == 0 || seen < current,
            (Version::Hash(seen), Version::Hash(current)) => seen.is_empty() || seen != current,
            _ => true,
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Waiting {
    op: OpId,
    topic: Topic,
    seen: Version,
}

/// The queries that are waiting. Each has a number, which also identifies its timer.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Waits {
    by_number: BTreeMap<u64, Waiting>,
    by_topic: BTreeMap<Topic, BTreeSet<u64>>,
    by_op: BTreeMap<OpId, u64>,
    next_number: u64,
}

impl Waits {
    pub fn len(&self) -> usize {
        self.by_number.len()
    }

    /// Returns true if any query is waiting on `topic`.
    pub fn has_topic(&self, topic: &Topic) -> bool {
        self.by_topic.contains_key(topic)
    }

    fn add(&mut self, waiting: Waiting) -> u64 {
        let number = self.next_number;
        self.next_number += 1;
        self.by_topic
            .entry(waiting.topic.clone())
            .or_default()
            .insert(number);
        self.by_op.insert(waiting.op, number);
        self.by_number.insert(number, waiting);
        number
    }

    fn take(&mut self, number: u64) -> Option<Waiting> {
        let waiting = self.by_number.remove(&number)?;
        self.by_op.remove(&waiting.op);
        if let Some(numbers) = self.by_topic.get_mut(&waiting.topic) {
            numbers.remove(&number);
            if numbers.is_empty() {
                self.by_topic.remove(&waiting.topic);
            }
        }
        Some(waiting)
    }

    /// Returns the numbers of the queries on `topic` that haven't seen its `current` version.
    fn outdated(&self, topic: &Topic, current: &Version) -> Vec<u64> {
        let numbers = self.by_topic.get(topic).into_iter().flatten();
        let is_outdated = |number: &u64| {
            self.by_number
                .get(number)
                .is_some_and(|waiting| waiting.seen.is_behind(current))
        };
        numbers.copied().filter(is_outdated).collect()
    }
}

/// Returns a query's topic, the version that its client has seen, and its timeout. The queries for
/// a service's instances don't come here, because the catalog decides whether they wait.
fn blocking_parameters(request: &Request) -> Option<(Topic, Version, Duration)> {
    let (topic, blocking) = match request {
        Request::Nodes(blocking) => (Topic::Nodes, blocking),
        Request::Services(blocking) => (Topic::Services, blocking),
        Request::SessionInfo(_, blocking)
        | Request::NodeSessions(_, blocking)
        | Request::SessionList(blocking) => (Topic::Sessions, blocking),
        Request::NodeChecks(_, blocking)
        | Request::ChecksInState(_, blocking)
        | Request::NodeServices { blocking, .. } => (Topic::Checks, blocking),
        Request::KvGet {
            key,
            read,
            blocking,
        } => (keys::topic(key, read), blocking),
        Request::AgentService { id, hash, wait } => {
            let topic = Topic::Definition(id.clone());
            let seen = Version::Hash(hash.clone());
            return Some((topic, seen, *wait));
        }
        _ => return None,
    };
    Some((topic, Version::Index(blocking.index), blocking.wait))
}

impl Turn<'_, '_> {
    /// Replies right away if the client is out of date, and otherwise makes the query wait.
    pub fn reply_or_wait(&mut self, op: OpId, request: Request) {
        let Some((topic, seen, wait)) = blocking_parameters(&request) else {
            return self.ret(op, None, Err(Refused::failed("this cannot wait")));
        };
        if seen.is_behind(&self.current_version(&topic)) {
            let reply = self.current_reply(&topic, &request);
            self.cx.ret(op, reply);
            return;
        }

        self.start_wait(op, topic, seen, wait);
    }

    /// Makes a query wait until `topic` is newer than `seen` or `wait` has passed, or rejects it
    /// with status 429 if too many are waiting already. For [`Topic::Instances`], the caller also
    /// has to call [`Turn::watch`].
    pub fn start_wait(&mut self, op: OpId, topic: Topic, seen: Version, wait: Duration) {
        let max_waiting = self.cx.cfg().max_waiting;
        if self.node.waits.len() >= max_waiting {
            let text =
                format!("{max_waiting} questions wait already; ask again later, or without index");
            return self.ret(op, None, Err(Refused::new(429, text)));
        }
        let number = self.node.waits.add(Waiting { op, topic, seen });

        let timer = Timer::Waited(number);
        // The jitter spreads out queries that started at the same time.
        let jitter = wait / 16;
        if jitter.is_zero() {
            self.cx.set_timer(timer, wait);
        } else {
            self.cx.set_timer_within(timer, wait..wait + jitter);
        }
    }

    /// Replies to the query whose timer has fired.
    pub fn time_out(&mut self, number: u64) {
        if let Some(waiting) = self.node.waits.take(number) {
            let answer = Answer::WaitEnded { has_changed: false };
            self.ret(waiting.op, None, Ok(answer));
            self.unwatch_if_unused(&waiting.topic);
        }
    }

    /// Forgets a query whose client has disconnected.
    pub fn cancel_wait(&mut self, op: OpId) {
        if let Some(&number) = self.node.waits.by_op.get(&op)
            && let Some(waiting) = self.node.waits.take(number)
        {
            self.cx.cancel_timer(Timer::Waited(number));
            self.unwatch_if_unused(&waiting.topic);
        }
    }

    /// Replies to the queries that a change to `topic` has made out of date.
    pub fn wake(&mut self, topic: &Topic) {
        // Finding a prefix's version means scanning its keys, so skip that if nobody is waiting.
        if !self.node.waits.has_topic(topic) {
            return;
        }

        let current = self.current_version(topic);
        for number in self.node.waits.outdated(topic, &current) {
            self.cx.cancel_timer(Timer::Waited(number));
            if let Some(waiting) = self.node.waits.take(number) {
                let answer = Answer::WaitEnded { has_changed: true };
                self.ret(waiting.op, None, Ok(answer));
            }
        }
    }

    fn current_version(&self, topic: &Topic) -> Version {
        Version::Index(match topic {
            Topic::Kv(range) => self.node.kv.changed(range),
            Topic::Instances(service) => self.node.watches.index(service).0,
            Topic::Services => self.node.services_index,
            Topic::Sessions => self.node.sessions_index,
            Topic::Checks => self.node.checks_index,
            Topic::Nodes => 1,
            Topic::Definition(id) => {
                let state = self.node.instances.get(id);
                let hash = state.map(|state| content_hash(&state.service));
                return Version::Hash(hash.unwrap_or_default());
            }
        })
    }

    fn current_reply(&self, topic: &Topic, request: &Request) -> Reply {
        let index = match (topic, self.current_version(topic)) {
            (Topic::Kv(range), _) => Some(self.node.kv.index(range)),
            (_, Version::Index(index)) => Some(index),
            (_, Version::Hash(_)) => None,
        };
        let answer = match request {
            Request::Nodes(_) => Ok(Answer::Nodes),
            Request::Services(_) => Ok(Answer::Services(self.node.service_list.list())),
            Request::KvGet { key, read, .. } => Ok(self.kv_read(key, read)),
            Request::AgentService { id, .. } => self.agent_service(id),
            Request::NodeServices { node, list, .. } => Ok(self.node_services(node, *list)),
            Request::NodeChecks(..) | Request::ChecksInState(..) => Ok(self.checks(request)),
            request => Ok(self.session_read(request)),
        };
        Reply { index, answer }
    }
}
