//! Encodes and decodes version 3.0 of PostgreSQL's wire protocol, for both servers.
//!
//! A [`Reader`] splits a byte stream into messages. A [`Message`] keeps its original bytes, so a
//! proxy can forward it unchanged and only decode it when necessary. Use [`Request::read`] for a
//! client's message and [`Reply::read`] for a server's. Their `write` methods do the reverse.
//!
//! | file | contents |
//! |---|---|
//! | `wire/frame.rs` | [`Message`] and [`Reader`] |
//! | `wire/opening.rs` | [`Opening`], a client's first message |
//! | `wire/request.rs` | [`Request`], a client's later messages |
//! | `wire/reply.rs` | [`Reply`], a server's messages |
//! | `wire/report.rs` | [`Report`], an error or a notice |
//! | `wire/oid.rs` | the IDs of PostgreSQL's types |
//! | `wire/kind.rs`, `wire/sqlstate.rs` | names for message types and error codes |
//! | `wire/fields.rs` | the fields in a message's body |
//!
//! "Message Formats" in PostgreSQL's manual describes the messages. We only support UTF-8 text.

mod fields;
mod frame;
mod kind;
pub mod oid;
mod opening;
mod reply;
mod report;
mod request;
pub(crate) mod sqlstate;

pub use frame::{Message, Reader};
pub(crate) use kind::{backend, frontend};
pub use opening::{Opening, Startup};
pub use reply::{Column, Reply, Status};
pub use report::Report;
pub use request::{Request, Target};

use bytes::BytesMut;
use std::fmt;
use std::io;

/// We don't reuse a buffer that has grown beyond this size. Otherwise a session would hold on to
/// the memory for its largest message until it ends.
const MAX_REUSED_BUFFER_BYTES: usize = 1 << 20;

/// Empties a buffer for outgoing messages, and frees its memory if it has grown large.
pub fn release(buffer: &mut BytesMut) {
    buffer.clear();
    // We can't check `capacity`, because it omits the space that was consumed from the front.
    if buffer.try_reclaim(MAX_REUSED_BUFFER_BYTES + 1) {
        *buffer = BytesMut::new();
    }
}

/// How a parameter or a result value is encoded.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Format {
    /// As text, such as `42`.
    #[default]
    Text,
    /// In the type's binary form, such as eight bytes for a `bigint`.
    Binary,
}

impl Format {
    /// Returns the format of the value at `index`. A message may list no formats, which means text,
    /// a single format for all values, or one for each value.
    pub fn of(formats: &[Format], index: usize) -> Format {
        match formats {
            [] => Format::Text,
            [all] => *all,
            each => each.get(index).copied().unwrap_or_default(),
        }
    }
}

/// An error in reading or decoding a message.
#[derive(Debug)]
pub enum WireError {
    /// The message is longer than the reader allows.
    TooLong {
        /// The length of the body, in bytes.
        length: usize,
        /// The reader's limit.
        limit: usize,
    },
    /// The length field is too small to be valid.
    BadLength(u32),
    /// The client asked for this major and minor version, but we only support major version 3.
    Version(u16, u16),
    /// The message's body is invalid, for the given reason.
    Malformed(&'static str),
    /// A string isn't valid UTF-8.
    NotUtf8,
    /// The peer closed the connection in the middle of a message.
    Cut,
    /// The connection failed.
    Io(io::Error),
}

impl WireError {
    /// Returns the SQLSTATE that PostgreSQL uses for this error.
    pub fn sqlstate(&self) -> &'static str {
        match self {
            WireError::Version(..) => sqlstate::FEATURE_NOT_SUPPORTED,
            WireError::NotUtf8 => sqlstate::CHARACTER_NOT_IN_REPERTOIRE,
            WireError::Cut | WireError::Io(_) => sqlstate::CONNECTION_FAILURE,
            _ => sqlstate::PROTOCOL_VIOLATION,
        }
    }

    /// Returns true if the error only affects one message, so that later ones can still be read.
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
