//! The loop that serves one Kafka client.
//!
//! Each request is a 4-byte big-endian length followed by that many bytes. We handle requests one
//! at a time, and buffer the responses until we'd have to wait, so that pipelined requests share a
//! write. The buffers count toward [`NetConfig::max_buffered`](super::NetConfig::max_buffered).

use super::{SCRATCH_BYTES, Shared};
use crate::api::{self, Ends};
use bytes::{Buf, Bytes, BytesMut};
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::timeout;

/// How much input we read ahead while a request is pending, and how much output we buffer before
/// writing it.
const MAX_PIPELINED_BYTES: usize = 64 << 10;
/// The buffer space that a large request starts with. After that, it doubles as it fills up.
const INITIAL_CAPACITY: usize = 256 << 10;
/// The size limit for requests that don't carry records.
const MAX_SMALL_REQUEST_BYTES: usize = 1 << 20;
/// The size of the length in front of a request.
const LENGTH_BYTES: usize = 4;
/// The size of the API key, which is a request's first field.
const API_KEY_BYTES: usize = 2;

/// The error that ends a connection: the client disconnected, stalled, exceeded a limit, or sent an
/// invalid request.
struct Closed;

pub(super) struct Connection<S> {
    stream: S,
    ends: Ends,
    shared: Rc<Shared>,
    /// The bytes that we've received but haven't handled yet.
    input: BytesMut,
    /// The responses that we haven't written yet.
    output: BytesMut,
    /// This connection's share of the buffer budget, in bytes.
    reserved: usize,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Connection<S> {
    pub fn new(stream: S, ends: Ends, shared: &Rc<Shared>) -> Self {
        Connection {
            stream,
            ends,
            shared: Rc::clone(shared),
            input: BytesMut::new(),
            output: BytesMut::new(),
            reserved: 0,
        }
    }

    /// Serves the client until the connection ends.
    pub async fn run(mut self) {
        while self.serve_request().await.is_ok() {}
        // Send the responses to any requests that came before a bad one.
        let _ = self.flush().await;
    }

    /// Reads and handles one request.
    async fn serve_request(&mut self) -> Result<(), Closed> {
        let request = loop {
            if let Some(request) = self.take_request()? {
                break request;
            }
            self.flush().await?;
            let is_mid_request = !self.input.is_empty();
            let patience = self.shared.config.patience;
            let read = poll_fn(|cx| self.poll_read(cx));
            if is_mid_request {
                timeout(patience, read).await.map_err(|_| Closed)??
            } else {
                read.await?
            }
            self.reserve(0)?;
        };

        self.reserve(request.len())?;
        match self.await_response(request).await? {
            Some(response) if self.output.is_empty() => self.output = response,
            Some(response) => self.output.extend_from_slice(&response),
            None => {}
        }

        if self.output.len() > MAX_PIPELINED_BYTES {
            self.flush().await?;
        }
        self.reserve(0)
    }

    /// Removes the next request from the input, if it's complete, and strips its length.
    fn take_request(&mut self) -> Result<Option<Bytes>, Closed> {
        let Some(prefix) = self.input.first_chunk::<{ LENGTH_BYTES + API_KEY_BYTES }>() else {
            return Ok(None);
        };
        let [a, b, c, d, api_key @ ..] = *prefix;
        let len = usize::try_from(i32::from_be_bytes([a, b, c, d])).map_err(|_| Closed)?;
        let max_len = if api::has_records(i16::from_be_bytes(api_key)) {
            self.shared.config.max_request
        } else {
            MAX_SMALL_REQUEST_BYTES
        };
        if len > max_len || len < API_KEY_BYTES {
            return Err(Closed);
        }
        if self.input.len() < LENGTH_BYTES + len {
            return Ok(None);
        }

        self.input.advance(LENGTH_BYTES);
        let request = self.input.split_to(len).freeze();
        if self.input.is_empty() {
            // An idle connection shouldn't hold on to a buffer.
            self.input = BytesMut::new();
        }
        Ok(Some(request))
    }

    /// Returns how many bytes of the current request haven't arrived, or 0 if we don't know yet.
    fn missing_bytes(&self) -> usize {
        self.input
            .first_chunk()
            .copied()
            .map(i32::from_be_bytes)
            .and_then(|len| usize::try_from(len).ok())
            .map_or(0, |len| {
                (LENGTH_BYTES + len).saturating_sub(self.input.len())
            })
    }

    /// Reads more input. Small reads go through the shared scratch buffer, while the rest of a
    /// large request goes straight into `self.input`.
    fn poll_read(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Closed>> {
        let missing = self.missing_bytes();
        if missing > SCRATCH_BYTES {
            // Grow gradually, so that merely announcing a large request doesn't allocate it.
            let additional = self.input.len().max(INITIAL_CAPACITY).min(missing);
            self.input.reserve(additional);
            let read = ready!(pin!(self.stream.read_buf(&mut self.input)).poll(cx));
            return Poll::Ready(match read {
                Ok(1..) => Ok(()),
                _ => Err(Closed),
            });
        }

        let shared = Rc::clone(&self.shared);
        let mut scratch = shared.scratch.borrow_mut();
        let mut buffer = ReadBuf::new(&mut scratch);
        let read = ready!(Pin::new(&mut self.stream).poll_read(cx, &mut buffer));
        if read.is_err() || buffer.filled().is_empty() {
            return Poll::Ready(Err(Closed));
        }
        self.input.extend_from_slice(buffer.filled());
        Poll::Ready(Ok(()))
    }

    /// Handles a request, and cancels it if the client disconnects in the meantime.
    ///
    /// Produce requests aren't canceled that way, because a producer with `acks=0` closes its
    /// connection while its last requests are still waiting here.
    async fn await_response(&mut self, request: Bytes) -> Result<Option<BytesMut>, Closed> {
        let has_records = api::has_records(request.clone().get_i16());
        let mut response = pin!(api::answer(
            Rc::clone(&self.shared.host),
            self.ends,
            request
        ));

        // If we have to wait, send the earlier responses first.
        let first_poll = poll_fn(|cx| Poll::Ready(response.as_mut().poll(cx)));
        match first_poll.await {
            Poll::Ready(response) => return response.map_err(|_| Closed),
            Poll::Pending => self.flush().await?,
        }

        // Keep reading, because that's how we notice a disconnect.
        let response = poll_fn(|cx| {
            if let Poll::Ready(response) = response.as_mut().poll(cx) {
                return Poll::Ready(Ok(response));
            }
            while !has_records && self.input.len() < MAX_PIPELINED_BYTES {
                if let Err(closed) = ready!(self.poll_read(cx)) {
                    return Poll::Ready(Err(closed));
                }
            }
            Poll::Pending
        });
        response.await?.map_err(|_| Closed)
    }

    /// Writes the buffered responses. Fails if the client stops reading for too long.
    async fn flush(&mut self) -> Result<(), Closed> {
        if self.output.is_empty() {
            return Ok(());
        }
        self.reserve(0)?;

        let patience = self.shared.config.patience;
        while !self.output.is_empty() {
            match timeout(patience, self.stream.write(&self.output)).await {
                Ok(Ok(written @ 1..)) => self.output.advance(written),
                _gone_or_too_slow => {
                    self.output.clear();
                    return Err(Closed);
                }
            }
        }

        self.output = BytesMut::new();
        self.reserve(0)
    }

    /// Sets our share of the buffer budget to the size of our buffers plus `request_bytes`. Fails
    /// if we need memory and the budget is exceeded.
    fn reserve(&mut self, request_bytes: usize) -> Result<(), Closed> {
        let needed = self.input.capacity() + self.output.capacity() + request_bytes;
        let total = self.shared.buffered.get() - self.reserved + needed;
        self.shared.buffered.set(total);
        self.reserved = needed;

        if needed > 0 && total > self.shared.config.max_buffered {
            Err(Closed)
        } else {
            Ok(())
        }
    }
}

impl<S> Drop for Connection<S> {
    fn drop(&mut self) {
        let total = self.shared.buffered.get();
        self.shared.buffered.set(total - self.reserved);
    }
}
