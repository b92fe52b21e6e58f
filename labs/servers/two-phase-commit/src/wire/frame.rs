//! Messages as they stand on the wire, and the reader that finds them.

use super::{MAX_REUSED_BUFFER_BYTES, Opening, WireError};
use bytes::{Bytes, BytesMut};
use std::fmt;
use tokio::io::{AsyncRead, AsyncReadExt};

/// The type (one byte) and the length (four).
const HEADER_LEN: usize = 5;
/// The longest first message of a client, in bytes, as in PostgreSQL.
const MAX_OPENING_BYTES: usize = 10_000;
/// The room for one read.
const MIN_READ_BYTES: usize = 4096;

/// One message: its type, its length and its body, in the bytes that it was read from.
#[derive(Clone, PartialEq, Eq)]
pub struct Message(Bytes);

impl Message {
    /// The type: `b'Q'` for a query, `b'Z'` for `ReadyForQuery`. The same letter means one thing from a client and another
    /// one from a server.
    pub fn kind(&self) -> u8 {
        self.0[0]
    }

    /// What stands behind the length.
    pub fn body(&self) -> &[u8] {
        &self.0[HEADER_LEN..]
    }

    /// All of it, for the one who forwards it.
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

/// Finds the messages in what arrives, in whatever pieces it arrives.
#[derive(Debug)]
pub struct Reader {
    buffer: BytesMut,
    limit: usize,
}

impl Reader {
    /// A reader that takes messages with a body of at most `limit` bytes.
    pub fn new(limit: usize) -> Reader {
        Reader {
            buffer: BytesMut::new(),
            limit,
        }
    }

    /// Adds bytes that have arrived.
    pub fn feed(&mut self, bytes: &[u8]) {
        self.buffer.extend_from_slice(bytes);
    }

    /// Whether nothing has arrived that was not taken.
    pub fn is_empty(&self) -> bool {
        self.buffer.is_empty()
    }

    /// The next message; `None` if it has not arrived whole.
    pub fn message(&mut self) -> Result<Option<Message>, WireError> {
        let Some(length) = self.length_at(1) else {
            return Ok(None);
        };
        let body_len = body_length(length, self.limit)?;
        Ok(self.take(HEADER_LEN + body_len).map(Message))
    }

    /// The first message of a client, or the one behind [`Opening::Ssl`] or [`Opening::Gss`]; `None` if it has not arrived
    /// whole.
    pub fn opening(&mut self) -> Result<Option<Opening>, WireError> {
        let Some(length) = self.length_at(0) else {
            return Ok(None);
        };
        let body_len = body_length(length, MAX_OPENING_BYTES)?;
        match self.take(4 + body_len) {
            None => Ok(None),
            Some(bytes) => Opening::read(&bytes[4..]).map(Some),
        }
    }

    /// Waits for the next message from `source`; `None` if that was closed between two messages. It can be dropped at any
    /// time, and no byte is lost.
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

    /// As [`Reader::next_message`], for [`Reader::opening`].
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

    /// Waits for more bytes from `source`. False if that was closed, and no part of a message is left over.
    pub async fn fill(&mut self, source: &mut (impl AsyncRead + Unpin)) -> Result<bool, WireError> {
        self.buffer.reserve(MIN_READ_BYTES);
        match source.read_buf(&mut self.buffer).await? {
            0 if self.buffer.is_empty() => Ok(false),
            0 => Err(WireError::Cut),
            _ => Ok(true),
        }
    }

    fn length_at(&self, offset: usize) -> Option<u32> {
        let length = self.buffer.get(offset..offset + 4)?;
        Some(u32::from_be_bytes(length.try_into().ok()?))
    }

    fn take(&mut self, length: usize) -> Option<Bytes> {
        if self.buffer.len() < length {
            return None;
        }

        let taken = self.buffer.split_to(length).freeze();
        if length > MAX_REUSED_BUFFER_BYTES && self.buffer.len() < length {
            self.buffer = BytesMut::from(&self.buffer[..]);
        }
        Some(taken)
    }
}

/// The length of a body, from the length on the wire, which counts its own four bytes.
fn body_length(length: u32, limit: usize) -> Result<usize, WireError> {
    match length.checked_sub(4).map(|length| length as usize) {
        None => Err(WireError::BadLength(length)),
        Some(length) if length > limit => Err(WireError::TooLong { length, limit }),
        Some(length) => Ok(length),
    }
}
