//! The commands that describe the server: `COMMAND`, `CONFIG`, `INFO` and `TIME`.

use super::commands::{COMMANDS, Keys, Spec};
use super::connection::REDIS_VERSION;
use super::reply::Response;
use super::turn::Turn;
use crate::wire::{Command, Frame};

/// `COMMAND` and `COMMAND INFO [name …]`
pub(super) fn commands(cmd: Command<'_>) -> Response {
    if cmd.len() <= 2 {
        return Response::Frame(Frame::Array(COMMANDS.iter().map(describe).collect()));
    }
    let named = cmd.from(2).map(|name| {
        COMMANDS
            .iter()
            .find(|spec| spec.name.as_bytes().eq_ignore_ascii_case(name))
            .map_or(Frame::Null, describe)
    });
    Response::Frame(Frame::Array(named.collect()))
}

/// Returns the first six of the ten fields that Redis has for a command: its name, arity and flags,
/// the positions of its first and last key, and the step between its keys.
fn describe(spec: &Spec) -> Frame {
    let (first, last, step) = match spec.keys {
        Keys::No => (0, 0, 0),
        Keys::First => (1, 1, 1),
        Keys::All => (1, -1, 1),
        Keys::Pairs => (1, -1, 2),
    };
    let flags = spec.flags.split_whitespace().map(Frame::simple).collect();
    Frame::Array(vec![
        Frame::bulk(spec.name),
        Frame::Integer(spec.arity.into()),
        Frame::Set(flags),
        Frame::Integer(first),
        Frame::Integer(last),
        Frame::Integer(step),
    ])
}

/// `COMMAND LIST`
pub(super) fn names() -> Response {
    let names = COMMANDS.iter().map(|spec| Frame::bulk(spec.name));
    Response::Frame(Frame::Array(names.collect()))
}

/// `CONFIG GET pattern …`. We only have a few settings that clients ask for, and they're read-only.
pub(super) fn config(turn: &Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let cfg = turn.cx.cfg();
    let append_only = if cfg.durable { "yes" } else { "no" };
    let settings = [
        ("appendfsync", "always".to_string()),
        ("appendonly", append_only.to_string()),
        ("databases", "1".to_string()),
        ("maxmemory", cfg.max_bytes.to_string()),
        ("maxmemory-policy", "noeviction".to_string()),
        ("save", String::new()),
    ];

    let pairs = settings.iter().filter_map(|(name, value)| {
        let pattern = cmd
            .from(2)
            .find(|pattern| glob_matches(pattern, name.as_bytes()))?;
        let name = reply_name(pattern, name.as_bytes());
        Some((Frame::bulk(name), Frame::bulk(value)))
    });
    Response::Frame(Frame::Map(pairs.collect()))
}

/// Returns the name to report for a setting that matched `pattern`. An exact name is echoed in the
/// case that the client used.
fn reply_name<'a>(pattern: &'a [u8], name: &'a [u8]) -> &'a [u8] {
    if pattern.eq_ignore_ascii_case(name) {
        pattern
    } else {
        name
    }
}

/// Returns true if `name` matches `pattern`, which may contain `*` and `?`. Ignores case.
fn glob_matches(pattern: &[u8], name: &[u8]) -> bool {
    // `matched[n]` says whether the pattern so far matches the first `n` letters. A pattern can be
    // 512 KiB long, which is too deep for recursion.
    let mut matched = vec![false; name.len() + 1];
    matched[0] = true;
    for symbol in pattern {
        if *symbol == b'*' {
            let shortest = matched
                .iter()
                .position(|matched| *matched)
                .unwrap_or(matched.len());
            matched[shortest..].fill(true);
            continue;
        }
        for (n, letter) in name.iter().enumerate().rev() {
            matched[n + 1] = matched[n] && (*symbol == b'?' || symbol.eq_ignore_ascii_case(letter));
        }
        matched[0] = false;
    }
    matched[name.len()]
}

/// `TIME`
pub(super) fn time(turn: &Turn<'_, '_>) -> Response {
    let micros = turn.cx.wall().as_unix_micros();
    let bulk = |n: i64| Frame::bulk(n.to_string());
    let seconds = micros.div_euclid(1_000_000);
    let subsec_micros = micros.rem_euclid(1_000_000);
    Response::Frame(Frame::Array(vec![bulk(seconds), bulk(subsec_micros)]))
}

/// `INFO [section …]`
pub(super) fn info(turn: &Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let server = &turn.server;
    let uptime = turn.cx.now().as_micros() / 1_000_000;
    let append_only = u8::from(turn.cx.cfg().durable);
    let names = server.lock.table.len();
    let waiting = server.waiting.len();
    let sections = [
        (
            "Server",
            format!(
                "redis_version:{REDIS_VERSION}\r\nserver_name:lock-server\r\n\
                 redis_mode:standalone\r\nuptime_in_seconds:{uptime}\r\n"
            ),
        ),
        (
            "Persistence",
            format!("loading:0\r\naof_enabled:{append_only}\r\n"),
        ),
        (
            "Replication",
            "role:master\r\nconnected_slaves:0\r\n".into(),
        ),
        ("Locks", format!("names:{names}\r\nwaiting:{waiting}\r\n")),
    ];

    let is_requested = |section: &str| {
        let selects_section = |arg: &[u8]| {
            ["all", "default", "everything", section]
                .iter()
                .any(|name| name.as_bytes().eq_ignore_ascii_case(arg))
        };
        cmd.len() == 1 || cmd.from(1).any(selects_section)
    };
    let texts: Vec<String> = sections
        .iter()
        .filter(|(name, _)| is_requested(name))
        .map(|(name, text)| format!("# {name}\r\n{text}"))
        .collect();
    Response::Frame(Frame::Verbatim(
        format!("txt:{}", texts.join("\r\n")).into_bytes(),
    ))
}

#[cfg(test)]
mod tests {
    use super::reply_name;

    #[test]
    fn config_get_echoes_an_exact_name_but_not_a_pattern() {
        assert_eq!(reply_name(b"SAVE", b"save"), b"SAVE");
        assert_eq!(reply_name(b"sav*", b"save"), b"save");
        assert_eq!(reply_name(b"sav?", b"save"), b"save");
        assert_eq!(reply_name(b"*", b"save"), b"save");
    }
}
