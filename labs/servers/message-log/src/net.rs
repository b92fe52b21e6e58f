//! Starts the broker and connects it to the network.
//!
//! Everything but disk syncs runs on one thread. As in Kafka, a connection handles one request at a
//! time, so responses come back in order. It keeps reading while a request other than Produce is
//! pending, so that it can cancel the request if the client disconnects.
//!
//! # Limits
//!
//! [`NetConfig`] limits the size of a request, the number of connections, and the total size of
//! their buffers. A client that stalls in the middle of a request or a response is disconnected
//! after [`NetConfig::patience`]. An idle client may stay, and doesn't need a buffer.
//!
//! | file | contents |
//! |---|---|
//! | `net/connection.rs` | the loop that serves one client |
//! | `net/carry.rs` | passing messages between the replicas and the broker |
//! | `net/fetches.rs` | queueing and deduplicating followers' fetches |

mod carry;
mod connection;
mod fetches;

use crate::api::{Ends, Host};
use crate::broker::admission::explain_wait;
use crate::broker::{Ask, Broker, BrokerConfig, FILES, LOGS, Msg};
use crate::cluster::Place;
use crate::logs::{BROKER_FOLDER, CONTROLLER, Logs, LogsConfig, claim, is_intact, note_boot};
use carry::carry;
use connection::Connection;
use dist_message_log::{Flush, Msg as ReplicaMsg, ReplicaConfig};
use fetches::Fetches;
use node::Addr;
use node::shell::{Route, Shell, ShellConfig, ShellError, SpareFiles};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::task::{JoinSet, LocalSet};

/// The server's configuration.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// This broker's ID.
    pub id: u32,
    /// The `host:port` that each broker uses for traffic within the cluster, by ID. It's empty for
    /// a standalone broker.
    pub peers: BTreeMap<u32, String>,
    /// How long a broker may go without a heartbeat before it's declared lost.
    pub session: Duration,
    /// The minimum timeout for electing a new controller. The maximum is twice as long.
    pub election: Duration,
    /// The data directory, or `None` to keep everything in memory.
    pub data: Option<PathBuf>,
    /// The maximum number of open connections.
    pub max_clients: usize,
    /// How long a client may stall in the middle of a request or a response before it's
    /// disconnected.
    pub patience: Duration,
    /// The maximum size of a Produce request, in bytes. Other requests are limited to 1 MiB.
    pub max_request: usize,
    /// How many bytes requests and unread responses may use, across all connections.
    pub max_buffered: usize,
    /// Whether a batch is synced before it's acknowledged.
    pub flush: Flush,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            id: 1,
            peers: BTreeMap::new(),
            session: Duration::from_secs(3),
            election: Duration::from_secs(1),
            data: None,
            max_clients: 10_100,
            patience: Duration::from_secs(60),
            max_request: 100 << 20,
            max_buffered: 256 << 20,
            flush: Flush::Written,
        }
    }
}

impl NetConfig {
    fn members(&self) -> Vec<Addr> {
        if self.peers.is_empty() {
            vec![Addr(self.id)]
        } else {
            self.peers.keys().copied().map(Addr).collect()
        }
    }

    /// Names this broker and its cluster, as in `broker 1 of [1, 2, 3]`.
    fn describe_broker(&self) -> String {
        let members: Vec<u32> = self.members().iter().map(|member| member.0).collect();
        format!("broker {} of {members:?}", self.id)
    }

    fn replica_config(&self) -> ReplicaConfig {
        let mut replica = ReplicaConfig::of_stage(6, Some(CONTROLLER));
        replica.log.flush = self.flush;
        replica.log.shown = false;
        replica.log.index_interval = 16 << 10;
        replica.lag_max = self.session;
        replica.retry_after = self.session / 10;
        // A follower retries after `retry_after`, so the responses for all of its lagging
        // partitions have to be small enough to arrive by then.
        replica.fetch_bytes = 128 << 10;
        // The broker sends heartbeats on behalf of all its replicas.
        replica.heartbeat = Duration::from_hours(1);
        replica.intact = self.data.as_deref().is_some_and(is_intact);
        replica
    }

    fn raft_config(&self) -> dist_raft::Config {
        let members = self.members();
        let is_alone = members.len() == 1;
        let mut raft = dist_raft::Config::new(members);
        raft.election_timeout = self.election..self.election * 2;
        raft.heartbeat = self.election / 10;
        raft.lease = false;
        if is_alone {
            let millis = Duration::from_millis;
            raft.election_timeout = millis(1)..millis(2);
            raft.pre_vote = false;
            raft.check_quorum = false;
        }
        raft
    }
}

/// The size of the shared read buffer.
const SCRATCH_BYTES: usize = 64 << 10;

/// The limit on a message between brokers. It leaves plenty of room for the largest batch.
const MAX_FRAME_BYTES: usize = 64 << 20;

/// The state that all connections share.
struct Shared {
    host: Rc<Host>,
    config: NetConfig,
    /// The buffer that connections read into, so that an idle one doesn't need its own.
    scratch: RefCell<Vec<u8>>,
    /// See [`NetConfig::max_buffered`].
    buffered: Cell<usize>,
}

/// Serves clients on `clients` and the other brokers on `members`, until `shutdown` completes.
/// Fails if the broker can't start or has to stop, for example because the disk is broken or full.
pub async fn run(
    clients: TcpListener,
    members: Option<TcpListener>,
    config: NetConfig,
    shutdown: impl Future + 'static,
) -> Result<(), ShellError> {
    prime_allocator();
    let server = async move {
        // Spawn a separate task, because this future is polled again after every client event.
        let task = tokio::task::spawn_local(serve(clients, members, config, shutdown));
        task.await
            .unwrap_or_else(|err| Err(ShellError::Panicked(err.to_string())))
    };
    LocalSet::new().run_until(server).await
}

/// The size of the block that [`prime_allocator`] frees.
const ALLOCATOR_BLOCK_BYTES: usize = 16 << 20;

/// Allocates and frees one large block, so that the allocator holds on to memory between requests.
///
/// On Linux, the C library returns free memory to the system once there's twice as much as its
/// largest block so far. Every 200 kB batch would then have to fault its pages in again, which
/// takes longer than everything else.
fn prime_allocator() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(
        ALLOCATOR_BLOCK_BYTES,
    )));
}

async fn serve(
    listener: TcpListener,
    members: Option<TcpListener>,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    let place = listener.local_addr().map(|address| Place {
        host: address.ip().to_string(),
        port: address.port(),
    });
    let server = Server::start(config, place.unwrap_or_default())?;
    if let Some(members) = members {
        server.listen(members);
    }

    let host = &server.shared.host;
    let mut connections = JoinSet::new();
    tokio::select! {
        biased;
        err = host.broker.stopped() => return Err(err),
        err = host.logs.failed() => return Err(err),
        _ = shutdown => {}
        () = async {
            server.ready().await;
            accept(&listener, &server, &mut connections).await;
        } => {}
    }

    drop(listener);
    let result = server.stop().await;
    connections.shutdown().await;
    result
}

/// A running broker. It has no listener for clients, because [`run`] and the tests pass it streams.
/// It must be used inside a [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the broker, from its data directory if it has one. `place` is where clients reach it.
    pub fn start(config: NetConfig, place: Place) -> Result<Server, ShellError> {
        let me = Addr(config.id);
        let (logs, outgoing) = Logs::new(LogsConfig {
            me,
            data: config.data.clone(),
            replica: config.replica_config(),
        });
        let node = Arc::new(BrokerConfig {
            raft: config.raft_config(),
            place,
            session: config.session,
            complete: logs.find()?,
        });
        if let Some(data) = &config.data {
            claim(data, &config.describe_broker())?;
        }

        let mut shell = ShellConfig::new(me);
        shell.data = config.data.as_ref().map(|data| data.join(BROKER_FOLDER));
        shell.peers = config
            .peers
            .iter()
            .map(|(id, address)| (Addr(*id), address.clone()))
            .collect();
        let fetches = Rc::new(Fetches::default());
        let route = route_to_logs(logs.clone(), Rc::clone(&fetches));
        let broker = Shell::boot_with_files(shell, node, [(LOGS, route)], FILES)?;
        broker.refuse_strangers("log-server", config.data.as_deref());
        let wait = explain_wait::<Broker>("log-server", broker.clone(), |node| &node.admission);
        tokio::task::spawn_local(wait);
        tokio::task::spawn_local(carry(outgoing, fetches, logs.clone(), broker.clone()));

        let shared = Rc::new(Shared {
            host: Rc::new(Host {
                me,
                members: config.members(),
                peers: config.peers.clone(),
                broker,
                logs,
                gathered: Cell::new(0),
            }),
            config,
            scratch: RefCell::new(vec![0; SCRATCH_BYTES]),
            buffered: Cell::new(0),
        });
        Ok(Server { shared })
    }

    /// Starts accepting connections from the other brokers.
    pub fn listen(&self, members: TcpListener) {
        let broker = self.shared.host.broker.clone();
        tokio::task::spawn_local(async move { broker.listen(members, MAX_FRAME_BYTES).await });
    }

    /// Waits until this broker is registered, which means that it knows every topic, and the other
    /// brokers know about it.
    pub async fn ready(&self) {
        let registered = self.shared.host.broker.call(Ask::Ready).await;
        if registered.is_ok()
            && let Some(data) = &self.shared.config.data
        {
            note_boot(data, self.shared.config.flush);
        }
    }

    /// Serves one client, which is treated as local, until the connection ends.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite + Unpin) {
        let client = Ipv4Addr::LOCALHOST.into();
        let server = Ipv4Addr::LOCALHOST.into();
        let connection = Connection::new(stream, Ends { client, server }, &self.shared);
        connection.run().await;
    }

    /// Flushes pending writes, and stops the broker.
    pub async fn stop(&self) -> Result<(), ShellError> {
        self.logs().stop().await;
        self.shared.host.broker.shutdown().await?;
        self.logs().failure().map_or(Ok(()), Err)
    }

    /// Returns this broker's partitions.
    pub fn logs(&self) -> &Logs {
        &self.shared.host.logs
    }

    /// Returns how much of [`NetConfig::max_buffered`] is in use.
    pub fn buffered(&self) -> usize {
        self.shared.buffered.get()
    }
}

/// Returns the handler for the messages that the broker sends to [`LOGS`].
fn route_to_logs(logs: Logs, fetches: Rc<Fetches>) -> Route<Broker> {
    Box::new(move |msg| match msg {
        Msg::Serve(partition, served) => logs.serve(&partition, *served),
        Msg::Keep(partitions) => logs.keep(&partitions),
        Msg::From(from, partition, ReplicaMsg::Fetch(fetch)) => {
            fetches.push((partition, from), fetch);
        }
        Msg::From(from, partition, msg) => logs.deliver(&partition, from, msg),
        _ => {}
    })
}

async fn accept(listener: &TcpListener, server: &Server, connections: &mut JoinSet<()>) {
    let mut spare_files = SpareFiles::default();
    loop {
        tokio::select! {
            biased;
            Some(_) = connections.join_next() => {}
            (stream, client) = node::shell::accept(listener) => {
                // Kafka's protocol has no error for a full server, so we close the connection.
                let shared = &server.shared;
                let has_room = connections.len() < shared.config.max_clients;
                if has_room && spare_files.allow(&stream) && let Ok(server) = stream.local_addr() {
                    let ends = Ends {
                        client: client.ip().to_canonical(),
                        server: server.ip().to_canonical(),
                    };
                    connections.spawn_local(Connection::new(stream, ends, shared).run());
                }
            }
        }
    }
}
