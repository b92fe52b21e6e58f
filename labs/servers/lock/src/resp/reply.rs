//! The result of a command's handler, which is either encoded for the client or passed to a script.

use crate::wire::{Frame, Protocol, put_bulk};
use dist_lock::{Name, Owner};

/// A command's response. Common responses have their own variants, to avoid allocating a [`Frame`].
pub(crate) enum Response {
    /// The status `OK`.
    Ok,
    /// Any other status, such as `QUEUED`.
    Status(&'static str),
    /// A value from the table, which stores values as the owners of leases.
    Value(Owner),
    Frame(Frame),
    /// A missing array. RESP2 encodes it differently from a missing string.
    NullArray,
    /// The replies of a transaction, already encoded in the connection's protocol.
    Encoded(Vec<u8>),
    /// The client doesn't get a reply.
    Nothing,
    /// There's no reply yet, because the request with this number is waiting for a lock.
    Waiting(u64, Name, Owner),
}

impl Response {
    pub fn encode(self, protocol: Protocol, out: &mut Vec<u8>) {
        match self {
            Response::Ok => out.extend_from_slice(b"+OK\r\n"),
            Response::Status(text) => Frame::simple(text).encode(protocol, out),
            Response::Value(value) => put_bulk(b'$', value.as_bytes(), out),
            Response::Frame(frame) => frame.encode(protocol, out),
            Response::NullArray if protocol == Protocol::Resp2 => out.extend_from_slice(b"*-1\r\n"),
            Response::NullArray => Frame::Null.encode(protocol, out),
            Response::Encoded(replies) => out.extend(replies),
            Response::Nothing | Response::Waiting(..) => {}
        }
    }

    /// Converts the response for a script's `redis.call`.
    pub fn into_frame(self) -> Frame {
        match self {
            Response::Ok => Frame::ok(),
            Response::Status(text) => Frame::simple(text),
            Response::Value(value) => Frame::bulk(value.as_bytes()),
            Response::Frame(frame) => frame,
            // Scripts can't run the commands that return these.
            Response::NullArray
            | Response::Encoded(_)
            | Response::Nothing
            | Response::Waiting(..) => Frame::Null,
        }
    }

    pub fn integer(n: i64) -> Response {
        Response::Frame(Frame::Integer(n))
    }

    pub fn bool(flag: bool) -> Response {
        Response::integer(i64::from(flag))
    }

    pub fn null() -> Response {
        Response::Frame(Frame::Null)
    }

    pub fn error(text: impl Into<String>) -> Response {
        Response::Frame(Frame::error(text))
    }

    pub fn value(value: Option<Owner>) -> Response {
        value.map_or_else(Response::null, Response::Value)
    }
}
