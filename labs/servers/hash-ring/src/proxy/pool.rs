//! A pool of idle connections to the backends, so that a request doesn't have to open a new one.

use super::ahead::Streaming;
use super::upload::Upload;
use bytes::Bytes;
use hash_ring::{Instance, Member};
use http_body_util::{Either, Full};
use hyper::client::conn::http1::{Builder, SendRequest};
use hyper_util::rt::TokioIo;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

/// A request body, either buffered or streamed.
pub(super) type RequestBody = Either<Full<Bytes>, Upload<Streaming>>;
/// A connection to a backend.
pub(super) type Connection = SendRequest<RequestBody>;

pub(super) struct Pool {
    backends: RefCell<BTreeMap<Member, IdleConnections>>,
    /// The maximum number of idle connections to each backend.
    max_idle: usize,
    /// How long an idle connection can be reused.
    keep_for: Duration,
    connect_timeout: Duration,
}

/// One backend's idle connections. They're only valid as long as its address stays the same.
struct IdleConnections {
    host: String,
    port: u16,
    /// The connections and when each was last used, oldest first.
    connections: Vec<(Connection, Instant)>,
}

impl Pool {
    pub fn new(max_idle: usize, keep_for: Duration, connect_timeout: Duration) -> Pool {
        Pool {
            backends: RefCell::default(),
            max_idle,
            keep_for,
            connect_timeout,
        }
    }

    /// Takes the most recently used connection that's still usable, and drops stale ones along the
    /// way.
    pub fn take_idle(&self, backend: &Instance) -> Option<Connection> {
        let mut backends = self.backends.borrow_mut();
        let idle = backends.get_mut(&backend.id)?;
        if idle.host != backend.host || idle.port != backend.port {
            idle.connections.clear();
        }

        loop {
            let (connection, last_used) = idle.connections.pop()?;
            if !connection.is_closed() && last_used.elapsed() < self.keep_for {
                return Some(connection);
            }
        }
    }

    /// Opens a new HTTP connection.
    pub async fn connect(&self, backend: &Instance) -> io::Result<Connection> {
        let stream = self.open(backend).await?;
        let _ = stream.set_nodelay(true);
        let (connection, driver) = Builder::new()
            .max_buf_size(super::MAX_HEAD_BYTES)
            .max_headers(super::MAX_HEADERS)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(io::Error::other)?;
        // This task ends when the connection is dropped, or when the backend closes it.
        tokio::task::spawn_local(driver.with_upgrades());
        Ok(connection)
    }

    /// Opens a plain TCP connection.
    pub async fn open(&self, backend: &Instance) -> io::Result<TcpStream> {
        let connect = TcpStream::connect((backend.host.as_str(), backend.port));
        timeout(self.connect_timeout, connect).await?
    }

    /// Returns a connection to the pool, or drops it if the backend has `max_idle` already.
    pub fn put_idle(&self, backend: &Instance, connection: Connection) {
        if connection.is_closed() {
            return;
        }

        let mut backends = self.backends.borrow_mut();
        let same_address =
            |idle: &&mut IdleConnections| idle.host == backend.host && idle.port == backend.port;
        if let Some(idle) = backends.get_mut(&backend.id).filter(same_address) {
            if idle.connections.len() < self.max_idle {
                idle.connections.push((connection, Instant::now()));
            }
            return;
        }

        let entry = IdleConnections {
            host: backend.host.clone(),
            port: backend.port,
            connections: vec![(connection, Instant::now())],
        };
        // Clean up after backends that have left, which close their connections sooner or later.
        backends.retain(|_, idle| {
            idle.connections
                .retain(|(connection, _)| !connection.is_closed());
            !idle.connections.is_empty()
        });
        backends.insert(backend.id.clone(), entry);
    }

    /// Closes all the idle connections to `backend`.
    pub fn close_idle(&self, backend: &Member) {
        self.backends.borrow_mut().remove(backend);
    }
}
