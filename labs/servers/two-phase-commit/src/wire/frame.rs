//! Splits a byte stream into messages, without decoding them.
//!
//! A message is a type byte, a 4-byte big-endian length, and a body. The length counts itself, but
//! not the type. The exception is a client's [`Opening`], which has no type byte.

use super::{MAX_REUSED_BUFFER_BYTES, Opening, WireError};
use bytes::{Bytes, BytesMut};
use std::fmt;
use tokio::io::{AsyncRead, AsyncReadExt};

const KIND_BYTES: usize = 1;
const LENGTH_BYTES: usize = 4;
const HEADER_LEN: usize = KIND_BYTES + LENGTH_BYTES;
/// PostgreSQL's limit on the size of a client's first message.
const MAX_OPENING_BYTES: usize = 10_000;
/// How much free space we make in the buffer before a read.
const MIN_READ_BYTES: usize = 4096;

/// The raw bytes of one complete message, including its header.
#[derive(Clone, PartialEq, Eq)]
pub struct Message(Bytes);

impl Message {
    /// Returns the type byte, such as `b'Q'` for `Query`. The same byte can mean different things
    /// from a client and from a server.
    pub fn kind(&self) -> u8 {
        self.0[0]
    }

    /// Returns the bytes after the header.
    pub fn body(&self) -> &[u8] {
        &self.0[HEADER_LEN..]
    }

    /// Returns the entire message, for forwarding.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = char::from(self.kind());
        write!(f, "{kind:?} with {} bytes", self.body().len())
    }
}

/// Buffers incoming bytes until they form complete messages.
#[derive(Debug)]
pub struct Reader {
    buffer: BytesMut,
    limit: usize,
}

impl Reader {
    /// Creates a reader that rejects bodies longer than `limit` bytes.
    pub fn new(limit: usize) -> Reader {
        Reader {
            buffer: BytesMut::new(),
            limit,
        }
    }

    /// Adds bytes to the buffer.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Returns true if no bytes are buffered, not even part of a message.
    pub fn is_empty(&self) -> bool {
        self.buffer.is_empty()
    }

    /// Takes the next message from the buffer, or returns `None` if it's incomplete.
    pub fn message(&mut self) -> Result<Option<Message>, WireError> {
        let Some(length) = self.length_at(KIND_BYTES) else {
            return Ok(None);
        };
        let body_len = body_length(length, self.limit)?;
        Ok(self.take(HEADER_LEN + body_len).map(Message))
    }

    /// Takes an opening message from the buffer, or returns `None` if it's incomplete. Use this for
    /// a client's first message, and again after [`Opening::Ssl`] or [`Opening::Gss`].
    pub fn opening(&mut self) -> Result<Option<Opening>, WireError> {
        let Some(length) = self.length_at(0) else {
            return Ok(None);
        };
        let body_len = body_length(length, MAX_OPENING_BYTES)?;
        match self.take(LENGTH_BYTES + body_len) {
            None => Ok(None),
            Some(bytes) => Opening::read(&bytes[LENGTH_BYTES..]).map(Some),
        }
    }

    /// Reads the next message from `source`, or returns `None` if it was closed between messages.
    /// This is cancel safe.
    pub async fn next_message(
        &mut self,
        source: &mut (impl AsyncRead + Unpin),
    ) -> Result<Option<Message>, WireError> {
        loop {
            if let Some(message) = self.message()? {
                return Ok(Some(message));
            }
            if !self.fill(source).await? {
                return Ok(None);
            }
        }
    }

    /// Like [`Reader::next_message`], but reads an opening message.
    pub async fn next_opening(
        &mut self,
        source: &mut (impl AsyncRead + Unpin),
    ) -> Result<Option<Opening>, WireError> {
        loop {
            if let Some(opening) = self.opening()? {
                return Ok(Some(opening));
            }
            if !self.fill(source).await? {
                return Ok(None);
            }
        }
    }

    /// Reads more bytes from `source`. At the end of the stream, this returns false if the buffer
    /// is empty, and fails otherwise.
    pub async fn fill(&mut self, source: &mut (impl AsyncRead + Unpin)) -> Result<bool, WireError> {
        self.buffer.reserve(MIN_READ_BYTES);
        match source.read_buf(&mut self.buffer).await? {
            0 if self.buffer.is_empty() => Ok(false),
            0 => Err(WireError::Cut),
            _ => Ok(true),
        }
    }

    fn length_at(&self, offset: usize) -> Option<u32> {
        let length = self.buffer.get(offset..offset + LENGTH_BYTES)?;
        Some(u32::from_be_bytes(length.try_into().ok()?))
    }

    fn take(&mut self, length: usize) -> Option<Bytes> {
        if self.buffer.len() < length {
            return None;
        }

        let taken = self.buffer.split_to(length).freeze();
        // Copy the rest out, so that the large allocation is freed along with the message.
        if length > MAX_REUSED_BUFFER_BYTES && self.buffer.len() < length {
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Some(taken)
    }
}

/// Validates a length field, and returns the length of the body alone.
fn body_length(length: u32, limit: usize) -> Result<usize, WireError> {
    match (length as usize).checked_sub(LENGTH_BYTES) {
        None => Err(WireError::BadLength(length)),
        Some(length) if length > limit => Err(WireError::TooLong { length, limit }),
        Some(length) => Ok(length),
    }
}
