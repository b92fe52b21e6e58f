//! The node that runs Redis commands on the lab's lock server.
//!
//! [`RespServer`] wraps a [`LockServer`]. Its operation is a [`Batch`] of commands that one client
//! sent together. They run in a single *step* (one call of a handler), unless a wait for a lock or
//! long replies interrupt them, and reach the inner server through `cx.scope`. A script always runs
//! within one step, which makes it atomic. Because a long batch means a long step, the connection
//! limits how much it submits at a time.
//!
//! If `durable` is set, each step's changes are journaled and synced before its replies are sent,
//! and the steps of many clients share an fsync. The journal stores results instead of commands, so
//! recovery doesn't rerun scripts, and a lease keeps its remaining time.
//!
//! | file in `resp/` | contents |
//! |---|---|
//! | `turn.rs` | one step: its requests to the lock server, and what they changed |
//! | `commands.rs`, `reply.rs` | the command table, and what its handlers return |
//! | `session.rs`, `connection.rs` | a connection's state, and the commands that change it |
//! | `about.rs` | commands that describe the server |
//! | `transactions.rs`, `watches.rs` | `MULTI`, `EXEC`, `WATCH` |
//! | `room.rs` | the limit on the table's size |
//! | `strings.rs` | `SET`, `GET`, `DEL`, `PEXPIRE`, … |
//! | `locks.rs` | `LOCK.ACQUIRE`, `LOCK.RENEW`, `LOCK.RELEASE` |
//! | `scripts.rs` | `EVAL`, `EVALSHA`, `SCRIPT`, and the script cache |
//! | `journal.rs` | persistence and recovery |
//!
//! Architecture invariant: time, files and randomness all come from `cx`, so every command can be
//! tested without a socket.

mod about;
mod commands;
mod connection;
mod journal;
mod locks;
mod reply;
mod room;
mod scripts;
mod session;
mod strings;
mod transactions;
mod turn;
mod watches;

use crate::wire::Pipeline;
use dist_lock::ServerView;
use dist_lock::{LockServer, ServerConfig};
use dist_lock::{Msg, Reply, Timer};
use dist_lock::{Name, Owner};
use journal::Journal;
use node::{Addr, Ctx, LocalTime, Node, OpId, Role};
use reply::Response;
use room::TableUsage;
use scripts::Scripts;
use session::Client;
use std::collections::BTreeMap;
use turn::Turn;
use watches::Changes;

pub use session::Session;

/// The files that a server of any release keeps in its data directory.
pub(crate) const FILES: &[&str] = &[journal::JOURNAL_FILE, dist_lock::TOKEN_FILE];

/// The configuration of a [`RespServer`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RespConfig {
    /// The configuration of the inner lock server.
    pub lock: ServerConfig,
    /// Whether every change is journaled and synced before its reply is sent.
    pub durable: bool,
    /// The maximum number of names in the table. A command that would add another is rejected.
    pub max_names: usize,
    /// The maximum total size of the table's names and values. A command that would exceed it is
    /// rejected.
    pub max_bytes: usize,
}

impl Default for RespConfig {
    fn default() -> Self {
        let lock = ServerConfig {
            fencing: true,
            ..ServerConfig::default()
        };
        RespConfig {
            lock,
            durable: false,
            max_names: 1_000_000,
            max_bytes: 256 << 20,
        }
    }
}

/// The commands that one client sent together.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Batch {
    /// The connection's ID.
    pub client: u64,
    /// The connection's state, which the commands may change.
    pub session: Session,
    /// The commands, in order.
    pub commands: Pipeline,
    /// The index of the next command to run. The earlier ones already have their replies.
    pub from: usize,
}

/// The replies to a [`Batch`], or to a part of it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Replies {
    /// The replies, encoded, in the order of the commands.
    pub bytes: Vec<u8>,
    /// The connection's new state. Only set in a batch's last replies.
    pub session: Session,
    /// Whether the client asked to close the connection.
    pub close: bool,
    /// The rest of the batch, if long replies or a wait for a lock interrupted it. The caller
    /// submits it again after writing `bytes`.
    pub rest: Option<Box<Batch>>,
}

/// Once a batch's replies exceed this size, they're written before any more of its commands run.
const REPLY_FLUSH_BYTES: usize = 256 << 10;

/// A batch that's suspended while `owner` waits for the lock `name`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct WaitingBatch {
    op: OpId,
    name: Name,
    owner: Owner,
    /// `batch.from` is the index of the waiting command.
    batch: Batch,
}

/// A lock server that speaks RESP.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct RespServer {
    lock: LockServer,
    scripts: Scripts,
    /// The suspended batches, keyed by the number of their request to the lock server.
    waiting: BTreeMap<u64, WaitingBatch>,
    next_request: u64,
    journal: Journal,
    usage: TableUsage,
    changes: Changes,
    produced: u64,
}

impl RespServer {
    /// Returns how many bytes of replies and journal records the server has produced since it
    /// started.
    pub(crate) fn produced(&self) -> u64 {
        self.produced
    }
}

const LOCK: Role<RespServer, LockServer> = Role {
    dir: "",
    cfg: |config| &config.lock,
    msg: |msg| msg,
    timer: |timer| timer,
};

impl Node for RespServer {
    type Config = RespConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Batch;
    type Ret = Replies;
    type View = ServerView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let mut lock = cx.scope_boot(&LOCK);
        let journal = if cx.cfg().durable {
            Journal::boot(cx, &mut lock)
        } else {
            Journal::default()
        };
        RespServer {
            usage: TableUsage::count(&mut lock.table, cx.now()),
            lock,
            scripts: Scripts::default(),
            waiting: BTreeMap::new(),
            next_request: 0,
            journal,
            changes: Changes::default(),
            produced: 0,
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        let mut turn = Turn::new(self, cx);
        turn.with_lock_server(|lock, cx| lock.on_message(cx, from, msg));
        turn.finish();
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        let mut turn = Turn::new(self, cx);
        turn.with_lock_server(|lock, cx| lock.on_timer(cx, timer));
        turn.finish();
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, batch: Batch) {
        let mut turn = Turn::new(self, cx);
        turn.run(id, batch);
        turn.finish();
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        let Some((&number, _)) = self.waiting.iter().find(|(_, waiting)| waiting.op == id) else {
            return;
        };
        self.waiting.remove(&number);

        let mut turn = Turn::new(self, cx);
        turn.with_lock_server(|lock, cx| lock.on_cancel(cx, OpId::inner(number)));
        turn.finish();
    }

    fn view(&self, now: LocalTime) -> ServerView {
        self.lock.view(now)
    }
}

impl Turn<'_, '_> {
    /// Runs a batch until it ends, a command has to wait, or the replies are long enough to send.
    fn run(&mut self, op: OpId, mut batch: Batch) {
        let mut replies = Replies::default();
        while let Some(command) = batch.commands.get(batch.from) {
            let mut client = Client {
                id: batch.client,
                session: &mut batch.session,
                close: &mut replies.close,
                may_wait: true,
            };
            let response = transactions::run_or_queue(self, &mut client, command);

            if let Response::Waiting(number, name, owner) = response {
                if !replies.bytes.is_empty() {
                    self.queue_partial_replies(op, replies);
                }
                let waiting = WaitingBatch {
                    op,
                    name,
                    owner,
                    batch,
                };
                self.server.waiting.insert(number, waiting);
                return;
            }

            response.encode(batch.session.protocol, &mut replies.bytes);
            batch.from += 1;
            if replies.close {
                break;
            }
            if replies.bytes.len() > REPLY_FLUSH_BYTES {
                replies.rest = Some(Box::new(batch));
                return self.queue_last_replies(op, replies);
            }
        }

        replies.session = batch.session;
        self.queue_last_replies(op, replies);
    }

    /// Replies to a request that waited, and gives the rest of its batch back to the connection.
    /// One step can wake thousands of clients, and their commands must each wait for room.
    fn resume(&mut self, number: u64, reply: Reply) {
        let Some(WaitingBatch { op, mut batch, .. }) = self.server.waiting.remove(&number) else {
            return;
        };

        let mut replies = Replies::default();
        locks::acquire_response(reply).encode(batch.session.protocol, &mut replies.bytes);
        batch.from += 1;
        if batch.from < batch.commands.len() {
            replies.rest = Some(Box::new(batch));
        } else {
            replies.session = batch.session;
        }
        self.queue_last_replies(op, replies);
    }
}
