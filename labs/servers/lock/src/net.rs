//! The lock server on a socket. Provided.
//!
//! **How it works.** One thread. A connection reads what has come, decodes all complete commands
//! of it, asks the node for them as one batch, and writes the replies in one piece: a pipeline of
//! sixteen commands costs one read and one write.
//!
//! **Bounds.** A command and its parts (`wire.rs`), a batch (one read), the replies of a batch
//! before they are written (`resp.rs`), the number of connections, and what all of them together
//! hold back of half-sent commands and untaken replies ([`NetConfig::max_buffered`]). A client that
//! takes no replies for [`NetConfig::write_timeout`] is closed; one that sends nothing may stay.
//!
//! | file | what is there |
//! |---|---|
//! | `net.rs` | [`run`]: accept, serve, stop; [`Server`] |
//! | `net/connection.rs` | one client: read, ask, write |
//! | `net/backlog.rs` | the limit on what waits for the disk |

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

/// How the server is run.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// The folder in which its state survives a crash; `None` keeps it in memory.
    pub data: Option<PathBuf>,
    /// Connections at one time.
    pub max_clients: usize,
    /// How long a client may take nothing of a reply before it is closed.
    pub write_timeout: Duration,
    /// Bytes of half-sent commands and of untaken replies, of all connections together.
    pub max_buffered: usize,
    /// The server behind the socket; `durable` is set by `data`.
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

/// Bytes that one read takes at most.
const MAX_READ_BYTES: usize = 64 << 10;
/// How long a stop waits for replies that are being written.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// What all connections share.
struct Shared {
    shell: Shell<RespServer>,
    backlog: Backlog,
    config: NetConfig,
    /// Where bytes are read to: an idle connection has no buffer of its own.
    scratch: RefCell<Vec<u8>>,
    /// See [`NetConfig::max_buffered`].
    buffered: Cell<usize>,
    /// Connections that owe a reply.
    busy: Cell<usize>,
    next_client: Cell<u64>,
}

/// Serves clients of `listener` until `shutdown` is ready, then finishes what was begun. An error
/// if the node could not start or had to stop: a broken or full disk.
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

/// A server without a socket: [`run`] brings it streams, and so do tests. It lives inside a
/// [`LocalSet`].
#[derive(Clone)]
pub struct Server {
    shared: Rc<Shared>,
}

impl Server {
    /// Boots the node; reads its folder, if it has one.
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

    /// Serves one client until it goes away or is closed.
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

    /// Finishes what was begun: what waits for the disk is written, what is answered is sent.
    pub async fn stop(&self) -> Result<(), ShellError> {
        let result = self.shared.shell.shutdown().await;
        let all_idle = async {
            while self.shared.busy.get() > 0 {
                sleep(Duration::from_millis(1)).await;
            }
        };
        // Who takes no replies now has had them.
        let _ = timeout(FINAL_WRITE_TIMEOUT, all_idle).await;
        result
    }

    /// How many fsyncs the disk has done.
    pub fn fsyncs(&self) -> u64 {
        self.shared.shell.fsyncs()
    }
}
