//! Stage 5: a client of several cache servers and one database.

use super::pool::Pool;
use crate::frontend::Write;
use crate::key::Key;
use crate::lease::{Look, Token};
use crate::message::{
    CacheReply, CacheRequest, Msg, Op, RequestId, Ret, RowRequest, Timer, Version,
};
use crate::view::ClientView;
use hash_ring::{Numbers, hash_key};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The configuration of a [`Client`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ClientConfig {
    /// The servers among which the keys are divided.
    pub servers: Pool,
    /// The gutter: spare servers, which replace a server that is out (Nishtala et al., NSDI '13,
    /// §3.3). It can be empty.
    pub gutter: Pool,
    /// The database.
    pub database: Addr,
    /// How long to wait for an answer. After that, a server is out, and a request to the database
    /// is sent again.
    pub patience: Duration,
    /// How long a server that did not answer is out.
    pub out_for: Duration,
    /// How long to wait before asking a server again for a row that another client fetches.
    pub ask_again: Duration,
}

/// A program's read.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Read {
    /// The operation that gets the answer.
    pub(crate) op: OpId,
    /// The row.
    pub(crate) key: Key,
    /// Whether the program accepts a stale value.
    pub(crate) stale_ok: bool,
}

/// What has just happened to a [`Read`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum News {
    /// The program has asked for it.
    Asked,
    /// The server has a valid copy.
    Hit(Version),
    /// This server has no valid copy, and has given out this token for the row.
    Token(Addr, Token),
    /// The server has no valid copy, and another client has the token. The server offers this stale
    /// copy, if it has one.
    Busy(Option<Version>),
    /// The server is behind: it does not know whether its copies are right. It offers its last
    /// copy, if it has one. It is out from now on.
    Behind(Option<Version>),
    /// The server does not answer. It is out from now on.
    NoAnswer,
    /// The database has returned the row. If the client had a token, this is the server that gave
    /// it out, and the token.
    Fetched(Version, Option<(Addr, Token)>),
}

/// What has just happened to a [`Write`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Step {
    /// The program has asked for it.
    Asked,
    /// The database has committed it.
    Committed,
    /// The server has deleted its copy.
    Deleted,
    /// The server does not answer. It is out from now on.
    NoAnswer,
}

/// The purpose of a request: what to do with its answer, or without one.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Errand {
    Look(Read, Addr),
    Wait(Read),
    Fetch(Read, Option<(Addr, Token)>),
    Commit(Write),
    Delete(Write, Addr),
}

impl Errand {
    /// The operation, if it is a read.
    fn reader(&self) -> Option<OpId> {
        match self {
            Errand::Look(read, _) | Errand::Wait(read) | Errand::Fetch(read, _) => Some(read.op),
            Errand::Commit(_) | Errand::Delete(..) => None,
        }
    }
}

/// A client of several cache servers: the node with which programs communicate.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Client {
    numbers: Numbers,
    /// The servers that are out, and until when.
    pub(crate) out: BTreeMap<Addr, LocalTime>,
    open: BTreeMap<RequestId, Errand>,
    /// The reads whose programs have left. Their requests are not repeated, because they would pile
    /// up during an outage.
    cancelled: BTreeSet<OpId>,
    /// The last fetch of each row that has a token, and is not repeated.
    abandoned: BTreeMap<Key, RequestId>,
}

impl Client {
    /// **Task 5.4** (choose a server): the server to use for `key` at the moment `now`. `None` if
    /// there is none, and the client must use the database.
    ///
    /// Each key belongs to one server of `cfg.servers`: the owner of its [`hash_key`] on their ring
    /// ([`Ring::owner`](hash_ring::Ring::owner)). While this server is out, it is replaced by a
    /// server of `cfg.gutter`, which is found in the same way. No other server replaces it, because
    /// each has enough to do with its own keys.
    ///
    /// A server is out until the time in `out`. At that moment, it is used again.
    pub(crate) fn whom_to_ask(
        &self,
        cfg: &ClientConfig,
        now: LocalTime,
        key: &Key,
    ) -> Option<Addr> {
        todo!("task 5.4")
    }

    /// **Task 5.5** (read a row): starts the next step of a read. `news` says what has just
    /// happened.
    ///
    /// The possible steps are [`Client::look`], [`Client::fetch`], [`Client::fill`],
    /// [`Client::wait`], and the answer to the program. After each of the first two and after
    /// `wait`, this function is called again.
    ///
    /// - The program gets exactly one answer: the row ([`Ret::Row`]). A failed server never leads
    ///   to an error. It is replaced by the server that [`Client::whom_to_ask`] returns next, or by
    ///   the database.
    /// - The client reads a row from the database only with a token, or if there is no server to
    ///   use. A row that was read with a token is offered to the server that gave it out.
    /// - A program that accepts a stale value (`stale_ok`) gets the first one that a server offers,
    ///   as [`Ret::Stale`]. It gets it at once, and the read ends with it.
    pub(crate) fn read(&mut self, cx: &mut Ctx<'_, Self>, read: Read, news: News) {
        todo!("task 5.5")
    }

    /// **Task 5.6** (write a row): starts the next step of a write. `step` says what has just
    /// happened.
    ///
    /// The possible steps are [`Client::commit`], [`Client::delete`], and the answer to the program
    /// ([`Ret::Written`]). After each of the first two, this function is called again.
    ///
    /// - When the program gets its answer, the row is committed, and the server that this client
    ///   would use for its next read of the row has deleted its old copy. So the program reads what
    ///   it has written, with one exception: another server can take the place of this one meanwhile,
    ///   before it has read the log.
    /// - A server that does not answer cannot make a write fail. It is replaced, as in a read. If
    ///   there is no server to use, the committed row is enough, because every server learns of it
    ///   from the log.
    pub(crate) fn write(&mut self, cx: &mut Ctx<'_, Self>, write: Write, step: Step) {
        todo!("task 5.6")
    }

    /// Asks a server for its copy.
    pub(crate) fn look(&mut self, cx: &mut Ctx<'_, Self>, read: Read, server: Addr) {
        self.begin(cx, Errand::Look(read, server));
    }

    /// Starts the read again after a short pause.
    pub(crate) fn wait(&mut self, cx: &mut Ctx<'_, Self>, read: Read) {
        self.begin(cx, Errand::Wait(read));
    }

    /// Reads the row from the database. The request is repeated as long as the program waits.
    pub(crate) fn fetch(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        read: Read,
        token: Option<(Addr, Token)>,
    ) {
        self.begin(cx, Errand::Fetch(read, token));
    }

    /// Offers a row to a server, once. The client does not wait for the answer: if the message is
    /// lost, the next reader gets a new token.
    pub(crate) fn fill(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        server: Addr,
        token: Token,
        key: Key,
        version: Version,
    ) {
        let id = RequestId(self.numbers.fresh());
        cx.send(
            server,
            Msg::ToCache(
                id,
                CacheRequest::Fill {
                    key,
                    version,
                    token,
                },
            ),
        );
    }

    /// Sends a write to the database, and repeats this until it is committed.
    pub(crate) fn commit(&mut self, cx: &mut Ctx<'_, Self>, write: Write) {
        self.begin(cx, Errand::Commit(write));
    }

    /// Asks a server to delete its copy, once.
    pub(crate) fn delete(&mut self, cx: &mut Ctx<'_, Self>, write: Write, server: Addr) {
        self.begin(cx, Errand::Delete(write, server));
    }

    fn begin(&mut self, cx: &mut Ctx<'_, Self>, errand: Errand) {
        let id = RequestId(self.numbers.fresh());
        self.send(cx, id, errand);
    }

    /// Sends the request of an errand, and sets the timer for a missing answer.
    fn send(&mut self, cx: &mut Ctx<'_, Self>, id: RequestId, errand: Errand) {
        let cfg = cx.cfg();
        let to_cache = |request| Msg::ToCache(id, request);
        let to_database = |request| Msg::ToDatabase(id, request);
        let sent = match errand.clone() {
            Errand::Look(Read { key, .. }, to) => Some((to, to_cache(CacheRequest::Get { key }))),
            Errand::Wait(_) => None,
            Errand::Fetch(Read { key, .. }, _) => {
                Some((cfg.database, to_database(RowRequest::Read { key })))
            }
            Errand::Commit(Write { key, .. }) => {
                Some((cfg.database, to_database(RowRequest::Write { key })))
            }
            Errand::Delete(Write { key, .. }, to) => {
                Some((to, to_cache(CacheRequest::Delete { key })))
            }
        };
        let after = if sent.is_some() {
            cfg.patience
        } else {
            cfg.ask_again
        };
        if let Some((to, msg)) = sent {
            cx.send(to, msg);
        }
        cx.set_timer(Timer::NoAnswer(id), after);
        self.open.insert(id, errand);
    }

    fn is_out(&mut self, cx: &Ctx<'_, Self>, server: Addr) {
        self.out.insert(server, cx.now() + cx.cfg().out_for);
    }

    /// There is no answer, or none that helps.
    fn silent(&mut self, cx: &mut Ctx<'_, Self>, id: RequestId, errand: Errand) {
        if let Errand::Look(_, server) | Errand::Delete(_, server) = &errand {
            self.is_out(cx, *server);
        }
        let reader = errand.reader();
        if reader.is_some_and(|op| self.cancelled.contains(&op)) {
            // Its answer still counts. Otherwise a slow database might never fill the cache.
            if let Errand::Fetch(read, Some(_)) = &errand {
                if let Some(older) = self.abandoned.insert(read.key.clone(), id) {
                    self.open.remove(&older);
                }
                self.open.insert(id, errand);
            }
            return;
        }
        match errand {
            Errand::Look(read, _) => self.read(cx, read, News::NoAnswer),
            Errand::Wait(read) => self.read(cx, read, News::Asked),
            Errand::Delete(write, _) => self.write(cx, write, Step::NoAnswer),
            // There is only one database. It carries out a repeated write once, because the id is
            // the same.
            Errand::Fetch(..) | Errand::Commit(_) => self.send(cx, id, errand),
        }
    }
}

impl Node for Client {
    type Config = ClientConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ClientView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Client {
            numbers: Numbers::boot(cx),
            out: BTreeMap::new(),
            open: BTreeMap::new(),
            cancelled: BTreeSet::new(),
            abandoned: BTreeMap::new(),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, _from: Addr, msg: Msg) {
        let (Msg::FromCache(id, _) | Msg::FromDatabase(id, _)) = msg else {
            return;
        };
        // A second answer, or one to a request from before a restart.
        let Some(errand) = self.open.remove(&id) else {
            return;
        };
        cx.cancel_timer(Timer::NoAnswer(id));
        match (errand, msg) {
            (Errand::Look(read, server), Msg::FromCache(_, CacheReply::Look(look))) => {
                let news = match look {
                    Look::Hit(version) => News::Hit(version),
                    Look::Miss { token, stale } => {
                        token.map_or(News::Busy(stale), |token| News::Token(server, token))
                    }
                };
                self.read(cx, read, news);
            }
            (Errand::Look(read, server), Msg::FromCache(_, CacheReply::Behind { old })) => {
                self.is_out(cx, server);
                self.read(cx, read, News::Behind(old));
            }
            (Errand::Fetch(read, token), Msg::FromDatabase(_, version)) => {
                self.read(cx, read, News::Fetched(version, token));
            }
            (Errand::Commit(write), Msg::FromDatabase(_, version)) => {
                self.write(cx, Write { version, ..write }, Step::Committed);
            }
            (Errand::Delete(write, _), Msg::FromCache(_, CacheReply::Deleted)) => {
                self.write(cx, write, Step::Deleted);
            }
            (errand, _) => self.silent(cx, id, errand),
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        if let Timer::NoAnswer(id) = timer
            && let Some(errand) = self.open.remove(&id)
        {
            self.silent(cx, id, errand);
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, op: OpId, asked: Op) {
        match asked {
            Op::Read { key, stale_ok } => {
                let read = Read { op, key, stale_ok };
                self.read(cx, read, News::Asked);
            }
            Op::Write { key } => {
                let version = Version::default();
                self.write(cx, Write { op, key, version }, Step::Asked);
            }
        }
    }

    fn on_cancel(&mut self, _cx: &mut Ctx<'_, Self>, id: OpId) {
        // A write continues: it may be half done.
        let reads: BTreeSet<OpId> = self.open.values().filter_map(Errand::reader).collect();
        self.cancelled.insert(id);
        self.cancelled.retain(|op| reads.contains(op));
    }

    fn view(&self, now: LocalTime) -> ClientView {
        let out = self.out.iter().filter(|(_, until)| now < **until);
        ClientView {
            out: out.map(|(server, _)| *server).collect(),
        }
    }
}
