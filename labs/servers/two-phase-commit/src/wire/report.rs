//! [`Report`]: an error or a notice.

use super::WireError;
use super::fields::{Fields, put_string};
use bytes::{BufMut, BytesMut};
use std::fmt;

// The letters from "Error and Notice Message Fields" in PostgreSQL's manual.
const SEVERITY: u8 = b'S';
const UNTRANSLATED_SEVERITY: u8 = b'V';
const CODE: u8 = b'C';
const MESSAGE: u8 = b'M';
const DETAIL: u8 = b'D';
const HINT: u8 = b'H';

/// An error or a notice: a severity, an SQLSTATE, a message, and perhaps more fields.
#[derive(Clone, PartialEq, Eq)]
pub struct Report {
    fields: Vec<(u8, String)>,
}

impl Report {
    /// An error that ends a statement: severity `ERROR`.
    pub fn error(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("ERROR", sqlstate, message.into())
    }

    /// An error that ends the session: severity `FATAL`.
    pub fn fatal(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("FATAL", sqlstate, message.into())
    }

    /// Something that a client may want to know: severity `WARNING`.
    pub fn warning(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("WARNING", sqlstate, message.into())
    }

    /// Something that a client may ignore: severity `NOTICE`.
    pub fn notice(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("NOTICE", sqlstate, message.into())
    }

    fn new(severity: &str, sqlstate: &str, message: String) -> Report {
        let fields = vec![
            (SEVERITY, severity.into()),
            (UNTRANSLATED_SEVERITY, severity.into()),
            (CODE, sqlstate.into()),
            (MESSAGE, message),
        ];
        Report { fields }
    }

    /// The same with more about the error itself.
    pub fn detail(self, text: impl Into<String>) -> Report {
        self.with(DETAIL, text)
    }

    /// The same with what to do about it.
    pub fn hint(self, text: impl Into<String>) -> Report {
        self.with(HINT, text)
    }

    /// The same with one more field: `b't'` is the table, `b'n'` the constraint.
    pub fn with(mut self, letter: u8, text: impl Into<String>) -> Report {
        self.fields.push((letter, text.into()));
        self
    }

    /// The SQLSTATE: five characters.
    pub fn sqlstate(&self) -> &str {
        self.get(CODE).unwrap_or_default()
    }

    /// The message.
    pub fn message(&self) -> &str {
        self.get(MESSAGE).unwrap_or_default()
    }

    /// `ERROR`, `FATAL`, `WARNING`, …, perhaps in another language.
    pub fn severity(&self) -> &str {
        self.get(SEVERITY).unwrap_or_default()
    }

    /// Whether it ends the session.
    pub fn is_fatal(&self) -> bool {
        matches!(self.get(UNTRANSLATED_SEVERITY), Some("FATAL" | "PANIC"))
    }

    /// The field with this letter.
    pub fn get(&self, letter: u8) -> Option<&str> {
        self.fields
            .iter()
            .find(|(field, _)| *field == letter)
            .map(|(_, text)| text.as_str())
    }

    pub(super) fn read(body: &mut Fields<'_>) -> Result<Report, WireError> {
        let mut fields = Vec::new();
        loop {
            match body.u8()? {
                0 => return Ok(Report { fields }),
                letter => fields.push((letter, body.string()?.into())),
            }
        }
    }

    pub(super) fn write(&self, out: &mut BytesMut) {
        for (letter, text) in &self.fields {
            out.put_u8(*letter);
            put_string(out, text);
        }
        out.put_u8(0);
    }
}

impl From<&WireError> for Report {
    fn from(err: &WireError) -> Report {
        if err.can_go_on() {
            Report::error(err.sqlstate(), err.to_string())
        } else {
            Report::fatal(err.sqlstate(), err.to_string())
        }
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let severity = self.severity();
        let code = self.sqlstate();
        write!(f, "{severity} {code}: {}", self.message())
    }
}

impl fmt::Debug for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
