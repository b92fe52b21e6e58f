//! [`Script`]: a schedule that a test writes: it says what the network and the machines do.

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
use crate::trace::{Facts, Trace};
use crate::world::{Host, World};
use node::{Addr, LocalTime, Node, OpId};
use std::panic::{Location, resume_unwind};
use std::time::Duration;

pub use crate::world::Snapshot;

/// A simulated world that does what the test says.
///
/// Nothing is random: every message takes the scenario's shortest delay, clocks do not drift, `set_timer_within` takes the
/// start of its range and `choose` takes 0, unless the script says otherwise. The checkers run after every event, and a
/// violation ends the script at once.
pub struct Script<N: Node> {
    pub(crate) world: World<N, Erased<N>>,
    label: String,
    pub(crate) checks: u64,
    failure_location: Option<String>,
    pub(crate) unknown: Option<String>,
    /// The tally of the explorations that this script has started.
    pub(crate) explored: Tally,
}

/// What a test does with a script.
pub(crate) type Schedule<'s, N> = &'s mut dyn FnMut(&mut Script<N>);

/// What a script's end unwinds with; [`Script::play`] catches it.
struct Ended;

/// What came of a script.
pub struct Played<T> {
    /// What the schedule returned; `None` if it failed.
    pub value: Option<T>,
    /// How many of its expectations and events were looked at.
    pub checks: u64,
    /// Why it failed.
    pub failure: Option<Failure>,
    /// `file:line` of the script's call that failed.
    pub location: Option<String>,
    /// Why it is not known whether it failed: a search in it gave up.
    pub unknown: Option<String>,
    /// How much succeeded of what was asked, explorations included.
    pub tally: Tally,
    /// What happened.
    pub trace: Trace,
}

impl<N: Node> Script<N> {
    /// Boots the scenario's nodes and plays a schedule. A failed expectation names the invariant `label`. A failure before
    /// the schedule's first line or after its last line gets the location of this call.
    #[track_caller]
    #[doc(hidden)]
    pub fn play<T>(
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        label: &str,
        schedule: impl FnOnce(&mut Self) -> T,
    ) -> Played<T> {
        let (played, _) = Script::play_with_facts(scenario, checker, label, schedule);
        played
    }

    /// As [`Script::play`], and also returns the facts beside the trace.
    #[track_caller]
    #[doc(hidden)]
    pub fn play_with_facts<T>(
        scenario: &Scenario<N>,
        checker: impl Checker<N>,
        label: &str,
        schedule: impl FnOnce(&mut Self) -> T,
    ) -> (Played<T>, Facts) {
        let mut once = Some(schedule);
        let mut value = None;
        let schedule =
            &mut |script: &mut Self| value = once.take().map(|schedule| schedule(script));
        // Inside of a closure the caller is this file.
        let caller = Location::caller();
        let (played, facts) = Script::run(scenario, Erased::new(checker), label, schedule, caller);

        let played = Played {
            value: played.value.and(value),
            checks: played.checks,
            failure: played.failure,
            location: played.location,
            unknown: played.unknown,
            tally: played.tally,
            trace: played.trace,
        };
        (played, facts)
    }

    /// Compiled once for a lab's node, whatever the schedule is.
    pub(crate) fn run(
        scenario: &Scenario<N>,
        checker: Erased<N>,
        label: &str,
        schedule: Schedule<'_, N>,
        caller: &Location<'_>,
    ) -> (Played<()>, Facts) {
        let mut script = Script {
            world: World::scripted(scenario, checker),
            label: label.to_string(),
            checks: 0,
            failure_location: None,
            unknown: None,
            explored: Tally::default(),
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

    fn conclude(mut self, played: Result<(), panics::Panic>) -> (Played<()>, Facts) {
        if let Err(panic) = &played
            && !self.world.failed()
            && self.unknown.is_none()
        {
            // The schedule itself panicked, perhaps in a helper of the learner's.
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
        let (trace, facts) = recorded.expect("a script is always recorded");
        let played = Played {
            value: if failure.is_none() { played.ok() } else { None },
            checks: self.checks + self.world.handlers(),
            failure,
            location: self.failure_location,
            unknown: self.unknown,
            tally,
            trace,
        };
        (played, facts)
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

    /// Ends the script without a verdict.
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

    #[track_caller]
    fn require_up(&mut self, addr: Addr) -> usize {
        let i = self.index_of(addr);
        if !self.world.host(i).machine().is_up() {
            self.fail(format!("{addr} is down; it should be up here"));
        }
        i
    }

    /// Sends a client's operation to the node, which handles it at once. Returns the operation's id.
    ///
    /// If an equal operation has no final answer yet, the [judge](crate::judge) takes this call for its retry, which may return
    /// what was true at the first try. For a new read, use [`Script::independent_op`].
    #[track_caller]
    pub fn op(&mut self, node: Addr, op: N::Op) -> OpId {
        self.call(node, op, self.history().len() as u64)
    }

    /// As [`Script::op`], but the call is never a retry. So a read must see all that was confirmed before this call, even while an
    /// equal read waits.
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

    /// The client of the operation `id` gives up, and doesn't get any later answer. Messages that are already in flight still arrive,
    /// so the operation may still take effect.
    #[track_caller]
    pub fn cancel(&mut self, id: OpId) {
        self.world.give_up(id.number() as usize);
        self.unwind_if_failed();
    }

    /// The last answer to the operation `id`, if it has arrived.
    pub fn answer(&self, id: OpId) -> Option<&N::Ret> {
        self.world.calls().get(id.number() as usize)?.answer()
    }

    /// All answers to the operation `id` so far.
    pub fn answers(&self, id: OpId) -> Vec<&N::Ret> {
        let call = self.world.calls().get(id.number() as usize);
        call.map_or_else(Vec::new, |call| {
            call.rets.iter().map(|ret| &ret.value).collect()
        })
    }

    /// Lets true time pass. A message that needs longer stays in flight, and never arrives if the script ends first.
    #[track_caller]
    pub fn run_for(&mut self, time: Duration) {
        self.world.note_lasting_faults();
        let until = self.world.now() + micros(time);
        while self.world.advance(until) {
            self.unwind_if_failed();
        }
        self.world.skip_to(until);
    }

    /// Lets time pass until `done` returns true, at most for `limit`. Returns whether it did.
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

    /// Fires a pending timer of the node now, before it is due. The test fails if the timer is not pending. A paused
    /// node handles it when it resumes.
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

    /// The node's pending timers.
    pub fn timers(&self, addr: Addr) -> Vec<&N::Timer> {
        let host = self.world.host(self.index_of(addr));
        host.pending_timers().collect()
    }

    /// What the node shows now; `None` if it is down or in the middle of a handler.
    pub fn view(&self, addr: Addr) -> Option<N::View> {
        let host = self.world.host(self.index_of(addr));
        host.view(self.world.now())
    }

    /// True time.
    pub fn now(&self) -> SimTime {
        SimTime(self.world.now())
    }

    /// When, in true time, the node's clock shows `local`.
    pub fn true_time(&self, addr: Addr, local: LocalTime) -> SimTime {
        let host = self.world.host(self.index_of(addr));
        host.true_time(local)
    }

    /// All calls so far.
    pub fn history(&self) -> &[Call<N::Op, N::Ret>] {
        self.world.calls()
    }

    /// The state now: an exploration can start from it.
    #[doc(hidden)]
    pub fn snapshot(&self) -> Snapshot<N, Erased<N>> {
        self.world.snapshot()
    }
}
