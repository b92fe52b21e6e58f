//! The Redis string commands that clients build locks from, such as `SET`, `GET` and `PEXPIRE`.
//!
//! They work on the lock table: a key is a lock's name, its value is the owner, and its TTL is the
//! lease. Options are case-insensitive and can come in any order. Where one function handles a pair
//! like `TTL` and `PTTL`, `unit_millis` is 1000 for seconds and 1 for milliseconds.

use super::commands::{not_an_integer, quote, syntax_error, wrong_arguments};
use super::reply::Response;
use super::turn::Turn;
use crate::wire::{Command, Frame, MAX_COMMAND, integer};
use dist_lock::LEASE_BYTES;
use dist_lock::{Name, Owner};
use dist_lock::{Reply, Request, TimeLeft, When};
use std::collections::BTreeMap;
use std::ops::RangeBounds;
use std::time::Duration;

/// The longest TTL, which keeps times in microseconds within 64 bits.
const MAX_MILLIS: i64 = i64::MAX / 2000;

// The two values of `unit_millis`.
pub(super) const SECONDS: i64 = 1000;
pub(super) const MILLIS: i64 = 1;

fn lookup(turn: &mut Turn<'_, '_>, name: &Name) -> Option<Owner> {
    match turn.request(Request::Get { name: name.clone() }) {
        Reply::Value(value) => value,
        _ => None,
    }
}

fn time_left(turn: &mut Turn<'_, '_>, name: &Name) -> TimeLeft {
    match turn.request(Request::TimeLeft { name: name.clone() }) {
        Reply::TimeLeft(left) => left,
        _ => TimeLeft::Absent,
    }
}

/// Stores `value` under `name`. The caller has to check [`reserve_or_reject`] first.
fn put(
    turn: &mut Turn<'_, '_>,
    name: Name,
    value: &[u8],
    ttl: Option<Duration>,
    when: When,
) -> Reply {
    let owner = Owner::new(value);
    let request = Request::Set {
        name,
        owner,
        ttl,
        when,
    };
    turn.request(request)
}

/// Reserves room for `value` under `name`, or returns an error if the table is full. An existing
/// value can always be replaced by one that isn't longer.
pub(crate) fn reserve_or_reject(
    turn: &mut Turn<'_, '_>,
    name: &Name,
    value: &[u8],
) -> Option<Response> {
    reserve_all_or_reject(turn, &[(name, value)])
}

/// Reserves room for all `entries` in one step, because counting the table again would forget the
/// earlier reservations.
fn reserve_all_or_reject(turn: &mut Turn<'_, '_>, entries: &[(&Name, &[u8])]) -> Option<Response> {
    let cfg = turn.cx.cfg();
    let now = turn.cx.now();
    let size = |(name, value): &(&Name, &[u8])| name.as_bytes().len() + value.len() + LEASE_BYTES;
    let bytes = entries.iter().map(size).sum();
    let table = &mut turn.server.lock.table;
    let free_slots = cfg.max_names.saturating_sub(table.len());
    let fits = turn
        .server
        .usage
        .try_reserve(bytes, cfg.max_bytes, table, now);
    if fits && entries.len() <= free_slots {
        return None;
    }

    let mut new_names = 0;
    for (name, value) in entries {
        match lookup(turn, name) {
            Some(old) if fits || value.len() <= old.as_bytes().len() => {}
            None if fits && new_names < free_slots => new_names += 1,
            _ => return Some(table_is_full()),
        }
    }
    None
}

fn table_is_full() -> Response {
    Response::error(
        "OOM command not allowed: the table is full; delete names, or give them a time to live",
    )
}

pub(crate) fn get(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    Response::value(lookup(turn, &Name::new(cmd.arg(1))))
}

/// `MGET key [key …]`
pub(crate) fn mget(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let mut values = Vec::new();
    let mut bytes = 0;
    for key in cmd.from(1) {
        let value = lookup(turn, &Name::new(key));
        // A short command could otherwise ask for thousands of copies of a large value.
        bytes += value.as_ref().map_or(0, |value| value.as_bytes().len());
        if bytes > MAX_COMMAND {
            return Response::error("ERR the values are too long for one MGET: ask for fewer");
        }
        values.push(Response::value(value).into_frame());
    }
    Response::Frame(Frame::Array(values))
}

/// `MSET key value [key value …]`, or `MSETNX` if `only_new`. Either stores all values or none.
pub(crate) fn mset(turn: &mut Turn<'_, '_>, cmd: Command<'_>, only_new: bool) -> Response {
    let args: Vec<&[u8]> = cmd.from(1).collect();
    let (pairs, []) = args.as_chunks() else {
        return wrong_arguments(&quote(cmd.arg(0)).to_ascii_lowercase());
    };
    let values: BTreeMap<Name, &[u8]> = pairs
        .iter()
        .map(|[key, value]| (Name::new(key), *value))
        .collect();

    if only_new && values.keys().any(|name| lookup(turn, name).is_some()) {
        return Response::bool(false);
    }
    let entries: Vec<_> = values.iter().map(|(name, value)| (name, *value)).collect();
    if let Some(err) = reserve_all_or_reject(turn, &entries) {
        return err;
    }

    for (name, value) in values {
        put(turn, name, value, None, When::Always);
    }
    if only_new {
        Response::bool(true)
    } else {
        Response::Ok
    }
}

/// The options that follow `SET key value`.
struct SetOptions {
    when: When,
    ttl: Option<Duration>,
    keep_ttl: bool,
    get: bool,
}

/// `SET key value [NX | XX] [GET] [EX s | PX ms | EXAT s | PXAT ms | KEEPTTL]`
pub(crate) fn set(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let options = match parse_set_options(turn, cmd) {
        Ok(options) => options,
        Err(response) => return response,
    };
    let name = Name::new(cmd.arg(1));
    if let Some(err) = reserve_or_reject(turn, &name, cmd.arg(2)) {
        return err;
    }

    let mut ttl = options.ttl;
    if options.keep_ttl
        && let TimeLeft::Left(left) = time_left(turn, &name)
    {
        ttl = Some(left);
    }

    if !options.get {
        return match put(turn, name, cmd.arg(2), ttl, options.when) {
            Reply::Granted { .. } => Response::Ok,
            _ => Response::null(),
        };
    }
    let previous = lookup(turn, &name);
    put(turn, name, cmd.arg(2), ttl, options.when);
    Response::value(previous)
}

fn parse_set_options(turn: &Turn<'_, '_>, cmd: Command<'_>) -> Result<SetOptions, Response> {
    let mut options = SetOptions {
        when: When::Always,
        ttl: None,
        keep_ttl: false,
        get: false,
    };
    let mut expiry: Option<(Vec<u8>, &[u8])> = None;
    let mut index = 3;
    while let Some(option) = cmd.get(index) {
        let option = option.to_ascii_uppercase();
        match option.as_slice() {
            b"NX" if options.when != When::IfPresent => options.when = When::IfAbsent,
            b"XX" if options.when != When::IfAbsent => options.when = When::IfPresent,
            b"GET" => options.get = true,
            b"KEEPTTL" if expiry.is_none() => options.keep_ttl = true,
            b"EX" | b"PX" | b"EXAT" | b"PXAT" if !options.keep_ttl && index + 1 < cmd.len() => {
                // The same option may be repeated, and the last one wins.
                if expiry.as_ref().is_some_and(|(unit, _)| *unit != option) {
                    return Err(syntax_error());
                }
                index += 1;
                expiry = Some((option, cmd.arg(index)));
            }
            _ => return Err(syntax_error()),
        }
        index += 1;
    }

    if let Some((unit, text)) = expiry {
        options.ttl = Some(parse_set_expiry(turn, cmd, &unit, text)?);
    }
    Ok(options)
}

/// Converts the argument of `EX`, `PX`, `EXAT` or `PXAT` to a duration from now.
fn parse_set_expiry(
    turn: &Turn<'_, '_>,
    cmd: Command<'_>,
    unit: &[u8],
    text: &[u8],
) -> Result<Duration, Response> {
    let unit_millis = if unit.starts_with(b"EX") {
        SECONDS
    } else {
        MILLIS
    };
    let millis = parse_millis(cmd, text, unit_millis, 1..=MAX_MILLIS)?;

    if unit.ends_with(b"AT") {
        // A time in the past makes the value expire immediately.
        let left = millis - turn.cx.wall().as_unix_micros() / 1000;
        return Ok(Duration::from_millis(left.max(0) as u64));
    }
    Ok(Duration::from_millis(millis as u64))
}

/// Converts `text`, a time argument of `cmd`, to milliseconds, which have to be in `allowed`.
fn parse_millis(
    cmd: Command<'_>,
    text: &[u8],
    unit_millis: i64,
    allowed: impl RangeBounds<i64>,
) -> Result<i64, Response> {
    let count = integer(text).ok_or_else(not_an_integer)?;
    match count.checked_mul(unit_millis) {
        Some(millis) if allowed.contains(&millis) => Ok(millis),
        _ => {
            let command = quote(cmd.arg(0)).to_ascii_lowercase();
            Err(Response::error(format!(
                "ERR invalid expire time in '{command}' command"
            )))
        }
    }
}

pub(crate) fn setnx(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let name = Name::new(cmd.arg(1));
    if let Some(err) = reserve_or_reject(turn, &name, cmd.arg(2)) {
        return err;
    }
    let reply = put(turn, name, cmd.arg(2), None, When::IfAbsent);
    Response::bool(matches!(reply, Reply::Granted { .. }))
}

/// `SETEX key seconds value`, `PSETEX key millis value`
pub(crate) fn setex(turn: &mut Turn<'_, '_>, cmd: Command<'_>, unit_millis: i64) -> Response {
    let millis = match parse_millis(cmd, cmd.arg(2), unit_millis, 1..=MAX_MILLIS) {
        Ok(millis) => millis,
        Err(response) => return response,
    };

    let name = Name::new(cmd.arg(1));
    if let Some(err) = reserve_or_reject(turn, &name, cmd.arg(3)) {
        return err;
    }
    let ttl = Some(Duration::from_millis(millis as u64));
    put(turn, name, cmd.arg(3), ttl, When::Always);
    Response::Ok
}

pub(crate) fn getset(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let name = Name::new(cmd.arg(1));
    if let Some(err) = reserve_or_reject(turn, &name, cmd.arg(2)) {
        return err;
    }
    let previous = lookup(turn, &name);
    put(turn, name, cmd.arg(2), None, When::Always);
    Response::value(previous)
}

pub(crate) fn getdel(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let name = Name::new(cmd.arg(1));
    let previous = lookup(turn, &name);
    turn.request(Request::Delete { name });
    Response::value(previous)
}

pub(crate) fn strlen(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let value = lookup(turn, &Name::new(cmd.arg(1)));
    Response::integer(value.map_or(0, |value| value.as_bytes().len() as i64))
}

/// `GETRANGE key start end`. Both offsets are inclusive, and negative ones count from the end.
pub(crate) fn getrange(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let (Some(start), Some(end)) = (integer(cmd.arg(2)), integer(cmd.arg(3))) else {
        return not_an_integer();
    };
    let value = lookup(turn, &Name::new(cmd.arg(1)));
    let bytes = value.as_ref().map(Owner::as_bytes).unwrap_or_default();

    let len = bytes.len() as i64;
    let resolve = |n: i64| if n < 0 { (len + n.max(-len)).max(0) } else { n };
    let start = resolve(start);
    let end = resolve(end).min(len - 1);
    if start > end {
        return Response::Frame(Frame::bulk(b""));
    }
    Response::Frame(Frame::bulk(&bytes[start as usize..=end as usize]))
}

pub(crate) fn del(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let mut deleted = 0;
    for key in cmd.from(1) {
        let name = Name::new(key);
        deleted += i64::from(turn.request(Request::Delete { name }) == Reply::Done);
    }
    Response::integer(deleted)
}

pub(crate) fn exists(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let existing = cmd
        .from(1)
        .filter(|key| lookup(turn, &Name::new(key)).is_some());
    Response::integer(existing.count() as i64)
}

/// `EXPIRE key seconds [NX | XX | GT | LT]`, `PEXPIRE key millis […]`
pub(crate) fn expire(turn: &mut Turn<'_, '_>, cmd: Command<'_>, unit_millis: i64) -> Response {
    let options: Vec<Vec<u8>> = cmd.from(3).map(<[u8]>::to_ascii_uppercase).collect();
    let has = |name: &[u8]| options.iter().any(|option| option == name);
    let is_known = |option: &[u8]| matches!(option, b"NX" | b"XX" | b"GT" | b"LT");
    if let Some(index) = options.iter().position(|option| !is_known(option)) {
        let option = quote(cmd.arg(3 + index));
        return Response::error(format!("ERR Unsupported option {option}"));
    }
    if has(b"NX") && (has(b"XX") || has(b"GT") || has(b"LT")) {
        return Response::error(
            "ERR NX and XX, GT or LT options at the same time are not compatible",
        );
    }
    if has(b"GT") && has(b"LT") {
        return Response::error("ERR GT and LT options at the same time are not compatible");
    }

    let millis = match parse_millis(cmd, cmd.arg(2), unit_millis, ..=MAX_MILLIS) {
        Ok(millis) => millis,
        Err(response) => return response,
    };

    let name = Name::new(cmd.arg(1));
    let ttl = Duration::from_millis(millis.max(0) as u64);
    let allowed = match time_left(turn, &name) {
        TimeLeft::Left(left) if has(b"GT") => ttl > left,
        TimeLeft::Left(left) if has(b"LT") => ttl < left,
        TimeLeft::Left(_) => !has(b"NX"),
        // A key without an expiry counts as having an infinite TTL.
        _ => !has(b"XX") && !has(b"GT"),
    };
    if !allowed {
        return Response::bool(false);
    }

    let request = if millis <= 0 {
        Request::Delete { name }
    } else {
        Request::Expire {
            name,
            ttl: Some(ttl),
        }
    };
    Response::bool(turn.request(request) == Reply::Done)
}

pub(crate) fn persist(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let name = Name::new(cmd.arg(1));
    if !matches!(time_left(turn, &name), TimeLeft::Left(_)) {
        return Response::bool(false);
    }
    Response::bool(turn.request(Request::Expire { name, ttl: None }) == Reply::Done)
}

/// `TTL key`, `PTTL key`
pub(crate) fn ttl(turn: &mut Turn<'_, '_>, cmd: Command<'_>, unit_millis: i64) -> Response {
    Response::integer(match time_left(turn, &Name::new(cmd.arg(1))) {
        TimeLeft::Absent => -2,
        TimeLeft::Forever => -1,
        TimeLeft::Left(left) => {
            let millis = i64::try_from(left.as_micros().div_ceil(1000)).unwrap_or(i64::MAX);
            // Rounded to the nearest unit, as Redis does.
            millis.saturating_add(unit_millis / 2) / unit_millis
        }
    })
}

/// `TYPE key`
pub(crate) fn kind(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let exists = lookup(turn, &Name::new(cmd.arg(1))).is_some();
    Response::Frame(Frame::simple(if exists { "string" } else { "none" }))
}

/// `DBSIZE`. As in Redis, an expired key counts until it's purged, because we don't scan the table.
pub(crate) fn dbsize(turn: &Turn<'_, '_>) -> Response {
    Response::integer(turn.server.lock.table.len() as i64)
}

/// `FLUSHALL [ASYNC | SYNC]` and `FLUSHDB`. Both modes do the same thing here.
pub(crate) fn flush(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    if !has_valid_flush_mode(cmd, 1) {
        return syntax_error();
    }
    for lease in turn.server.lock.table.view(turn.cx.now()) {
        turn.request(Request::Delete { name: lease.name });
    }
    Response::Ok
}

/// Returns true if the arguments from `index` on are nothing but an optional `ASYNC` or `SYNC`.
pub(crate) fn has_valid_flush_mode(cmd: Command<'_>, index: usize) -> bool {
    let modes: [&[u8]; 2] = [b"ASYNC", b"SYNC"];
    match cmd.len() - index {
        0 => true,
        1 => modes
            .iter()
            .any(|mode| mode.eq_ignore_ascii_case(cmd.arg(index))),
        _ => false,
    }
}
