//! Scripted runs, in which a test decides what the network and the machines do.
//!
//! This file runs a script, and has its methods for requests and time. The submodules add faults
//! and assertions. When an invariant breaks, the current method unwinds out of the test's closure,
//! so tests don't have to check for errors.

mod expect;
mod machines;
mod network;

use crate::call::{Call, INDEPENDENT};
use crate::check::{Checker, Violation};
use crate::erased::Erased;
use crate::panics;
use crate::runs::Failure;
use crate::scenario::Scenario;
use crate::success::Tally;
use crate::time::{SimTime, micros};
use crate::trace::Trace;
use crate::world::{Host, World};
use node::{Addr, LocalTime, Node, OpId};
use std::panic::{Location, resume_unwind};
use std::time::Duration;

pub use crate::world::Snapshot;

/// A simulated run that a test controls step by step. Get one from
/// [`Test::script`](crate::Test::script).
///
/// Nothing is random. Unless you say otherwise, every message takes the scenario's shortest delay,
/// clocks don't drift, `set_timer_within` picks the start of its range, and `choose` returns 0. The
/// checkers run after every event, and a violation ends the script immediately.
pub struct Script<N: Node> {
    pub(crate) world: World<N, Erased<N>>,
    /// The invariant that a failed expectation is reported under.
    label: String,
    pub(crate) checks: u64,
    failure_location: Option<String>,
    /// Why the script gave up, if it did.
    pub(crate) unknown: Option<String>,
    /// The tally of the explorations that this script has started.
    pub(crate) explored: Tally,
    /// The node that got the faults of the latest step in [`Script::follow`], if one did.
    pub(crate) scripted_node: Option<usize>,
}

/// The test's closure, with its type erased.
pub(crate) type Schedule<'s, N> = &'s mut dyn FnMut(&mut Script<N>);

/// The payload with which a script unwinds when it ends early.
struct Ended;

/// The result of a script.
#[non_exhaustive]
pub struct Played<T> {
    /// What the schedule returned, or `None` if it didn't finish.
    pub value: Option<T>,
    /// The number of expectations and handlers that were checked.
    pub checks: u64,
    /// Why it failed.
    pub failure: Option<Failure>,
    /// `file:line` of the script's call that failed.
    pub location: Option<String>,
    /// Why the result is unknown, if an exploration gave up.
    pub unknown: Option<String>,
    /// How many operations succeeded, including in explorations.
    pub tally: Tally,
    /// What happened.
    pub trace: Trace,
}

impl<N: Node> Script<N> {
    /// Boots the scenario's nodes and runs `schedule`.
    ///
    /// A failed expectation is reported as a violation of `label`. A failure during the boot or the
    /// final checks gets the location of this call.
    #[track_caller]
    #[doc(hidden)]
    pub fn play<T>(
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        label: &str,
        schedule: impl FnOnce(&mut Self) -> T,
    ) -> Played<T> {
        let mut once = Some(schedule);
        let mut value = None;
        let schedule =
            &mut |script: &mut Self| value = once.take().map(|schedule| schedule(script));
        // Inside a closure, the caller's location would be this file.
        let caller = Location::caller();
        let played = Script::run(scenario, Erased::new(checker), label, schedule, caller);

        Played {
            value: played.value.and(value),
            checks: played.checks,
            failure: played.failure,
            location: played.location,
            unknown: played.unknown,
            tally: played.tally,
            trace: played.trace,
        }
    }

    /// Does the work of [`Script::play`]. It's only generic over the node, so all of a lab's
    /// scripts share one copy.
    pub(crate) fn run(
        scenario: &Scenario<N>,
        checker: Erased<N>,
        label: &str,
        schedule: Schedule<'_, N>,
        caller: &Location<'_>,
    ) -> Played<()> {
        let mut script = Script {
            world: World::scripted(scenario, checker),
            label: label.to_string(),
            checks: 0,
            failure_location: None,
            unknown: None,
            explored: Tally::default(),
            scripted_node: None,
        };
        let played = panics::catch(|| {
            script.world.boot_all();
            script.unwind_if_failed_at(caller);
            schedule(&mut script);
            script.world.end();
            script.unwind_if_failed_at(caller);
        });
        script.conclude(played)
    }

    fn conclude(mut self, played: Result<(), panics::Panic>) -> Played<()> {
        if let Err(panic) = &played
            && !self.world.failed()
            && self.unknown.is_none()
        {
            // The schedule itself panicked, possibly in a function that the learner wrote.
            let location = panic.location.as_deref().unwrap_or("an unknown place");
            let message = if panic.is_our_bug() {
                panic.message.clone()
            } else {
                format!("the test panicked at {location}: {}", panic.message)
            };
            let violation = Violation::new(self.label.clone(), message);
            self.world.fail_by_panic(violation, panic.clone());
            self.failure_location = panic.location.clone();
        }

        let mut tally = self.world.tally();
        tally.add(self.explored);
        let failure = self.world.take_failure();
        let recorded = self.world.take_trace(failure.as_ref(), Vec::new());
        let trace = recorded.expect("a script is always recorded");
        if failure.is_some() {
            self.world.discard_nodes();
        }

        Played {
            value: if failure.is_none() { played.ok() } else { None },
            checks: self.checks + self.world.handlers(),
            failure,
            location: self.failure_location,
            unknown: self.unknown,
            tally,
            trace,
        }
    }

    /// Ends the script if an invariant is broken.
    #[track_caller]
    pub(crate) fn unwind_if_failed(&mut self) {
        self.unwind_if_failed_at(Location::caller());
    }

    fn unwind_if_failed_at(&mut self, location: &Location<'_>) {
        if self.world.failed() {
            let location = format!("{}:{}", location.file(), location.line());
            self.failure_location.get_or_insert(location);
            resume_unwind(Box::new(Ended));
        }
    }

    /// Ends the script with an unknown result.
    #[track_caller]
    pub(crate) fn give_up(&mut self, reason: String) -> ! {
        let location = Location::caller();
        self.failure_location
            .get_or_insert(format!("{}:{}", location.file(), location.line()));
        self.unknown.get_or_insert(reason);
        resume_unwind(Box::new(Ended))
    }

    #[track_caller]
    pub(crate) fn fail(&mut self, message: String) -> ! {
        let violation = Violation::new(self.label.clone(), message);
        self.world.fail(self.world.addrs()[0], violation);
        self.unwind_if_failed();
        unreachable!("the script has failed")
    }

    #[track_caller]
    pub(crate) fn index_of(&self, addr: Addr) -> usize {
        match self.world.index_of(addr) {
            Some(index) => index,
            None => panic!("{addr} isn't a node in this scenario"),
        }
    }

    #[track_caller]
    fn link(&self, from: Addr, to: Addr) -> (u16, u16) {
        (self.index_of(from) as u16, self.index_of(to) as u16)
    }

    #[track_caller]
    fn host(&mut self, addr: Addr) -> &mut Host<N> {
        let i = self.index_of(addr);
        self.world.host_mut(i)
    }

    /// Returns the node's index, or fails the script if the node is down.
    #[track_caller]
    fn require_up(&mut self, addr: Addr) -> usize {
        let i = self.index_of(addr);
        if !self.world.host(i).machine().is_up() {
            self.fail(format!("{addr} is down; it should be up here"));
        }
        i
    }

    /// Sends a client's request to `node`, without any network delay, and returns its ID.
    ///
    /// If an equal operation doesn't have a final response yet, the [judge](crate::judge) treats
    /// this call as its retry, which may return what was true at the first try. For a new read, use
    /// [`Script::independent_op`].
    #[track_caller]
    pub fn op(&mut self, node: Addr, op: N::Op) -> OpId {
        self.call(node, op, self.history().len() as u64)
    }

    /// Like [`Script::op`], but the call never counts as a retry. A read then has to see everything
    /// that was confirmed before this call, even if an equal read is still waiting.
    #[track_caller]
    pub fn independent_op(&mut self, node: Addr, op: N::Op) -> OpId {
        self.call(node, op, INDEPENDENT | self.history().len() as u64)
    }

    #[track_caller]
    fn call(&mut self, node: Addr, op: N::Op, process: u64) -> OpId {
        let i = self.require_up(node);
        let id = self.world.ask(i, op, None, process);
        self.unwind_if_failed();
        id
    }

    /// Makes the client of operation `id` give up, so that it gets no more responses. Messages in
    /// flight still arrive, so the operation may still take effect.
    #[track_caller]
    pub fn cancel(&mut self, id: OpId) {
        self.world.give_up(id.number() as usize);
        self.unwind_if_failed();
    }

    /// Returns the final response to operation `id`, if it has arrived.
    pub fn answer(&self, id: OpId) -> Option<&N::Ret> {
        self.world.calls().get(id.number() as usize)?.answer()
    }

    /// Returns all responses to operation `id` so far.
    pub fn answers(&self, id: OpId) -> Vec<&N::Ret> {
        let call = self.world.calls().get(id.number() as usize);
        call.map_or_default(|call| call.rets.iter().map(|ret| &ret.value).collect())
    }

    /// Runs the simulation for `time`. A message that takes longer stays in flight, and never
    /// arrives if the script ends first.
    #[track_caller]
    pub fn run_for(&mut self, time: Duration) {
        self.world.note_lasting_faults();
        let until = self.world.now() + micros(time);
        while self.world.advance(until) {
            self.unwind_if_failed();
        }
        self.world.skip_to(until);
    }

    /// Runs the simulation until `done` returns true, but no longer than `limit`. Returns whether
    /// `done` was satisfied.
    #[track_caller]
    pub fn run_until(&mut self, limit: Duration, mut done: impl FnMut(&Self) -> bool) -> bool {
        self.world.note_lasting_faults();
        let until = self.world.now() + micros(limit);
        while !done(self) {
            if !self.world.advance(until) {
                self.world.skip_to(until);
                return done(self);
            }
            self.unwind_if_failed();
        }
        true
    }

    /// Fires one of the node's timers early, or fails the test if it isn't pending. A paused node
    /// handles the timer when it resumes.
    #[track_caller]
    pub fn fire(&mut self, addr: Addr, timer: &N::Timer) {
        let i = self.require_up(addr);
        if !self.world.fire(i, timer) {
            self.fail(format!(
                "{addr} has no timer {timer:?} pending; it should have one here"
            ));
        }
        self.unwind_if_failed();
    }

    /// Returns the node's pending timers.
    pub fn timers(&self, addr: Addr) -> Vec<&N::Timer> {
        let host = self.world.host(self.index_of(addr));
        host.pending_timers().collect()
    }

    /// Returns the node's view, or `None` if it's down or in the middle of a handler.
    pub fn view(&self, addr: Addr) -> Option<N::View> {
        let host = self.world.host(self.index_of(addr));
        host.view(self.world.now())
    }

    /// Returns the current true time.
    pub fn now(&self) -> SimTime {
        SimTime(self.world.now())
    }

    /// Returns the true time at which the node's clock reads `local`.
    pub fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        let host = self.world.host(self.index_of(addr));
        host.true_time(local)
    }

    /// Returns all calls so far, oldest first.
    pub fn history(&self) -> &[Call<N::Op, N::Ret>] {
        self.world.calls()
    }

    /// Captures the current state, for an exploration to start from.
    #[doc(hidden)]
    pub fn snapshot(&self) -> Snapshot<N, Erased<N>> {
        self.world.snapshot()
    }
}
