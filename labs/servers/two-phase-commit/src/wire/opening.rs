//! The messages that a client can open a connection with.
//!
//! They don't have a type byte. Instead, the body starts with a 4-byte code, which is either a
//! protocol version, with the major version in the high 16 bits, or one of three special values.

use super::WireError;
use super::fields::{Fields, put_length_prefixed, put_string};
use bytes::{BufMut, BytesMut};

const MAJOR_VERSION: u16 = 3;

const CANCEL_CODE: u32 = 80_877_102;
const SSL_CODE: u32 = 80_877_103;
const GSS_CODE: u32 = 80_877_104;

/// A client's first message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Opening {
    /// A request for TLS. A server declines with the single byte `N`, and the client then continues
    /// unencrypted or reconnects.
    Ssl,
    /// A request for GSSAPI encryption, which is declined in the same way.
    Gss,
    /// A request to cancel another connection's query, with that connection's
    /// [`super::Reply::BackendKeyData`]. The server closes the connection without responding.
    Cancel {
        /// The process ID of the other connection.
        process: u32,
        /// The secret that only its client knows.
        secret: u32,
    },
    /// A request to start a session.
    Startup(Startup),
}

/// The contents of a startup message.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Startup {
    /// The minor version of the protocol: 0 for 3.0.
    pub minor: u16,
    /// The names and values of parameters such as `user`, `database` and `application_name`.
    pub parameters: Vec<(String, String)>,
}

impl Startup {
    /// Returns the value of the first parameter with this name.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.parameters
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }

    /// Decodes the parameters that follow `version`. An empty name ends the list.
    fn read(version: u32, fields: &mut Fields<'_>) -> Result<Startup, WireError> {
        let major = (version >> 16) as u16;
        let minor = version as u16;
        if major != MAJOR_VERSION {
            return Err(WireError::Version(major, minor));
        }

        let mut parameters = Vec::new();
        loop {
            match fields.string()? {
                "" => return Ok(Startup { minor, parameters }),
                name => parameters.push((name.into(), fields.string()?.into())),
            }
        }
    }
}

impl Opening {
    /// Decodes a message's body, without the length in front of it.
    pub(super) fn read(body: &[u8]) -> Result<Opening, WireError> {
        let mut fields = Fields(body);
        let code = fields.u32()?;
        let opening = match code {
            SSL_CODE => Opening::Ssl,
            GSS_CODE => Opening::Gss,
            CANCEL_CODE => Opening::Cancel {
                process: fields.u32()?,
                secret: fields.u32()?,
            },
            version => Opening::Startup(Startup::read(version, &mut fields)?),
        };

        fields.expect_end()?;
        Ok(opening)
    }

    /// Appends the encoded message to `out`, including its length.
    pub fn write(&self, out: &mut BytesMut) {
        put_length_prefixed(out, |out| match self {
            Opening::Ssl => out.put_u32(SSL_CODE),
            Opening::Gss => out.put_u32(GSS_CODE),
            Opening::Cancel { process, secret } => {
                out.put_u32(CANCEL_CODE);
                out.put_u32(*process);
                out.put_u32(*secret);
            }
            Opening::Startup(Startup { minor, parameters }) => {
                out.put_u16(MAJOR_VERSION);
                out.put_u16(*minor);
                for (name, value) in parameters {
                    put_string(out, name);
                    put_string(out, value);
                }
                out.put_u8(0);
            }
        });
    }
}
