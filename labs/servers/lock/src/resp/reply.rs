//! What a command says: a [`Frame`], or one of the few forms that are worth no allocation.

use crate::wire::{Frame, Protocol, put_bulk};
use dist_lock::{Name, Owner};

/// A command's reply.
pub(crate) enum Response {
    /// `OK`.
    Ok,
    /// Another status.
    Status(&'static str),
    /// A value as it stands in the table.
    Value(Owner),
    /// Anything else.
    Frame(Frame),
    /// Nothing, where an array would stand.
    NullArray,
    /// Several replies as one, in the connection's form.
    Encoded(Vec<u8>),
    /// Not a word.
    Nothing,
    /// Nothing yet: this request waits for the lock of that name.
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

    /// As a value that a script can look at.
    pub fn into_frame(self) -> Frame {
        match self {
            Response::Ok => Frame::ok(),
            Response::Status(text) => Frame::simple(text),
            Response::Value(value) => Frame::bulk(value.as_bytes()),
            Response::Frame(frame) => frame,
            // Scripts run none of the commands that say these.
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
