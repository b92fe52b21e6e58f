//! The command table, which maps each command to its handler, and the errors for commands that
//! don't match it.

use super::reply::Response;
use super::session::Client;
use super::strings::{MILLIS, SECONDS};
use super::turn::Turn;
use super::{about, connection, locks, scripts, strings, transactions};
use crate::wire::{Command, Frame};

/// How much of a client's input an error message repeats.
const MAX_QUOTED_BYTES: usize = 128;

type Handler = fn(&mut Turn<'_, '_>, &mut Client<'_>, Command<'_>) -> Response;

/// An entry in the table: a command or a subcommand.
pub(crate) struct Spec {
    /// The name in lowercase. A subcommand's includes its parent, as in `client|id`.
    pub name: &'static str,
    /// The number of arguments, counting the name. `-n` means at least `n`.
    pub arity: i32,
    /// Redis's flags, separated by spaces, for `COMMAND INFO`. Scripts can't call a command that
    /// has `noscript`.
    pub flags: &'static str,
    pub keys: Keys,
    pub run: Handler,
    pub subcommands: &'static [Spec],
}

/// Which of a command's arguments are keys.
#[derive(Clone, Copy)]
pub(crate) enum Keys {
    /// It has no keys, or their positions vary, as in `EVAL`.
    No,
    First,
    All,
    /// Keys and values alternate.
    Pairs,
}

/// Builds a slice of [`Spec`]s. Each row has the name, the arity, the flags, the keys, an optional
/// table of subcommands in parentheses, and the handler. In the handlers below, `t` is the turn,
/// `s` is the client with its session, and `c` is the command.
macro_rules! table {
    ($($name:literal $arity:literal $flags:tt $keys:ident $(($subcommands:ident))?
       |$turn:tt, $client:tt, $command:tt| $run:expr;)*) => {
        &[$(Spec {
            name: $name,
            arity: $arity,
            flags: $flags,
            keys: Keys::$keys,
            run: |$turn, $client, $command| $run,
            subcommands: table!(@ $($subcommands)?),
        }),*]
    };
    (@) => { &[] };
    (@ $subcommands:ident) => { $subcommands };
}

// Sets of flags that several commands share.
const CONNECTION: &str = "noscript loading stale fast";
const SCRIPTS: &str = "noscript stale movablekeys";

/// All the commands. Every table is sorted by name, for binary search.
pub(crate) static COMMANDS: &[Spec] = table! {
    "auth"         -2 CONNECTION            No    |_, _, c| connection::auth(c);
    "client"       -2 ""                    No    (CLIENT) |_, _, c| unknown_subcommand(c);
    "command"      -1 "loading stale"       No    (COMMAND) |_, _, c| about::commands(c);
    "config"       -2 ""                    No    (CONFIG) |_, _, c| unknown_subcommand(c);
    "dbsize"        1 "readonly fast"       No    |t, _, _| strings::dbsize(t);
    "del"          -2 "write"               All   |t, _, c| strings::del(t, c);
    "discard"       1 CONNECTION            No    |_, s, _| transactions::discard(s);
    "echo"          2 "loading stale fast"  No    |_, _, c| Response::Frame(Frame::bulk(c.arg(1)));
    "eval"         -3 SCRIPTS               No    |t, s, c| scripts::eval(t, s, c);
    "evalsha"      -3 SCRIPTS               No    |t, s, c| scripts::evalsha(t, s, c);
    "exec"          1 CONNECTION            No    |t, s, _| transactions::exec(t, s);
    "exists"       -2 "readonly fast"       All   |t, _, c| strings::exists(t, c);
    "expire"       -3 "write fast"          First |t, _, c| strings::expire(t, c, SECONDS);
    "flushall"     -1 "write"               No    |t, _, c| strings::flush(t, c);
    "flushdb"      -1 "write"               No    |t, _, c| strings::flush(t, c);
    "get"           2 "readonly fast"       First |t, _, c| strings::get(t, c);
    "getdel"        2 "write fast"          First |t, _, c| strings::getdel(t, c);
    "getrange"      4 "readonly"            First |t, _, c| strings::getrange(t, c);
    "getset"        3 "write denyoom fast"  First |t, _, c| strings::getset(t, c);
    "hello"        -1 CONNECTION            No    |_, s, c| connection::hello(s, c);
    "info"         -1 "loading stale"       No    |t, _, c| about::info(t, c);
    "lock.acquire" -5 "write denyoom fast"  First |t, s, c| locks::acquire(t, s, c);
    "lock.release"  3 "write fast"          First |t, _, c| locks::release(t, c);
    "lock.renew"    5 "write fast"          First |t, _, c| locks::renew(t, c);
    "mget"         -2 "readonly fast"       All   |t, _, c| strings::mget(t, c);
    "mset"         -3 "write denyoom"       Pairs |t, _, c| strings::mset(t, c, false);
    "msetnx"       -3 "write denyoom"       Pairs |t, _, c| strings::mset(t, c, true);
    "multi"         1 CONNECTION            No    |_, s, _| transactions::multi(s);
    "persist"       2 "write fast"          First |t, _, c| strings::persist(t, c);
    "pexpire"      -3 "write fast"          First |t, _, c| strings::expire(t, c, MILLIS);
    "ping"         -1 "fast"                No    |_, _, c| connection::ping(c);
    "psetex"        4 "write denyoom"       First |t, _, c| strings::setex(t, c, MILLIS);
    "pttl"          2 "readonly fast"       First |t, _, c| strings::ttl(t, c, MILLIS);
    "quit"         -1 CONNECTION            No    |_, s, _| connection::quit(s);
    "reset"         1 CONNECTION            No    |_, s, _| connection::reset(s);
    "script"       -2 ""                    No    (SCRIPT) |_, _, c| unknown_subcommand(c);
    "select"        2 "loading stale fast"  No    |_, _, c| connection::select(c);
    "set"          -3 "write denyoom"       First |t, _, c| strings::set(t, c);
    "setex"         4 "write denyoom"       First |t, _, c| strings::setex(t, c, SECONDS);
    "setnx"         3 "write denyoom fast"  First |t, _, c| strings::setnx(t, c);
    "strlen"        2 "readonly fast"       First |t, _, c| strings::strlen(t, c);
    "time"          1 "loading stale fast"  No    |t, _, _| about::time(t);
    "ttl"           2 "readonly fast"       First |t, _, c| strings::ttl(t, c, SECONDS);
    "type"          2 "readonly fast"       First |t, _, c| strings::kind(t, c);
    "unlink"       -2 "write fast"          All   |t, _, c| strings::del(t, c);
    "unwatch"       1 CONNECTION            No    |_, s, _| transactions::unwatch(s);
    "watch"        -2 CONNECTION            All   |t, s, c| transactions::watch(t, s, c);
};

static CLIENT: &[Spec] = table! {
    "client|getname" 2 CONNECTION No |_, s, _| connection::getname(s);
    "client|help"    2 CONNECTION No |_, _, _| help("CLIENT", CLIENT);
    "client|id"      2 CONNECTION No |_, s, _| Response::integer(s.id as i64);
    "client|setname" 3 CONNECTION No |_, s, c| connection::setname(s, c.arg(2));
};

static COMMAND: &[Spec] = table! {
    "command|count"  2 "loading stale" No |_, _, _| Response::integer(COMMANDS.len() as i64);
    "command|docs"  -2 "loading stale" No |_, _, _| Response::Frame(Frame::Map(Vec::new()));
    "command|help"   2 "loading stale" No |_, _, _| help("COMMAND", COMMAND);
    "command|info"  -2 "loading stale" No |_, _, c| about::commands(c);
    "command|list"   2 "loading stale" No |_, _, _| about::names();
};

static CONFIG: &[Spec] = table! {
    "config|get"  -3 "admin noscript loading stale" No |t, _, c| about::config(t, c);
    "config|help"  2 "loading stale"                No |_, _, _| help("CONFIG", CONFIG);
};

static SCRIPT: &[Spec] = table! {
    "script|exists" -3 "noscript"       No |t, _, c| scripts::exists(t, c);
    "script|flush"  -2 "noscript"       No |t, _, c| scripts::flush(t, c);
    "script|help"    2 "loading stale"  No |_, _, _| help("SCRIPT", SCRIPT);
    "script|load"    3 "noscript stale" No |t, _, c| scripts::load(t, c);
};

/// The part of a command that doesn't match the table.
#[derive(Clone, Copy)]
pub(crate) enum LookupError {
    Command,
    Subcommand,
    /// The command exists, but it has too few or too many arguments.
    Arguments(&'static Spec),
}

/// Looks up a command or its subcommand, and checks the number of arguments.
pub(crate) fn find(cmd: Command<'_>) -> Result<&'static Spec, LookupError> {
    let mut spec = find_by_name(COMMANDS, "", cmd.arg(0)).ok_or(LookupError::Command)?;
    if !spec.subcommands.is_empty()
        && let Some(word) = cmd.get(1)
    {
        spec = find_by_name(spec.subcommands, spec.name, word).ok_or(LookupError::Subcommand)?;
    }

    let arg_count = cmd.len();
    let arity = spec.arity.unsigned_abs() as usize;
    if arg_count == arity || (spec.arity < 0 && arg_count > arity) {
        Ok(spec)
    } else {
        Err(LookupError::Arguments(spec))
    }
}

/// Finds `word` in `table`, ignoring case. `parent` is empty unless it's a table of subcommands.
fn find_by_name(table: &'static [Spec], parent: &str, word: &[u8]) -> Option<&'static Spec> {
    let prefix_len = if parent.is_empty() {
        0
    } else {
        parent.len() + 1
    };
    let compare = |spec: &Spec| {
        let name = spec.name.as_bytes()[prefix_len..].iter().copied();
        name.cmp(word.iter().map(u8::to_ascii_lowercase))
    };
    let index = table.binary_search_by(compare).ok()?;
    table.get(index)
}

impl LookupError {
    /// Returns the error response, in Redis's wording.
    pub fn response(self, cmd: Command<'_>) -> Response {
        match self {
            LookupError::Command => unknown_command(cmd),
            LookupError::Subcommand => unknown_subcommand(cmd),
            LookupError::Arguments(spec) => wrong_arguments(spec.name),
        }
    }
}

fn unknown_command(cmd: Command<'_>) -> Response {
    let mut args = Vec::new();
    for arg in cmd.from(1) {
        if args.len() >= MAX_QUOTED_BYTES {
            break;
        }
        let arg = truncate(arg, MAX_QUOTED_BYTES - args.len());
        args.extend([&b"'"[..], arg, b"' "].concat());
    }

    let name = truncate(cmd.arg(0), MAX_QUOTED_BYTES);
    let parts = [
        &b"ERR unknown command '"[..],
        name,
        b"', with args beginning with: ",
        &args,
    ];
    Response::Frame(Frame::Error(parts.concat()))
}

fn unknown_subcommand(cmd: Command<'_>) -> Response {
    let parent = cmd.arg(0).to_ascii_uppercase();
    let parts = [
        &b"ERR unknown subcommand '"[..],
        truncate(cmd.arg(1), MAX_QUOTED_BYTES),
        b"'. Try ",
        &parent,
        b" HELP.",
    ];
    Response::Frame(Frame::Error(parts.concat()))
}

fn truncate(bytes: &[u8], max_len: usize) -> &[u8] {
    &bytes[..bytes.len().min(max_len)]
}

/// Truncates and escapes a client's bytes for use in an error message.
pub(crate) fn quote(bytes: &[u8]) -> String {
    truncate(bytes, MAX_QUOTED_BYTES).escape_ascii().to_string()
}

/// Lists the subcommands that we support.
fn help(parent: &str, subcommands: &[Spec]) -> Response {
    let names = subcommands
        .iter()
        .map(|spec| &spec.name[parent.len() + 1..])
        .map(|name| Frame::simple(&name.to_ascii_uppercase()));
    let heading = Frame::simple(&format!(
        "{parent} <subcommand> [<arg> ...]. Subcommands are:"
    ));
    Response::Frame(Frame::Array([heading].into_iter().chain(names).collect()))
}

pub(crate) fn wrong_arguments(name: &str) -> Response {
    Response::error(format!(
        "ERR wrong number of arguments for '{name}' command"
    ))
}

pub(crate) fn syntax_error() -> Response {
    Response::error("ERR syntax error")
}

pub(crate) fn not_an_integer() -> Response {
    Response::error("ERR value is not an integer or out of range")
}

#[cfg(test)]
mod tests {
    use super::{CLIENT, COMMAND, COMMANDS, CONFIG, SCRIPT};

    #[test]
    fn the_tables_are_sorted() {
        for table in [COMMANDS, CLIENT, COMMAND, CONFIG, SCRIPT] {
            assert!(table.is_sorted_by(|a, b| a.name < b.name));
        }
    }
}
