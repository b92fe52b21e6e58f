//! The requests of Consul's API, as plain data. `decode.rs` builds them from HTTP, and the node
//! runs them as its operations.

pub use hash_ring::Status;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::time::Duration;

/// The parameters of a blocking query.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Blocking {
    /// The last index that the client has seen. With 0, the query doesn't block.
    pub index: u64,
    /// How long to wait for a change.
    pub wait: Duration,
}

/// Parses Consul's name for a status.
pub fn parse_status(name: &str) -> Option<Status> {
    match name {
        "passing" => Some(Status::Passing),
        "warning" => Some(Status::Warning),
        "critical" => Some(Status::Critical),
        _ => None,
    }
}

/// The kind of a check.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum CheckKind {
    /// A check that becomes critical if it doesn't get a report within this time.
    Ttl(Duration),
    /// The check behind maintenance mode. It's always critical, and doesn't accept reports.
    Maintenance,
}

impl CheckKind {
    /// Returns Consul's name for this kind, as used in a check's `Type`.
    pub fn name(self) -> &'static str {
        match self {
            CheckKind::Ttl(_) => "ttl",
            CheckKind::Maintenance => "maintenance",
        }
    }
}

/// The definition of a health check for an instance or for the node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckSpec {
    /// An ID that's unique on the agent.
    pub id: String,
    /// A human-readable name.
    pub name: String,
    /// A human-readable description.
    pub notes: String,
    /// Its kind.
    pub kind: CheckKind,
    /// Its initial status.
    pub status: Status,
    /// How long the check may stay critical before its instance is deregistered.
    pub deregister_after: Option<Duration>,
    /// How many consecutive successes it takes to become `passing`.
    pub success_before_passing: u32,
    /// How many consecutive failures it takes to become `warning`.
    pub failures_before_warning: u32,
    /// How many consecutive failures it takes to become `critical`.
    pub failures_before_critical: u32,
    /// A report's output is truncated to this many bytes.
    pub longest_output: usize,
    /// What responses show as the `Interval` and the `Timeout`. Our checks don't have either.
    pub interval: &'static str,
}

/// An instance of a service, as a client registers it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Registration {
    /// An ID that's unique on the agent.
    pub id: String,
    /// The name of the service.
    pub name: String,
    /// Its tags.
    pub tags: Vec<String>,
    /// Its address. If it's empty, clients use the agent's address.
    pub address: String,
    /// Its port, or 0 if it has none.
    pub port: u16,
    /// The path of a Unix socket to use instead of a port.
    pub socket: String,
    /// Additional addresses and ports, by name (`TaggedAddresses`).
    pub addresses: BTreeMap<String, (String, u16)>,
    /// Arbitrary metadata.
    pub meta: BTreeMap<String, String>,
    /// Its weights for the statuses `passing` and `warning`.
    pub weights: (u32, u32),
    /// Consul's `EnableTagOverride`, which we only store and report.
    pub tag_override: bool,
}

/// What happens to the keys of a session when it ends.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize,
)]
pub enum Behavior {
    /// The keys are unlocked, and keep their values.
    #[default]
    Release,
    /// The keys are deleted.
    Delete,
}

/// A session, as a client creates it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct SessionSpec {
    /// A human-readable name.
    pub name: String,
    /// How long its keys can't be acquired after it ends.
    pub lock_delay: Duration,
    /// What happens to its keys when it ends.
    pub behavior: Behavior,
    /// How often the client has to renew it. Without a TTL, it only ends when it's destroyed or
    /// because of a check.
    pub ttl: Option<Duration>,
    /// The TTL as the client wrote it, which responses repeat.
    pub ttl_text: String,
    /// The node that it belongs to. Empty means this server's node.
    pub node: String,
    /// The checks that it depends on.
    pub checks: SessionChecks,
}

/// The IDs of the checks that a session depends on. A client can list them in three fields.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct SessionChecks {
    /// `NodeChecks`.
    pub node: Vec<String>,
    /// `ServiceChecks`, or `None` if the client didn't send it.
    pub service: Option<Vec<String>>,
    /// `Checks`, the older form.
    pub older: Vec<String>,
}

impl SessionChecks {
    /// Iterates over all three lists.
    pub fn all(&self) -> impl Iterator<Item = &String> {
        let service = self.service.iter().flatten();
        self.older.iter().chain(&self.node).chain(service)
    }
}

/// What a read of the key-value store returns.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvRead {
    /// One entry, as JSON.
    Entry,
    /// One value, as raw bytes (`?raw`).
    Raw,
    /// All the entries under a prefix (`?recurse`).
    Recurse,
    /// The keys under a prefix, each cut off after this separator (`?keys`).
    Keys(String),
}

/// The condition for a write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvWhen {
    /// The write is unconditional.
    Always,
    /// The key was last changed at this index. With 0, the key must not exist.
    Unchanged(u64),
    /// No other session holds the key, and no lock-delay is running. The write acquires it for this
    /// session.
    Acquire(String),
    /// This session holds the key. The write releases it.
    Release(String),
}

/// The instances that [`Request::AgentHealth`] asks about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum OfAgent {
    /// The instance with this ID.
    Instance(String),
    /// All the instances of the service with this name.
    Service(String),
}

/// A request to the server. The variants that have a [`Blocking`] can wait for a change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Request {
    /// Registers or updates an instance.
    Register {
        /// The instance.
        service: Box<Registration>,
        /// The checks to add or update.
        checks: Vec<CheckSpec>,
        /// Whether to remove the instance's other checks.
        replace: bool,
    },
    /// Removes the instance with this ID.
    Deregister(String),
    /// Reports a TTL check's status, which counts as a heartbeat.
    Check {
        /// The check's ID.
        id: String,
        /// Its status.
        status: Status,
        /// Its output.
        output: String,
    },
    /// Adds a check to an instance, or to the node.
    CheckRegister {
        /// The check.
        check: Box<CheckSpec>,
        /// The instance's ID, or `None` for the node.
        service: Option<String>,
    },
    /// Removes the check with this ID.
    CheckDeregister(String),
    /// Turns maintenance mode on or off.
    Maintenance {
        /// The instance's ID, or `None` for the node.
        service: Option<String>,
        /// The reason for turning it on, or `None` to turn it off.
        reason: Option<String>,
    },
    /// An `OPTIONS` request for a path that allows these methods.
    Methods(&'static str),
    /// Describes this agent.
    Agent,
    /// Lists this agent's instances.
    AgentServices,
    /// Reads one instance. It can block until the hash of the instance's definition changes.
    AgentService {
        /// The instance's ID.
        id: String,
        /// The last hash that the client has seen. If it's empty, the query doesn't block.
        hash: String,
        /// How long to wait for a change.
        wait: Duration,
    },
    /// Lists this agent's checks.
    AgentChecks,
    /// Reads the health of an instance or a service, which also determines the HTTP status.
    AgentHealth {
        /// The instances.
        of: OfAgent,
        /// Whether to send only the status, as plain text.
        text: bool,
    },
    /// Lists the members of the cluster.
    Members,
    /// Lists the catalog's nodes.
    Nodes(Blocking),
    /// Lists the catalog's services and their tags.
    Services(Blocking),
    /// Lists a service's instances.
    Service {
        /// The service's name.
        name: String,
        /// Only instances with all of these tags.
        tags: Vec<String>,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// Lists a service's instances with their checks.
    Health {
        /// The service's name.
        name: String,
        /// Only instances whose checks are all passing.
        passing: bool,
        /// Only instances with all of these tags.
        tags: Vec<String>,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// Lists the checks on the node with this name.
    NodeChecks(String, Blocking),
    /// Lists the checks that have this status, or all checks if it's `None`.
    ChecksInState(Option<Status>, Blocking),
    /// Lists the instances on a node.
    NodeServices {
        /// The node's name.
        node: String,
        /// Whether to respond with an array, instead of an object keyed by ID.
        list: bool,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// Lists the checks of a service's instances.
    HealthChecks {
        /// The service's name.
        name: String,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// Reads the leader's address.
    Leader,
    /// Lists the servers' addresses.
    Peers,
    /// Lists the datacenters.
    Datacenters,
    /// Creates a session.
    SessionCreate(SessionSpec),
    /// Renews the session with this UUID.
    SessionRenew(String),
    /// Ends the session with this UUID.
    SessionDestroy(String),
    /// Reads the session with this UUID.
    SessionInfo(String, Blocking),
    /// Lists all the sessions.
    SessionList(Blocking),
    /// Lists the sessions of the node with this name.
    NodeSessions(String, Blocking),
    /// Reads keys.
    KvGet {
        /// The key, or the prefix.
        key: String,
        /// What to return.
        read: KvRead,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// Writes a key.
    KvPut {
        /// The key.
        key: String,
        /// Its value.
        value: Vec<u8>,
        /// An arbitrary number to store with the value.
        flags: u64,
        /// The condition for the write.
        when: KvWhen,
    },
    /// Deletes a key.
    KvDelete {
        /// The key, or the prefix.
        key: String,
        /// Whether `key` is a prefix.
        recurse: bool,
        /// If this is set, the key is deleted only if it was last changed at this index.
        cas: Option<u64>,
    },
}
