//! A connection, and a pool that lends connections through a guard.

use crate::frame::{self, Frame};
use std::io;
use std::sync::Mutex;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::Notify;

/// Opens streams to the server.
pub trait Connect: Send + Sync + 'static {
    /// An open stream.
    type Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static;
    /// Opens a new stream.
    fn connect(&self) -> impl Future<Output = io::Result<Self::Stream>> + Send;
}

/// A stream on which the server sends one reply for each command.
pub struct Connection<S> {
    stream: S,
    unread: Vec<u8>,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    /// A connection on which nothing was sent yet.
    pub fn new(stream: S) -> Self {
        Connection { stream, unread: Vec::new() }
    }

    /// Sends one command.
    pub async fn send(&mut self, command: &[&str]) -> io::Result<()> {
        self.stream.write_all(&frame::encode(command)).await?;
        self.stream.flush().await
    }

    /// The next reply.
    pub async fn receive(&mut self) -> io::Result<Frame> {
        let mut chunk = [0; 16];
        let mut parsed = frame::parse(&self.unread)?;
        while parsed.is_none() {
            match self.stream.read(&mut chunk).await? {
                0 => return Err(io::ErrorKind::UnexpectedEof.into()),
                length => self.unread.extend(&chunk[..length]),
            }
            parsed = frame::parse(&self.unread)?;
        }
        let (frame, length) = parsed.expect("the loop has ended");
        self.unread = self.unread.split_off(length);
        Ok(frame)
    }
}

/// Connections to one server.
pub struct Pool<C: Connect> {
    connector: C,
    /// The places that no call has, those with a connection last.
    free: Mutex<Vec<Option<Connection<C::Stream>>>>,
    returned: Notify,
}

struct Place<'p, C: Connect> {
    pool: &'p Pool<C>,
    connection: Option<Connection<C::Stream>>,
    reply_was_read: bool,
}

impl<C: Connect> Drop for Place<'_, C> {
    fn drop(&mut self) {
        let mut free = self.pool.free.lock().expect("no holder panics");
        match self.reply_was_read {
            true => free.push(self.connection.take()),
            false => free.insert(0, None),
        }
        self.pool.returned.notify_waiters();
    }
}

impl<C: Connect> Pool<C> {
    /// A pool that has at most `size` connections open at once.
    pub fn new(connector: C, size: usize) -> Self {
        let free = Mutex::new((0..size).map(|_| None).collect());
        Pool { connector, free, returned: Notify::new() }
    }

    async fn place(&self) -> Place<'_, C> {
        loop {
            let returned = self.returned.notified();
            if let Some(connection) = self.free.lock().expect("no holder panics").pop() {
                return Place { pool: self, connection, reply_was_read: false };
            }
            returned.await;
        }
    }

    /// Sends `command` once, and returns its reply.
    pub async fn call(&self, command: &[&str]) -> io::Result<Frame> {
        let mut place = self.place().await;
        let connection = match &mut place.connection {
            Some(connection) => connection,
            empty => empty.insert(Connection::new(self.connector.connect().await?)),
        };
        connection.send(command).await?;
        let reply = connection.receive().await?;
        place.reply_was_read = true;
        Ok(reply)
    }

    /// Makes up to `attempts` calls, and returns the first reply.
    pub async fn call_with_retries(
        &self,
        command: &[&str],
        timeout: Duration,
        mut attempts: u32,
    ) -> io::Result<Frame> {
        loop {
            let result = tokio::select! {
            result = self.call(command) => result,
            () = tokio::time::sleep(timeout) => Err(io::ErrorKind::TimedOut.into()),
            };
            attempts -= 1;
            if result.is_ok() || attempts == 0 {
                return result;
            }
        }
    }
}
