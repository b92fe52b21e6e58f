//! [`Opening`]: what a client sends first. These messages have no type.

use super::WireError;
use super::fields::{Fields, put_length_prefixed, put_string};
use bytes::{BufMut, BytesMut};

/// The numbers that stand where a start-up has its version.
const CANCEL_CODE: u32 = 80_877_102;
const SSL_CODE: u32 = 80_877_103;
const GSS_CODE: u32 = 80_877_104;

/// What a client sends first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Opening {
    /// It asks for TLS. A server without it answers the one byte `N`, and the client goes on or opens another connection.
    Ssl,
    /// It asks for encryption by GSSAPI. A server without it answers the one byte `N`.
    Gss,
    /// It wants the query of another connection cancelled, whose [`super::Reply::BackendKeyData`] this is. There is no answer:
    /// the server closes the connection.
    Cancel {
        /// The number of the connection.
        process: u32,
        /// The number that only its client knows.
        secret: u32,
    },
    /// It begins a session.
    Startup(Startup),
}

/// The beginning of a session.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Startup {
    /// The minor version of the protocol: 0 for 3.0.
    pub minor: u16,
    /// Names and values, such as `user`, `database`, `application_name`.
    pub parameters: Vec<(String, String)>,
}

impl Startup {
    /// The value of a parameter.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.parameters
            .iter()
            .find(|(key, _)| key == name)
            .map(|(_, value)| value.as_str())
    }
}

impl Opening {
    /// Reads what stands behind the length.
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
            _ if code >> 16 != 3 => {
                return Err(WireError::Version((code >> 16) as u16, code as u16));
            }
            _ => {
                let mut parameters = Vec::new();
                loop {
                    match fields.string()? {
                        "" => break,
                        name => parameters.push((name.into(), fields.string()?.into())),
                    }
                }
                let minor = code as u16;
                Opening::Startup(Startup { minor, parameters })
            }
        };

        fields.expect_end()?;
        Ok(opening)
    }

    /// Adds its bytes to `out`.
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
                out.put_u32(3 << 16 | u32::from(*minor));
                for (name, value) in parameters {
                    put_string(out, name);
                    put_string(out, value);
                }
                out.put_u8(0);
            }
        });
    }
}
