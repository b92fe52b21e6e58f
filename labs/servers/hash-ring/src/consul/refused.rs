//! The error type for requests, which the client sees as an HTTP status and a plain-text message.

use std::fmt;

/// The reason that a request was rejected.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Refused {
    /// The HTTP status.
    pub status: u16,
    /// The message, which becomes the response's body.
    pub text: String,
    /// For status 405, the methods to list in the `Allow` header.
    pub allowed: Option<&'static str>,
}

impl Refused {
    /// Creates an error with any status.
    pub fn new(status: u16, text: impl Into<String>) -> Refused {
        Refused {
            status,
            text: text.into(),
            allowed: None,
        }
    }

    /// 400: the request is invalid.
    pub fn bad(text: impl Into<String>) -> Refused {
        Refused::new(400, text)
    }

    /// 404: the request refers to something that doesn't exist.
    pub fn unknown(text: impl Into<String>) -> Refused {
        Refused::new(404, text)
    }

    /// 405: the path exists, but doesn't support `method`.
    pub fn method(method: &str, allowed: &'static str) -> Refused {
        let text = format!("method {method} not allowed here; use {allowed}");
        Refused {
            allowed: Some(allowed),
            ..Refused::new(405, text)
        }
    }

    /// 413: the body is longer than `limit` bytes.
    pub fn too_large(limit: usize) -> Refused {
        let text = format!("the body is longer than {limit} bytes, the most that is taken here");
        Refused::new(413, text)
    }

    /// 500, which Consul uses for a well-formed request that it can't carry out.
    pub fn failed(text: impl Into<String>) -> Refused {
        Refused::new(500, text)
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Refused {}
