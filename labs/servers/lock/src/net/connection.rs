//! Serves one client: reads its commands, has the node run them, and writes the replies.
//!
//! A connection keeps reading while it waits for the node or for a full socket. Everything that it
//! buffers counts against a limit that all connections share.

use super::Shared;
use crate::resp::{Batch, Replies, Session};
use crate::wire::{CommandReader, Frame, Pipeline, WireError};
use node::shell::{Answers, Asked, ShellError};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::timeout;

/// While a client's command is waiting, we stop reading once this much more input is buffered.
const MAX_READ_AHEAD_BYTES: usize = 64 << 10;
/// Roughly what it costs to keep one read in memory, on top of its bytes.
const CHUNK_OVERHEAD_BYTES: usize = 64;
/// How long we keep reading after we've sent a fatal error. Closing a socket that has unread input
/// resets the connection, and the client could lose the error message.
const LINGER: Duration = Duration::from_secs(1);

/// How to close a connection.
enum Close {
    /// The client disconnected, asked to quit, or isn't reading its replies.
    Silently,
    /// Send the client this error first.
    WithError(String),
}

impl From<io::Error> for Close {
    fn from(_: io::Error) -> Close {
        Close::Silently
    }
}

pub(super) struct Connection<S> {
    stream: S,
    shared: Rc<Shared>,
    client: u64,
    /// Moves into each batch, and comes back with the batch's last replies.
    session: Session,
    reader: CommandReader,
    /// The complete commands that haven't run yet, and the arguments of the next one so far.
    pipeline: Pipeline,
    /// What arrived while the client wasn't reading its replies, one entry for each read.
    undecoded: VecDeque<Vec<u8>>,
    /// The memory that `undecoded` takes, in bytes.
    undecoded_size: usize,
    /// The start of an argument whose end hasn't arrived yet.
    partial: Vec<u8>,
    /// The size of the running batch, which stays in memory while it waits for a lock.
    in_flight_size: usize,
    /// This connection's share of [`Shared::buffered`].
    reserved: usize,
    /// An error in the input. We report it after replying to all the commands before it.
    protocol_error: Option<WireError>,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    pub fn new(stream: S, shared: Rc<Shared>, client: u64) -> Self {
        Connection {
            stream,
            shared,
            client,
            session: Session::default(),
            reader: CommandReader::default(),
            pipeline: Pipeline::default(),
            undecoded: VecDeque::new(),
            undecoded_size: 0,
            partial: Vec::new(),
            in_flight_size: 0,
            reserved: 0,
            protocol_error: None,
        }
    }

    /// Serves the client until the connection closes.
    pub async fn run(mut self) {
        let close = loop {
            if let Err(close) = self.serve_batch().await {
                break close;
            }
        };

        if let Close::WithError(text) = close {
            let mut bytes = Vec::new();
            Frame::error(format!("ERR {text}")).encode(Default::default(), &mut bytes);
            if self.write(&bytes).await.is_ok() {
                let _ = timeout(LINGER, self.linger()).await;
            }
        }
    }

    /// Runs the commands that are complete. If there aren't any, reads once first.
    async fn serve_batch(&mut self) -> Result<(), Close> {
        // Commands may have arrived while the previous batch was waiting.
        if self.pipeline.is_empty() {
            poll_fn(|cx| self.poll_read(cx)).await?;
        }

        if !self.pipeline.is_empty() {
            let batch = Batch {
                client: self.client,
                session: std::mem::take(&mut self.session),
                commands: self.pipeline.take_complete(),
                from: 0,
            };
            self.in_flight_size = batch.commands.size() + batch.session.size();
            let _busy = BusyGuard::new(&self.shared);
            self.run_batch(batch).await?;
            self.in_flight_size = 0;
        }

        if let Some(err) = &self.protocol_error
            && self.pipeline.is_empty()
        {
            return Err(Close::WithError(err.to_string()));
        }
        self.update_reservation(0)
    }

    /// Decodes the next piece of input.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Close>> {
        let Some(bytes) = self.undecoded.pop_front() else {
            return self.poll_stream(cx, Self::decode);
        };
        self.undecoded_size -= bytes.len() + CHUNK_OVERHEAD_BYTES;
        if self.undecoded.is_empty() {
            self.undecoded = VecDeque::new();
        }
        self.decode(&bytes);
        Poll::Ready(Ok(()))
    }

    /// Reads into the shared buffer, and passes the bytes to `consume`.
    fn poll_stream(
        &mut self,
        cx: &mut Context<'_>,
        consume: fn(&mut Self, &[u8]),
    ) -> Poll<Result<(), Close>> {
        let shared = Rc::clone(&self.shared);
        let mut scratch = shared.scratch.borrow_mut();
        let mut buffer = ReadBuf::new(&mut scratch);
        ready!(Pin::new(&mut self.stream).poll_read(cx, &mut buffer))?;
        let bytes = buffer.filled();
        if bytes.is_empty() {
            return Poll::Ready(Err(Close::Silently));
        }
        consume(self, bytes);
        Poll::Ready(Ok(()))
    }

    fn stash(&mut self, bytes: &[u8]) {
        self.undecoded.push_back(bytes.to_vec());
        self.undecoded_size += bytes.len() + CHUNK_OVERHEAD_BYTES;
    }

    /// Adds the commands in `bytes` to `pipeline`, and keeps any incomplete argument for the next
    /// call.
    fn decode(&mut self, bytes: &[u8]) {
        if self.protocol_error.is_some() {
            return; // We can't tell where the next command starts.
        }

        // Avoid copying the input, unless it continues an earlier read.
        let direct = self.partial.is_empty();
        if !direct {
            self.partial.extend_from_slice(bytes);
        }
        let input = if direct { bytes } else { &self.partial };
        match self.reader.read(input, &mut self.pipeline) {
            Ok(used) if direct => self.partial.extend_from_slice(&bytes[used..]),
            Ok(used) => {
                self.partial.drain(..used);
            }
            Err(err) => self.protocol_error = Some(err),
        }

        // Free the buffer, because its capacity counts against the shared limit.
        if self.partial.is_empty() {
            self.partial = Vec::new();
        }
    }

    /// Runs `batch` and writes its replies. The node may hand back the rest of the batch, so this
    /// can take several rounds.
    async fn run_batch(&mut self, batch: Batch) -> Result<(), Close> {
        let may_wait = may_wait_for_lock(&batch.commands);
        let mut next = Some(Box::new(batch));
        while let Some(batch) = next {
            self.shared.backlog.wait_for_room(&self.shared.shell).await;
            let replies = match self.shared.shell.ask(*batch) {
                Ok(Asked::Answered(replies)) => replies,
                Ok(Asked::Waits(answers)) => self.await_replies(answers, may_wait).await?,
                Err(err) => return Err(stopped(&err)),
            };

            self.write(&replies.bytes).await?;
            if replies.close {
                return Err(Close::Silently);
            }
            self.session = replies.session;
            next = replies.rest;
        }
        Ok(())
    }

    /// Writes the replies in `answers` as they arrive, and returns the last [`Replies`] without its
    /// bytes. Keeps reading from the client in the meantime.
    ///
    /// If the batch `may_wait` for a lock, we take the end of the input to mean that the client is
    /// gone, which cancels the operation. Otherwise the batch is only waiting for the disk, and a
    /// client that has closed its side may still read the replies.
    async fn await_replies(
        &mut self,
        mut answers: Answers<crate::resp::RespServer>,
        may_wait: bool,
    ) -> Result<Replies, Close> {
        let mut last: Option<Replies> = None;
        let mut input_open = true;
        self.update_reservation(0)?;

        loop {
            let next = {
                let mut next = std::pin::pin!(answers.next());
                poll_fn(|cx| match next.as_mut().poll(cx) {
                    Poll::Ready(next) => Poll::Ready(Ok(next)),
                    Poll::Pending => self.poll_read_ahead(cx, &mut input_open, may_wait).map(Err),
                })
                .await?
            };

            match next {
                Ok(Some(mut replies)) => {
                    self.write(&std::mem::take(&mut replies.bytes)).await?;
                    last = Some(replies);
                }
                Ok(None) => return last.ok_or(Close::Silently),
                Err(err) => return Err(stopped(&err)),
            }
        }
    }

    /// Buffers the input that arrives during [`Self::await_replies`]. Only completes if the
    /// connection has to close.
    fn poll_read_ahead(
        &mut self,
        cx: &mut Context<'_>,
        input_open: &mut bool,
        may_wait: bool,
    ) -> Poll<Close> {
        while *input_open
            && self.partial.len() < MAX_READ_AHEAD_BYTES
            && self.pipeline.size() < MAX_READ_AHEAD_BYTES
        {
            match ready!(self.poll_read(cx)).and_then(|()| self.update_reservation(0)) {
                Ok(()) => {}
                Err(Close::Silently) if !may_wait => *input_open = false,
                Err(close) => return Poll::Ready(close),
            }
        }
        Poll::Pending
    }

    /// Writes all of `bytes`. The write timeout only starts if the socket can't take them right
    /// away.
    async fn write(&mut self, bytes: &[u8]) -> Result<(), Close> {
        if bytes.is_empty() {
            return Ok(());
        }

        let first_attempt = poll_fn(|cx| {
            let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
            Poll::Ready(written)
        });
        let written = match first_attempt.await {
            Poll::Ready(Ok(0)) => return Err(Close::Silently),
            Poll::Ready(written) => written?,
            Poll::Pending => 0,
        };
        if written == bytes.len() {
            return Ok(());
        }
        self.write_slowly(&bytes[written..]).await
    }

    /// Writes to a client whose socket is full, and keeps reading in the meantime. Libraries such
    /// as redis-py send a whole pipeline before they read a reply, so if we stopped reading, both
    /// sides would wait for each other.
    ///
    /// We do stop reading when the buffers reach three quarters of the shared limit. A client that
    /// sends faster than it reads then has to slow down, and the other clients still have room.
    async fn write_slowly(&mut self, mut remaining: &[u8]) -> Result<(), Close> {
        let write_timeout = self.shared.config.write_timeout;
        let max_buffered = self.shared.config.max_buffered;
        let mut input_open = true;
        while !remaining.is_empty() {
            // An error message in the middle of a reply would be useless.
            self.update_reservation(remaining.len())
                .map_err(|_| Close::Silently)?;
            let has_room = self.shared.buffered.get() < max_buffered - max_buffered / 4;
            let progress =
                poll_fn(
                    |cx| match Pin::new(&mut self.stream).poll_write(cx, remaining) {
                        Poll::Ready(Ok(written @ 1..)) => Poll::Ready(Ok(written)),
                        Poll::Ready(_) => Poll::Ready(Err(Close::Silently)),
                        Poll::Pending if input_open && has_room => {
                            // A client that has closed its side may still read.
                            input_open = ready!(self.poll_stream(cx, Self::stash)).is_ok();
                            Poll::Ready(Ok(0))
                        }
                        Poll::Pending => Poll::Pending,
                    },
                );
            let written = timeout(write_timeout, progress)
                .await
                .map_err(|_| Close::Silently)??;
            remaining = &remaining[written..];
        }
        self.update_reservation(0)
    }

    /// Counts this connection's buffers, plus `unwritten` bytes of replies, against the shared
    /// limit. Fails if the total is over the limit, unless our share is zero or hasn't changed.
    fn update_reservation(&mut self, unwritten: usize) -> Result<(), Close> {
        let held = self.undecoded_size + self.pipeline.size() + self.session.size();
        let needed = self.partial.capacity() + held + self.in_flight_size + unwritten;
        if needed == self.reserved {
            return Ok(());
        }

        let total = self.shared.buffered.get() - self.reserved + needed;
        self.shared.buffered.set(total);
        self.reserved = needed;
        if needed > 0 && total > self.shared.config.max_buffered {
            return Err(Close::WithError(
                "the server holds too much for slow clients: try again later".into(),
            ));
        }
        Ok(())
    }

    /// Closes our side, and discards the input until the client closes its side. See [`LINGER`].
    async fn linger(&mut self) -> io::Result<()> {
        self.stream.shutdown().await?;
        let mut discarded = [0; 4096];
        while self.stream.read(&mut discarded).await? > 0 {}
        Ok(())
    }
}

/// Returns true if one of the commands is a `LOCK.ACQUIRE` with `WAIT`.
fn may_wait_for_lock(commands: &Pipeline) -> bool {
    let mut commands = (0..commands.len()).filter_map(|index| commands.get(index));
    commands.any(|command| {
        command.arg(0).eq_ignore_ascii_case(b"LOCK.ACQUIRE")
            && command.from(3).any(|arg| arg.eq_ignore_ascii_case(b"WAIT"))
    })
}

fn stopped(err: &ShellError) -> Close {
    Close::WithError(err.to_string())
}

impl<S> Drop for Connection<S> {
    fn drop(&mut self) {
        let total = self.shared.buffered.get();
        self.shared.buffered.set(total - self.reserved);
    }
}

/// Counts a connection in [`Shared::busy`] until it's dropped, even if its task is aborted.
struct BusyGuard(Rc<Shared>);

impl BusyGuard {
    fn new(shared: &Rc<Shared>) -> BusyGuard {
        shared.busy.set(shared.busy.get() + 1);
        BusyGuard(Rc::clone(shared))
    }
}

impl Drop for BusyGuard {
    fn drop(&mut self) {
        self.0.busy.set(self.0.busy.get() - 1);
    }
}
