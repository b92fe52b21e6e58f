//! Stages 2, 3 and 5: a client that renews its lease, and stops acting as the holder in time.
//!
//! The handlers are given in `session/given.rs`. They call your functions, and you can call these:
//!
//! - `ask` sends a request to the lock server.
//! - `ask_release` asks the server to free a lock, and tells the program the result.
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
    /// The first part of every owner value that this client creates. It must not be the beginning
    /// of another client's identity.
    pub identity: String,
    /// The lock servers. There are several only in stage 4: if one does not answer, the session
    /// asks the next.
    pub servers: Vec<Addr>,
    /// The storage that receives the writes of [`crate::Op::Write`] (stage 3).
    pub storage: Option<Addr>,
    /// The largest possible error of any clock: by how many microseconds per second it can run too
    /// fast or too slow.
    pub drift_ppm: u32,
    /// How long to wait for an answer before sending the request again.
    pub retry_after: Duration,
    /// How long to wait for an answer before telling the program [`Ret::Unknown`].
    pub patience: Duration,
}

/// **Task 2.1** (the deadline of a lease): the instant, on this client's clock, from which on it
/// must no longer act as the holder of a lease.
///
/// The request for the lease left this client at `sent`. The server granted it at some later
/// moment, for `ttl` on its own clock. In one second of true time, any clock advances by one second
/// plus or minus at most `drift_ppm` microseconds, and two clocks can be wrong in opposite
/// directions.
///
/// Until the deadline the lease is alive at the server, whatever the clocks do within these limits.
/// The deadline is the latest instant for which this is true, rounded down to a whole microsecond.
/// Use whole numbers: results with fractions can be wrong by a microsecond. A drift of 1,000,000
/// ppm means that a clock may stand still, and then the deadline is `sent`. A very long TTL must
/// not overflow.
pub fn deadline(sent: LocalTime, ttl: Duration, drift_ppm: u32) -> LocalTime {
    let million = 1_000_000_u128;
    let drift = u128::from(drift_ppm).min(million);
    // The worst pair: a fast server ends the lease after ttl / (1 + drift) of true time, of which
    // our slow clock shows only (1 - drift). Dividing last rounds down once, to the safe side.
    let micros = ttl.as_micros() * (million - drift) / (million + drift);
    sent + Duration::from_micros(u64::try_from(micros).unwrap_or(u64::MAX))
}

/// What a session knows about one lock, from the request until the lock is given back.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Held {
    /// The owner value of this acquisition.
    pub owner: Owner,
    /// The grant's fencing token; [`Token::NONE`] before the grant, and without fencing.
    pub token: Token,
    /// The time after which the lease expires at the server, unless it is renewed.
    pub ttl: Duration,
    /// How long the program is willing to wait in the queue (stage 5).
    pub wait: Option<Duration>,
    /// The state of the lock.
    pub phase: Phase,
    /// When the first request for the lock was sent. It may have been repeated since.
    pub asked_at: LocalTime,
    /// In [`Phase::Held`]: from this instant on the program may not act under the lock.
    pub valid_until: LocalTime,
    /// The renewals that have not been answered, and when each was sent. From stage 5 on also the
    /// requests of task 5.5.
    pub renewals: BTreeMap<RequestId, LocalTime>,
    /// Whether the storage has accepted our token (stage 3).
    pub opened: bool,
    /// The request whose answer the program waits for, and when the session gives up.
    asking: RequestId,
    give_up_at: LocalTime,
    next_seq: u32,
    is_release_repeated: bool,
}

impl Held {
    /// A new id for the next request about this lock.
    pub fn next_id(&mut self) -> RequestId {
        self.next_seq += 1;
        RequestId {
            op: self.asking.op,
            seq: self.next_seq,
        }
    }

    /// Proves to a server that a request is about this very grant, and not about a later one to the
    /// same owner. Without fencing there are no tokens, and the owner value must do.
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
    /// The server has been asked for the lock. This operation waits for the answer.
    Asking(OpId),
    /// The server has granted the lock after a wait, and the session checks whether the lease is
    /// still alive (stage 5). This operation still waits for the lock, as in [`Phase::Asking`].
    Confirming(OpId),
    /// The lock was granted, and the session renews it. [`Held::valid_until`] limits how long the
    /// program may act.
    Held,
    /// The lock is being given back, and the program may not act any more. This operation waits for
    /// the answer.
    Releasing(OpId),
}

/// A write to the storage that has not been answered.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Writing {
    id: OpId,
    name: Name,
    /// The acquisition under which the program asked for the write. A later one does not count.
    owner: Owner,
    value: Value,
}

/// The release of a lock for which the session has stopped waiting in the queue.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Withdrawal {
    id: RequestId,
    release: Request,
    /// The session expects no grant after this instant.
    until: LocalTime,
}

/// A lock client that keeps its leases alive, and stops acting as the holder before a lease
/// expires.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Session {
    locks: BTreeMap<Name, Held>,
    writes: BTreeMap<RequestId, Writing>,
    /// The server that the session asks, and when it sent the first request that is still
    /// unanswered.
    server: usize,
    silent_since: Option<LocalTime>,
    withdrawals: Vec<Withdrawal>,
    numbering: Numbering,
}

impl Session {
    /// **Task 2.2** (a grant arrives): the server has granted `name`, in answer to the request that
    /// was first sent at [`Held::asked_at`].
    ///
    /// If the program still waits for the lock, it now holds it. It receives [`Ret::Locked`], and
    /// may act as long as this grant proves that the lease is alive. A renewal is due
    /// ([`Timer::Renew`]) a third of the TTL after [`Held::asked_at`] on this client's clock, and at
    /// once if that moment has passed.
    ///
    /// If the grant arrives too late to act on it, the program receives [`Ret::Busy`], and the lock
    /// is given back. If the program no longer waits for the lock, the grant changes nothing: it
    /// may be a copy of one that has arrived before.
    fn granted(&mut self, cx: &mut Ctx<'_, Self>, name: &Name, token: Token) {
        let now = cx.now();
        let Some(lock) = self.locks.get_mut(name) else {
            return;
        };
        // A duplicate grant that arrives during the unlock must not start the renewals again.
        let Phase::Asking(id) = lock.phase else {
            return;
        };
        // Not from `now`: if the grant travelled for 250 ms, we would act 250 ms too long. Not from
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

    /// **Task 2.3** (may the program act?): the lock `name`, if the program may act under it at the
    /// moment `now`.
    ///
    /// The session asks this immediately before each action of the program.
    fn holds(&self, now: LocalTime, name: &Name) -> Option<&Held> {
        let lock = self.locks.get(name)?;
        // After a pause, the program can ask before any timer has fired. The phase still says
        // `Held` then, and only the clock shows that the lease may have expired.
        (lock.phase == Phase::Held && now < lock.valid_until).then_some(lock)
    }

    /// **Task 2.4** (renew the lease): [`Timer::Renew`] of `name` has fired.
    ///
    /// While the program holds the lock, the session keeps its lease alive at the server. It sends
    /// a renewal every third of the TTL, each for the whole TTL, so that the lock survives the loss
    /// of a renewal or of its answer.
    ///
    /// If the program may no longer act under the lock, the lease is not renewed. The session
    /// forgets the lock, whatever answers still arrive, and the program must lock again. The timer
    /// may have been set for an earlier lock of this name: a lock that the session is still asking
    /// for, or is giving back, does not change.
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

    /// **Task 2.5** (a renewal is answered): the server has answered the request `id` about `name`;
    /// `renewed` says whether it has renewed the lease in time. A yes that arrives when the program
    /// may no longer act can be about another lease, so the given code passes it on as a no.
    ///
    /// - After a yes, the program may act as long as this renewal proves that the lease is alive,
    ///   and never for a shorter time than before.
    /// - After a no, the lease is lost. The program may not act from now on, no renewal follows,
    ///   and the program must lock again. A no also counts if a later renewal was answered first.
    ///
    /// Answers can be late, arrive twice, and overtake each other. An answer changes nothing if it
    /// is not the first one to a renewal of this lock, or if the lock is being given back.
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

    /// **Task 2.6** (unlock): the program gives `name` back, with the operation `id`. When this
    /// handler returns, the program may no longer act under the lock, and the session sends no more
    /// renewals for it.
    ///
    /// - The program holds the lock: the server frees it. The operation is answered when the server
    ///   has answered.
    /// - The program still waits for the lock: the server frees it too, because it may have granted
    ///   it already. The operation that waits is answered with [`Ret::NotHeld`], and this one with
    ///   [`Ret::Unlocked`], both at once.
    /// - Otherwise the answer is [`Ret::NotHeld`], at once. This includes a lock under which the
    ///   program may no longer act, because another client may hold it by now. It also includes a
    ///   lock that is being given back already; the first unlock then continues as before.
    ///
    /// In every case the lock is free at the latest when its lease expires.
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

    /// **Task 3.5** (send a write): sends the program's write of `value` to the cell `name` of the
    /// `storage`, if the program may still act under the lock. Returns whether it was sent.
    ///
    /// The write can arrive when the lease has expired and another client has written to the cell.
    /// The storage must be able to recognise that. It answers with `id`.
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

    /// **Task 5.5** (check a grant after a wait): the server has granted `name` with `token`, after
    /// the session waited in the queue. The lease may have begun long before this answer arrived,
    /// and nothing yet proves that it is still alive.
    ///
    /// If the program still waits for the lock, the session asks the server for that proof, and the
    /// lock is in [`Phase::Confirming`]. The program gets no answer yet. The proof must be about
    /// this very grant: a repeated request can join the queue again, and bring the same owner a
    /// second grant. Set [`Timer::NoAnswer`] of the request to `retry_after`: when it fires, the given
    /// code calls this function again.
    ///
    /// If the program no longer waits for the lock, nothing changes.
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

    /// **Task 5.6** (a check is answered): the server has answered the request `id` that
    /// [`Session::recheck`] sent for `name`; `renewed` says whether it has renewed the lease.
    ///
    /// After a yes that arrives in time, the program holds the lock. The rules for the deadline,
    /// the next renewal and the answer are those of a grant without a wait ([`Session::granted`]).
    /// Otherwise the program receives [`Ret::Busy`] and the lock is given back, also after a no: a
    /// repeated request may have joined the queue again. One no is enough, even if another check
    /// has not been answered.
    ///
    /// The answer changes nothing if the program no longer waits for the lock, or if it is not the
    /// first answer to a check of the present grant.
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
