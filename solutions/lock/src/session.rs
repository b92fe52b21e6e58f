//! Stages 2, 3, and 5: a client that renews its lease and stops acting as the holder before the
//! lease expires.
//!
//! We provide the handlers in `session/given.rs`, and they call your functions. You can use these
//! helpers:
//!
//! - `ask` sends a request to the lock server.
//! - `ask_release` asks the server to free a lock, and reports the result to the application.
//! - `give_back` frees a lock without waiting for the result.

mod given;

use crate::message::{Msg, Proof, Request, Ret, StorageRequest, Timer};
use crate::names::{Name, Owner, RequestId, Token, Value};
use crate::numbering::Numbering;
use node::{Addr, Ctx, LocalTime, OpId};
use std::collections::BTreeMap;
use std::time::Duration;

/// The configuration of a [`Session`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SessionConfig {
    /// The prefix of every owner value that this client creates. It must not be a prefix of another
    /// client's identity.
    pub identity: String,
    /// The lock servers. There's only one, except in stage 4. If a server doesn't reply, the
    /// session asks the next one.
    pub servers: Vec<Addr>,
    /// The storage that receives the writes of [`crate::Op::Write`] (stage 3).
    pub storage: Option<Addr>,
    /// The most that any clock can run fast or slow, in microseconds per second.
    pub drift_ppm: u32,
    /// How long to wait for a reply before sending the request again.
    pub retry_after: Duration,
    /// How long to wait for a reply before returning [`Ret::Unknown`] to the application.
    pub patience: Duration,
}

/// **Task 2.1** (the deadline of a lease): returns the instant, on this client's clock, at which
/// the client has to stop acting as the holder of a lease.
///
/// The client sent its request for the lease at `sent`. The server granted the lease at some later
/// moment, and the lease lasts for `ttl` on the server's clock.
///
/// Clocks drift. In one second of true time, any clock can gain or lose up to `drift_ppm`
/// microseconds. For example, with 10,000 ppm (1%), a clock advances by anything from 0.99 to 1.01
/// seconds. Two clocks can be wrong in opposite directions.
///
/// Until the deadline, the lease must be alive on the server, no matter how the clocks drift within
/// these limits. Return the latest instant for which that's true, rounded down to a whole
/// microsecond.
///
/// - Use integers, because floating-point results can be off by a microsecond.
/// - A drift of 1,000,000 ppm means that a clock may stand still. In that case, the deadline is
///   `sent`.
/// - A very long TTL must not cause an overflow.
pub fn deadline(sent: LocalTime, ttl: Duration, drift_ppm: u32) -> LocalTime {
    let million = 1_000_000_u128;
    let drift = u128::from(drift_ppm).min(million);
    // The worst pair: a fast server ends the lease after ttl / (1 + drift) of true time, of which
    // our slow clock shows only (1 - drift). Dividing last rounds down once, to the safe side.
    let micros = ttl.as_micros() * (million - drift) / (million + drift);
    sent + Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
}

/// What a session knows about one lock, from the time it asks for the lock until it releases it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Held {
    /// The owner value of this acquisition.
    pub owner: Owner,
    /// The grant's fencing token; [`Token::NONE`] before the grant, and without fencing.
    pub token: Token,
    /// How long the lease lasts on the server, unless it's renewed.
    pub ttl: Duration,
    /// How long the application is willing to wait in the queue (stage 5).
    pub wait: Option<Duration>,
    /// The state of the lock.
    pub phase: Phase,
    /// When the session first sent the request for the lock. It may have retried since then.
    pub asked_at: LocalTime,
    /// The deadline, in [`Phase::Held`]. The application may act as the holder only before this
    /// instant.
    pub valid_until: LocalTime,
    /// The renewals that are still waiting for a reply, and when each one was sent. From stage 5
    /// on, this also includes the requests of task 5.5.
    pub renewals: BTreeMap<RequestId, LocalTime>,
    /// Whether the storage has accepted our token (stage 3).
    pub opened: bool,
    /// The request that the application is waiting on, and when the session will give up on it.
    asking: RequestId,
    give_up_at: LocalTime,
    next_seq: u32,
    is_release_repeated: bool,
}

impl Held {
    /// Returns a new ID for the next request about this lock.
    pub fn next_id(&mut self) -> RequestId {
        self.next_seq += 1;
        RequestId {
            op: self.asking.op,
            seq: self.next_seq,
        }
    }

    /// Proves to a server that a request is about this particular grant, and not about a later
    /// grant to the same owner. Without fencing there are no tokens, so the proof is the owner
    /// value.
    pub fn proof(&self) -> Proof {
        match self.token {
            Token::NONE => Proof::Owner(self.owner.clone()),
            token => Proof::Token(token),
        }
    }
}

/// The states of a lock in a session.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Phase {
    /// The session has asked the server for the lock, and this operation is waiting for the reply.
    Asking(OpId),
    /// The server granted the lock after a wait, and the session is checking whether the lease is
    /// still alive (stage 5). This operation is still waiting for the lock, as in
    /// [`Phase::Asking`].
    Confirming(OpId),
    /// The lock was granted, and the session keeps renewing it. [`Held::valid_until`] limits how
    /// long the application may act as the holder.
    Held,
    /// The session is releasing the lock, so the application may no longer act as the holder. This
    /// operation is waiting for the reply.
    Releasing(OpId),
}

/// A write to the storage that has not been answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Writing {
    id: OpId,
    name: Name,
    /// The acquisition during which the application asked for the write. A later acquisition
    /// doesn't count.
    owner: Owner,
    value: Value,
}

/// The release that the session sends when it stops waiting in a lock's queue.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Withdrawal {
    id: RequestId,
    release: Request,
    /// After this instant, the session no longer expects a grant.
    until: LocalTime,
}

/// A lock client that keeps its leases alive, and stops acting as the holder before a lease
/// expires.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Session {
    locks: BTreeMap<Name, Held>,
    writes: BTreeMap<RequestId, Writing>,
    /// The server that the session is talking to, and when the session sent the first request
    /// that's still waiting for a reply.
    server: usize,
    silent_since: Option<LocalTime>,
    withdrawals: Vec<Withdrawal>,
    numbering: Numbering,
}

impl Session {
    /// **Task 2.2** (a grant arrives): handles the server's grant of the lock `name`. The grant is
    /// the reply to the request that was first sent at [`Held::asked_at`].
    ///
    /// If the application is still waiting for the lock, it now holds the lock:
    ///
    /// - The application gets [`Ret::Locked`]. It may act as the holder for as long as this grant
    ///   proves that the lease is alive.
    /// - The first renewal ([`Timer::Renew`]) is due a third of the TTL after [`Held::asked_at`],
    ///   on this client's clock. If that moment has already passed, the renewal is due right away.
    ///
    /// But if the grant arrives too late for the application to act on it, the application gets
    /// [`Ret::Busy`] instead, and the session releases the lock.
    ///
    /// If the application is no longer waiting for the lock, the grant doesn't change anything. It
    /// may be a duplicate of a grant that arrived earlier.
    fn granted(&mut self, cx: &mut Ctx<'_, Self>, name: &Name, token: Token) {
        let now = cx.now();
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        // A duplicate grant that arrives during the unlock must not start the renewals again.
        let Phase::Asking(id) = lock.phase else {
            return;
        };
        // Not from `now`: if the grant traveled for 250 ms, we would act 250 ms too long. Not from
        // a retry either, because the server may have granted the first request.
        let valid_until = deadline(lock.asked_at, lock.ttl, cx.cfg().drift_ppm);
        if now >= valid_until {
            self.give_back(cx, name);
            cx.ret(id, Ret::Busy);
            return;
        }
        debug_assert!(
            valid_until <= lock.asked_at + lock.ttl,
            "the client gives a lease up before the server does"
        );
        lock.token = token;
        lock.valid_until = valid_until;
        lock.phase = Phase::Held;
        // Counted from `now`, the first renewal after a very slow grant would miss the deadline.
        let renew_at = lock.asked_at + lock.ttl / 3;
        cx.set_timer(Timer::Renew(name.clone()), renew_at - now);
        cx.ret(id, Ret::Locked { token });
    }

    /// **Task 2.3** (may the application act?): returns the lock `name` if the application may act
    /// as its holder at `now`, and `None` otherwise.
    ///
    /// The session calls this right before each of the application's actions.
    fn holds(&self, now: LocalTime, name: &Name) -> Option<&Held> {
        let lock = self.locks.get(name)?;
        // After a pause, the program can ask before any timer has fired. The phase still says
        // `Held` then, and only the clock shows that the lease may have expired.
        (lock.phase == Phase::Held && now < lock.valid_until).then_some(lock)
    }

    /// **Task 2.4** (renew the lease): renews the lease on `name`. This is called when the lock's
    /// [`Timer::Renew`] fires.
    ///
    /// As long as the application holds the lock, the session keeps the lease alive on the server.
    /// It sends a renewal every third of the TTL, and each renewal asks for the full TTL. With a
    /// TTL of 900 ms, that's a renewal for 900 ms every 300 ms. This way, the lock survives a lost
    /// renewal or a lost reply.
    ///
    /// If the application may no longer act as the holder, the session doesn't renew the lease. It
    /// forgets the lock, no matter what replies arrive later, and the application has to lock
    /// again.
    ///
    /// The timer may be left over from an earlier lock with the same name. If the session is still
    /// asking for the lock, or is releasing it, the lock stays as it is.
    fn renew(&mut self, cx: &mut Ctx<'_, Self>, name: &Name) {
        let now = cx.now();
        if self.holds(now, name).is_none() {
            // The timer may belong to an earlier lock of this name. Removing a lock in another
            // phase would leave its operation without an answer.
            if self.locks.get(name).is_some_and(|l| l.phase == Phase::Held) {
                self.locks.remove(name);
            }
            return;
        }
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        let id = lock.next_id();
        // The deadline stays, because this renewal may be lost. Earlier renewals stay too: on a
        // slow network, each answer arrives after the next renewal has left.
        lock.renewals.insert(id, now);
        let request = Request::Renew {
            name: name.clone(),
            proof: Proof::Owner(lock.owner.clone()),
            ttl: lock.ttl,
        };
        let third = lock.ttl / 3;
        self.ask(cx, id, request);
        // If only the answer set this timer, one lost message would end all renewals.
        cx.set_timer(Timer::Renew(name.clone()), third);
    }

    /// **Task 2.5** (a renewal is answered): handles the server's reply to the request `id`, which
    /// is about the lock `name`.
    ///
    /// `renewed` says whether the server renewed the lease in time. If a yes arrives when the
    /// application may no longer act as the holder, it could be about a different lease, so the
    /// provided code passes it to you as a no.
    ///
    /// - After a yes, the application may act as the holder for as long as this renewal proves that
    ///   the lease is alive. A yes never shortens the time that the application already had.
    /// - After a no, the lease is lost. The application may no longer act as the holder, the
    ///   session sends no more renewals, and the application has to lock again. A no counts even if
    ///   the reply to a later renewal arrived first.
    ///
    /// Replies can arrive late, twice, or out of order. A reply only counts if it's the first reply
    /// to one of this lock's renewals, and the session isn't releasing the lock. Any other reply
    /// doesn't change anything.
    fn renewed(&mut self, cx: &mut Ctx<'_, Self>, name: &Name, id: RequestId, renewed: bool) {
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        let Some(sent) = lock.renewals.remove(&id) else {
            return;
        };
        // Our release can overtake a renewal, which then gets a no. Forgetting the lock here would
        // leave the unlock without an answer.
        if lock.phase != Phase::Held {
            return;
        }
        if renewed {
            let valid_until = deadline(sent, lock.ttl, cx.cfg().drift_ppm);
            // The yes to an older renewal can arrive last. It proves less, but disproves nothing.
            lock.valid_until = lock.valid_until.max(valid_until);
        } else {
            // Waiting for the deadline is unsafe: a restarted server can grant the lock right now.
            self.locks.remove(name);
            cx.cancel_timer(Timer::Renew(name.clone()));
        }
    }

    /// **Task 2.6** (unlock): releases the lock `name` for the application. `id` is the
    /// application's unlock operation.
    ///
    /// Once this handler returns, the application may no longer act as the holder, and the session
    /// sends no more renewals for the lock. The rest depends on the state of the lock:
    ///
    /// - If the application holds the lock, the session has the server free it. The unlock is
    ///   answered once the server has replied.
    /// - If the application is still waiting for the lock, the session also has the server free it,
    ///   because the server may have granted it already. The waiting operation gets
    ///   [`Ret::NotHeld`] and the unlock gets [`Ret::Unlocked`], both right away.
    /// - In every other case, the unlock gets [`Ret::NotHeld`] right away. That includes a lock
    ///   that the application may no longer act on, because another client may hold it by now. It
    ///   also includes a lock that's already being released, in which case the first unlock
    ///   continues as before.
    ///
    /// Whatever happens, the lock becomes free no later than when its lease expires.
    fn unlock(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, name: &Name) {
        let held = self.holds(cx.now(), name).is_some();
        match self.locks.get_mut(name) {
            Some(lock) if held => {
                cx.cancel_timer(Timer::Renew(name.clone()));
                lock.phase = Phase::Releasing(id);
                self.ask_release(cx, name);
            }
            Some(lock) => match lock.phase {
                Phase::Asking(asked) | Phase::Confirming(asked) => {
                    // The grant may be on its way. If we kept the lock in this phase, that grant
                    // would start renewals that the program never stops.
                    self.give_back(cx, name);
                    cx.ret(asked, Ret::NotHeld);
                    cx.ret(id, Ret::Unlocked);
                }
                Phase::Held => {
                    cx.cancel_timer(Timer::Renew(name.clone()));
                    self.locks.remove(name);
                    // `Unlocked` would hide that another client may have had the lock meanwhile.
                    cx.ret(id, Ret::NotHeld);
                }
                Phase::Releasing(_) => cx.ret(id, Ret::NotHeld),
            },
            None => cx.ret(id, Ret::NotHeld),
        }
    }

    /// **Task 3.5** (send a write): sends the application's write to `storage`, if the application
    /// may still act as the lock's holder. Returns whether the write was sent.
    ///
    /// The write puts `value` in the cell `name`, and the storage's reply carries `id`.
    ///
    /// By the time the write arrives, the lease may have expired and another client may have
    /// written to the cell. The storage must be able to tell when that has happened.
    fn send_write(
        &mut self,
        cx: &mut Ctx<'_, Self>,
        id: RequestId,
        storage: Addr,
        name: &Name,
        value: &Value,
    ) -> bool {
        let Some(lock) = self.holds(cx.now(), name) else {
            return false;
        };
        // We can pause right here, after the check, while the next holder writes. Then only the
        // token lets the storage reject this write.
        let write = StorageRequest::Write {
            name: name.clone(),
            token: lock.token,
            owner: lock.owner.clone(),
            value: value.clone(),
        };
        cx.send(storage, Msg::ToStorage(id, write));
        true
    }

    /// **Task 5.5** (check a grant after a wait): checks that a lease is still alive. This is
    /// called when the server grants the lock `name` with `token` after the session has waited in
    /// the queue.
    ///
    /// The lease may have started long before the grant arrived, so nothing proves yet that it's
    /// still alive. If the application is still waiting for the lock:
    ///
    /// - The session asks the server for that proof, and the lock is in [`Phase::Confirming`]. The
    ///   application doesn't get an answer yet.
    /// - The proof must be about this particular grant, because a retried request can join the
    ///   queue again and win a second grant for the same owner.
    /// - Set the request's [`Timer::NoAnswer`] to `retry_after`. When that timer fires, the
    ///   provided code calls this function again.
    ///
    /// If the application is no longer waiting for the lock, nothing changes.
    fn recheck(&mut self, cx: &mut Ctx<'_, Self>, name: &Name, token: Token) {
        let now = cx.now();
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        // After a lost check, the timer calls us in `Confirming`, and we must send another.
        let (Phase::Asking(op) | Phase::Confirming(op)) = lock.phase else {
            return;
        };
        lock.phase = Phase::Confirming(op);
        lock.token = token;
        let id = lock.next_id();
        lock.renewals.insert(id, now);
        let request = Request::Renew {
            name: name.clone(),
            // The owner value would also match a second grant that a retry has won. A yes would
            // then let the program write with the token of the expired grant.
            proof: lock.proof(),
            ttl: lock.ttl,
        };
        self.ask(cx, id, request);
        cx.set_timer(Timer::NoAnswer(id), cx.cfg().retry_after);
    }

    /// **Task 5.6** (a check is answered): handles the server's reply to the request `id`, which
    /// [`Session::recheck`] sent for the lock `name`. `renewed` says whether the server renewed the
    /// lease.
    ///
    /// - After a yes that arrives in time, the application holds the lock. The deadline, the next
    ///   renewal, and the answer to the application follow the same rules as for a grant without a
    ///   wait ([`Session::granted`]).
    /// - Otherwise, the application gets [`Ret::Busy`] and the session releases the lock. It does
    ///   that even after a no, because a retried request may have joined the queue again. One no is
    ///   enough, even if another check is still waiting for its reply.
    ///
    /// A reply only counts if the application is still waiting for the lock, and it's the first
    /// reply to a check of the current grant. Any other reply doesn't change anything.
    fn confirmed(&mut self, cx: &mut Ctx<'_, Self>, name: &Name, id: RequestId, renewed: bool) {
        let now = cx.now();
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        let Phase::Confirming(op) = lock.phase else {
            return;
        };
        let Some(sent) = lock.renewals.remove(&id) else {
            return;
        };
        // Counted from `asked_at`, a wait longer than the TTL would make every grant useless.
        let valid_until = deadline(sent, lock.ttl, cx.cfg().drift_ppm);
        if !renewed || now >= valid_until {
            // Also after a no: a retry may be in the queue, and would win a lease that we ignore.
            self.give_back(cx, name);
            cx.ret(op, Ret::Busy);
            return;
        }
        lock.valid_until = valid_until;
        lock.phase = Phase::Held;
        let token = lock.token;
        let renew_at = sent + lock.ttl / 3;
        cx.set_timer(Timer::Renew(name.clone()), renew_at - now);
        cx.ret(op, Ret::Locked { token });
    }
}
