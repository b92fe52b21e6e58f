//! [`Waits`]: the queries that wait for a change, except those that wait in the catalog.

use super::answer::{Answer, Reply};
use super::keys;
use super::kv::KvRange;
use super::node::{Timer, Turn};
use super::refused::Refused;
use super::request::Request;
use super::services::content_hash;
use node::OpId;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The subject of a query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Topic {
    /// Keys.
    Kv(KvRange),
    /// The list of services.
    Services,
    /// The sessions.
    Sessions,
    /// The nodes, which never change here.
    Nodes,
    /// The checks, and the instances that they check.
    Checks,
    /// The registration of an instance.
    Definition(String),
}

/// The state of a topic that a client already has.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Version {
    /// The state at this index; 0 means none.
    Index(u64),
    /// The state with this hash; an empty one means none.
    Hash(String),
}

impl Version {
    /// Whether the state `current` is newer than this one.
    fn is_behind(&self, current: &Version) -> bool {
        match (self, current) {
            (Version::Index(seen), Version::Index(current)) => *seen == 0 || seen < current,
            (Version::Hash(seen), Version::Hash(current)) => seen.is_empty() || seen != current,
            _ => true,
        }
    }
}

/// A query that waits.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Waiting {
    op: OpId,
    topic: Topic,
    request: Request,
    seen: Version,
}

/// All queries that wait.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Waits {
    by_number: BTreeMap<u64, Waiting>,
    by_topic: BTreeMap<Topic, BTreeSet<u64>>,
    by_op: BTreeMap<OpId, u64>,
    next_number: u64,
}

impl Waits {
    /// The number of queries that wait.
    pub fn len(&self) -> usize {
        self.by_number.len()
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

    /// Removes a query whose client has closed the connection. Returns its number.
    pub fn cancel(&mut self, op: OpId) -> Option<u64> {
        let number = *self.by_op.get(&op)?;
        self.take(number);
        Some(number)
    }

    /// The queries for this topic whose clients do not have the present state.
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

/// The topic of a query, the state that its client already has, and the time limit.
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
    /// Answers a query at once if there is a newer state than the client's, and lets it wait
    /// otherwise.
    pub fn reply_or_wait(&mut self, op: OpId, request: Request) {
        let Some((topic, seen, wait)) = blocking_parameters(&request) else {
            return self.ret(op, None, Err(Refused::failed("this cannot wait")));
        };
        if seen.is_behind(&self.current_version(&topic)) {
            let reply = self.current_reply(&topic, &request);
            self.cx.ret(op, reply);
            return;
        }

        if let Err(err) = self.check_waiting_limit() {
            return self.ret(op, None, Err(err));
        }
        let number = self.node.waits.add(Waiting {
            op,
            topic,
            request,
            seen,
        });

        let timer = Timer::Waited(number);
        // The jitter spreads out queries that started at the same time.
        let jitter = wait / 16;
        if jitter.is_zero() {
            self.cx.set_timer(timer, wait);
        } else {
            self.cx.set_timer_within(timer, wait..wait + jitter);
        }
    }

    /// Answers a query at its time limit, with the present state.
    pub fn finish_wait(&mut self, number: u64) {
        if let Some(waiting) = self.node.waits.take(number) {
            let reply = self.current_reply(&waiting.topic, &waiting.request);
            self.cx.ret(waiting.op, reply);
        }
    }

    /// The topic has changed: answers the queries that wait for it.
    pub fn wake(&mut self, topic: &Topic) {
        // The state of a prefix is found only by going through its keys, so this is done only if a query waits.
        if !self.node.waits.by_topic.contains_key(topic) {
            return;
        }

        let current = self.current_version(topic);
        for number in self.node.waits.outdated(topic, &current) {
            self.cx.cancel_timer(Timer::Waited(number));
            self.finish_wait(number);
        }
    }

    /// The present state of the topic.
    fn current_version(&self, topic: &Topic) -> Version {
        Version::Index(match topic {
            Topic::Kv(range) => self.node.kv.changed(range),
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
