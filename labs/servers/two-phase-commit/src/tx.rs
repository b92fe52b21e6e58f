//! `tx-server`, which uses the lab's coordinator to make several databases look like one
//! PostgreSQL.
//!
//! Suppose the schemas `bank_a` and `bank_b` are in different databases. An application connects to
//! us and uses both, and its `commit` takes effect in both or in neither:
//!
//! 1. We respond to `begin` ourselves.
//! 2. `update bank_a.accounts …` names a schema, so the [`Router`] sends it to that database, with
//!    a `begin` in front of it. The same happens for `bank_b`.
//! 3. On `commit`, the [`Manager`] sends `PREPARE TRANSACTION` to both databases in parallel.
//! 4. Once both have responded, the lab's [`Coordinator`](dist_commit::Coordinator) syncs its
//!    decision to the log.
//! 5. We send `COMMIT PREPARED` to both, and then respond to the client. If we responded any
//!    earlier, the client might not see its own writes.
//!
//! The databases don't share a snapshot. A client that reads both during a transfer can see a wrong
//! total, unless it locks the rows with `select … for share`. `README.md` lists what we support,
//! and the limits.
//!
//! Throughout this module, a participant is identified by its index in [`TxConfig::participants`].
//!
//! | module | contents |
//! |---|---|
//! | [`client`], [`session`] | a client's connection, and the handling of its messages |
//! | [`route`] | deciding where a statement runs |
//! | [`participant`], [`link`] | a database's address, and a connection to it |
//! | [`manager`] | the lab's coordinator and drivers, and two-phase commit |
//! | [`identity`] | the name that marks this coordinator's transactions |
//! | [`cancel`] | canceling a statement |
//! | [`demo`] | running two banks in this process |

pub mod cancel;
pub mod client;
pub mod demo;
pub mod identity;
pub mod link;
pub mod manager;
pub mod participant;
pub mod route;
pub mod session;

use cancel::Keys;
use manager::Manager;
use node::shell::{ShellError, serve_clients};
use participant::Participant;
use route::Router;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::LocalSet;
use tokio::time::timeout;

/// How long a shutdown waits for the statements that are still running.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// The configuration of `tx-server`.
#[derive(Clone, Debug)]
pub struct TxConfig {
    /// The databases, each with its schema.
    pub participants: Vec<Participant>,
    /// The directory for the coordinator's log. With `None`, the log stays in memory, and a crash
    /// loses every decision.
    pub data: Option<PathBuf>,
    /// The maximum number of concurrent sessions. Each has a connection to every database.
    pub max_clients: usize,
}

impl TxConfig {
    /// Returns the default configuration for these databases, with the log in memory.
    pub fn new(participants: Vec<Participant>) -> TxConfig {
        TxConfig {
            participants,
            data: None,
            max_clients: 1000,
        }
    }
}

/// The state that all sessions share.
pub struct Shared {
    manager: Rc<Manager>,
    router: Router,
    participants: Vec<Rc<Participant>>,
    all_indexes: Vec<usize>,
    /// The index of the first participant on each database server.
    servers: Vec<usize>,
    keys: Rc<Keys>,
}

impl Shared {
    fn start(config: &TxConfig) -> Result<Shared, ShellError> {
        let participants: Vec<Rc<Participant>> =
            config.participants.iter().cloned().map(Rc::new).collect();
        let schemas = participants
            .iter()
            .map(|participant| participant.schema.clone());

        let server = |index: usize| &participants[index].server;
        let all_indexes: Vec<usize> = (0..participants.len()).collect();
        let is_first = |index: &usize| (0..*index).all(|earlier| server(earlier) != server(*index));
        let servers: Vec<usize> = all_indexes.iter().copied().filter(is_first).collect();

        Ok(Shared {
            manager: Manager::start(&participants, config.data.as_deref())?,
            router: Router {
                schemas: schemas.collect(),
                has_one_server: servers.len() == 1,
            },
            servers,
            all_indexes,
            keys: Rc::default(),
            participants,
        })
    }
}

/// Serves the clients of `listener` until `shutdown` completes, and then gives the running
/// statements time to finish.
///
/// # Errors
///
/// Fails if the data directory can't be used, or if the coordinator has to stop because its disk is
/// broken or full.
pub async fn run(
    listener: TcpListener,
    config: TxConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

/// Like [`run`], for a caller that's already inside a [`LocalSet`].
pub async fn serve(
    listener: TcpListener,
    config: TxConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    let shared = Rc::new(Shared::start(&config)?);
    let (stop, stopping) = watch::channel(false);
    let on_connect = |stream, is_full| {
        let shared = Rc::clone(&shared);
        let stopping = stopping.clone();
        async move {
            if is_full {
                client::refuse(shared, stream).await
            } else {
                session::serve(shared, stream, stopping).await
            }
        }
    };
    let failed = shared.manager.stopped();
    let mut sessions =
        serve_clients(listener, config.max_clients, on_connect, failed, shutdown).await?;

    // Each session ends after its current statement.
    let _ = stop.send(true);
    let drain = async { while sessions.join_next().await.is_some() {} };
    let _ = timeout(SHUTDOWN_TIMEOUT, drain).await;
    shared.manager.stop().await
}
