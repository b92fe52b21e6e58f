//! One client: reads, carries out requests, and writes the answers.

use super::{CounterGuard, Server};
use crate::serve::{Then, serve};
use cache::wire::{Command, Decoder, Refusal, Request};
use std::cell::Cell;
use std::future::poll_fn;
use std::io;
use std::mem::{MaybeUninit, take};
use std::pin::Pin;
use std::task::{Poll, ready};
use std::thread::LocalKey;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, ReadBuf};
use tokio::time::timeout;

/// The maximum number of bytes of one read.
const MAX_READ_BYTES: usize = 16 << 10;
/// Answers of this length in bytes are written, although more requests have arrived.
const FLUSH_BYTES: usize = 64 << 10;
/// In memcached, a line that is followed by data has at most this length in bytes.
const MAX_STORAGE_LINE_LEN: usize = 2048;
/// A client may pause for any time within a request of at most this many bytes. People who type do
/// so, and it costs little memory.
const SMALL_BUFFER_BYTES: usize = 2048;
/// How long a connection that the server closes is still read. If a socket is closed with unread
/// input, the client may lose the last answer.
const LINGER: Duration = Duration::from_secs(1);

/// Incomplete requests and unread answers need all the memory that is allowed for them.
const BUFFERS_FULL: &str = "SERVER_ERROR too much is held for slow clients: try again later";

thread_local! {
    /// The buffer for received bytes. The connections of a thread pass it on to each other, so that
    /// most requests need no allocation.
    static INPUT: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
    /// The same for answers.
    static OUTPUT: Cell<Vec<u8>> = const { Cell::new(Vec::new()) };
}

/// Passes an empty buffer on to the next connection, unless it has become too large.
fn recycle(mut buffer: Vec<u8>, slot: &'static LocalKey<Cell<Vec<u8>>>, max_capacity: usize) {
    if buffer.capacity() <= max_capacity {
        buffer.clear();
        slot.set(buffer);
    }
}

/// The first byte of a client that uses the binary protocol.
const BINARY_MAGIC: u8 = 0x80;

/// Whether a line that is not a command is the first line of an HTTP request. Browsers can be made
/// to send requests to local ports, and the following lines could contain commands. So the
/// connection is closed, as in memcached.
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

/// Whether the connection ends after this request, because the beginning of the next one is unknown.
fn is_line_too_long(request: &Request<'_>) -> bool {
    matches!(request.command, Command::Refused(Refusal::LongLine))
}

/// Whether `input` starts with one of the commands whose line memcached doesn't limit.
fn is_get(input: &[u8]) -> bool {
    input.starts_with(b"get ") || input.starts_with(b"gets ")
}

/// Why a connection ends.
enum Close {
    /// The client has disconnected, or makes no progress.
    Now,
    /// All answers were written.
    Gracefully,
    /// The client gets this line first.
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
    /// The received bytes that are not used up: the beginning of one request.
    input: Vec<u8>,
    /// The end of the first line, or how far it was searched for.
    line_end: usize,
    /// The memory that this connection uses for buffers.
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

    /// Answers all complete requests that have arrived.
    async fn handle_input(&mut self) -> Result<(), Close> {
        // Usually, the last byte shows that the line is complete.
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

    /// Starts over with a decoder that has this limit. The next byte has to begin a request.
    fn reset_decoder(&mut self, max_line_len: usize) {
        self.decoder = Decoder::new(max_line_len);
        self.max_line_len = max_line_len;
    }

    /// Answers the first request of memcached's binary protocol with the error for an unknown
    /// command.
    async fn reject_binary(&mut self) -> Close {
        const TEXT: &[u8] = b"Unknown command: this server speaks the text protocol only";
        const STATUS_UNKNOWN_COMMAND: u8 = 0x81;

        let mut header = [0; 24];
        header[0] = BINARY_MAGIC + 1;
        header[7] = STATUS_UNKNOWN_COMMAND;
        header[11] = TEXT.len() as u8;
        // A response echoes the request's opcode and its opaque tag.
        header[1] = self.input.get(1).copied().unwrap_or(0);
        if let Some(opaque) = self.input.get(12..16) {
            header[12..16].copy_from_slice(opaque);
        }

        let mut response = [&header[..], TEXT].concat();
        match self.write(&mut response, 0).await {
            Ok(()) => Close::Gracefully,
            Err(close) => close,
        }
    }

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

    /// Reads into a buffer on the stack, and keeps only the received bytes. So a connection that
    /// waits has no buffer.
    async fn read(&mut self) -> Result<(), Close> {
        let patience = self.server.config.patience;
        let is_mid_request = self.input.len() > SMALL_BUFFER_BYTES;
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

        let count = if is_mid_request {
            timeout(patience, read).await.map_err(|_| Close::Now)??
        } else {
            read.await?
        };
        if count == 0 { Err(Close::Now) } else { Ok(()) }
    }

    /// Whether the end of the first line has not arrived. Then decoding is useless. Without this
    /// check, a megabyte that arrives byte by byte would be searched a million times.
    fn is_line_incomplete(&mut self) -> bool {
        let end = self.input[self.line_end..]
            .iter()
            .position(|byte| *byte == b'\n');
        self.line_end += end.unwrap_or(self.input.len() - self.line_end);
        end.is_none() && self.line_end <= self.max_line_len
    }

    /// Keeps the beginning of a request until the rest arrives.
    fn keep_partial_request(&mut self, input_bytes: Vec<u8>, used: usize) -> Result<(), Close> {
        self.line_end = 0;
        if used == input_bytes.len() {
            recycle(input_bytes, &INPUT, SMALL_BUFFER_BYTES);
            return self.reserve(0);
        }

        self.input = match used {
            0 => input_bytes,
            _ => input_bytes[used..].to_vec(),
        };
        if !self.is_line_incomplete() && self.line_end > MAX_STORAGE_LINE_LEN {
            return Err(Close::WithError(Refusal::LongLine.as_str()));
        }
        self.reserve(self.input.capacity())
    }

    /// Writes all answers, as fast as the client reads them. `input_bytes` is the size of the other
    /// buffers that are held meanwhile.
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
            // An error message in the middle of an answer would be useless.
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

    /// Reserves memory for this connection's buffers, within the limit for all connections.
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

    async fn linger(&mut self) -> io::Result<()> {
        self.stream.shutdown().await?;
        // On the heap, because a future reserves memory for all its local variables for its whole
        // life.
        let mut discard = vec![0; 4096];
        while self.stream.read(&mut discard).await? > 0 {}
        Ok(())
    }
}
