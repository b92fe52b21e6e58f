//! [`Request`]: a decoded request.

pub use hash_ring::Status;
use std::collections::BTreeMap;
use std::time::Duration;

/// The parameters of a blocking query.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Blocking {
    /// The index that the client already has. With 0, the answer is sent at once.
    pub index: u64,
    /// The time limit.
    pub wait: Duration,
}

/// The status with this name in the protocol.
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
    /// A check with reports. It is critical if none arrives within this time.
    Ttl(Duration),
    /// A check without reports. It is critical until the maintenance ends.
    Maintenance,
}

impl CheckKind {
    /// The name in the protocol.
    pub fn name(self) -> &'static str {
        match self {
            CheckKind::Ttl(_) => "ttl",
            CheckKind::Maintenance => "maintenance",
        }
    }
}

/// A check of a service's instance, or of the node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct CheckSpec {
    /// Its id, unique on the agent.
    pub id: String,
    /// A name for people.
    pub name: String,
    /// A note for people.
    pub notes: String,
    /// Its kind.
    pub kind: CheckKind,
    /// Its initial status.
    pub status: Status,
    /// Time in a critical state before the instance is deregistered.
    pub deregister_after: Option<Duration>,
    /// Successes in a row before it can be passing.
    pub success_before_passing: u32,
    /// Failures in a row before it is at warning.
    pub failures_before_warning: u32,
    /// Failures in a row before it is critical.
    pub failures_before_critical: u32,
    /// The longest output that is stored, in bytes.
    pub longest_output: usize,
    /// The interval and the timeout in the answers. The checks here have neither.
    pub interval: &'static str,
}

/// An instance of a service, as a client registers it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Registration {
    /// The id of the instance, unique on its agent.
    pub id: String,
    /// The name of the service.
    pub name: String,
    /// Its tags.
    pub tags: Vec<String>,
    /// Its address. If it is empty, the address of its agent counts.
    pub address: String,
    /// Its port; 0 if it has none.
    pub port: u16,
    /// A Unix socket instead of a port.
    pub socket: String,
    /// Further addresses and ports, by name.
    pub addresses: BTreeMap<String, (String, u16)>,
    /// Further texts, by name.
    pub meta: BTreeMap<String, String>,
    /// Its weight while it is passing, and while it is at warning.
    pub weights: (u32, u32),
    /// Whether other programs may change its tags.
    pub tag_override: bool,
}

/// What happens to the keys of a session when it ends.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Behavior {
    /// The keys are free again.
    #[default]
    Release,
    /// The keys are deleted.
    Delete,
}

/// A session, as a client creates it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct SessionSpec {
    /// A name for people.
    pub name: String,
    /// Time for which its keys cannot be acquired after its end.
    pub lock_delay: Duration,
    /// What happens to its keys at its end.
    pub behavior: Behavior,
    /// The longest time between two renewals. `None`: it ends only when it is destroyed, or because
    /// of a check.
    pub ttl: Option<Duration>,
    /// The TTL in the client's own form.
    pub ttl_text: String,
    /// The node of the session. If it is empty, this is the node of the server.
    pub node: String,
    /// The checks on which it depends, in the client's three lists.
    pub checks: SessionChecks,
}

/// The checks on which a session depends.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct SessionChecks {
    /// `NodeChecks`.
    pub node: Vec<String>,
    /// `ServiceChecks`; `None` if the client has not sent this list.
    pub service: Option<Vec<String>>,
    /// `Checks`, the older form.
    pub older: Vec<String>,
}

impl SessionChecks {
    /// The checks of all three lists.
    pub fn all(&self) -> impl Iterator<Item = &String> {
        let service = self.service.iter().flatten();
        self.older.iter().chain(&self.node).chain(service)
    }
}

/// The form of the answer to a read of keys.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvRead {
    /// The entry.
    Entry,
    /// The value without JSON.
    Raw,
    /// All entries under a prefix.
    Recurse,
    /// The keys under a prefix, up to the next separator.
    Keys(String),
}

/// The condition for a write.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum KvWhen {
    /// There is none.
    Always,
    /// The key was last changed at this index. With 0, the key must not exist.
    Unchanged(u64),
    /// No other session holds the key. This session holds it afterwards.
    Acquire(String),
    /// This session holds the key. Afterwards the key is free.
    Release(String),
}

/// The instances in a question about health.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum OfAgent {
    /// An instance, by its id.
    Instance(String),
    /// All instances of a service, by its name.
    Service(String),
}

/// The requests.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Request {
    /// Registers an instance, or changes it.
    Register {
        /// The instance.
        service: Box<Registration>,
        /// Its checks. Checks that it has already stay.
        checks: Vec<CheckSpec>,
        /// Whether checks that are not in this list are removed.
        replace: bool,
    },
    /// Removes an instance.
    Deregister(String),
    /// Reports the state of a check.
    Check {
        /// The check.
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
        /// The instance; `None` for the node.
        service: Option<String>,
    },
    /// Removes a check.
    CheckDeregister(String),
    /// Starts or ends the maintenance of an instance, or of the node.
    Maintenance {
        /// The instance; `None` for the node.
        service: Option<String>,
        /// The reason; `None` ends the maintenance.
        reason: Option<String>,
    },
    /// Asks for the methods of a path.
    Methods(&'static str),
    /// Asks for information about this agent.
    Agent,
    /// The instances of this agent.
    AgentServices,
    /// An instance of this agent. The answer can wait until the hash of its definition changes.
    AgentService {
        /// The instance.
        id: String,
        /// The hash that the client already has. If it is empty, the answer is sent at once.
        hash: String,
        /// The time limit.
        wait: Duration,
    },
    /// The checks of this agent.
    AgentChecks,
    /// The health of one instance of this agent, or of all instances of a service. The HTTP status
    /// of the answer shows it too.
    AgentHealth {
        /// The instances.
        of: OfAgent,
        /// Whether only the status is wanted, as text.
        text: bool,
    },
    /// The members of the cluster.
    Members,
    /// The catalog's nodes.
    Nodes(Blocking),
    /// The catalog's services and their tags.
    Services(Blocking),
    /// The instances of a service.
    Service {
        /// Its name.
        name: String,
        /// Only instances with all of these tags.
        tags: Vec<String>,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// The instances of a service with their checks.
    Health {
        /// Its name.
        name: String,
        /// Only instances whose checks are all passing.
        passing: bool,
        /// Only instances with all of these tags.
        tags: Vec<String>,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// The checks of a node.
    NodeChecks(String, Blocking),
    /// The checks with one status; `None` for all checks.
    ChecksInState(Option<Status>, Blocking),
    /// The instances on a node.
    NodeServices {
        /// The node's name.
        node: String,
        /// Whether the client wants a list, and not an object with the ids as keys.
        list: bool,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// The checks of a service.
    HealthChecks {
        /// Its name.
        name: String,
        /// The parameters of the blocking query.
        blocking: Blocking,
    },
    /// The leader's address.
    Leader,
    /// The servers' addresses.
    Peers,
    /// The names of the datacenters.
    Datacenters,
    /// Creates a session.
    SessionCreate(SessionSpec),
    /// Renews a session.
    SessionRenew(String),
    /// Ends a session.
    SessionDestroy(String),
    /// One session.
    SessionInfo(String, Blocking),
    /// All sessions.
    SessionList(Blocking),
    /// The sessions of a node.
    NodeSessions(String, Blocking),
    /// Reads keys.
    KvGet {
        /// The key, or the prefix.
        key: String,
        /// The form of the answer.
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
        /// A number that the client chooses.
        flags: u64,
        /// The condition for the write.
        when: KvWhen,
    },
    /// Deletes a key.
    KvDelete {
        /// The key, or the prefix.
        key: String,
        /// Whether it is a prefix.
        recurse: bool,
        /// If this is set, the key is deleted only if it was last changed at this index.
        cas: Option<u64>,
    },
}
