//! `tx-server`: the lab's coordinator, behind which several databases look like one PostgreSQL. Provided.
//!
//! **Idea.** The schemas `bank_a` and `bank_b` are in different databases. An application connects to the coordinator as to
//! one PostgreSQL and uses both; its `commit` takes effect in both or in none.
//!
//! **One transfer through the files.** `begin` is answered here. `update bank_a.accounts …` names a schema, so the
//! [`Router`] sends it to that database, with `begin` in front of it; so does the update of `bank_b`. The
//! client's `commit` makes the [`Manager`] ask both for `PREPARE TRANSACTION` at the same time. When both
//! have answered, the lab's [`Coordinator`](dist_commit::Coordinator) forces its decision to the log; then come
//! `COMMIT PREPARED`, again at the same time, and the answer to the client.
//!
//! **Trade-offs.** The client waits until the databases have carried out the decision, because otherwise it could read its own
//! old rows. Two databases share no snapshot: who reads one and then the other during a transfer can see a wrong sum, unless
//! the rows are locked (`select … for share`). `README.md` lists what is served and refused, and the limits.
//!
//! | file | what is there |
//! |---|---|
//! | `tx.rs` | [`run`]: accept, serve, stop |
//! | `tx/client.rs`, `tx/session.rs` | one client, and what it asks |
//! | `tx/route.rs` | where a statement goes |
//! | `tx/participant.rs`, `tx/link.rs` | a database, and a connection to it |
//! | `tx/manager.rs` | the lab's coordinator and drivers, and the commit of a transaction |
//! | `tx/identity.rs` | what marks this coordinator's transactions |
//! | `tx/cancel.rs` | cancelling a statement |
//! | `tx/demo.rs` | two banks in this process |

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

/// How long a stop waits for statements that are being answered.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// How the coordinator is run.
#[derive(Clone, Debug)]
pub struct TxConfig {
    /// The databases, each with its schema.
    pub participants: Vec<Participant>,
    /// The folder of the coordinator's log; `None` keeps it in memory, where a crash takes every decision.
    pub data: Option<PathBuf>,
    /// Sessions at one time. Each has a connection to every database.
    pub max_clients: usize,
}

impl TxConfig {
    /// A coordinator for these databases, with its log in memory.
    pub fn new(participants: Vec<Participant>) -> TxConfig {
        TxConfig {
            participants,
            data: None,
            max_clients: 1000,
        }
    }
}

/// What all sessions share.
pub struct Shared {
    manager: Rc<Manager>,
    router: Router,
    participants: Vec<Rc<Participant>>,
    /// The number of each participant.
    all_indexes: Vec<usize>,
    /// One participant of each database server.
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

/// Serves clients of `listener` until `shutdown` is ready, then finishes what was begun.
///
/// # Errors
/// If the data folder cannot be used, or if the coordinator had to stop because its disk is broken or full.
pub async fn run(
    listener: TcpListener,
    config: TxConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

/// As [`run`], inside a [`LocalSet`].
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

    // Each session ends behind the statement that it answers now.
    let _ = stop.send(true);
    let drain = async { while sessions.join_next().await.is_some() {} };
    let _ = timeout(SHUTDOWN_TIMEOUT, drain).await;
    shared.manager.stop().await
}
