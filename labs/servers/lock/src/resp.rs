//! The RESP front of the lock server: commands in, replies out. Provided.
//!
//! **Idea.** [`RespServer`] is a node around [`LockServer`]. Its operation is a [`Batch`]: the
//! commands that one client sent together. They run in one step, each as one or more requests to
//! the lock server inside (`cx.scope`); a script runs inside one step too, which is what makes it
//! atomic. With `durable` set it writes what each step changed to a journal and syncs that before
//! the step's replies; steps of many clients share an fsync.
//!
//! **Trade-offs.** A step is as long as the batch that a client sent, so the connection limits
//! what it hands over at once. The journal keeps results, not commands: a script need not run
//! again, and a lease is found again with the time that it had left.
//!
//! | file | what is there |
//! |---|---|
//! | `resp.rs` | [`RespServer`]: the node, and commands that wait |
//! | `resp/turn.rs` | one step: requests to the lock server, what they touched |
//! | `resp/commands.rs` | the table of commands |
//! | `resp/session.rs`, `connection.rs`, `about.rs` | what a connection has set up; commands about it, and about the server |
//! | `resp/transactions.rs`, `watches.rs` | `MULTI`, `EXEC`, `WATCH` |
//! | `resp/room.rs` | how much may stand in the table |
//! | `resp/strings.rs` | `SET`, `GET`, `DEL`, `PEXPIRE`, … |
//! | `resp/locks.rs` | `LOCK.ACQUIRE`, `LOCK.RENEW`, `LOCK.RELEASE` |
//! | `resp/scripts.rs` | `EVAL`, `EVALSHA`, `SCRIPT`: which script; `script.rs` runs it |
//! | `resp/journal.rs` | what survives a `kill -9` |
//!
//! Architecture invariant: time, files and randomness come from `cx`, as everywhere; there is no
//! socket here, so every command can be tested without one.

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

/// How a RESP server is set up.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RespConfig {
    /// The lock server inside.
    pub lock: ServerConfig,
    /// Whether every change is journalled and synced before its reply leaves.
    pub durable: bool,
    /// Names that may stand in the table; a command that would add one more is refused.
    pub max_names: usize,
    /// Bytes of the names and values in the table, together; a command that would add more is refused.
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

/// What one client sent together.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Batch {
    /// Which connection.
    pub client: u64,
    /// What the connection has set up.
    pub session: Session,
    /// Its commands, in order.
    pub commands: Pipeline,
    /// The first one to run; those before it have been answered.
    pub from: usize,
}

/// What the client is told.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Replies {
    /// The replies, encoded, in the order of the commands.
    pub bytes: Vec<u8>,
    /// What the connection has set up now, if these are the last replies to its batch.
    pub session: Session,
    /// Whether the client asked to close the connection.
    pub close: bool,
    /// What is left to run when these have been written, after long replies or a wait for a lock.
    pub rest: Option<Box<Batch>>,
}

/// When the replies to one batch are as long as this, they are written before more is run.
const REPLY_FLUSH_BYTES: usize = 256 << 10;

/// A batch in the middle: a command waits, those behind it have not run.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct WaitingBatch {
    op: OpId,
    name: Name,
    owner: Owner,
    /// Its next command is the one that waits.
    batch: Batch,
}

/// The server: a lock server that speaks RESP.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct RespServer {
    lock: LockServer,
    scripts: Scripts,
    /// By the number of the request that waits.
    waiting: BTreeMap<u64, WaitingBatch>,
    next_request: u64,
    journal: Journal,
    usage: TableUsage,
    changes: Changes,
    produced: u64,
}

impl RespServer {
    /// How many bytes of replies and journal records the server has produced since it started.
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
                    self.queue_replies(op, replies, false);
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
                return self.queue_replies(op, replies, true);
            }
        }

        replies.session = batch.session;
        self.queue_replies(op, replies, true);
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
        self.queue_replies(op, replies, true);
    }
}
