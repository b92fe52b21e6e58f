//! Cancelling a statement: the client opens a connection of its own for it, and shows the key of its session.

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

/// How long a participant may take for a cancellation.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(5);

/// The keys of all sessions, by the number of the session.
#[derive(Default)]
pub struct Keys {
    last_process: Cell<u32>,
    sessions: RefCell<BTreeMap<u32, Weak<Key>>>,
}

/// What cancels a session's statement.
pub struct Key {
    /// The number of the session.
    pub process: u32,
    /// The number that only its client knows.
    pub secret: u32,
    /// What cancels a statement at each participant.
    link_keys: Vec<Option<(u32, u32)>>,
    /// Where a statement runs now.
    busy: RefCell<Vec<usize>>,
    keys: Rc<Keys>,
}

/// A statement runs as long as this lives.
pub struct Busy<'k>(&'k Key);

impl Key {
    /// A statement runs at these participants.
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
    /// A key for a new session with these connections.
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

    /// Cancels the statement of the session with this key, if it runs one.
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
                // A cancellation that does not arrive cancels nothing: the client sees that.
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

    // The participant closes the connection when it has passed the signal on.
    stream.read(&mut [0]).await.map(|_| ())
}
