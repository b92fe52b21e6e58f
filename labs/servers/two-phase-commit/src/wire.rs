//! PostgreSQL's protocol, version 3.0: bytes to messages and messages to bytes. Provided. Both servers use it.
//!
//! A [`Reader`] takes messages from whatever pieces arrive. A [`Message`] keeps the bytes that it was read from, so a proxy
//! can forward it unchanged, and looks inside only where it must: [`Request::read`] for what a client has sent,
//! [`Reply::read`] for what a server has sent. `write` of both adds the same bytes to a buffer again.
//!
//! | file | what is there |
//! |---|---|
//! | `wire/frame.rs` | [`Message`], [`Reader`] |
//! | `wire/opening.rs` | [`Opening`]: what a client sends first |
//! | `wire/request.rs` | [`Request`]: what a client sends from then on |
//! | `wire/reply.rs` | [`Reply`]: what a server sends |
//! | `wire/report.rs` | [`Report`]: an error or a notice, with its SQLSTATE |
//! | `wire/oid.rs` | the numbers of PostgreSQL's types |
//! | `wire/fields.rs` | the pieces of a message's body |
//!
//! The messages are described in PostgreSQL's manual, "Message Formats". All text is UTF-8.

mod fields;
mod frame;
pub mod oid;
mod opening;
mod reply;
mod report;
mod request;

pub use frame::{Message, Reader};
pub use opening::{Opening, Startup};
pub use reply::{Column, Reply, Status};
pub use report::Report;
pub use request::{Request, Target};

use bytes::BytesMut;
use std::fmt;
use std::io;

/// A buffer that has held more bytes than this isn't used again. Otherwise a session would keep the memory for its longest
/// message until it ends.
const MAX_REUSED_BUFFER_BYTES: usize = 1 << 20;

/// Empties a buffer for outgoing messages, and frees its memory if it has grown large.
pub fn release(buffer: &mut BytesMut) {
    buffer.clear();
    // `capacity` leaves out the room of the bytes that were sent from the front.
    if buffer.try_reclaim(MAX_REUSED_BUFFER_BYTES + 1) {
        *buffer = BytesMut::new();
    }
}

/// How a value is written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Format {
    /// As text: `42`.
    #[default]
    Text,
    /// As the type's own bytes: eight for a `bigint`.
    Binary,
}

impl Format {
    /// The format of value number `index`, from 0. A message gives none (then all are text), one for all values, or one for
    /// each.
    pub fn of(formats: &[Format], index: usize) -> Format {
        match formats {
            [] => Format::Text,
            [all] => *all,
            each => each.get(index).copied().unwrap_or_default(),
        }
    }
}

/// Why bytes are not a message.
#[derive(Debug)]
pub enum WireError {
    /// The length of a message is more than the reader takes. What follows cannot be read.
    TooLong {
        /// The length of the body, in bytes.
        length: usize,
        /// The reader's limit.
        limit: usize,
    },
    /// A length that no message has. What follows cannot be read.
    BadLength(u32),
    /// Another version of the protocol than 3, such as 2.0.
    Version(u16, u16),
    /// The content of a message is wrong; the text says what. The messages behind it can be read.
    Malformed(&'static str),
    /// A text is not UTF-8. The messages behind it can be read.
    NotUtf8,
    /// The other side has closed the connection in the middle of a message.
    Cut,
    /// The connection has failed.
    Io(io::Error),
}

impl WireError {
    /// The SQLSTATE under which PostgreSQL reports it.
    pub fn sqlstate(&self) -> &'static str {
        match self {
            WireError::Version(..) => "0A000",
            WireError::NotUtf8 => "22021",
            WireError::Cut | WireError::Io(_) => "08006",
            _ => "08P01",
        }
    }

    /// Whether the messages behind this one can still be read.
    pub fn can_go_on(&self) -> bool {
        matches!(self, WireError::Malformed(_) | WireError::NotUtf8)
    }
}

impl fmt::Display for WireError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            WireError::TooLong { length, limit } => write!(
                f,
                "a message of {length} bytes is longer than the {limit} that are taken"
            ),
            WireError::BadLength(length) => write!(f, "no message has the length {length}"),
            WireError::Version(major, minor) => write!(
                f,
                "this server speaks version 3.0 of PostgreSQL's protocol, and not {major}.{minor}"
            ),
            WireError::Malformed(problem) => f.write_str(problem),
            WireError::NotUtf8 => f.write_str("a text in the message is not UTF-8"),
            WireError::Cut => f.write_str("the connection was closed in the middle of a message"),
            WireError::Io(err) => write!(f, "the connection has failed: {err}"),
        }
    }
}

impl std::error::Error for WireError {}

impl From<io::Error> for WireError {
    fn from(err: io::Error) -> Self {
        WireError::Io(err)
    }
}
