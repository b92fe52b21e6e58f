//! [`Reply`]: what a server sends. The names are those of PostgreSQL's manual.

use super::fields::{Fields, put_format, put_list, put_message, put_string, put_value};
use super::{Format, Message, Report, WireError, oid};
use bytes::{BufMut, BytesMut};

/// What a server sends. It borrows its texts and values from the [`Message`], or from the one who builds it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply<'a> {
    /// 0: the client is known, and the session begins. Another number asks for a password: 3 for it as it is, 5 for its MD5,
    /// 10 for SCRAM. The data of such a request is left out.
    Authentication(u32),
    /// What a client needs to cancel a query.
    BackendKeyData {
        /// The number of the connection.
        process: u32,
        /// The number that only this client learns.
        secret: u32,
    },
    /// A setting, at the beginning and when it changes.
    ParameterStatus(&'a str, &'a str),
    /// The client asked for a newer version than this one (`3 << 16` is 3.0), or for these options, which the server does not
    /// have.
    NegotiateProtocolVersion(u32, Vec<&'a str>),
    /// The server waits for the next query.
    ReadyForQuery(Status),
    /// The columns of the rows that follow.
    RowDescription(Vec<Column<'a>>),
    /// A row: a value for each column; `None` is `null`.
    DataRow(Vec<Option<&'a [u8]>>),
    /// A statement is done. The text is its command tag, such as `UPDATE 1`.
    CommandComplete(&'a str),
    /// The query had no statement in it.
    EmptyQueryResponse,
    /// A statement has failed, or the session ends.
    ErrorResponse(Report),
    /// A warning, at any time.
    NoticeResponse(Report),
    /// `Parse` is done.
    ParseComplete,
    /// `Bind` is done.
    BindComplete,
    /// `Close` is done.
    CloseComplete,
    /// The types of a statement's parameters.
    ParameterDescription(Vec<u32>),
    /// The statement has no rows.
    NoData,
    /// `Execute` has returned as many rows as it was asked for, and there are more.
    PortalSuspended,
}

/// Whether the session has a transaction.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Status {
    /// It has none.
    Idle,
    /// It has one.
    InTransaction,
    /// It has one that has failed, and takes no statement but its end.
    Failed,
}

/// A column of a result.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Column<'a> {
    /// Its name.
    pub name: &'a str,
    /// The number of its table; 0 if it is computed.
    pub table: u32,
    /// Its place in the table, from 1; 0 if it is computed.
    pub place: u16,
    /// The number of its type ([`oid`]).
    pub oid: u32,
    /// The length of a value in binary; -1 if it varies.
    pub size: i16,
    /// More about the type, such as the length of a `varchar`; -1 for nothing.
    pub modifier: i32,
    /// How the values are written.
    pub format: Format,
}

impl<'a> Column<'a> {
    /// A computed column.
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
    /// Reads a server's message; `None` if it has another type than the ones above.
    pub fn read(message: &'a Message) -> Result<Option<Reply<'a>>, WireError> {
        let mut fields = Fields(message.body());
        let reply = match message.kind() {
            b'R' => {
                let code = fields.u32()?;
                fields.0 = &[];
                Reply::Authentication(code)
            }
            b'K' => Reply::BackendKeyData {
                process: fields.u32()?,
                secret: fields.u32()?,
            },
            b'S' => Reply::ParameterStatus(fields.string()?, fields.string()?),
            b'v' => {
                let version = fields.u32()?;
                let count = fields.u32()?;
                let options = (0..count)
                    .map(|_| fields.string())
                    .collect::<Result<Vec<_>, _>>();
                Reply::NegotiateProtocolVersion(version, options?)
            }
            b'Z' => Reply::ReadyForQuery(match fields.u8()? {
                b'I' => Status::Idle,
                b'T' => Status::InTransaction,
                b'E' => Status::Failed,
                _ => {
                    return Err(WireError::Malformed(
                        "the status of a transaction is none of I, T and E",
                    ));
                }
            }),
            b'T' => Reply::RowDescription(fields.list(Column::read)?),
            b'D' => Reply::DataRow(fields.list(Fields::value)?),
            b'C' => Reply::CommandComplete(fields.string()?),
            b'I' => Reply::EmptyQueryResponse,
            b'E' => Reply::ErrorResponse(Report::read(&mut fields)?),
            b'N' => Reply::NoticeResponse(Report::read(&mut fields)?),
            b'1' => Reply::ParseComplete,
            b'2' => Reply::BindComplete,
            b'3' => Reply::CloseComplete,
            b't' => Reply::ParameterDescription(fields.list(Fields::u32)?),
            b'n' => Reply::NoData,
            b's' => Reply::PortalSuspended,
            _ => return Ok(None),
        };

        fields.expect_end()?;
        Ok(Some(reply))
    }

    /// Adds the message's bytes to `out`.
    pub fn write(&self, out: &mut BytesMut) {
        put_message(out, self.kind(), |out| match self {
            Reply::Authentication(code) => out.put_u32(*code),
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
            Reply::Authentication(_) => b'R',
            Reply::BackendKeyData { .. } => b'K',
            Reply::ParameterStatus(..) => b'S',
            Reply::NegotiateProtocolVersion(..) => b'v',
            Reply::ReadyForQuery(_) => b'Z',
            Reply::RowDescription(_) => b'T',
            Reply::DataRow(_) => b'D',
            Reply::CommandComplete(_) => b'C',
            Reply::EmptyQueryResponse => b'I',
            Reply::ErrorResponse(_) => b'E',
            Reply::NoticeResponse(_) => b'N',
            Reply::ParseComplete => b'1',
            Reply::BindComplete => b'2',
            Reply::CloseComplete => b'3',
            Reply::ParameterDescription(_) => b't',
            Reply::NoData => b'n',
            Reply::PortalSuspended => b's',
        }
    }
}
