//! The node's responses, as plain data. `encode.rs` turns them into Consul's JSON.

use super::kv::KvEntry;
use super::refused::Refused;
use super::request::{CheckKind, CheckSpec, OfAgent, Registration, SessionSpec, Status};
use std::collections::{BTreeMap, BTreeSet};

/// The result of a request, with the index that the client passes to its next blocking query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Reply {
    /// The value for `X-Consul-Index`. It's `None` for an error, and if the request can't block on
    /// an index.
    pub index: Option<u64>,
    /// The response, or the reason that the request was rejected.
    pub answer: Result<Answer, Refused>,
}

/// The instance that a check belongs to, as clients see it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Checked {
    /// The instance's ID. It's empty if the check belongs to the node.
    pub id: String,
    /// The name of the instance's service.
    pub name: String,
    /// The instance's tags.
    pub tags: Vec<String>,
}

/// A health check and its current state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckState {
    /// The check as it was registered.
    pub spec: CheckSpec,
    /// The instance that it checks.
    pub of: Checked,
    /// Its current status.
    pub status: Status,
    /// The output of its last report, or a notice that its TTL has expired.
    pub output: String,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which its status or its definition last changed.
    pub modified: u64,
}

/// An instance of a service, as the catalog reports it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Instance {
    /// Its registration.
    pub service: Registration,
    /// The node's checks, followed by the instance's own.
    pub checks: Vec<CheckState>,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which its registration last changed.
    pub modified: u64,
}

impl Instance {
    /// Returns the worst status among its checks, or `Passing` if it has none.
    pub fn status(&self) -> Status {
        self.checks
            .iter()
            .map(|check| check.status)
            .max()
            .unwrap_or(Status::Passing)
    }

    /// Returns Consul's `AggregatedStatus`, which is either `maintenance` or the name of
    /// [`Self::status`].
    pub fn aggregated(&self) -> String {
        let is_maintenance = |check: &CheckState| check.spec.kind == CheckKind::Maintenance;
        if self.checks.iter().any(is_maintenance) {
            "maintenance".into()
        } else {
            self.status().to_string()
        }
    }
}

/// A session that hasn't ended.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SessionState {
    /// The UUID that clients know it by.
    pub id: String,
    /// The settings that it was created with.
    pub spec: SessionSpec,
    /// The index at which it was created.
    pub created: u64,
}

/// The body of a response. The variants that describe the server, such as `Agent`, have no data,
/// because the encoder fills it in.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// Success, with an empty body.
    Done,
    /// A blocking query is done waiting, and the caller should repeat it without blocking. The node
    /// doesn't send the data along, or one change would make a copy for every waiting query.
    WaitEnded {
        /// False if the query timed out.
        has_changed: bool,
    },
    /// A bare `true` or `false`, which says whether a write took effect.
    Yes(bool),
    /// The HTTP methods that a path allows, in response to `OPTIONS`.
    Methods(&'static str),
    /// Information about this agent.
    Agent,
    /// The instances of this agent.
    AgentServices(Vec<Registration>),
    /// An instance of this agent, and the hash of its definition.
    AgentService(Box<Registration>, String),
    /// The health of some of this agent's instances.
    AgentHealth {
        /// The instances that the client asked for.
        of: OfAgent,
        /// The matching instances. If there aren't any, the status is 404.
        found: Vec<Instance>,
        /// Whether to send only the status, as plain text.
        text: bool,
    },
    /// This agent's checks, in order of ID.
    AgentChecks(Vec<CheckState>),
    /// The members of the cluster.
    Members,
    /// The catalog's nodes.
    Nodes,
    /// The catalog's services and their tags.
    Services(BTreeMap<String, BTreeSet<String>>),
    /// The instances of a service.
    Service(Vec<Instance>),
    /// The instances of a service with their checks.
    Health(Vec<Instance>),
    /// A list of checks, which the encoder sorts by ID.
    Checks {
        /// Whether to add the node's built-in `serfHealth` check, which always passes.
        own: bool,
        /// The other checks.
        list: Vec<CheckState>,
    },
    /// The instances on this node.
    NodeServices {
        /// The instances.
        instances: Vec<Instance>,
        /// Whether to encode them as an array, instead of an object keyed by ID.
        list: bool,
    },
    /// There is no such node.
    NoNode {
        /// Whether the client asked for an array.
        list: bool,
    },
    /// The leader's address.
    Leader,
    /// The servers' addresses.
    Peers,
    /// The names of the datacenters.
    Datacenters,
    /// The UUID of a new session.
    SessionCreated(String),
    /// The matching sessions.
    Sessions(Vec<SessionState>),
    /// Entries of the key-value store. An empty result is [`Answer::NoKey`] instead.
    Entries(Vec<KvEntry>),
    /// An entry's value as raw bytes, without JSON.
    Raw(KvEntry),
    /// Keys without their values.
    Keys(Vec<String>),
    /// No key matched, so the status is 404.
    NoKey,
}
