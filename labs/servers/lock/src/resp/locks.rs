//! The `LOCK.*` commands, which add what Redis doesn't have: fencing tokens and a fair queue.
//!
//! | command | reply |
//! |---|---|
//! | `LOCK.ACQUIRE name owner PX ms [WAIT ms]` | the token, or nil if the lock isn't free in time |
//! | `LOCK.RENEW name token PX ms` | 1, or 0 if the lease has been lost |
//! | `LOCK.RELEASE name token` | 1, or 0 if the token doesn't belong to the current lease |

use super::WaitingBatch;
use super::commands::{not_an_integer, syntax_error};
use super::reply::Response;
use super::session::Client;
use super::strings::reserve_or_reject;
use super::turn::Turn;
use crate::wire::{Command, integer};
use dist_lock::{Name, Owner, Token};
use dist_lock::{Proof, Reply, Request, Timer};
use node::Node;
use std::time::Duration;

/// The limit on a lease or a wait, which keeps times in microseconds within 64 bits.
const MAX_MILLIS: i64 = i64::MAX / 2000;

/// `LOCK.ACQUIRE name owner PX ms [WAIT ms]`
///
/// Waiting clients get the lock in the order they asked. If an owner that's already waiting asks
/// again with `WAIT`, it keeps its place in the queue, and its earlier call returns nil.
pub(crate) fn acquire(turn: &mut Turn<'_, '_>, client: &Client<'_>, cmd: Command<'_>) -> Response {
    let mut ttl = None;
    let mut wait = None;
    for index in (3..cmd.len()).step_by(2) {
        let slot = match cmd.arg(index).to_ascii_uppercase().as_slice() {
            b"PX" if ttl.is_none() => &mut ttl,
            b"WAIT" if wait.is_none() => &mut wait,
            _ => return syntax_error(),
        };
        match cmd.get(index + 1).map(integer) {
            Some(Some(millis)) => *slot = Some(millis),
            Some(None) => return not_an_integer(),
            None => return syntax_error(),
        }
    }
    let Some(ttl) = ttl else {
        return syntax_error();
    };
    let (Some(ttl), Some(wait)) = (lease_duration(ttl), duration(wait.unwrap_or(0))) else {
        return Response::error("ERR invalid time in 'lock.acquire' command");
    };

    let name = Name::new(cmd.arg(1));
    let owner = Owner::new(cmd.arg(2));
    if let Some(err) = reserve_or_reject(turn, &name, cmd.arg(2)) {
        return err;
    }

    // `WAIT 0` doesn't join the queue, even if the queue is empty.
    let wait = Some(wait).filter(|wait| !wait.is_zero());
    if !client.may_wait && wait.is_some() {
        return Response::error(
            "ERR LOCK.ACQUIRE with WAIT is not allowed from script or transaction",
        );
    }

    let is_same_waiter = |batch: &WaitingBatch| batch.name == name && batch.owner == owner;
    if wait.is_some() && turn.server.waiting.values().any(is_same_waiter) {
        // The earlier call may be due to get the lock, with its timer yet to fire. This call would
        // then take over its place and its reply in one step, and the earlier call would wait
        // forever.
        turn.with_lock_server(|lock, cx| lock.on_timer(cx, Timer::Queue(name.clone())));
    }

    let request = Request::Acquire {
        name: name.clone(),
        owner: owner.clone(),
        ttl,
        wait,
    };
    match turn.try_request(request) {
        Ok(reply) => acquire_response(reply),
        Err(number) => {
            let mut waiting = turn.server.waiting.iter();
            // The most recent call held the place in the queue. Older ones may still be listed
            // until this step ends.
            if let Some((&earlier, _)) = waiting.rfind(|(_, batch)| is_same_waiter(batch)) {
                turn.wake(earlier, Reply::Refused);
            }
            Response::Waiting(number, name, owner)
        }
    }
}

/// Converts the lock server's reply to `LOCK.ACQUIRE`, whether or not the request had to wait.
pub(crate) fn acquire_response(reply: Reply) -> Response {
    match reply {
        Reply::Granted { token } => Response::integer(token.0 as i64),
        Reply::Overloaded => {
            Response::error("ERR too many clients wait for locks: try again later")
        }
        _ => Response::null(),
    }
}

/// `LOCK.RENEW name token PX ms`
pub(crate) fn renew(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    if !cmd.arg(3).eq_ignore_ascii_case(b"PX") {
        return syntax_error();
    }
    let (Some(token), Some(millis)) = (parse_token(cmd.arg(2)), integer(cmd.arg(4))) else {
        return not_an_integer();
    };
    let Some(ttl) = lease_duration(millis) else {
        return Response::error("ERR invalid time in 'lock.renew' command");
    };

    let name = Name::new(cmd.arg(1));
    let proof = Proof::Token(token);
    let reply = turn.request(Request::Renew { name, proof, ttl });
    Response::bool(reply == Reply::Done)
}

/// `LOCK.RELEASE name token`
pub(crate) fn release(turn: &mut Turn<'_, '_>, cmd: Command<'_>) -> Response {
    let Some(token) = parse_token(cmd.arg(2)) else {
        return not_an_integer();
    };
    let name = Name::new(cmd.arg(1));
    let proof = Proof::Token(token);
    let reply = turn.request(Request::Release { name, proof });
    Response::bool(reply == Reply::Done)
}

fn parse_token(text: &[u8]) -> Option<Token> {
    integer(text).and_then(|n| u64::try_from(n).ok()).map(Token)
}

fn duration(millis: i64) -> Option<Duration> {
    let in_range = (0..=MAX_MILLIS).contains(&millis);
    in_range.then(|| Duration::from_millis(millis as u64))
}

fn lease_duration(millis: i64) -> Option<Duration> {
    duration(millis).filter(|ttl| !ttl.is_zero())
}
