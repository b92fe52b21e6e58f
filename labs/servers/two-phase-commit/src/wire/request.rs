//! [`Request`]: what a client sends when its session has begun.

use super::fields::{Fields, put_format, put_list, put_message, put_string, put_value};
use super::{Format, Message, WireError};
use bytes::{BufMut, BytesMut};

/// What a client sends. It borrows its texts and values from the [`Message`].
///
/// `Query` is the simple protocol. `Parse` to `Flush` are the extended one: a server that has answered one of them with an
/// error ignores all that follow, up to the next `Sync`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request<'a> {
    /// Runs these statements, which are separated by `;`.
    Query(&'a str),
    /// Prepares a statement.
    Parse {
        /// Its name; the unnamed statement is `""`, and the next one replaces it.
        name: &'a str,
        /// Its text, with `$1`, `$2`, … for parameters.
        sql: &'a str,
        /// The types of the first parameters ([`super::oid`]); 0 leaves one to the server.
        types: Vec<u32>,
    },
    /// Makes a portal: a prepared statement with the values of its parameters.
    Bind {
        /// The portal's name; the unnamed one is `""`.
        portal: &'a str,
        /// The prepared statement's name.
        statement: &'a str,
        /// The formats of the values, see [`Format::of`].
        formats: Vec<Format>,
        /// The values; `None` is `null`.
        values: Vec<Option<&'a [u8]>>,
        /// The formats that the results must have, see [`Format::of`].
        results: Vec<Format>,
    },
    /// Asks for the types of parameters and results.
    Describe(Target<'a>),
    /// Runs a portal.
    Execute {
        /// Its name.
        portal: &'a str,
        /// The most rows that it may return; 0 for all.
        rows: u32,
    },
    /// Forgets a prepared statement or a portal.
    Close(Target<'a>),
    /// The end of a series of messages. Answered with `ReadyForQuery`.
    Sync,
    /// Asks for the answers that the server has not sent yet.
    Flush,
    /// The end of the session.
    Terminate,
}

/// A prepared statement or a portal, by name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Target<'a> {
    /// A prepared statement.
    Statement(&'a str),
    /// A portal.
    Portal(&'a str),
}

impl<'a> Request<'a> {
    /// Reads a client's message; `None` if it has another type than the ones above.
    pub fn read(message: &'a Message) -> Result<Option<Request<'a>>, WireError> {
        let mut fields = Fields(message.body());
        let request = match message.kind() {
            b'Q' => Request::Query(fields.string()?),
            b'P' => Request::Parse {
                name: fields.string()?,
                sql: fields.string()?,
                types: fields.list(Fields::u32)?,
            },
            b'B' => Request::Bind {
                portal: fields.string()?,
                statement: fields.string()?,
                formats: fields.list(Fields::format)?,
                values: fields.list(Fields::value)?,
                results: fields.list(Fields::format)?,
            },
            b'D' => Request::Describe(Target::read(&mut fields)?),
            b'E' => Request::Execute {
                portal: fields.string()?,
                rows: fields.u32()?,
            },
            b'C' => Request::Close(Target::read(&mut fields)?),
            b'S' => Request::Sync,
            b'H' => Request::Flush,
            b'X' => Request::Terminate,
            _ => return Ok(None),
        };

        fields.expect_end()?;
        Ok(Some(request))
    }

    /// Adds the message's bytes to `out`.
    pub fn write(&self, out: &mut BytesMut) {
        put_message(out, self.kind(), |out| match self {
            Request::Query(sql) => put_string(out, sql),
            Request::Parse { name, sql, types } => {
                put_string(out, name);
                put_string(out, sql);
                put_list(out, types, |out, oid| out.put_u32(*oid));
            }
            Request::Bind {
                portal,
                statement,
                formats,
                values,
                results,
            } => {
                put_string(out, portal);
                put_string(out, statement);
                put_list(out, formats, |out, format| put_format(out, *format));
                put_list(out, values, |out, value| put_value(out, *value));
                put_list(out, results, |out, format| put_format(out, *format));
            }
            Request::Describe(target) | Request::Close(target) => target.write(out),
            Request::Execute { portal, rows } => {
                put_string(out, portal);
                out.put_u32(*rows);
            }
            Request::Sync | Request::Flush | Request::Terminate => {}
        });
    }

    fn kind(&self) -> u8 {
        match self {
            Request::Query(_) => b'Q',
            Request::Parse { .. } => b'P',
            Request::Bind { .. } => b'B',
            Request::Describe(_) => b'D',
            Request::Execute { .. } => b'E',
            Request::Close(_) => b'C',
            Request::Sync => b'S',
            Request::Flush => b'H',
            Request::Terminate => b'X',
        }
    }
}

impl<'a> Target<'a> {
    fn read(fields: &mut Fields<'a>) -> Result<Target<'a>, WireError> {
        match fields.u8()? {
            b'S' => Ok(Target::Statement(fields.string()?)),
            b'P' => Ok(Target::Portal(fields.string()?)),
            _ => Err(WireError::Malformed(
                "a message is about neither a statement (S) nor a portal (P)",
            )),
        }
    }

    fn write(&self, out: &mut BytesMut) {
        let (kind, name) = match self {
            Target::Statement(name) => (b'S', name),
            Target::Portal(name) => (b'P', name),
        };
        out.put_u8(kind);
        put_string(out, name);
    }
}
