//! The loop that serves one client: read what has arrived, execute the complete requests, and write
//! the responses.
//!
//! Most connections are idle most of the time, so they borrow their buffers from the thread. A
//! connection only keeps one while a request is incomplete or its client is slow to read, and then
//! it counts toward [`NetConfig::buffers_max`](super::NetConfig::buffers_max).

use super::{CounterGuard, Server};
use crate::serve::{Then, serve};
use cache::wire::{Command, Decoder, Refusal, Request};
use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::mem::{MaybeUninit, take};
use std::ops::Range;
use std::pin::Pin;
use std::task::{Poll, ready};
use std::thread::LocalKey;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::timeout;

const MAX_READ_BYTES: usize = 16 << 10;
/// Once this much output has built up, we write it even if more requests are waiting.
const FLUSH_BYTES: usize = 64 << 10;
/// memcached's limit for a command line that's followed by data.
const MAX_STORAGE_LINE_LEN: usize = 2048;
/// A client may pause indefinitely in a request up to this size. People who type their commands do
/// that, and it costs little memory.
const SMALL_BUFFER_BYTES: usize = 2048;
/// How long we keep reading from a connection that we're closing. If a socket is closed with unread
/// input, the client may lose the last response.
const LINGER: Duration = Duration::from_secs(1);

const BUFFERS_FULL: &str = "SERVER_ERROR too much is held for slow clients: try again later";

thread_local! {
    /// A spare input buffer. The connections on a thread take turns with it, so that most requests
    /// don't allocate.
    static INPUT: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
    /// A spare output buffer.
    static OUTPUT: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Clears `buffer` and leaves it in `slot` for the next connection, unless it has grown too large.
fn recycle(mut buffer: Vec<u8>, slot: &'static LocalKey<Cell<Vec<u8>>>, max_capacity: usize) {
    if buffer.capacity() <= max_capacity {
        buffer.clear();
        slot.set(buffer);
    }
}

/// The first byte of a request in memcached's binary protocol.
const BINARY_MAGIC: u8 = 0x80;

/// Returns true if `request`, the last line of `input`, looks like the start of an HTTP request.
///
/// A browser can be tricked into sending a request to a local port, and its later lines could
/// contain commands. Like memcached, we close such a connection.
fn is_http(request: &Request<'_>, input: &[u8]) -> bool {
    let unknown = matches!(request.command, Command::Refused(Refusal::Unknown));
    let last_word = || {
        input
            .trim_ascii_end()
            .rsplit(u8::is_ascii_whitespace)
            .next()
    };
    unknown && last_word().is_some_and(|word| word.starts_with(b"HTTP/"))
}

/// Returns true if the decoder gave up on a line. We then can't tell where the next request starts.
fn is_line_too_long(request: &Request<'_>) -> bool {
    matches!(request.command, Command::Refused(Refusal::LongLine))
}

/// Returns true if `input` starts with a command whose line length memcached doesn't limit.
fn is_get(input: &[u8]) -> bool {
    input.starts_with(b"get ") || input.starts_with(b"gets ")
}

/// How to close a connection.
enum Close {
    /// The client has disconnected or stalled, or we're giving up in the middle of a response.
    Now,
    /// Every response has been written. Give the client time to read them.
    Gracefully,
    /// Send this line, and then close gracefully.
    WithError(&'static str),
}

impl From<io::Error> for Close {
    fn from(_: io::Error) -> Close {
        Close::Now
    }
}

pub(super) struct Connection<'s, S> {
    stream: S,
    server: &'s Server,
    decoder: Decoder,
    /// The decoder's limit for a line, in bytes. It's only raised while a long `get` is arriving.
    max_line_len: usize,
    /// The bytes that haven't been decoded yet. Between reads, that's at most one partial request.
    input: Vec<u8>,
    /// The index of the first newline in `input`, or how far we've searched for it.
    line_end: usize,
    /// This connection's share of the buffer budget.
    reserved: CounterGuard<'s>,
}

impl<'s, S: AsyncRead + AsyncWrite + Unpin> Connection<'s, S> {
    pub fn new(stream: S, server: &'s Server) -> Self {
        Connection {
            stream,
            server,
            decoder: Decoder::new(server.config.store.item_max),
            max_line_len: server.config.store.item_max,
            input: Vec::new(),
            line_end: 0,
            reserved: CounterGuard::new(&server.buffered, 0),
        }
    }

    /// Serves the client until the connection ends.
    pub async fn run(mut self) {
        let close = match self.read().await {
            Ok(()) if self.input.first() == Some(&BINARY_MAGIC) => self.reject_binary().await,
            Ok(()) => loop {
                let mut result = self.handle_input().await;
                if result.is_ok() {
                    result = self.read().await;
                }
                if let Err(close) = result {
                    break close;
                }
            },
            Err(close) => close,
        };

        let written = match close {
            Close::Now => return,
            Close::Gracefully => Ok(()),
            Close::WithError(text) => {
                let mut line = format!("{text}\r\n").into_bytes();
                self.write(&mut line, 0).await
            }
        };
        if written.is_ok() {
            let _ = timeout(LINGER, self.linger()).await;
        }
    }

    /// Executes every complete request in `self.input`, and writes the responses.
    async fn handle_input(&mut self) -> Result<(), Close> {
        // The input usually ends in a newline, which saves us the search.
        if self.input.last() != Some(&b'\n') && self.is_line_incomplete() {
            return self.reserve(self.input.capacity());
        }

        let input = take(&mut self.input);
        let mut output = OUTPUT.take();
        let mut used = 0;
        let normal_limit = self.server.config.store.item_max;
        let get_limit = self.server.config.buffers_max;
        loop {
            let (consumed, request) = self.decoder.advance(&input[used..]);
            let stuck = consumed == 0
                && request
                    .as_ref()
                    .is_some_and(|request| !is_line_too_long(request));
            assert!(
                consumed <= input.len() - used && !stuck,
                "`Decoder::advance` (task 1.5) has used up {consumed} of {} bytes: a request uses \
                 up at least one",
                input.len() - used
            );

            // A `get` may be longer than other lines, so decode it again with a higher limit.
            if request.as_ref().is_some_and(is_line_too_long)
                && self.max_line_len < get_limit
                && is_get(&input[used..])
            {
                self.reset_decoder(get_limit);
                continue;
            }

            used += consumed;
            let Some(mut request) = request else { break };
            if self.max_line_len != normal_limit {
                self.reset_decoder(normal_limit);
            }

            if is_http(&request, &input[..used]) {
                self.write(&mut output, input.capacity()).await?;
                return Err(Close::Gracefully);
            }
            self.execute(&mut request, &mut output, input.capacity())
                .await?;
        }

        self.keep_partial_request(input, used)?;
        self.write(&mut output, 0).await?;
        recycle(output, &OUTPUT, 2 * FLUSH_BYTES);
        Ok(())
    }

    /// Replaces the decoder with one that has this line limit. The next byte must start a request.
    fn reset_decoder(&mut self, max_line_len: usize) {
        self.decoder = Decoder::new(max_line_len);
        self.max_line_len = max_line_len;
    }

    /// Responds to a request in memcached's binary protocol with an "unknown command" error.
    async fn reject_binary(&mut self) -> Close {
        const TEXT: &[u8] = b"Unknown command: this server speaks the text protocol only";
        const STATUS_UNKNOWN_COMMAND: u8 = 0x81;
        // The positions of the header's fields. For the status and the length, it's the low byte.
        const OPCODE: usize = 1;
        const STATUS: usize = 7;
        const BODY_LEN: usize = 11;
        const OPAQUE: Range<usize> = 12..16;

        let mut header = [0; 24];
        header[0] = BINARY_MAGIC + 1;
        header[STATUS] = STATUS_UNKNOWN_COMMAND;
        header[BODY_LEN] = TEXT.len() as u8;
        // A response echoes the request's opcode and its opaque tag.
        header[OPCODE] = self.input.get(OPCODE).copied().unwrap_or(0);
        if let Some(opaque) = self.input.get(OPAQUE) {
            header[OPAQUE].copy_from_slice(opaque);
        }

        let mut response = [&header[..], TEXT].concat();
        match self.write(&mut response, 0).await {
            Ok(()) => Close::Gracefully,
            Err(close) => close,
        }
    }

    /// Executes one request, and writes `output` whenever it gets large. `input_bytes` is the
    /// capacity of the buffer that `request` borrows from.
    async fn execute(
        &mut self,
        request: &mut Request<'_>,
        output: &mut Vec<u8>,
        input_bytes: usize,
    ) -> Result<(), Close> {
        loop {
            let clock = self.server.clock();
            let then = serve(request, &mut self.server, clock, output);
            if then != Then::Continue || output.len() >= FLUSH_BYTES {
                self.write(output, input_bytes).await?;
            }
            match then {
                Then::Continue => return Ok(()),
                Then::Again => {}
                Then::Close => return Err(Close::Gracefully),
            }
        }
    }

    /// Reads more bytes into `self.input`. They go through the stack first, so that a connection
    /// doesn't need a buffer while it waits.
    async fn read(&mut self) -> Result<(), Close> {
        let patience = self.server.config.patience;
        let is_in_long_request = self.input.len() > SMALL_BUFFER_BYTES;
        let Connection { stream, input, .. } = self;
        let read = poll_fn(|cx| {
            let mut stack_buffer = [MaybeUninit::uninit(); MAX_READ_BYTES];
            let mut buffer = ReadBuf::uninit(&mut stack_buffer);
            ready!(Pin::new(&mut *stream).poll_read(cx, &mut buffer))?;
            if input.capacity() == 0 {
                *input = INPUT.take();
            }
            input.extend_from_slice(buffer.filled());
            Poll::Ready(io::Result::Ok(buffer.filled().len()))
        });

        let count = if is_in_long_request {
            timeout(patience, read).await.map_err(|_| Close::Now)??
        } else {
            read.await?
        };
        if count == 0 { Err(Close::Now) } else { Ok(()) }
    }

    /// Returns true if the first line is unfinished and still within the limit, so there's no point
    /// in decoding it yet.
    ///
    /// The search resumes where it left off. Otherwise a megabyte that arrives byte by byte would
    /// be scanned a million times.
    fn is_line_incomplete(&mut self) -> bool {
        let end = self.input[self.line_end..]
            .iter()
            .position(|byte| *byte == b'\n');
        self.line_end += end.unwrap_or(self.input.len() - self.line_end);
        end.is_none() && self.line_end <= self.max_line_len
    }

    /// Keeps whatever follows the first `used` bytes of `input` until the rest of it arrives.
    fn keep_partial_request(&mut self, input: Vec<u8>, used: usize) -> Result<(), Close> {
        self.line_end = 0;
        if used == input.len() {
            recycle(input, &INPUT, SMALL_BUFFER_BYTES);
            return self.reserve(0);
        }

        self.input = match used {
            0 => input,
            _ => input[used..].to_vec(),
        };
        if !self.is_line_incomplete() && self.line_end > MAX_STORAGE_LINE_LEN {
            return Err(Close::WithError(Refusal::LongLine.as_str()));
        }
        self.reserve(self.input.capacity())
    }

    /// Writes and clears `output`. If the client makes us wait, our buffers count toward the
    /// budget, including the `input_bytes` that the caller holds.
    async fn write(&mut self, output: &mut Vec<u8>, input_bytes: usize) -> Result<(), Close> {
        if output.is_empty() {
            return Ok(());
        }

        let first_attempt = poll_fn(|cx| {
            let written = Pin::new(&mut self.stream).poll_write(cx, output);
            Poll::Ready(written)
        });
        let mut written = match first_attempt.await {
            Poll::Ready(Ok(0)) => return Err(Close::Now),
            Poll::Ready(written) => written?,
            Poll::Pending => 0,
        };

        if written < output.len() {
            // An error message in the middle of a response would be useless.
            self.reserve(self.input.capacity() + input_bytes + output.capacity())
                .map_err(|_| Close::Now)?;
            let server = self.server;
            let _blocked = CounterGuard::new(&server.blocked_writers, 1);
            while written < output.len() {
                let more = self.stream.write(&output[written..]);
                match timeout(server.config.patience, more).await {
                    Ok(Ok(0)) | Err(_) => return Err(Close::Now),
                    Ok(more) => written += more?,
                }
            }
            self.reserve(self.input.capacity())?;
        }
        output.clear();
        Ok(())
    }

    /// Sets this connection's share of the buffer budget. Fails if the budget is exceeded, unless
    /// the share is small.
    fn reserve(&mut self, bytes: usize) -> Result<(), Close> {
        if bytes == self.reserved.count {
            return Ok(());
        }
        let total = self.reserved.set(bytes);
        if bytes > SMALL_BUFFER_BYTES && total > self.server.config.buffers_max {
            return Err(Close::WithError(BUFFERS_FULL));
        }
        Ok(())
    }

    /// Closes our half of the connection, and discards input until the client closes the other.
    async fn linger(&mut self) -> io::Result<()> {
        self.stream.shutdown().await?;
        // This is on the heap, because an array would make every connection's future larger.
        let mut discard = vec![0; 4096];
        while self.stream.read(&mut discard).await? > 0 {}
        Ok(())
    }
}
