//! The commands that concern the connection itself: `HELLO`, `AUTH`, `CLIENT`, `SELECT`, `RESET`,
//! `QUIT` and `PING`. Client libraries send several of them when they connect.

use super::commands::{LookupError, find, not_an_integer, quote, syntax_error};
use super::reply::Response;
use super::session::{Client, Session};
use crate::wire::{Command, Frame, Protocol, integer};

/// The version of Redis that we imitate. Clients check it before they use a command.
pub(super) const REDIS_VERSION: &str = "7.0.15";

/// The only user. As in a newly installed Redis, it has no password, so anyone who can reach the
/// port can use the server.
const USER: &[u8] = b"default";

fn wrong_password() -> Response {
    Response::error("WRONGPASS invalid username-password pair or user is disabled.")
}

/// `AUTH [user] password`
pub(super) fn auth(cmd: Command<'_>) -> Response {
    match cmd.len() {
        2 => Response::error(
            "ERR AUTH <password> called without any password configured for the default user. \
             Are you sure your configuration is correct?",
        ),
        3 if cmd.arg(1) == USER => Response::Ok,
        3 => wrong_password(),
        _ => syntax_error(),
    }
}

/// `HELLO [2 | 3 [AUTH user password] [SETNAME name]]`
pub(super) fn hello(client: &mut Client<'_>, cmd: Command<'_>) -> Response {
    let protocol = match cmd.get(1) {
        None => client.session.protocol,
        Some(b"2") => Protocol::Resp2,
        Some(b"3") => Protocol::Resp3,
        Some(other) if integer(other).is_some() => {
            return Response::error("NOPROTO unsupported protocol version");
        }
        Some(_) => {
            return Response::error("ERR Protocol version is not an integer or out of range");
        }
    };

    let mut name = None;
    let mut index = 2;
    while let Some(option) = cmd.get(index) {
        let args_left = cmd.len() - index - 1;
        match (option.to_ascii_uppercase().as_slice(), args_left) {
            (b"AUTH", 2..) if cmd.arg(index + 1) != USER => return wrong_password(),
            (b"AUTH", 2..) => index += 3,
            (b"SETNAME", 1..) if !is_valid_name(cmd.arg(index + 1)) => return invalid_name(),
            (b"SETNAME", 1..) => {
                name = cmd.get(index + 1);
                index += 2;
            }
            _ => {
                let option = quote(option);
                return Response::error(format!("ERR Syntax error in HELLO option '{option}'"));
            }
        }
    }

    // The session only changes if all the options are valid.
    client.session.protocol = protocol;
    if let Some(name) = name {
        client.session.name = name.to_vec();
    }

    let version = match protocol {
        Protocol::Resp2 => 2,
        Protocol::Resp3 => 3,
    };
    let text = |value: &str| Frame::bulk(value);
    Response::Frame(Frame::Map(vec![
        (text("server"), text("lock-server")),
        (text("version"), text(REDIS_VERSION)),
        (text("proto"), Frame::Integer(version)),
        (text("id"), Frame::Integer(client.id as i64)),
        (text("mode"), text("standalone")),
        (text("role"), text("master")),
        (text("modules"), Frame::Array(Vec::new())),
    ]))
}

fn is_valid_name(name: &[u8]) -> bool {
    name.iter().all(u8::is_ascii_graphic)
}

fn invalid_name() -> Response {
    Response::error("ERR Client names cannot contain spaces, newlines or special characters.")
}

/// `CLIENT SETNAME name`. An empty name removes the current one.
pub(super) fn setname(client: &mut Client<'_>, name: &[u8]) -> Response {
    if !is_valid_name(name) {
        return invalid_name();
    }
    client.session.name = name.to_vec();
    Response::Ok
}

/// `CLIENT GETNAME`
pub(super) fn getname(client: &Client<'_>) -> Response {
    match client.session.name.as_slice() {
        b"" => Response::null(),
        name => Response::Frame(Frame::bulk(name)),
    }
}

/// `SELECT index`. The only database is 0.
pub(super) fn select(cmd: Command<'_>) -> Response {
    match integer(cmd.arg(1)) {
        Some(0) => Response::Ok,
        Some(_) => Response::error("ERR DB index is out of range"),
        None => not_an_integer(),
    }
}

/// `PING [message]`
pub(super) fn ping(cmd: Command<'_>) -> Response {
    // The command table can't express "at most one argument", so we check that here.
    match (cmd.len(), find(cmd)) {
        (1, _) => Response::Status("PONG"),
        (2, _) => Response::Frame(Frame::bulk(cmd.arg(1))),
        (_, Ok(spec)) => LookupError::Arguments(spec).response(cmd),
        (_, Err(err)) => err.response(cmd),
    }
}

/// `RESET` returns the connection to its initial state.
pub(super) fn reset(client: &mut Client<'_>) -> Response {
    *client.session = Session::default();
    Response::Status("RESET")
}

pub(super) fn quit(client: &mut Client<'_>) -> Response {
    *client.close = true;
    Response::Ok
}

/// Returns true if `cmd` is really a line of an HTTP request. A web page can make a browser write
/// to a local port, so like Redis, we close such a connection without replying.
pub(super) fn is_http(cmd: Command<'_>) -> bool {
    let name = cmd.arg(0);
    name.eq_ignore_ascii_case(b"POST") || name.eq_ignore_ascii_case(b"Host:")
}
