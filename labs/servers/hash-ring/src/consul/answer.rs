//! [`Reply`]: an answer before it becomes JSON.

use super::kv::KvEntry;
use super::refused::Refused;
use super::request::{CheckKind, CheckSpec, OfAgent, Registration, SessionSpec, Status};
use std::collections::{BTreeMap, BTreeSet};

/// An answer, and the index for the client's next query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Reply {
    /// The index; `None` if a query for this cannot wait.
    pub index: Option<u64>,
    /// The answer.
    pub answer: Result<Answer, Refused>,
}

/// The instance that a check belongs to, as clients see it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Checked {
    /// Its id; empty for a check of the node.
    pub id: String,
    /// Its service.
    pub name: String,
    /// Its tags.
    pub tags: Vec<String>,
}

/// A check with its present state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckState {
    /// The check.
    pub spec: CheckSpec,
    /// The instance that it checks.
    pub of: Checked,
    /// Its status.
    pub status: Status,
    /// The output of its last report.
    pub output: String,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which its status last changed.
    pub modified: u64,
}

/// An instance of a service, as the catalog has it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Instance {
    /// Its registration.
    pub service: Registration,
    /// Its own checks, and those of its node.
    pub checks: Vec<CheckState>,
    /// The index at which it was created.
    pub created: u64,
    /// The index at which it last changed.
    pub modified: u64,
}

impl Instance {
    /// The worst status of its checks.
    pub fn status(&self) -> Status {
        self.checks
            .iter()
            .map(|check| check.status)
            .max()
            .unwrap_or(Status::Passing)
    }

    /// The same as a word. An instance in maintenance has the status `maintenance`.
    pub fn aggregated(&self) -> String {
        if self
            .checks
            .iter()
            .map(|check| check.spec.kind)
            .any(|kind| kind == CheckKind::Maintenance)
        {
            "maintenance".into()
        } else {
            self.status().to_string()
        }
    }
}

/// A session.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SessionState {
    /// Its id.
    pub id: String,
    /// The session, as it was created.
    pub spec: SessionSpec,
    /// The index at which it was created.
    pub created: u64,
}

/// The answers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Answer {
    /// The request was carried out. The answer has no content.
    Done,
    /// Whether the request was carried out.
    Yes(bool),
    /// The methods of a path.
    Methods(&'static str),
    /// Information about this agent.
    Agent,
    /// The instances of this agent.
    AgentServices(Vec<Registration>),
    /// An instance of this agent, and the hash of its definition.
    AgentService(Box<Registration>, String),
    /// The health of instances of this agent.
    AgentHealth {
        /// The instances that the client asked for.
        of: OfAgent,
        /// The instances.
        found: Vec<Instance>,
        /// Whether only the status is wanted, as text.
        text: bool,
    },
    /// The checks of this agent, by their ids.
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
    /// Checks, with the node's own one first if the client asked for it.
    Checks {
        /// Whether the node's own check is included. It is always passing.
        own: bool,
        /// The other checks.
        list: Vec<CheckState>,
    },
    /// The instances on this node.
    NodeServices {
        /// The instances.
        instances: Vec<Instance>,
        /// Whether the client wants a list.
        list: bool,
    },
    /// There is no such node.
    NoNode {
        /// Whether the client wants a list.
        list: bool,
    },
    /// The leader's address.
    Leader,
    /// The servers' addresses.
    Peers,
    /// The names of the datacenters.
    Datacenters,
    /// A new session.
    SessionCreated(String),
    /// Sessions.
    Sessions(Vec<SessionState>),
    /// Entries. Without entries, the status is 404.
    Entries(Vec<KvEntry>),
    /// The value of an entry, without JSON.
    Raw(KvEntry),
    /// Names of keys.
    Keys(Vec<String>),
    /// There is no such key.
    NoKey,
}
