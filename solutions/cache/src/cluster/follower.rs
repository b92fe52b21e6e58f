//! Stage 5: a cache server that follows the database's commit log and notices when it has missed
//! commits.

use super::log::{Page, Position};
use crate::lease::{LeaseConfig, Leases};
use crate::message::{CacheReply, CacheRequest, Msg, Op, RequestId, Ret, Timer};
use crate::server_node::serve;
use crate::view::FollowerView;
use hash_ring::Numbers;
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::time::Duration;

/// The configuration of a [`Follower`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FollowerConfig {
    /// The configuration of its leases.
    pub leases: LeaseConfig,
    /// The database whose log it follows.
    pub database: Addr,
    /// How long to wait at the end of the log before asking for new commits.
    pub poll_every: Duration,
    /// How long to wait for the database's reply before asking again.
    pub patience: Duration,
    /// How long the server may keep returning its copies without an update from the log.
    pub trust: Duration,
}

/// A cache server that follows the commit log. If it crashes, it loses everything except its count
/// of how many times it has started.
///
/// Invariants:
///
/// - Every valid copy reflects all the commits before `position`. So does any copy that a valid
///   token can store.
/// - Whenever the server may return its copies, it has a position.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Follower {
    /// Its copies and tokens.
    pub(crate) leases: Leases,
    /// The server has seen every commit before this position. `None` if it hasn't read the log yet.
    pub(crate) position: Option<Position>,
    /// The time until which the server may return its copies as valid.
    pub(crate) trusted_until: Option<LocalTime>,
    numbers: Numbers,
    /// The request for commits that has not been answered, and when it was sent.
    asked: Option<(RequestId, LocalTime)>,
}

impl Follower {
    /// **Task 5.2** (follow the log): handles a page of the commit log. The page is the reply to a
    /// request that this server sent at time `asked`.
    ///
    /// **The copies.** Afterward, the server's `position` is the end of the page. Every valid copy
    /// must reflect all the commits before that position, and so must any copy that a valid token
    /// can still store. If a row is in the page, its copy becomes stale, as it would after any
    /// deletion. Copies that are certain to still be correct stay valid.
    ///
    /// **A gap.** If the page doesn't start at the server's position, the server can't find out
    /// which rows were written in between. In that case, it must not keep any copy or any token.
    /// After a gap, the server is also allowed to skip ahead to the end of the log, instead of the
    /// end of the page.
    ///
    /// **The next request.** If the log continues after the page, the server asks for more right
    /// away ([`Follower::ask`]). Once it reaches the end of the log, it waits for `poll_every`
    /// before it asks again ([`Timer::Follow`]).
    ///
    /// **Trust.** When the server has read to the end of the log, or has skipped there after a gap,
    /// it may return its copies for the duration `trust`, which ends at `trusted_until`. The
    /// duration counts from the latest moment up to which the server is certain that it has seen
    /// every commit. Any other page leaves `trusted_until` unchanged.
    pub(crate) fn heard(&mut self, cx: &mut Ctx<'_, Self>, asked: LocalTime, page: &Page) {
        // Any row may have changed in a gap. Tokens go too, or a slow reader could fill a row from
        // before it. A page that begins too early comes from another log.
        if self.position != Some(page.from) {
            self.leases.forget();
        }
        // The writer's own deletion is not enough: it can be lost, or go to another server.
        for key in &page.keys {
            self.leases.delete(cx.now(), key);
        }
        // Not `page.end`: we would never ask for the commits that did not fit into this page.
        self.position = Some(page.to());
        if page.to() == page.end {
            // Not from now: a page that traveled for 90 ms lacks the commits of those 90 ms.
            self.trusted_until = Some(asked + cx.cfg().trust);
            cx.set_timer(Timer::Follow, cx.cfg().poll_every);
        } else {
            self.ask(cx);
        }
    }

    /// **Task 5.3** (answer a client): returns the reply to a client's request.
    ///
    /// As long as the server may return its copies, it replies like the cache server in stage 4
    /// ([`serve`]).
    ///
    /// Otherwise, the server doesn't know whether its copies are correct, so a
    /// [`CacheRequest::Get`] must not get a hit or a token. The reply is [`CacheReply::Behind`],
    /// with the server's last copy of that key ([`Leases::last`]) for clients that accept a stale
    /// value. This `Get` doesn't change anything, so an earlier token stays valid.
    ///
    /// The server always executes every other kind of request, because those can't make a copy
    /// wrong.
    pub(crate) fn answer(&mut self, now: LocalTime, request: CacheRequest) -> CacheReply {
        match request {
            // A server that is cut off from the database would otherwise return old rows forever.
            CacheRequest::Get { key } if !self.is_trusted(now) => CacheReply::Behind {
                old: self.leases.last(&key),
            },
            // A fill is safe even now. If its row has changed, we have yet to read that commit, and
            // will delete the copy then.
            request => serve(&mut self.leases, now, request),
        }
    }

    /// Whether the server may return its copies as valid.
    fn is_trusted(&self, now: LocalTime) -> bool {
        self.trusted_until.is_some_and(|until| now < until)
    }

    /// Asks the database for the commits starting at the server's position.
    pub(crate) fn ask(&mut self, cx: &mut Ctx<'_, Self>) {
        let id = RequestId(self.numbers.fresh());
        self.asked = Some((id, cx.now()));
        cx.send(cx.cfg().database, Msg::ToLog(id, self.position));
        // One timer for both cases: the next question is due, whether the last one was answered or
        // not.
        cx.set_timer(Timer::Follow, cx.cfg().patience);
    }
}

impl Node for Follower {
    type Config = FollowerConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = FollowerView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        let numbers = Numbers::boot(cx);
        let mut server = Follower {
            leases: Leases::new(cx.cfg().leases.clone(), numbers.clone()),
            position: None,
            trusted_until: None,
            numbers,
            asked: None,
        };
        server.ask(cx);
        server
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::ToCache(id, request) => {
                let reply = self.answer(cx.now(), request);
                cx.send(from, Msg::FromCache(id, reply));
            }
            Msg::FromLog(id, page) => {
                // An answer to an older question may contain less than the server already knows.
                if let Some((_, asked)) = self.asked.take_if(|(open, _)| *open == id) {
                    self.heard(cx, asked, &page);
                    assert!(
                        self.position.is_some() || self.trusted_until.is_none(),
                        "after `Follower::heard` (task 5.2), the server may return copies, but has no position in the log"
                    );
                }
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        if timer == Timer::Follow {
            self.ask(cx);
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, _op: Op) {
        cx.ret(id, Ret::NotHere);
    }

    fn view(&self, now: LocalTime) -> FollowerView {
        FollowerView {
            copies: self.leases.copies(now),
            position: self.position,
            answers: self.is_trusted(now),
        }
    }
}
