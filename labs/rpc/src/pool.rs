//! Stage 5: a connection to the server, and a pool of connections that many callers share.

use crate::frame::{self, Frame};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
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
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    /// Creates a connection that hasn't sent anything yet.
    pub fn new(stream: S) -> Self {
        Connection { stream }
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
        todo!("task 5.2")
    }
}

/// Connections to one server. Add the fields that you need.
pub struct Pool<C: Connect> {
    connector: C,
}

impl<C: Connect> Pool<C> {
    /// Creates a pool that never has more than `size` connections open. `size` is at least 1.
    pub fn new(connector: C, size: usize) -> Self {
        Pool { connector }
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
        todo!("task 5.3")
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
        todo!("task 5.4")
    }
}
