//! Stage 5: a connection to the server, and a pool of connections that many callers share.

use crate::frame::{self, Frame};
use std::io;
// lab: yours
use std::sync::Mutex;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
// lab: yours
use tokio::sync::Semaphore;
// Only this stage's tests use the crate. Without this line, cargo would call it unused.
use tokio_test as _;

/// Opens streams to the server: sockets in a real program, pipes in the tests. Dropping a stream closes it.
pub trait Connect: Send + Sync + 'static {
    /// An open stream.
    type Stream: AsyncRead + AsyncWrite + Unpin + Send + 'static;
    /// Opens a new stream.
    fn connect(&self) -> impl Future<Output = io::Result<Self::Stream>> + Send;
}

/// A stream on which the server sends one reply for each command, in order. Add the fields that you need.
pub struct Connection<S> {
    stream: S,
    // lab: yours begin
    /// Bytes that were read and are not yet part of a returned frame.
    buffer: Vec<u8>,
    // lab: yours end
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    /// Creates a connection that hasn't sent anything yet.
    pub fn new(stream: S) -> Self {
        // lab: starter Connection { stream }
        // lab: yours begin
        let buffer = Vec::new();
        Connection { stream, buffer }
        // lab: yours end
    }

    /// Sends one command.
    pub async fn send(&mut self, command: &[&str]) -> io::Result<()> {
        self.stream.write_all(&frame::encode(command)).await?;
        self.stream.flush().await
    }

    /// **Task 5.2**: returns the next reply as soon as all of it has arrived.
    ///
    /// This must work no matter how the stream splits or joins the bytes. One reply may arrive in
    /// several pieces, and several replies may arrive together.
    ///
    /// If the stream ends before the reply is complete, returns an error of kind `UnexpectedEof`.
    /// Errors from the stream and from [`frame::parse`] are passed on to the caller.
    pub async fn receive(&mut self) -> io::Result<Frame> {
        loop {
            // Parse first. If the last read brought two replies, another read could wait forever.
            if let Some((frame, length)) = frame::parse(&self.buffer)? {
                self.buffer.drain(..length);
                return Ok(frame);
            }
            if self.stream.read_buf(&mut self.buffer).await? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}

/// Connections to one server. Add the fields that you need.
pub struct Pool<C: Connect> {
    connector: C,
    // lab: yours begin
    /// One permit for each connection that may be in use.
    permits: Semaphore,
    /// Connections on which every command has had its reply.
    idle: Mutex<Vec<Connection<C::Stream>>>,
    // lab: yours end
}

impl<C: Connect> Pool<C> {
    /// Creates a pool that never has more than `size` connections open. `size` is at least 1.
    pub fn new(connector: C, size: usize) -> Self {
        // lab: starter Pool { connector }
        // lab: yours
        Pool {
            connector,
            permits: Semaphore::new(size),
            idle: Mutex::default(),
        }
    }

    /// **Task 5.3**: sends `command` once and returns the reply to that command.
    ///
    /// The call uses an idle connection if there is one. If there isn't, it opens a new connection
    /// as long as fewer than `size` are open, and otherwise it waits.
    ///
    /// After a reply, the connection is reused, even if the reply was a [`Frame::Error`]. After an
    /// I/O error, the connection is closed.
    ///
    /// The caller may cancel the call by dropping the future at any `.await`. If it does, no other
    /// call may receive the canceled call's reply or be left waiting because of the canceled call.
    pub async fn call(&self, command: &[&str]) -> io::Result<Frame> {
        // Declared first, so dropped last: no waiting call connects before ours has closed.
        let _permit = self.permits.acquire().await.map_err(io::Error::other)?;
        // The future owns the connection, so an error or a cancellation closes it.
        let mut connection = self.take().await?;
        connection.send(command).await?;
        let reply = connection.receive().await?;
        // Only now. Any earlier, a cancelled call would leave its reply to the next caller.
        self.put_back(connection);
        Ok(reply)
    }

    /// **Task 5.4**: tries the call up to `attempts` times, with no pause in between, and returns
    /// the first reply. `attempts` is at least 1.
    ///
    /// An attempt can fail in two ways:
    ///
    /// - It gets an I/O error.
    /// - It hasn't finished after `timeout`, which includes any time spent waiting for a
    ///   connection. That's an error of kind `TimedOut`.
    ///
    /// If every attempt fails, returns the error from the last one.
    pub async fn call_with_retries(
        &self,
        command: &[&str],
        timeout: Duration,
        attempts: u32,
    ) -> io::Result<Frame> {
        let mut error = io::ErrorKind::InvalidInput.into();
        for _ in 0..attempts {
            // A timeout drops the call with its connection. A retry on that connection would read
            // the late first reply, and leave its own to the next caller.
            match tokio::time::timeout(timeout, self.call(command)).await {
                Ok(Ok(reply)) => return Ok(reply),
                Ok(Err(failed)) => error = failed,
                Err(elapsed) => error = elapsed.into(),
            }
        }
        Err(error)
    }
    // lab: yours begin

    /// An idle connection, or a new one. The caller holds a permit.
    async fn take(&self) -> io::Result<Connection<C::Stream>> {
        // In the head of the `match`, the guard would block all other calls while we connect.
        let idle = self.idle.lock().expect("no holder panics").pop();
        match idle {
            Some(connection) => Ok(connection),
            None => Ok(Connection::new(self.connector.connect().await?)),
        }
    }

    fn put_back(&self, connection: Connection<C::Stream>) {
        self.idle.lock().expect("no holder panics").push(connection);
    }
    // lab: yours end
}
