//! Serves the lock server's clients over TCP.
//!
//! Everything runs on one thread. A connection reads the available input, passes all the complete
//! commands to the node as one batch, and writes the replies together. A pipeline of sixteen
//! commands therefore costs one read and one write.
//!
//! Memory is bounded at each step: `wire.rs` limits a command, a batch is what one read brings,
//! `resp.rs` limits a batch's unwritten replies, and [`NetConfig`] limits the number of connections
//! and their buffers. We disconnect a client that stops reading its replies, but an idle client can
//! stay connected.
//!
//! | file | contents |
//! |---|---|
//! | `net.rs` | accepting clients and shutting down: [`run`], [`Server`] |
//! | `net/connection.rs` | the loop that serves one client |
//! | `net/backlog.rs` | the limit on output that's waiting for the disk |

mod backlog;
mod connection;

use crate::resp::{FILES, RespConfig, RespServer};
use backlog::Backlog;
use connection::Connection;
use node::Addr;
use node::shell::{Shell, ShellConfig, ShellError, serve_clients};
use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::LocalSet;
use tokio::time::{sleep, timeout};

/// The configuration of a [`Server`].
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// The data directory. With `None`, the state is only kept in memory.
    pub data: Option<PathBuf>,
    /// The maximum number of open connections.
    pub max_clients: usize,
    /// How long a client with unread replies may go without reading or sending anything before we
    /// disconnect it.
    pub write_timeout: Duration,
    /// The limit on buffered commands and unread replies across all connections, in bytes.
    pub max_buffered: usize,
    /// The node's configuration. Its `durable` is overwritten to say whether `data` is set.
    pub resp: RespConfig,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            data: None,
            max_clients: 10_100,
            write_timeout: Duration::from_secs(10),
            max_buffered: 256 << 20,
            resp: RespConfig::default(),
        }
    }
}

const MAX_READ_BYTES: usize = 64 << 10;
/// How long we wait for the last replies to be written when we shut down or reject a client.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// The state that all connections share.
struct Shared {
    shell: Shell<RespServer>,
    backlog: Backlog,
    config: NetConfig,
    /// The buffer for every read, so that an idle connection doesn't need one of its own.
    scratch: RefCell<Vec<u8>>,
    /// The bytes that currently count against [`NetConfig::max_buffered`].
    buffered: Cell<usize>,
    /// The number of connections that owe their client a reply.
    busy: Cell<usize>,
    next_client: Cell<u64>,
}

/// Serves the clients of `listener` until `shutdown` completes, and then finishes the commands in
/// progress. Fails if the node can't start or has to stop, as it does when the disk is broken or
/// full.
pub async fn run(
    listener: TcpListener,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

async fn serve(
    listener: TcpListener,
    config: NetConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    let server = Server::start(config)?;
    let max_clients = server.shared.config.max_clients;
    let accept = |stream, is_full| server.clone().accept(stream, is_full);
    let failed = server.shared.shell.stopped();
    let mut connections = serve_clients(listener, max_clients, accept, failed, shutdown).await?;

    let result = server.stop().await;
    connections.shutdown().await;
    result
}

/// A server that works on any byte stream, so that tests can use it without sockets. It has to run
/// inside a [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the node, and recovers its state from the data directory if there is one.
    pub fn start(config: NetConfig) -> Result<Server, ShellError> {
        let mut shell_config = ShellConfig::new(Addr(0));
        shell_config.data = config.data.clone();
        let mut resp = config.resp.clone();
        resp.durable = config.data.is_some();

        let shared = Rc::new(Shared {
            shell: Shell::boot_with_files(shell_config, Arc::new(resp), [], FILES)?,
            backlog: Backlog::default(),
            config,
            scratch: RefCell::new(vec![0; MAX_READ_BYTES]),
            buffered: Cell::new(0),
            busy: Cell::new(0),
            next_client: Cell::new(1),
        });
        Ok(Server { shared })
    }

    /// Serves one client until either side closes the connection.
    pub async fn talk(&self, stream: impl AsyncRead + AsyncWrite + Unpin) {
        let client = self.shared.next_client.get();
        self.shared.next_client.set(client + 1);
        Connection::new(stream, Rc::clone(&self.shared), client)
            .run()
            .await;
    }

    /// Serves one client, or tells it that there are too many.
    async fn accept(self, mut stream: TcpStream, is_full: bool) {
        if is_full {
            let text = b"-ERR max number of clients reached\r\n";
            let _ = timeout(FINAL_WRITE_TIMEOUT, stream.write_all(text)).await;
        } else {
            self.talk(stream).await;
        }
    }

    /// Stops the node once its pending disk writes are done, and lets the connections send the
    /// replies.
    pub async fn stop(&self) -> Result<(), ShellError> {
        let result = self.shared.shell.shutdown().await;
        let all_idle = async {
            while self.shared.busy.get() > 0 {
                sleep(Duration::from_millis(1)).await;
            }
        };
        // A client that isn't reading its replies mustn't hold up the shutdown.
        let _ = timeout(FINAL_WRITE_TIMEOUT, all_idle).await;
        result
    }

    /// Returns the number of fsyncs so far.
    pub fn fsyncs(&self) -> u64 {
        self.shared.shell.fsyncs()
    }
}
