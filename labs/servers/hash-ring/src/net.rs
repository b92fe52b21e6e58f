//! Serves Consul's HTTP API over TCP.
//!
//! Everything runs on one thread. hyper reads a request, `consul/decode.rs` turns it into an
//! operation for the node, and `consul/encode.rs` turns the node's reply into JSON. A blocking
//! query is an operation that hasn't finished yet, so it costs little more than its connection. If
//! the client disconnects, hyper drops the request, which cancels the operation.
//!
//! We limit the number of connections, the size of a request, and how long a client may take to
//! send it or to read the response. The node limits the number of blocking queries.
//!
//! | file | contents |
//! |---|---|
//! | `net.rs` | [`run`], which accepts connections and shuts down |
//! | `net/exchange.rs` | handling one request |
//! | `net/shared.rs` | one response for all the identical queries that a change wakes |
//! | `net/unread.rs` | the limit on responses that clients haven't read yet |

mod exchange;
mod shared;
mod unread;

use crate::consul::{ConsulConfig, ConsulNode, JOURNAL_FILE};
use crate::patient::WriteTimeout;
use exchange::Handler;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use node::Addr;
use node::shell::{Shell, ShellConfig, ShellError, serve_clients};
use shared::SharedResponses;
use std::convert::Infallible;
use std::path::PathBuf;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::LocalSet;
use tokio::time::timeout;
use unread::UnreadLimit;

/// The configuration of the server.
#[derive(Clone, Debug)]
pub struct NetConfig {
    /// The data directory. With `None`, a restart loses everything.
    pub data: Option<PathBuf>,
    /// The maximum number of open connections. Any more are rejected.
    pub max_clients: usize,
    /// How long a new or idle connection has to send a request's head.
    pub head_timeout: Duration,
    /// How long a client has to send a request's body.
    pub body_timeout: Duration,
    /// How long a client may go without reading any of its response.
    pub write_timeout: Duration,
    /// The limit on large responses that haven't been read yet, in bytes across all connections.
    pub max_unread: usize,
    /// The limit on large request bodies that are still arriving, in bytes across all connections.
    /// It has to fit the largest allowed body.
    pub max_incoming: usize,
    /// The registry's configuration. Its `snapshot_every` is overwritten to match `data`.
    pub consul: ConsulConfig,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            data: None,
            // This is above the limit on blocking queries. Otherwise they could take every
            // connection, and nobody could make the change that they're waiting for.
            max_clients: 16_100,
            head_timeout: Duration::from_secs(120),
            body_timeout: Duration::from_secs(30),
            write_timeout: Duration::from_secs(10),
            max_unread: 256 << 20,
            max_incoming: 256 << 20,
            consul: ConsulConfig::default(),
        }
    }
}

/// The limit on a request's head, which is also the size of the read buffer.
const MAX_HEAD_BYTES: usize = 64 << 10;
const MAX_HEADERS: usize = 64;
/// How long we wait for the last responses to be written when we shut down or reject a client.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// Serves the clients of `listener` until `shutdown` completes, and then ends the blocking queries
/// with status 503. Fails if the node has to stop.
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
    mut config: NetConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    if let Ok(address) = listener.local_addr() {
        config.consul.identity.listen = address.to_string();
    }
    config.consul.catalog.snapshot_every = config.data.is_some().then_some(Duration::from_secs(60));
    let mut shell_config = ShellConfig::new(Addr(0));
    shell_config.data = config.data.clone();
    let consul_config = Arc::new(config.consul.clone());
    let shell: Shell<ConsulNode> = Shell::boot_with_files(
        shell_config,
        Arc::clone(&consul_config),
        [],
        &[JOURNAL_FILE],
    )?;
    let (stop, stopping) = watch::channel(false);
    let handler = Rc::new(Handler {
        shell: shell.clone(),
        config: consul_config,
        body_timeout: config.body_timeout,
        unread: UnreadLimit::new(config.max_unread),
        shared: SharedResponses::default(),
        incoming: Semaphore::new(config.max_incoming),
        stopping,
    });

    let accept = |stream, is_full| {
        let handler = Rc::clone(&handler);
        let head_timeout = config.head_timeout;
        let write_timeout = config.write_timeout;
        async move {
            if is_full {
                reject_connection(stream).await
            } else {
                serve_connection(
                    WriteTimeout::new(stream, write_timeout),
                    head_timeout,
                    handler,
                )
                .await
            }
        }
    };
    let failed = shell.stopped();
    let mut connections =
        serve_clients(listener, config.max_clients, accept, failed, shutdown).await?;

    let _ = stop.send(true);
    let all_closed = async { while connections.join_next().await.is_some() {} };
    let _ = timeout(FINAL_WRITE_TIMEOUT, all_closed).await;
    connections.shutdown().await;
    shell.shutdown().await
}

/// Serves one client until it disconnects. If the server is stopping, finishes the current request
/// first.
async fn serve_connection(
    stream: WriteTimeout<TcpStream>,
    head_timeout: Duration,
    handler: Rc<Handler>,
) {
    let mut stopping = handler.stopping.clone();
    let service = service_fn(|request| {
        let handler = Rc::clone(&handler);
        async move { Ok::<_, Infallible>(handler.handle(request).await) }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(head_timeout)
        .max_buf_size(MAX_HEAD_BYTES)
        .max_header_size(MAX_HEAD_BYTES)
        .max_headers(MAX_HEADERS)
        .serve_connection(TokioIo::new(stream), service);

    let mut connection = pin!(connection);
    tokio::select! {
        biased;
        // An error only affects this client.
        _ = connection.as_mut() => return,
        _ = stopping.wait_for(|stop| *stop) => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = connection.await;
}

async fn reject_connection(mut stream: TcpStream) {
    let response = b"HTTP/1.1 503 Service Unavailable\r\nContent-Length: 21\r\n\
                     Connection: close\r\n\r\ntoo many connections\n";
    let _ = timeout(FINAL_WRITE_TIMEOUT, stream.write_all(response)).await;
}
