//! `balance`, a reverse proxy for HTTP/1.1 or raw TCP in front of the instances in a registry.
//!
//! Everything runs on one thread. The lab's [`Balancer`] makes the decisions, and this module does
//! the I/O, including its watcher's queries to the registry. For each request, the balancer picks a
//! backend, and we send the request there, over a pooled connection if possible. We then report the
//! outcome, and the balancer decides whether to try another backend.
//!
//! # Retries
//!
//! A request can be retried if its method is idempotent (RFC 9110) and its body is at most
//! [`SMALL`] bytes, because we buffer such a body before the first attempt. We also buffer a small
//! response before we send the client its head, so another backend can take over if one crashes
//! halfway through. Larger bodies are streamed, and their requests are only sent once. A request
//! that definitely didn't reach a backend can always go to another one.
//!
//! A chunked body doesn't announce its length. It only counts as small if it also ends within
//! [`ProxyConfig::hold`]. The other limits and timeouts are in [`ProxyConfig`] too.
//!
//! | file in `proxy/` | contents |
//! |---|---|
//! | `exchange.rs` | one request and its attempts |
//! | `head.rs` | rewriting headers |
//! | `ahead.rs` | buffering small bodies |
//! | `answer.rs` | relaying a response to the client |
//! | `pool.rs` | the connection pool |
//! | `registry.rs` | the watcher's queries, over HTTP |
//! | `upgrade.rs` | WebSocket |
//! | `tcp.rs` | raw TCP |
//! | `upload.rs` | streaming a request body to a backend |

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

/// Bodies up to this size, in bytes, are buffered before they're passed on. One without a
/// `Content-Length` may be streamed instead.
pub const SMALL: usize = 64 << 10;
/// The address that a watcher started by [`boot`] uses for the registry.
pub const REGISTRY: Addr = Addr(1);
/// The limit on the head of a request or a response.
const MAX_HEAD_BYTES: usize = 64 << 10;
const MAX_HEADERS: usize = 100;

/// The part of a request that's hashed onto the ring.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum KeyBy {
    /// The path of the request.
    Path,
    /// The value of this header, or the path if the request doesn't have it.
    Field(String),
}

/// The protocol that the proxy forwards.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// HTTP/1.1. The balancer chooses a backend for each request.
    Http,
    /// Raw bytes. The balancer chooses a backend for each connection, by the client's IP address.
    Tcp,
}

/// The configuration of the proxy.
#[derive(Clone, Debug)]
pub struct ProxyConfig {
    /// How to reach the registry.
    pub registry: RegistryConfig,
    /// The protocol to forward.
    pub mode: Mode,
    /// The part of a request that's hashed onto the ring.
    pub key: KeyBy,
    /// The balancer's configuration, which includes the service's name.
    pub balancer: BalancerConfig,
    /// The maximum number of open client connections. Any more wait in the listener's backlog.
    pub max_clients: usize,
    /// The maximum number of idle connections to each backend.
    pub max_kept: usize,
    /// How long an idle connection can be reused. This has to be shorter than the backends' idle
    /// timeout, because a request can be lost if the backend is closing its connection.
    pub keep_for: Duration,
    /// How long a new or idle connection has to send a request's head. A small body gets the same
    /// time again.
    pub head_timeout: Duration,
    /// The timeout for connecting to a backend.
    pub connect_timeout: Duration,
    /// How long a backend has to start responding, counted from the last part of the request that
    /// was sent. A small response gets the same time again to arrive completely.
    pub answer_timeout: Duration,
    /// How long we wait for the end of a body without a `Content-Length`, before we pass it on as a
    /// stream. This delays the first bytes of a slow stream. Server-sent events and requests that
    /// aren't idempotent don't wait.
    pub hold: Duration,
    /// How long a client may go without reading any of its response.
    pub write_timeout: Duration,
    /// How long the requests in flight get to finish when the proxy shuts down.
    pub drain: Duration,
}

impl ProxyConfig {
    /// Returns the default configuration for `service` in the registry at `host:port`.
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
    /// Returns the balancer's immediate decision, or `None` if it has stopped.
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

/// Serves the clients of `listener` until `shutdown` completes, and then drains the requests in
/// flight. Fails if the balancer has to stop.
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
            // At the limit, new connections wait in the listener's backlog.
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

/// Serves one client until it disconnects. If the proxy is stopping, finishes the current request
/// first.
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
        // An error only affects this client.
        _ = connection.as_mut() => return,
        _ = stopping.wait_for(|stop| *stop) => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = connection.await;
}
