//! [`Run`]: a scripted run of a [`crate::World`].

use crate::address::{Service, TESTER};
use crate::call::{Call, CallId, Reply};
use crate::history::{History, Sent};
use crate::machine::Machine;
use crate::message::{Op, Ret};
use crate::trap::{Calls, Fault, Trap};
use crate::watch::Seen;
use node::{Addr, OpId};
use services::shop::{Answer, Request};
use services::{CALL_TIMEOUT, Error};
use sim::{Script, SimTime, Violation, ms};
use std::cell::{Ref, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

/// After this time, the store and the log have their leaders.
pub(crate) const READY: Duration = ms(300);

/// How long a replica stays down in [`Run::fail_over`].
const REPLICA_DOWN: Duration = ms(1500);

/// The maximum number of attempts in [`Run::call`]. A call to the ledger can fail because one of
/// the shop's transactions has locked the same account.
const TRIES: usize = 5;

/// A world that does what the test says. Nothing is random, and a message takes 1 ms.
pub struct Run<'s> {
    /// The underlying script, for anything that `Run` doesn't offer. Don't use it to advance time,
    /// or a trap's crash or pause will come late.
    pub script: &'s mut Script<Machine>,
    seen: Rc<RefCell<Seen>>,
    /// When a node that is down restarts, or a paused one resumes.
    wake: BTreeMap<Addr, SimTime>,
    armed: Vec<Armed>,
}

/// A trap that a script has set.
struct Armed {
    shop: Addr,
    calls: Calls,
    trap: Trap,
    /// The part of `History::sent` during which it was set.
    during: Range<usize>,
    /// The number of calls that earlier traps had hit.
    struck_before: usize,
}

impl Armed {
    fn counted<'h>(&self, history: &'h History) -> impl Iterator<Item = &'h Sent> {
        let during = &history.sent[self.during.start..self.during.end.min(history.sent.len())];
        during.iter().filter(|sent| sent.by == self.shop && self.calls.include(&sent.call))
    }
}

impl<'s> Run<'s> {
    pub(crate) fn new(script: &'s mut Script<Machine>, seen: Rc<RefCell<Seen>>) -> Self {
        let (wake, armed) = (BTreeMap::new(), Vec::new());
        Run { script, seen, wake, armed }
    }

    /// Returns the simulator's time, without any clock skew.
    pub fn now(&self) -> SimTime {
        self.script.now()
    }

    /// Returns the history so far. Drop the borrow before you advance time.
    pub fn history(&self) -> Ref<'_, History> {
        self.seen.borrow_mut().history.now = self.now();
        Ref::map(self.seen.borrow(), |seen| &seen.history)
    }

    /// A buyer sends a request to a shop or to the balancer. A node that is down never answers it.
    #[track_caller]
    pub fn ask(&mut self, to: Addr, request: Request) -> OpId {
        let to = if self.is_up(to) { to } else { TESTER };
        self.op(to, Op::Ask(request))
    }

    /// The answer to a request, if it has come.
    pub fn answer(&self, id: OpId) -> Option<Answer> {
        match self.script.answer(id) {
            Some(Ret::Answer(answer)) => Some(answer.clone()),
            _ => None,
        }
    }

    /// Lets time pass until the request has its answer, at most for `limit`.
    #[track_caller]
    pub fn wait_for(&mut self, id: OpId, limit: Duration) -> Option<Answer> {
        self.advance(limit, &mut |script| script.answer(id).is_some());
        self.answer(id)
    }

    /// Lets time pass.
    #[track_caller]
    pub fn run_for(&mut self, time: Duration) {
        self.advance(time, &mut |_| false);
    }

    /// Lets time pass until `done` returns true, at most for `limit`. Returns whether it did.
    #[track_caller]
    pub fn run_until(&mut self, limit: Duration, mut done: impl FnMut(&History) -> bool) -> bool {
        let seen = self.seen.clone();
        self.advance(limit, &mut |_| done(&seen.borrow().history))
    }

    /// Calls a service from outside, and waits for the reply. The test fails if there is none.
    #[track_caller]
    pub fn call(&mut self, call: Call) -> Reply {
        let mut result = None;
        for _ in 0..TRIES {
            let id = self.op(TESTER, Op::Call(call.clone()));
            self.advance(CALL_TIMEOUT, &mut |script| script.answer(id).is_some());
            result = self.script.answer(id).cloned();
            match &result {
                Some(Ret::Returned(Ok(reply))) => return reply.clone(),
                Some(Ret::Returned(Err(Error::NotDone))) => {}
                _ => break,
            }
        }
        self.expect(false, format!("the test's own call {call:?} ends with {result:?}"));
        unreachable!("the script has failed")
    }

    /// Fails the test with `message` unless `holds` is true.
    #[track_caller]
    pub fn expect(&mut self, holds: bool, message: impl Display) {
        let faults = if holds { String::new() } else { self.seen.borrow().faults_text() };
        self.script.expect(holds, format_args!("{message}{faults}"));
    }

    /// Runs a one-off check on the history so far.
    #[track_caller]
    pub fn check(&mut self, judge: impl FnOnce(&History) -> Result<(), Violation>) {
        let verdict = judge(&self.history());
        self.script.expect(true, "");
        if let Err(violation) = verdict {
            // The checker reports the violation at the next event, so trigger one.
            self.seen.borrow_mut().found = Some(violation);
            self.op(TESTER, Op::Arm(Calls::All, Trap::NONE));
        }
    }

    /// Whether the node runs or is paused.
    pub fn is_up(&self, addr: Addr) -> bool {
        self.script.view(addr).is_some()
    }

    /// Crashes the node, if it's up. It stays down until [`Run::restart`].
    #[track_caller]
    pub fn crash(&mut self, addr: Addr) {
        self.wake.remove(&addr);
        if self.is_up(addr) {
            self.script.crash(addr);
        }
    }

    /// Restarts the node, if it's down.
    #[track_caller]
    pub fn restart(&mut self, addr: Addr) {
        if !self.is_up(addr) {
            self.wake.remove(&addr);
            self.script.restart(addr);
        }
    }

    /// Pauses the node until [`Run::resume`], if it's up.
    #[track_caller]
    pub fn pause(&mut self, addr: Addr) {
        if self.is_up(addr) {
            self.script.pause(addr);
        }
    }

    /// Resumes a paused node.
    #[track_caller]
    pub fn resume(&mut self, addr: Addr) {
        if self.is_up(addr) {
            self.wake.remove(&addr);
            self.script.resume(addr);
        }
    }

    /// Calls `Shop::leave`. The operation is answered when it has returned.
    #[track_caller]
    pub fn leave(&mut self, shop: Addr) -> OpId {
        self.op(shop, Op::Leave)
    }

    /// Stops the service until [`Run::start`]. The locks, the cache and the registry lose their
    /// state.
    #[track_caller]
    pub fn stop(&mut self, service: Service) {
        self.crash(service.front());
    }

    /// Restarts a stopped service.
    #[track_caller]
    pub fn start(&mut self, service: Service) {
        self.restart(service.front());
    }

    /// Crashes the store's or the log's leader, and restarts it 1.5 s later. Another replica takes
    /// over after about 0.4 s.
    #[track_caller]
    pub fn fail_over(&mut self, service: Service) {
        let leads = |addr: &Addr| self.script.view(*addr).is_some_and(|view| view.leads);
        if let Some(leader) = service.replicas().into_iter().find(leads) {
            self.crash(leader);
            self.wake.insert(leader, self.now() + REPLICA_DOWN);
        }
    }

    /// Sets a trap for the next `calls` that `shop` makes. A crash removes the trap, and setting
    /// one in a shop that's down has no effect.
    #[track_caller]
    pub fn arm(&mut self, shop: Addr, calls: Calls, trap: Trap) {
        self.disarm(shop);
        let from = self.history().sent.len();
        let during = from..if self.is_up(shop) { usize::MAX } else { from };
        let struck_before = self.seen.borrow().struck.len();
        self.armed.push(Armed { shop, calls: calls.clone(), trap, during, struck_before });
        if self.is_up(shop) {
            self.op(shop, Op::Arm(calls, trap));
        }
    }

    /// Removes the trap of `shop`, and ends its outage.
    #[track_caller]
    pub fn disarm(&mut self, shop: Addr) {
        let end = self.history().sent.len();
        let Some(armed) = self.armed.iter_mut().rfind(|armed| armed.shop == shop) else {
            return;
        };
        armed.during.end = armed.during.end.min(end);
        if self.is_up(shop) {
            self.op(shop, Op::Arm(Calls::All, Trap::NONE));
        }
    }

    /// Returns true if a fault has been injected since the last trap was set.
    pub fn sprung(&self) -> bool {
        self.armed.last().is_some_and(|armed| self.seen.borrow().struck.len() > armed.struck_before)
    }

    /// Whether the trap that was set last has counted a call.
    pub fn has_counted(&self) -> bool {
        let counts = |armed: &Armed| armed.counted(&self.history()).next().is_some();
        self.sprung() || self.armed.last().is_some_and(counts)
    }

    /// The positions of the calls that [`Trap::NONE`] has counted. A shop that polls makes the same
    /// call with the same result again and again, so only the first two of those are included.
    pub(crate) fn positions(&self) -> BTreeSet<usize> {
        let history = self.history();
        let replies: BTreeMap<CallId, &Reply> =
            history.effects.iter().map(|it| (it.id, &it.reply)).collect();
        let mut positions = BTreeSet::new();
        for armed in self.armed.iter().filter(|armed| armed.trap == Trap::NONE) {
            let mut times = BTreeMap::new();
            for (position, sent) in armed.counted(&history).enumerate() {
                let times =
                    times.entry((&sent.call, replies.get(&sent.id), sent.request)).or_insert(0);
                *times += 1;
                positions.extend((*times <= 2).then_some(position));
            }
        }
        positions
    }

    #[track_caller]
    fn op(&mut self, node: Addr, op: Op) -> OpId {
        let id = self.script.op(node, op);
        self.strike();
        id
    }

    /// Carries out the crashes and pauses of traps.
    #[track_caller]
    fn strike(&mut self) {
        let due = std::mem::take(&mut self.seen.borrow_mut().due);
        for (shop, fault) in due {
            let time = match fault {
                Fault::CrashBefore(time) | Fault::CrashAfter(time) => {
                    self.crash(shop);
                    time
                }
                Fault::PauseBefore(time) | Fault::PauseAfter(time) => {
                    self.pause(shop);
                    time
                }
                _ => continue,
            };
            self.wake.insert(shop, self.now() + time);
        }
    }

    #[track_caller]
    fn advance(&mut self, limit: Duration, done: &mut dyn FnMut(&Script<Machine>) -> bool) -> bool {
        let (end, seen) = (self.now() + limit, self.seen.clone());
        loop {
            let stop = self.wake.values().fold(end, |stop, at| stop.min(*at));
            let mut is_done = false;
            self.script.run_until(stop - self.now(), |script| {
                is_done = is_done || done(script);
                is_done || !seen.borrow().due.is_empty()
            });
            self.strike();
            let now = self.now();
            let due = self.wake.iter().filter(|(_, at)| **at <= now);
            let woken: Vec<_> = due.map(|(addr, _)| *addr).collect();
            self.wake.retain(|_, at| *at > now);
            for addr in woken {
                self.resume(addr);
                self.restart(addr);
            }
            if is_done || now >= end {
                return is_done;
            }
        }
    }
}
