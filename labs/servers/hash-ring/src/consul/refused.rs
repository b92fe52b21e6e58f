//! [`Refused`]: a request that was not carried out, as an HTTP status and a sentence.

use std::fmt;

/// Why a request was not carried out.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Refused {
    /// The HTTP status.
    pub status: u16,
    /// The reason, for the client.
    pub text: String,
    /// The methods of the path, if the request used another one.
    pub allowed: Option<&'static str>,
}

impl Refused {
    /// An error with this status.
    pub fn new(status: u16, text: impl Into<String>) -> Refused {
        Refused {
            status,
            text: text.into(),
            allowed: None,
        }
    }

    /// The request contains a mistake.
    pub fn bad(text: impl Into<String>) -> Refused {
        Refused::new(400, text)
    }

    /// The object of the request does not exist.
    pub fn unknown(text: impl Into<String>) -> Refused {
        Refused::new(404, text)
    }

    /// The path exists, but does not support this method.
    pub fn method(method: &str, allowed: &'static str) -> Refused {
        let text = format!("method {method} not allowed here; use {allowed}");
        Refused {
            allowed: Some(allowed),
            ..Refused::new(405, text)
        }
    }

    /// The body is too long.
    pub fn too_large(limit: usize) -> Refused {
        let text = format!("the body is longer than {limit} bytes, the most that is taken here");
        Refused::new(413, text)
    }

    /// The request was correct, but could not be carried out. Consul answers this with status 500.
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
