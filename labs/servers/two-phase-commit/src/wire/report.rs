//! The body of PostgreSQL's `ErrorResponse` and `NoticeResponse`, which is also the error type that
//! both servers use for SQL.
//!
//! It's a list of strings, each tagged with a letter. We keep all the fields, so that a database's
//! error can be passed on intact.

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

/// An error or a notice. It has a severity, a SQLSTATE, a message, and optionally more fields.
#[derive(Clone, PartialEq, Eq)]
pub struct Report {
    fields: Vec<(u8, String)>,
}

impl Report {
    /// Creates an `ERROR`, which fails the current statement.
    pub fn error(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("ERROR", sqlstate, message.into())
    }

    /// Creates a `FATAL` error, which ends the session.
    pub fn fatal(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("FATAL", sqlstate, message.into())
    }

    /// Creates a `WARNING`, which doesn't fail anything.
    pub fn warning(sqlstate: &str, message: impl Into<String>) -> Report {
        Report::new("WARNING", sqlstate, message.into())
    }

    /// Creates a `NOTICE`, which is purely informational.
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

    /// Adds details about the problem.
    pub fn detail(self, text: impl Into<String>) -> Report {
        self.with(DETAIL, text)
    }

    /// Adds advice on what to do about the problem.
    pub fn hint(self, text: impl Into<String>) -> Report {
        self.with(HINT, text)
    }

    /// Adds any field, such as `b't'` for the table or `b'n'` for the constraint.
    pub fn with(mut self, letter: u8, text: impl Into<String>) -> Report {
        self.fields.push((letter, text.into()));
        self
    }

    /// Returns the five-character error code.
    pub fn sqlstate(&self) -> &str {
        self.get(CODE).unwrap_or_default()
    }

    /// Returns the primary message.
    pub fn message(&self) -> &str {
        self.get(MESSAGE).unwrap_or_default()
    }

    /// Returns the severity, such as `ERROR`. A database may have translated it.
    pub fn severity(&self) -> &str {
        self.get(SEVERITY).unwrap_or_default()
    }

    /// Returns true if this error ends the session.
    pub fn is_fatal(&self) -> bool {
        matches!(self.get(UNTRANSLATED_SEVERITY), Some("FATAL" | "PANIC"))
    }

    /// Returns the field with this letter, if there is one.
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
