//! The type bytes that [`Message::kind`](super::Message::kind) returns. The same byte can mean
//! different things in the two directions, so each direction has its own module.

/// Messages from a client.
pub mod frontend {
    pub const BIND: u8 = b'B';
    pub const CLOSE: u8 = b'C';
    pub const COPY_DATA: u8 = b'd';
    pub const COPY_DONE: u8 = b'c';
    pub const COPY_FAIL: u8 = b'f';
    pub const DESCRIBE: u8 = b'D';
    pub const EXECUTE: u8 = b'E';
    pub const FLUSH: u8 = b'H';
    pub const FUNCTION_CALL: u8 = b'F';
    pub const PARSE: u8 = b'P';
    pub const PASSWORD: u8 = b'p';
    pub const QUERY: u8 = b'Q';
    pub const SYNC: u8 = b'S';
    pub const TERMINATE: u8 = b'X';

    /// Returns true for the messages that carry or end the rows of `copy … from stdin`.
    pub fn is_copy(kind: u8) -> bool {
        matches!(kind, COPY_DATA | COPY_DONE | COPY_FAIL)
    }
}

/// Messages from a server.
pub mod backend {
    pub const AUTHENTICATION: u8 = b'R';
    pub const BACKEND_KEY_DATA: u8 = b'K';
    pub const BIND_COMPLETE: u8 = b'2';
    pub const CLOSE_COMPLETE: u8 = b'3';
    pub const COMMAND_COMPLETE: u8 = b'C';
    pub const COPY_IN_RESPONSE: u8 = b'G';
    pub const DATA_ROW: u8 = b'D';
    pub const EMPTY_QUERY_RESPONSE: u8 = b'I';
    pub const ERROR_RESPONSE: u8 = b'E';
    pub const NEGOTIATE_PROTOCOL_VERSION: u8 = b'v';
    pub const NOTICE_RESPONSE: u8 = b'N';
    pub const NO_DATA: u8 = b'n';
    pub const PARAMETER_DESCRIPTION: u8 = b't';
    pub const PARAMETER_STATUS: u8 = b'S';
    pub const PARSE_COMPLETE: u8 = b'1';
    pub const PORTAL_SUSPENDED: u8 = b's';
    pub const READY_FOR_QUERY: u8 = b'Z';
    pub const ROW_DESCRIPTION: u8 = b'T';

    /// The code in an [`AUTHENTICATION`] message that accepts the client.
    pub const LOGGED_IN: u32 = 0;
    /// The code of an `Authentication` message that asks for an MD5 hash of the password.
    pub const MD5_PASSWORD: u32 = 5;

    /// Returns true if this message ends a successful response to `Parse`, `Bind`, `Close`,
    /// `Describe` or `Execute`.
    pub fn ends_response(kind: u8) -> bool {
        matches!(
            kind,
            PARSE_COMPLETE
                | BIND_COMPLETE
                | CLOSE_COMPLETE
                | ROW_DESCRIPTION
                | NO_DATA
                | COMMAND_COMPLETE
                | EMPTY_QUERY_RESPONSE
                | PORTAL_SUSPENDED
        )
    }
}
