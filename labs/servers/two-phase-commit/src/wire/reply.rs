//! The messages that a server sends, under their names in PostgreSQL's manual. We both write and
//! read them, because `tx-server` is also a client of its databases.

use super::fields::{Fields, put_format, put_list, put_message, put_string, put_value};
use super::{Format, Message, Report, WireError, backend, oid};
use bytes::{BufMut, BytesMut};

/// A message from a server. It borrows its strings and values, such as from a [`Message`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply<'a> {
    /// Code 0 means that the client is logged in. Other codes are steps of a login, such as 3 to
    /// ask for a cleartext password, 5 for MD5, and 10 for SCRAM. Any data after the code is left
    /// out.
    Authentication(u32),
    /// Asks for an MD5 hash of the password, with this salt. It's read as an `Authentication`.
    AskForMd5Password([u8; 4]),
    /// The key that the client needs to cancel a query.
    BackendKeyData {
        /// The connection's process ID.
        process: u32,
        /// A secret that only this client learns.
        secret: u32,
    },
    /// A setting's name and value, sent at startup and whenever it changes.
    ParameterStatus(&'a str, &'a str),
    /// The client asked for more than the server supports. This has the newest supported version
    /// (`3 << 16` is 3.0) and the options that the server doesn't know.
    NegotiateProtocolVersion(u32, Vec<&'a str>),
    /// The server is waiting for the next query.
    ReadyForQuery(Status),
    /// The columns of the rows that follow.
    RowDescription(Vec<Column<'a>>),
    /// One value for each column, with `None` for `null`.
    DataRow(Vec<Option<&'a [u8]>>),
    /// A statement succeeded. The string is its command tag, such as `UPDATE 1`.
    CommandComplete(&'a str),
    /// The query didn't contain a statement.
    EmptyQueryResponse,
    /// A statement failed, or the session is ending.
    ErrorResponse(Report),
    /// A warning or notice, which can arrive at any time.
    NoticeResponse(Report),
    /// `Parse` succeeded.
    ParseComplete,
    /// `Bind` succeeded.
    BindComplete,
    /// `Close` succeeded.
    CloseComplete,
    /// The type OIDs of a statement's parameters.
    ParameterDescription(Vec<u32>),
    /// The response to `Describe` for a statement that doesn't return rows.
    NoData,
    /// `Execute` reached its row limit. Another `Execute` continues from there.
    PortalSuspended,
}

/// A session's transaction status.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// Not in a transaction block.
    Idle,
    /// In a transaction block.
    InTransaction,
    /// In a failed transaction block, which rejects statements until it ends.
    Failed,
}

/// The description of a result column.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Column<'a> {
    /// The column's name.
    pub name: &'a str,
    /// The OID of its table, or 0 if it's computed.
    pub table: u32,
    /// Its position in the table, counting from 1, or 0 if it's computed.
    pub place: u16,
    /// The [`oid`] of its type.
    pub oid: u32,
    /// The type's size in bytes, which is negative if it varies.
    pub size: i16,
    /// The type modifier, such as the length of a `varchar`, or -1 if there isn't one.
    pub modifier: i32,
    /// How the values are encoded.
    pub format: Format,
}

impl<'a> Column<'a> {
    /// Describes a column without saying which table it's from, as if it were computed.
    pub fn new(name: &'a str, oid: u32, format: Format) -> Column<'a> {
        Column {
            name,
            table: 0,
            place: 0,
            oid,
            size: oid::size(oid),
            modifier: -1,
            format,
        }
    }

    fn read(fields: &mut Fields<'a>) -> Result<Column<'a>, WireError> {
        Ok(Column {
            name: fields.string()?,
            table: fields.u32()?,
            place: fields.u16()?,
            oid: fields.u32()?,
            size: fields.u16()?.cast_signed(),
            modifier: fields.u32()?.cast_signed(),
            format: fields.format()?,
        })
    }

    fn write(&self, out: &mut BytesMut) {
        put_string(out, self.name);
        out.put_u32(self.table);
        out.put_u16(self.place);
        out.put_u32(self.oid);
        out.put_i16(self.size);
        out.put_i32(self.modifier);
        put_format(out, self.format);
    }
}

impl<'a> Reply<'a> {
    /// Decodes a server's message, or returns `None` if its type isn't one of the variants.
    pub fn read(message: &'a Message) -> Result<Option<Reply<'a>>, WireError> {
        let mut fields = Fields(message.body());
        let reply = match message.kind() {
            backend::AUTHENTICATION => {
                let code = fields.u32()?;
                fields.0 = &[];
                Reply::Authentication(code)
            }
            backend::BACKEND_KEY_DATA => Reply::BackendKeyData {
                process: fields.u32()?,
                secret: fields.u32()?,
            },
            backend::PARAMETER_STATUS => Reply::ParameterStatus(fields.string()?, fields.string()?),
            backend::NEGOTIATE_PROTOCOL_VERSION => {
                let version = fields.u32()?;
                let count = fields.u32()?;
                let options = (0..count)
                    .map(|_| fields.string())
                    .collect::<Result<Vec<_>, _>>();
                Reply::NegotiateProtocolVersion(version, options?)
            }
            backend::READY_FOR_QUERY => Reply::ReadyForQuery(match fields.u8()? {
                b'I' => Status::Idle,
                b'T' => Status::InTransaction,
                b'E' => Status::Failed,
                _ => {
                    return Err(WireError::Malformed(
                        "the status of a transaction is none of I, T and E",
                    ));
                }
            }),
            backend::ROW_DESCRIPTION => Reply::RowDescription(fields.list(Column::read)?),
            backend::DATA_ROW => Reply::DataRow(fields.list(Fields::value)?),
            backend::COMMAND_COMPLETE => Reply::CommandComplete(fields.string()?),
            backend::EMPTY_QUERY_RESPONSE => Reply::EmptyQueryResponse,
            backend::ERROR_RESPONSE => Reply::ErrorResponse(Report::read(&mut fields)?),
            backend::NOTICE_RESPONSE => Reply::NoticeResponse(Report::read(&mut fields)?),
            backend::PARSE_COMPLETE => Reply::ParseComplete,
            backend::BIND_COMPLETE => Reply::BindComplete,
            backend::CLOSE_COMPLETE => Reply::CloseComplete,
            backend::PARAMETER_DESCRIPTION => {
                Reply::ParameterDescription(fields.list(Fields::u32)?)
            }
            backend::NO_DATA => Reply::NoData,
            backend::PORTAL_SUSPENDED => Reply::PortalSuspended,
            _ => return Ok(None),
        };

        fields.expect_end()?;
        Ok(Some(reply))
    }

    /// Appends the encoded message to `out`.
    pub fn write(&self, out: &mut BytesMut) {
        put_message(out, self.kind(), |out| match self {
            Reply::Authentication(code) => out.put_u32(*code),
            Reply::AskForMd5Password(salt) => {
                out.put_u32(backend::MD5_PASSWORD);
                out.put_slice(salt);
            }
            Reply::BackendKeyData { process, secret } => {
                out.put_u32(*process);
                out.put_u32(*secret);
            }
            Reply::ParameterStatus(name, value) => {
                put_string(out, name);
                put_string(out, value);
            }
            Reply::NegotiateProtocolVersion(version, options) => {
                out.put_u32(*version);
                out.put_u32(options.len() as u32);
                for option in options {
                    put_string(out, option);
                }
            }
            Reply::ReadyForQuery(status) => out.put_u8(match status {
                Status::Idle => b'I',
                Status::InTransaction => b'T',
                Status::Failed => b'E',
            }),
            Reply::RowDescription(columns) => {
                put_list(out, columns, |out, column| column.write(out))
            }
            Reply::DataRow(values) => put_list(out, values, |out, value| put_value(out, *value)),
            Reply::CommandComplete(tag) => put_string(out, tag),
            Reply::ErrorResponse(report) | Reply::NoticeResponse(report) => report.write(out),
            Reply::ParameterDescription(types) => {
                put_list(out, types, |out, oid| out.put_u32(*oid));
            }
            Reply::EmptyQueryResponse
            | Reply::ParseComplete
            | Reply::BindComplete
            | Reply::CloseComplete
            | Reply::NoData
            | Reply::PortalSuspended => {}
        });
    }

    fn kind(&self) -> u8 {
        match self {
            Reply::Authentication(_) | Reply::AskForMd5Password(_) => backend::AUTHENTICATION,
            Reply::BackendKeyData { .. } => backend::BACKEND_KEY_DATA,
            Reply::ParameterStatus(..) => backend::PARAMETER_STATUS,
            Reply::NegotiateProtocolVersion(..) => backend::NEGOTIATE_PROTOCOL_VERSION,
            Reply::ReadyForQuery(_) => backend::READY_FOR_QUERY,
            Reply::RowDescription(_) => backend::ROW_DESCRIPTION,
            Reply::DataRow(_) => backend::DATA_ROW,
            Reply::CommandComplete(_) => backend::COMMAND_COMPLETE,
            Reply::EmptyQueryResponse => backend::EMPTY_QUERY_RESPONSE,
            Reply::ErrorResponse(_) => backend::ERROR_RESPONSE,
            Reply::NoticeResponse(_) => backend::NOTICE_RESPONSE,
            Reply::ParseComplete => backend::PARSE_COMPLETE,
            Reply::BindComplete => backend::BIND_COMPLETE,
            Reply::CloseComplete => backend::CLOSE_COMPLETE,
            Reply::ParameterDescription(_) => backend::PARAMETER_DESCRIPTION,
            Reply::NoData => backend::NO_DATA,
            Reply::PortalSuspended => backend::PORTAL_SUSPENDED,
        }
    }
}
