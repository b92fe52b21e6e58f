//! `balance`: a reverse proxy for HTTP/1.1 or for any TCP connection, in front of the instances in
//! a registry. Provided.
//!
//! **How it works.** There is one thread. The [`Balancer`] decides, and this code carries out its
//! decisions. The queries of its watcher go to the registry over HTTP. For each request, the
//! balancer chooses a backend, and the proxy sends the request there, if possible over a connection
//! that it has kept. Then it reports the result, and the balancer decides whether the request goes
//! to another backend.
//!
//! **Which requests are sent again.** A request can be repeated if its method is idempotent (RFC
//! 9110), and if its body has at most [`SMALL`] bytes, because it is then read before the first
//! try. An answer of at most [`SMALL`] bytes is read completely before its head goes to the client.
//! So if a backend crashes while it sends such an answer, another one can still answer. Larger
//! bodies pass through as they arrive, and their requests are sent only once. A request that has
//! certainly not reached a backend can always go to another one.
//!
//! A chunked body doesn't say how long it is. It counts as small if it ends within
//! [`ProxyConfig::hold`].
//!
//! **Limits.** The number of client connections and of kept connections for each backend; the size
//! of a head; the time for a head, for a connection to a backend, for the start of an answer, for a
//! client that does not read, and for the last requests when the proxy stops.
//!
//! | file | what it contains |
//! |---|---|
//! | `proxy.rs` | [`run`]: accepts connections, serves them, drains |
//! | `proxy/exchange.rs` | one request: its tries and its answer |
//! | `proxy/head.rs` | the header fields that belong to a single connection |
//! | `proxy/ahead.rs` | reads a small body completely |
//! | `proxy/answer.rs` | an answer on its way to the client |
//! | `proxy/pool.rs` | kept connections |
//! | `proxy/registry.rs` | the queries of the watcher, over HTTP |
//! | `proxy/upgrade.rs` | WebSocket: from HTTP to bytes in both directions |
//! | `proxy/tcp.rs` | without HTTP: one decision for each connection |
//! | `proxy/upload.rs` | a large request body on its way to a backend |

mod ahead;
mod answer;
mod exchange;
mod head;
mod pool;
mod registry;
mod tcp;
mod upgrade;
mod upload;

pub use registry::{RegistryConfig, boot, list as instances};

use crate::patient::WriteTimeout;
use hash_ring::{Balancer, BalancerConfig, RequestId, Route, Routed, Service, WatcherConfig};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use node::Addr;
use node::shell::{Asked, Shell, ShellError};
use pool::Pool;
use std::cell::Cell;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::pin::pin;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::{JoinSet, LocalSet};
use tokio::time::timeout;

/// Bodies up to this size, in bytes, are read completely before they are passed on.
pub const SMALL: usize = 64 << 10;
/// The address under which a watcher from [`boot`] knows the registry.
pub const REGISTRY: Addr = Addr(1);
/// The longest head of a request or of an answer, in bytes.
const MAX_HEAD_BYTES: usize = 64 << 10;
/// Header fields.
const MAX_HEADERS: usize = 100;

/// The key of a request on the ring.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum KeyBy {
    /// The path of the request.
    Path,
    /// This header field. If a request does not have it, its path.
    Field(String),
}

/// The protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// HTTP/1.1. The balancer chooses a backend for each request.
    Http,
    /// Any bytes. The balancer chooses a backend for each connection, by the address of the client.
    Tcp,
}

/// The configuration of the proxy.
#[derive(Clone, Debug)]
pub struct ProxyConfig {
    /// The registry.
    pub registry: RegistryConfig,
    /// The protocol.
    pub mode: Mode,
    /// The key of a request on the ring.
    pub key: KeyBy,
    /// The configuration of the balancer. It contains the name of the service.
    pub balancer: BalancerConfig,
    /// Open client connections at one time. Further ones wait in the listener.
    pub max_clients: usize,
    /// Idle connections that are kept for each backend.
    pub max_kept: usize,
    /// Time for which an idle connection is used again. It must be shorter than the time after which a backend closes it: a
    /// request that meets the end of its connection can be lost.
    pub keep_for: Duration,
    /// Time for the head of a request, on a new connection or on an idle one.
    pub head_timeout: Duration,
    /// Time for connecting to a backend.
    pub connect_timeout: Duration,
    /// Time until a backend starts its answer, after the last part of the request has moved. It is
    /// also the time for a small answer to arrive completely.
    pub answer_timeout: Duration,
    /// How long we wait for the end of a body without a `Content-Length`, before we pass it on as a
    /// stream. This delays the first bytes of a slow stream.
    pub hold: Duration,
    /// Time for which a client may read nothing of its answer.
    pub write_timeout: Duration,
    /// Time for the last requests when the proxy stops.
    pub drain: Duration,
}

impl ProxyConfig {
    /// The usual configuration, for a service in a registry.
    pub fn new(registry: &str, service: &str) -> ProxyConfig {
        ProxyConfig {
            registry: RegistryConfig::new(registry),
            mode: Mode::Http,
            key: KeyBy::Path,
            balancer: BalancerConfig::new(WatcherConfig::new(REGISTRY, Service::new(service))),
            max_clients: 16_000,
            max_kept: 1024,
            keep_for: Duration::from_secs(1),
            head_timeout: Duration::from_secs(60),
            connect_timeout: Duration::from_secs(1),
            answer_timeout: Duration::from_secs(30),
            hold: Duration::from_millis(500),
            write_timeout: Duration::from_secs(30),
            drain: Duration::from_secs(10),
        }
    }
}

/// The state that all requests share.
pub(crate) struct Proxy {
    pub config: ProxyConfig,
    shell: Shell<Balancer>,
    pool: Pool,
    next_request: Cell<u64>,
}

impl Proxy {
    /// Asks the balancer, which answers at once.
    fn decide(&self, route: Route) -> Option<Routed> {
        match self.shell.ask(route) {
            Ok(Asked::Answered(routed)) => Some(routed),
            _ => None,
        }
    }

    fn new_request_id(&self) -> RequestId {
        let number = self.next_request.get();
        self.next_request.set(number + 1);
        RequestId(number)
    }
}

/// Serves the clients of `listener` until `shutdown` is ready. Then it waits for the requests under
/// way, and returns. An error if the balancer had to stop.
pub async fn run(
    listener: TcpListener,
    config: ProxyConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    LocalSet::new()
        .run_until(serve(listener, config, shutdown))
        .await
}

async fn serve(
    listener: TcpListener,
    config: ProxyConfig,
    shutdown: impl Future,
) -> Result<(), ShellError> {
    let balancer = Arc::new(config.balancer.clone());
    let shell: Shell<Balancer> = boot(&config.registry, balancer)?;
    let proxy = Rc::new(Proxy {
        pool: Pool::new(config.max_kept, config.keep_for, config.connect_timeout),
        shell: shell.clone(),
        next_request: Cell::new(1),
        config,
    });
    tokio::task::spawn_local(exchange::run_probes(Rc::clone(&proxy)));

    let (stop, stopping) = watch::channel(false);
    let mut connections = JoinSet::new();
    tokio::select! {
        biased;
        err = shell.stopped() => return Err(err),
        _ = shutdown => {}
        () = accept(&listener, &proxy, &stopping, &mut connections) => {}
    }

    drop(listener);
    let _ = stop.send(true);
    let all_closed = async { while connections.join_next().await.is_some() {} };
    let _ = timeout(proxy.config.drain, all_closed).await;
    connections.shutdown().await;
    shell.shutdown().await
}

async fn accept(
    listener: &TcpListener,
    proxy: &Rc<Proxy>,
    stopping: &watch::Receiver<bool>,
    connections: &mut JoinSet<()>,
) {
    let max_clients = proxy.config.max_clients;
    loop {
        tokio::select! {
            biased;
            Some(_) = connections.join_next() => {}
            // If the limit is reached, further connections wait in the listener.
            (stream, peer) = node::shell::accept(listener), if connections.len() < max_clients => {
                let proxy = Rc::clone(proxy);
                match proxy.config.mode {
                    Mode::Http => {
                        connections.spawn_local(serve_http(proxy, stream, peer, stopping.clone()))
                    }
                    Mode::Tcp => connections.spawn_local(tcp::tunnel(proxy, stream, peer)),
                };
            }
        }
    }
}

/// Serves one client connection until it is closed.
async fn serve_http(
    proxy: Rc<Proxy>,
    stream: TcpStream,
    peer: SocketAddr,
    mut stopping: watch::Receiver<bool>,
) {
    let stream = WriteTimeout::new(stream, proxy.config.write_timeout);
    let head_timeout = proxy.config.head_timeout;
    let service = service_fn(|request| {
        let proxy = Rc::clone(&proxy);
        async move { Ok::<_, Infallible>(exchange::handle(proxy, peer, request).await) }
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(head_timeout)
        .max_buf_size(MAX_HEAD_BYTES)
        .max_header_size(MAX_HEAD_BYTES)
        .max_headers(MAX_HEADERS)
        .serve_connection(TokioIo::new(stream), service)
        .with_upgrades();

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
