//! The messages that a client sends once its session has started. We both read and write them,
//! because `tx-server` is also a client of its databases.

use super::fields::{Fields, put_format, put_list, put_message, put_string, put_value};
use super::{Format, Message, WireError, frontend};
use bytes::{BufMut, BytesMut};

/// A message from a client. It borrows its strings and values from the [`Message`].
///
/// `Query` makes up the simple protocol, and `Parse` through `Flush` make up the extended one.
/// After an error in the extended protocol, a server ignores all messages until the next `Sync`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Request<'a> {
    /// Runs these statements, which are separated by `;`.
    Query(&'a str),
    /// Prepares a statement.
    Parse {
        /// The statement's name. `""` is the unnamed statement, which the next one replaces.
        name: &'a str,
        /// The SQL, with `$1`, `$2` and so on for parameters.
        sql: &'a str,
        /// The type OIDs of the first parameters. The server infers those that are 0 or missing.
        types: Vec<u32>,
    },
    /// Creates a portal, which is a prepared statement with values for its parameters.
    Bind {
        /// The portal's name, or `""` for the unnamed portal.
        portal: &'a str,
        /// The prepared statement's name.
        statement: &'a str,
        /// The formats of the parameters. See [`Format::of`].
        formats: Vec<Format>,
        /// The parameters' values, with `None` for `null`.
        values: Vec<Option<&'a [u8]>>,
        /// The formats that the client wants for the result columns.
        results: Vec<Format>,
    },
    /// Asks for the types of parameters and results.
    Describe(Target<'a>),
    /// Runs a portal.
    Execute {
        /// The portal's name.
        portal: &'a str,
        /// The maximum number of rows to return, or 0 for no limit.
        rows: u32,
    },
    /// Deletes a prepared statement or a portal.
    Close(Target<'a>),
    /// Ends a series of messages. The server responds with `ReadyForQuery`.
    Sync,
    /// Asks the server to send any responses that it has buffered.
    Flush,
    /// Ends the session.
    Terminate,
}

/// What a `Describe` or `Close` refers to.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Target<'a> {
    /// The prepared statement with this name.
    Statement(&'a str),
    /// The portal with this name.
    Portal(&'a str),
}

impl<'a> Request<'a> {
    /// Decodes a client's message, or returns `None` if its type isn't one of the variants.
    pub fn read(message: &'a Message) -> Result<Option<Request<'a>>, WireError> {
        let mut fields = Fields(message.body());
        let request = match message.kind() {
            frontend::QUERY => Request::Query(fields.string()?),
            frontend::PARSE => Request::Parse {
                name: fields.string()?,
                sql: fields.string()?,
                types: fields.list(Fields::u32)?,
            },
            frontend::BIND => Request::Bind {
                portal: fields.string()?,
                statement: fields.string()?,
                formats: fields.list(Fields::format)?,
                values: fields.list(Fields::value)?,
                results: fields.list(Fields::format)?,
            },
            frontend::DESCRIBE => Request::Describe(Target::read(&mut fields)?),
            frontend::EXECUTE => Request::Execute {
                portal: fields.string()?,
                rows: fields.u32()?,
            },
            frontend::CLOSE => Request::Close(Target::read(&mut fields)?),
            frontend::SYNC => Request::Sync,
            frontend::FLUSH => Request::Flush,
            frontend::TERMINATE => Request::Terminate,
            _ => return Ok(None),
        };

        fields.expect_end()?;
        Ok(Some(request))
    }

    /// Appends the encoded message to `out`.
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
            Request::Query(_) => frontend::QUERY,
            Request::Parse { .. } => frontend::PARSE,
            Request::Bind { .. } => frontend::BIND,
            Request::Describe(_) => frontend::DESCRIBE,
            Request::Execute { .. } => frontend::EXECUTE,
            Request::Close(_) => frontend::CLOSE,
            Request::Sync => frontend::SYNC,
            Request::Flush => frontend::FLUSH,
            Request::Terminate => frontend::TERMINATE,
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
