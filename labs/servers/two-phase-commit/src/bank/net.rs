//! Starts the bank and accepts its clients.
//!
//! All sessions run on one thread. A connection handles one message at a time, so a statement
//! that's waiting for a lock only blocks its own client. [`BankConfig`] limits the size of a
//! message, the number of sessions, and how long a client may stall.

use super::connection::Connection;
use super::format::claim_directory;
use super::node::{Bank, EPOCH_FILE, FILES};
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

/// The configuration of `bank-server`.
#[derive(Clone, Debug)]
pub struct BankConfig {
    /// The data directory, or `None` to keep everything in memory.
    pub data: Option<PathBuf>,
    /// The schema that the `accounts` table is in.
    pub schema: String,
    /// The accounts that the bank has when it first starts, with their balances.
    pub accounts: Vec<(String, i64)>,
    /// Whether a statement waits for a locked account instead of failing right away.
    pub waits: bool,
    /// How long a transaction waits behind an older one before it gives up.
    pub lock_patience: Duration,
    /// How many transactions may be prepared at the same time.
    pub max_prepared: usize,
    /// The maximum number of concurrent sessions.
    pub max_clients: usize,
    /// The maximum size of a client's message, in bytes.
    pub max_message: usize,
    /// How long a client may stall in the middle of a message, or leave a response unread.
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
    /// Configures the participant to act like PostgreSQL, which never asks anyone how a transaction
    /// ended, and doesn't have a read-only vote.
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

/// The state that all connections share.
pub(super) struct Shared {
    pub shell: Shell<Bank>,
    pub config: BankConfig,
    /// Each session's secret and cancellation signal, by the process ID that we made up for it.
    sessions: RefCell<BTreeMap<u32, (u32, Rc<Notify>)>>,
    last_process: Cell<u32>,
}

impl Shared {
    /// Cancels the statement that a session is waiting for, if there is one and `secret` matches.
    pub fn cancel(&self, process: u32, secret: u32) {
        match self.sessions.borrow().get(&process) {
            Some((expected, cancel)) if *expected == secret => cancel.notify_waiters(),
            _ => {}
        }
    }
}

/// A session's entry in [`Shared`], which makes it cancelable and counts it toward the limit.
/// Dropping this removes the entry.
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
        // Every new `RandomState` has random keys.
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

/// Serves the clients of `listener` until `shutdown` completes. Fails if the node can't start or
/// has to stop, for example because the disk is broken or full.
pub async fn run(
    listener: TcpListener,
    config: BankConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

/// Like [`run`], for a caller that's already inside a [`LocalSet`].
pub async fn serve(
    listener: TcpListener,
    config: BankConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    Server::start(config)?.serve(listener, shutdown).await
}

/// A running bank. It has no listener, because [`run`] and the tests pass it streams. It must be
/// used inside a [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the node, from its data directory if it has one.
    pub fn start(config: BankConfig) -> Result<Server, ShellError> {
        if let Some(dir) = &config.data {
            claim_directory(dir, EPOCH_FILE)?;
        }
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

    /// Serves the clients of `listener` until `shutdown` completes, and then stops the node.
    /// Returns early with an error if the node fails.
    pub async fn serve(
        self,
        listener: TcpListener,
        shutdown: impl Future,
    ) -> Result<(), ShellError> {
        let max_clients = self.shared.config.max_clients;
        // `talk` enforces the limit itself, because a connection that's over it can still cancel
        // another session's statement.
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

    /// Serves one client until the connection ends.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite) {
        let is_full = self.shared.sessions.borrow().len() >= self.shared.config.max_clients;
        let connection = Connection::new(stream, Rc::clone(&self.shared));
        connection.run(is_full).await;
    }

    /// Flushes pending writes, and stops the node.
    pub async fn stop(&self) -> Result<(), ShellError> {
        self.shared.shell.shutdown().await
    }
}
