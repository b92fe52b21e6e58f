//! The registry on a socket: Consul's HTTP interface. Provided.
//!
//! **How it works.** There is one thread. hyper reads a request, and `consul/decode.rs` turns it
//! into an operation. The node answers the operation now or later, and `consul/encode.rs` turns the
//! answer into JSON. A query that waits is an operation in the node, and costs little more than its
//! connection. If the client closes the connection, hyper drops the request, and the node forgets
//! it.
//!
//! **Limits.** The number of connections; the size of a request's head and body, and the time for
//! sending them; the time for a client that does not read its answer; and, in the node, the number
//! of queries that wait.
//!
//! | file | what it contains |
//! |---|---|
//! | `net.rs` | [`run`]: accepts connections, serves them, stops |
//! | `net/exchange.rs` | one request and its answer |
//! | `net/unread.rs` | the limit on responses that clients haven't read yet |

mod exchange;
mod unread;

use crate::consul::{ConsulConfig, ConsulNode};
use crate::patient::WriteTimeout;
use exchange::Handler;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use node::Addr;
use node::shell::{Shell, ShellConfig, ShellError, serve_clients};
use std::convert::Infallible;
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
    /// Open connections at one time. Further ones are refused.
    pub max_clients: usize,
    /// Time for the head of a request, on a new connection or on an idle one.
    pub head_timeout: Duration,
    /// Time for the body of a request.
    pub body_timeout: Duration,
    /// Time for which a client may read nothing of its answer.
    pub write_timeout: Duration,
    /// Bytes of large responses that may wait for their clients, across all connections.
    pub max_unread: usize,
    /// Bytes of large request bodies that may be arriving, across all connections. It has to be at
    /// least the longest body.
    pub max_incoming: usize,
    /// The registry.
    pub consul: ConsulConfig,
}

impl Default for NetConfig {
    fn default() -> Self {
        NetConfig {
            // More than the queries that may wait, or nobody could make the change that they wait for.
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

/// The longest head of a request in bytes, and the size of the read buffer.
const MAX_HEAD_BYTES: usize = 64 << 10;
/// Header fields of a request.
const MAX_HEADERS: usize = 64;
/// Time for the last answers when the server stops.
const FINAL_WRITE_TIMEOUT: Duration = Duration::from_secs(2);

/// Serves the clients of `listener` until `shutdown` is ready. Then it answers the queries that
/// wait with status 503, and returns. An error if the node had to stop.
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
    let consul_config = Arc::new(config.consul.clone());
    let shell: Shell<ConsulNode> =
        Shell::boot(ShellConfig::new(Addr(0)), Arc::clone(&consul_config))?;
    let (stop, stopping) = watch::channel(false);
    let handler = Rc::new(Handler {
        shell: shell.clone(),
        config: consul_config,
        body_timeout: config.body_timeout,
        unread: UnreadLimit::new(config.max_unread),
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
    // Connections that are still open after this time are closed.
    let _ = timeout(FINAL_WRITE_TIMEOUT, all_closed).await;
    connections.shutdown().await;
    shell.shutdown().await
}

/// Serves one connection until it is closed.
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
        // An error concerns only this client.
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
