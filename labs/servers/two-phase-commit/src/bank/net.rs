//! The bank on a socket.
//!
//! **How it works.** One thread. The messages of a connection are answered one after another. A statement that waits for a lock
//! holds up its own connection only.
//!
//! **Bounds.** The length of a message, the number of connections, and for how long a client may stop in the middle of a message
//! or take nothing of an answer: [`BankConfig`].

use super::connection::Connection;
use super::node::{Bank, FILES};
use dist_commit::{Account, ParticipantConfig};
use node::Addr;
use node::shell::{Shell, ShellConfig, ShellError, serve_clients};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::Notify;
use tokio::task::LocalSet;

/// How the server is run.
#[derive(Clone, Debug)]
pub struct BankConfig {
    /// The folder in which its state survives a restart; `None` keeps it in memory.
    pub data: Option<PathBuf>,
    /// The schema of the table.
    pub schema: String,
    /// The accounts at the first start, with their balances.
    pub accounts: Vec<(String, i64)>,
    /// Whether a statement waits for a locked account. If not, it is refused at once.
    pub waits: bool,
    /// How long a transaction waits behind an older one before it gives up.
    pub lock_patience: Duration,
    /// The most transactions that are prepared at one time.
    pub max_prepared: usize,
    /// The most sessions at one time.
    pub max_clients: usize,
    /// The longest message, in bytes.
    pub max_message: usize,
    /// How long a client may stop in the middle of a message, or take nothing of an answer.
    pub patience: Duration,
}

impl Default for BankConfig {
    fn default() -> Self {
        BankConfig {
            data: None,
            schema: "public".into(),
            accounts: Vec::new(),
            waits: true,
            lock_patience: Duration::from_secs(1),
            max_prepared: 1000,
            max_clients: 1000,
            max_message: 1 << 20,
            patience: Duration::from_secs(30),
        }
    }
}

impl BankConfig {
    /// The participant's part of it: PostgreSQL asks nobody how a transaction ended, and has no vote of a reader.
    fn participant_config(&self) -> ParticipantConfig {
        let accounts: Vec<_> = self
            .accounts
            .iter()
            .map(|(name, balance)| (Account::from(name.as_str()), *balance))
            .collect();
        ParticipantConfig {
            max_prepared: self.max_prepared,
            log_limit: 16 << 20,
            recovers: false,
            serializable: self.waits,
            lock_patience: self.lock_patience,
            read_only_votes: false,
            ..ParticipantConfig::of_stage(1, &accounts)
        }
    }
}

/// What all connections share.
pub(super) struct Shared {
    pub shell: Shell<Bank>,
    pub config: BankConfig,
    /// The sessions' numbers, with what cancels the present statement of each.
    sessions: RefCell<BTreeMap<u32, (u32, Rc<Notify>)>>,
    last_process: Cell<u32>,
}

impl Shared {
    /// Cancels the statement that a session runs now, if the secret is right.
    pub fn cancel(&self, process: u32, secret: u32) {
        match self.sessions.borrow().get(&process) {
            Some((expected, cancel)) if *expected == secret => cancel.notify_waiters(),
            _ => {}
        }
    }
}

/// A session's place among the others, until it is dropped.
pub(super) struct Registration {
    shared: Rc<Shared>,
    pub process: u32,
    pub secret: u32,
    pub cancel: Rc<Notify>,
}

impl Registration {
    pub fn new(shared: &Rc<Shared>) -> Registration {
        let process = shared.last_process.get().wrapping_add(1);
        shared.last_process.set(process);
        // The keys of a new `RandomState` are random.
        let secret = RandomState::new().hash_one(process) as u32;
        let cancel = Rc::new(Notify::new());
        let entry = (secret, Rc::clone(&cancel));
        shared.sessions.borrow_mut().insert(process, entry);
        Registration {
            shared: Rc::clone(shared),
            process,
            secret,
            cancel,
        }
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        self.shared.sessions.borrow_mut().remove(&self.process);
    }
}

/// Serves clients of `listener` until `shutdown` is ready. An error if the node could not start or had to stop: a broken or
/// full disk.
pub async fn run(
    listener: TcpListener,
    config: BankConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

/// As [`run`], inside a [`LocalSet`].
pub async fn serve(
    listener: TcpListener,
    config: BankConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    Server::start(config)?.serve(listener, shutdown).await
}

/// A server without a socket: [`run`] brings it streams, and so do tests. It lives inside a [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the node, which reads its folder if it has one.
    pub fn start(config: BankConfig) -> Result<Server, ShellError> {
        let mut shell = ShellConfig::new(Addr(0));
        shell.data = config.data.clone();
        let shared = Shared {
            shell: Shell::boot_with_files(shell, Arc::new(config.participant_config()), [], FILES)?,
            config,
            sessions: RefCell::default(),
            last_process: Cell::default(),
        };
        Ok(Server {
            shared: Rc::new(shared),
        })
    }

    /// Serves clients of `listener` until `shutdown` is ready, and stops. An error if the node had to stop before.
    pub async fn serve(
        self,
        listener: TcpListener,
        shutdown: impl Future,
    ) -> Result<(), ShellError> {
        let max_clients = self.shared.config.max_clients;
        // `talk` counts the sessions, because a connection beyond the limit can still cancel the statement of another one.
        let on_connect = |stream, _is_full| {
            let server = self.clone();
            async move { server.talk(stream).await }
        };
        let failed = self.shared.shell.stopped();
        let mut connections =
            serve_clients(listener, max_clients, on_connect, failed, shutdown).await?;

        let result = self.stop().await;
        connections.shutdown().await;
        result
    }

    /// Serves one client until it goes away.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite) {
        let is_full = self.shared.sessions.borrow().len() >= self.shared.config.max_clients;
        let connection = Connection::new(stream, Rc::clone(&self.shared));
        connection.run(is_full).await;
    }

    /// Writes what waits for the disk, and stops the node.
    pub async fn stop(&self) -> Result<(), ShellError> {
        self.shared.shell.shutdown().await
    }
}
