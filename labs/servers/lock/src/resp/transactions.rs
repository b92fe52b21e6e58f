//! Redis's transactions: `MULTI`, `EXEC`, `DISCARD`, `WATCH` and `UNWATCH`.
//!
//! `EXEC` runs the queued commands in one step of the node, so no other client's command can come
//! between them, and the journal gets either all of their changes or none. If one of them releases
//! a lock, the first waiting client still gets the lock immediately.

use super::commands::{self, LookupError};
use super::connection::is_http;
use super::reply::Response;
use super::session::{Client, Transaction};
use super::turn::Turn;
use crate::wire::Command;
use dist_lock::Name;

/// The limit on a transaction's commands. All the other clients have to wait while they run.
const MAX_COMMANDS: usize = 10_000;
const MAX_BYTES: usize = 8 << 20;
/// Once a transaction's replies exceed this size, the remaining ones are replaced by errors.
const MAX_REPLY_BYTES: usize = 32 << 20;

/// The commands that run immediately, even after `MULTI`.
const NEVER_QUEUED: [&str; 6] = ["discard", "exec", "multi", "quit", "reset", "watch"];

/// Runs a client's command, or queues it if a transaction is open. An invalid command makes the
/// open transaction fail at `EXEC`.
pub(super) fn run_or_queue(
    turn: &mut Turn<'_, '_>,
    client: &mut Client<'_>,
    cmd: Command<'_>,
) -> Response {
    let lookup = commands::find(cmd);
    if let Err(LookupError::Arguments(spec)) = lookup
        && spec.name == "exec"
    {
        reset_transaction(client);
        return Response::error(
            "EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' \
             command",
        );
    }

    match (&mut client.session.transaction, lookup) {
        (_, Err(LookupError::Command)) if is_http(cmd) => {
            *client.close = true;
            Response::Nothing
        }
        (None, Err(err)) => err.response(cmd),
        (Some(transaction), Err(err)) => {
            transaction.aborted = true;
            err.response(cmd)
        }
        (Some(transaction), Ok(spec)) if !NEVER_QUEUED.contains(&spec.name) => {
            queue(transaction, cmd)
        }
        (_, Ok(spec)) => (spec.run)(turn, client, cmd),
    }
}

fn queue(transaction: &mut Transaction, cmd: Command<'_>) -> Response {
    let queued = &mut transaction.commands;
    if queued.len() >= MAX_COMMANDS || queued.size() + cmd.size() > MAX_BYTES {
        transaction.aborted = true;
        return Response::error(format!(
            "ERR a transaction has at most {MAX_COMMANDS} commands and {MAX_BYTES} bytes"
        ));
    }
    queued.add(cmd);
    Response::Status("QUEUED")
}

fn reset_transaction(client: &mut Client<'_>) {
    client.session.transaction = None;
    client.session.watches.clear();
}

pub(super) fn multi(client: &mut Client<'_>) -> Response {
    if client.session.transaction.is_some() {
        return Response::error("ERR MULTI calls can not be nested");
    }
    client.session.transaction = Some(Transaction::default());
    Response::Ok
}

pub(super) fn discard(client: &mut Client<'_>) -> Response {
    if client.session.transaction.is_none() {
        return Response::error("ERR DISCARD without MULTI");
    }
    reset_transaction(client);
    Response::Ok
}

pub(super) fn watch(
    turn: &mut Turn<'_, '_>,
    client: &mut Client<'_>,
    cmd: Command<'_>,
) -> Response {
    if client.session.transaction.is_some() {
        return Response::error("ERR WATCH inside MULTI is not allowed");
    }
    for name in cmd.from(1) {
        let watch = turn.watch(Name::new(name));
        client.session.watches.push(watch);
    }
    Response::Ok
}

pub(super) fn unwatch(client: &mut Client<'_>) -> Response {
    client.session.watches.clear();
    Response::Ok
}

/// Runs the queued commands and returns an array of their replies. If a watched name has changed,
/// returns a null array without running anything.
pub(super) fn exec(turn: &mut Turn<'_, '_>, client: &mut Client<'_>) -> Response {
    let Some(transaction) = client.session.transaction.take() else {
        return Response::error("ERR EXEC without MULTI");
    };
    let watches = std::mem::take(&mut client.session.watches);
    if transaction.aborted {
        return Response::error("EXECABORT Transaction discarded because of previous errors.");
    }
    if !watches.iter().all(|watch| turn.is_unchanged(watch)) {
        return Response::NullArray;
    }

    let queued = &transaction.commands;
    let mut replies = format!("*{}\r\n", queued.len()).into_bytes();
    let commands = (0..queued.len()).filter_map(|index| queued.get(index));
    for cmd in commands {
        let mut nonblocking = Client {
            id: client.id,
            session: client.session,
            close: client.close,
            may_wait: false,
        };
        let mut response = match commands::find(cmd) {
            Ok(spec) => (spec.run)(turn, &mut nonblocking, cmd),
            Err(err) => err.response(cmd),
        };
        if replies.len() > MAX_REPLY_BYTES {
            response =
                Response::error("ERR the transaction's replies are too long; this command was run");
        }
        response.encode(client.session.protocol, &mut replies);
    }
    Response::Encoded(replies)
}
