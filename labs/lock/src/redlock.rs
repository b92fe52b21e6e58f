//! Stage 4, second variant: Redlock. A client asks several independent servers for the lock, and
//! needs a majority of them.

use crate::message::{Msg, Op, Proof, Reply, Request, Ret, Timer};
use crate::names::{Name, Owner, RequestId, Token};
use crate::numbering::Numbering;
use crate::session::deadline;
use crate::view::{ClientView, HeldView};
use node::{Addr, Ctx, LocalTime, Node, OpId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The configuration of a [`Redlock`] client.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RedlockConfig {
    /// The first part of every owner value that this client creates. It must not be the beginning
    /// of another client's identity.
    pub identity: String,
    /// The lock servers, an odd number. They do not know each other.
    pub servers: Vec<Addr>,
    /// The largest possible error of any clock: by how many microseconds per second it can run too
    /// fast or too slow.
    pub drift_ppm: u32,
    /// How long to wait for a majority before giving up.
    pub patience: Duration,
}

/// One attempt to get a lock from a majority of the servers.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Attempt {
    /// The name of the lock.
    pub name: Name,
    /// The owner value, the same on every server.
    pub owner: Owner,
    /// The TTL of each server's lease.
    pub ttl: Duration,
    /// When the requests were sent.
    pub sent: LocalTime,
    /// The servers that have granted the lock.
    pub granted: BTreeSet<Addr>,
    /// The servers that have refused it.
    pub refused: BTreeSet<Addr>,
    /// The operation that waits for the answer; `None` after it was answered.
    pub asked_by: Option<OpId>,
    /// From this instant on the program may not act under the lock; `None` while there is no
    /// majority.
    pub valid_until: Option<LocalTime>,
}

/// A Redlock client. It does not renew its leases.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Redlock {
    attempts: BTreeMap<u64, Attempt>,
    numbering: Numbering,
}

impl Redlock {
    /// **Task 4.2** (a majority grants the lock): `server` has answered the attempt `number`;
    /// `granted` says whether it has granted the lock.
    ///
    /// The program holds the lock as soon as more than half of all servers have granted it, if it
    /// can still act on it then. It receives [`Ret::Locked`] with [`Token::NONE`], and may act as
    /// long as all these leases are certainly alive.
    ///
    /// The attempt has failed as soon as an answer shows that the program can no longer get the lock:
    /// too many servers have refused, or the answer arrives too late. The program receives [`Ret::Busy`],
    /// and no server keeps a lease.
    ///
    /// A server can answer more than once. If its answers differ, either may count. After the
    /// operation has been answered, further answers change nothing for the program.
    fn tally(&mut self, cx: &mut Ctx<'_, Self>, number: u64, server: Addr, granted: bool) {
        todo!("task 4.2")
    }

    /// Ends the attempt: answers its operation with `ret`, if it still waits, and asks every server
    /// to free the lock. This includes servers that have not answered, because their grant may be
    /// under way.
    fn give_up(&mut self, cx: &mut Ctx<'_, Self>, number: u64, ret: Ret) {
        let Some(attempt) = self.attempts.remove(&number) else {
            return;
        };
        if let Some(id) = attempt.asked_by {
            cx.ret(id, ret);
        }
        let id = RequestId { op: number, seq: 1 };
        let release = Request::Release {
            name: attempt.name,
            proof: Proof::Owner(attempt.owner),
        };
        cx.send_all(&cx.cfg().servers, Msg::Request(id, release));
    }

    fn lock(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, name: Name, ttl: Duration) {
        let number = self.numbering.of(id);
        let owner = Owner::new(format!("{}{number}", cx.cfg().identity));
        let attempt = Attempt {
            name: name.clone(),
            owner: owner.clone(),
            ttl,
            sent: cx.now(),
            granted: BTreeSet::new(),
            refused: BTreeSet::new(),
            asked_by: Some(id),
            valid_until: None,
        };
        self.attempts.insert(number, attempt);
        let request = RequestId { op: number, seq: 0 };
        let acquire = Request::Acquire {
            name,
            owner,
            ttl,
            wait: None,
        };
        cx.send_all(&cx.cfg().servers, Msg::Request(request, acquire));
        cx.set_timer(Timer::NoAnswer(request), cx.cfg().patience);
    }

    /// The number of the attempt by which the program may act under `name` at the moment `now`.
    fn holds(&self, now: LocalTime, name: &Name) -> Option<u64> {
        let mut all = self.attempts.iter();
        all.find(|(_, a)| a.name == *name && a.valid_until.is_some_and(|until| now < until))
            .map(|(number, _)| *number)
    }
}

impl Node for Redlock {
    type Config = RedlockConfig;
    type Msg = Msg;
    type Timer = Timer;
    type Op = Op;
    type Ret = Ret;
    type View = ClientView;

    fn boot(cx: &mut Ctx<'_, Self>) -> Self {
        Redlock {
            attempts: BTreeMap::new(),
            numbering: Numbering::starting_at(cx.wall()),
        }
    }

    fn on_message(&mut self, cx: &mut Ctx<'_, Self>, from: Addr, msg: Msg) {
        match msg {
            Msg::Reply(RequestId { op, seq: 0 }, Reply::Granted { .. }) => {
                self.tally(cx, op, from, true);
            }
            Msg::Reply(RequestId { op, seq: 0 }, _) => self.tally(cx, op, from, false),
            _ => {}
        }
    }

    fn on_timer(&mut self, cx: &mut Ctx<'_, Self>, timer: Timer) {
        if let Timer::NoAnswer(RequestId { op, .. }) = timer
            && self.attempts.get(&op).is_some_and(|a| a.asked_by.is_some())
        {
            self.give_up(cx, op, Ret::Busy);
        }
    }

    fn on_op(&mut self, cx: &mut Ctx<'_, Self>, id: OpId, op: Op) {
        let now = cx.now();
        // Forget the locks that have expired.
        self.attempts
            .retain(|_, a| a.valid_until.is_none_or(|until| now < until));
        match op {
            Op::Lock { name, .. } if self.holds(now, &name).is_some() => cx.ret(id, Ret::Busy),
            Op::Lock { name, ttl, .. } => self.lock(cx, id, name, ttl),
            Op::Unlock { name } => match self.holds(now, &name) {
                Some(number) => {
                    self.give_up(cx, number, Ret::Busy);
                    cx.ret(id, Ret::Unlocked);
                }
                None => cx.ret(id, Ret::NotHeld),
            },
            Op::Act { name } => {
                let holds = self.holds(now, &name).is_some();
                cx.ret(id, if holds { Ret::Acted } else { Ret::NotHeld });
            }
            Op::Write { .. } | Op::Lead => cx.ret(id, Ret::NotHere),
        }
    }

    fn on_cancel(&mut self, cx: &mut Ctx<'_, Self>, id: OpId) {
        self.give_up(cx, self.numbering.of(id), Ret::Busy);
    }

    fn view(&self, now: LocalTime) -> ClientView {
        let held = self.attempts.values().filter_map(|a| {
            let valid_until = a.valid_until.filter(|until| now < *until)?;
            Some(HeldView {
                name: a.name.clone(),
                owner: a.owner.clone(),
                token: Token::NONE,
                valid_until: Some(valid_until),
            })
        });
        ClientView {
            held: held.collect(),
        }
    }
}
