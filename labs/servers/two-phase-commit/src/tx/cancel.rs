//! Forwards requests to cancel a statement.
//!
//! In PostgreSQL's protocol, a client cancels a statement by opening a second connection and
//! sending its session's key. Each of our sessions has a key of its own, which we translate to the
//! keys of the databases where the statement is running.

use super::Shared;
use super::identity::random;
use super::link::Link;
use crate::wire::{Opening, Report};
use bytes::BytesMut;
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// How long we wait for a database to take a cancellation request.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);

/// The keys of all open sessions, by process ID.
#[derive(Default)]
pub struct Keys {
    last_process: Cell<u32>,
    sessions: RefCell<BTreeMap<u32, Weak<Key>>>,
}

/// A session's cancellation key. Dropping it removes it from [`Keys`].
pub struct Key {
    /// The process ID that we made up for the session.
    pub process: u32,
    /// A random number that only the session's client knows.
    pub secret: u32,
    /// The process ID and secret of our connection to each participant, if there is one.
    link_keys: Vec<Option<(u32, u32)>>,
    /// The participants that are running the current statement.
    busy: RefCell<Vec<usize>>,
    keys: Rc<Keys>,
}

/// A guard that keeps a statement cancelable until it's dropped.
pub struct Busy<'k>(&'k Key);

impl Key {
    /// Marks these participants as running a statement, until the guard is dropped.
    pub fn is_used_at(&self, indexes: &[usize]) -> Busy<'_> {
        self.busy.borrow_mut().extend(indexes);
        Busy(self)
    }
}

impl Drop for Busy<'_> {
    fn drop(&mut self) {
        self.0.busy.borrow_mut().clear();
    }
}

impl Drop for Key {
    fn drop(&mut self) {
        self.keys.sessions.borrow_mut().remove(&self.process);
    }
}

impl Shared {
    /// Creates and registers a key for a new session with these connections.
    pub fn key(&self, links: &[Result<Link, Report>]) -> Rc<Key> {
        let keys = &self.keys;
        keys.last_process
            .set(keys.last_process.get().wrapping_add(1));

        let links = links
            .iter()
            .map(|link| link.as_ref().ok().map(|link| link.key));
        let key = Rc::new(Key {
            process: keys.last_process.get(),
            secret: random() as u32,
            link_keys: links.collect(),
            busy: RefCell::default(),
            keys: Rc::clone(keys),
        });

        let mut sessions = keys.sessions.borrow_mut();
        sessions.insert(key.process, Rc::downgrade(&key));
        key
    }

    /// Cancels the current statement of the session with this key. A wrong key is ignored.
    pub async fn cancel(&self, process: u32, secret: u32) {
        let key = self
            .keys
            .sessions
            .borrow()
            .get(&process)
            .and_then(Weak::upgrade);
        let Some(key) = key.filter(|key| key.secret == secret) else {
            return;
        };

        let busy = key.busy.borrow().clone();
        for index in busy {
            if let Some((process, secret)) = key.link_keys[index] {
                let server = &self.participants[index].server;
                let send = send_cancel(server, Opening::Cancel { process, secret });
                // If this fails, the statement keeps running, which the client will notice.
                let _ = timeout(CANCEL_TIMEOUT, send).await;
            }
        }
    }
}

async fn send_cancel(server: &str, cancel: Opening) -> std::io::Result<()> {
    let mut stream = TcpStream::connect(server).await?;
    let mut bytes = BytesMut::new();
    cancel.write(&mut bytes);
    stream.write_all(&bytes).await?;

    // The database closes the connection once it has passed the signal on.
    stream.read(&mut [0]).await.map(|_| ())
}
