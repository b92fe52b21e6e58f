//! The methods through which a script inspects a host, and arranges faults and draws for its next
//! handlers.

use crate::disk::{Disk, Kept};
use crate::machine::{Interruption, Machine, SyncOutcome};
use crate::time::SimTime;
use crate::world::host::{Host, SlowSync, Waiting};
use node::driver::FileName;
use node::{Addr, LocalTime, Node};
use std::time::Duration;

/// The draws and faults of a node's next handler, from one of the explorer's schedules.
#[derive(Default)]
pub(crate) struct HandlerScript {
    /// The results of its calls to `choose`. Any further calls get the minimum.
    pub(crate) choices: Vec<u32>,
    /// The results of its calls to `set_timer_within`. Any further calls get the minimum.
    pub(crate) times: Vec<Duration>,
    pub(crate) interruption: Interruption,
    /// The outcomes of its first syncs.
    pub(crate) syncs: Vec<SyncOutcome>,
    /// Which unsynced writes survive if the node crashes.
    pub(crate) kept: Vec<(FileName, Kept)>,
}

/// The faults of a [`HandlerScript`] that missed, because the handler had too few effects or syncs.
#[derive(Default)]
pub(crate) struct UnusedFaults {
    pub(crate) interruption: bool,
    pub(crate) sync: bool,
}

impl<N: Node> Host<N> {
    pub(crate) fn addr(&self) -> Addr {
        self.machine.addr()
    }

    pub(crate) fn machine(&self) -> &Machine<N> {
        &self.machine
    }

    /// Returns whether the node is down or stalled, or a script has arranged for it to be.
    pub(super) fn is_impaired(&self) -> bool {
        let is_stalled = self.machine.is_paused() || self.machine.is_syncing();
        let will_stall = self.planned_interruption.is_some() || self.next_slow_sync.is_some();
        !self.machine.is_up() || is_stalled || will_stall
    }

    pub(crate) fn disk(&self) -> &Disk {
        &self.machine.disk
    }

    pub(crate) fn disk_mut(&mut self) -> &mut Disk {
        &mut self.machine.disk
    }

    /// Returns the node's view at the true time `now`, or `None` if it's down or in the middle of a
    /// step.
    pub(crate) fn view(&self, now: u64) -> Option<N::View> {
        self.machine.view(self.clock.local(now))
    }

    /// Converts true time to the node's clock.
    pub(crate) fn local_time(&self, now: u64) -> LocalTime {
        self.clock.local(now)
    }

    /// Converts a time on the node's clock to true time.
    pub(crate) fn true_time(&self, local: LocalTime) -> SimTime {
        self.clock.true_time(local)
    }

    /// Returns how many syncs the node has made.
    pub(crate) fn syncs(&self) -> u64 {
        self.syncs
    }

    /// Returns the message with which the node stopped itself, unless it has restarted since.
    pub(crate) fn stopped(&self) -> Option<&str> {
        self.stopped.as_deref()
    }

    pub(crate) fn pending_timers(&self) -> impl Iterator<Item = &N::Timer> {
        self.timer_deadlines().map(|(timer, _)| timer)
    }

    /// Returns the pending timers, and when each is due on the node's clock.
    pub(super) fn timer_deadlines(&self) -> impl Iterator<Item = (&N::Timer, LocalTime)> {
        self.timers
            .iter()
            .filter(|pending| pending.active)
            .map(|pending| (&pending.timer, pending.due))
    }

    /// Returns the input that's waiting for the node to resume.
    pub(super) fn waiting(&self) -> impl Iterator<Item = &Waiting<N>> {
        self.waiting.iter()
    }

    /// Deactivates a timer so that the caller can fire it early. Returns false if it isn't pending.
    pub(super) fn take_timer(&mut self, timer: &N::Timer) -> bool {
        let found = self
            .timers
            .iter_mut()
            .find(|pending| pending.active && pending.timer == *timer);
        let Some(pending) = found else {
            return false;
        };
        pending.active = false;
        true
    }

    /// Makes a timer that became due during a pause pending again, and due now.
    pub(super) fn put_back_timer(&mut self, timer: &N::Timer, now: u64) {
        let due = self.clock.local(now);
        let pending = self
            .timers
            .iter_mut()
            .find(|pending| pending.timer == *timer)
            .expect("a timer that came due was set before");
        pending.active = true;
        pending.due = due;
    }

    /// Plans this interruption for the next handler that has enough effects.
    pub(crate) fn interrupt_next(&mut self, interruption: Interruption) {
        self.planned_interruption = Some(interruption);
    }

    pub(crate) fn slow_next_sync(&mut self) {
        self.next_slow_sync = Some(SlowSync::UntilFinished);
    }

    pub(crate) fn fail_next_sync(&mut self) {
        self.fail_next_sync = true;
    }

    /// Makes the node find an empty disk when it next boots.
    pub(crate) fn lose_disk(&mut self) {
        self.erased = true;
    }

    /// Adds results for the next `set_timer_within` draws.
    pub(crate) fn add_times(&mut self, draws: &[Duration]) {
        self.random.scripted_times.extend(draws);
    }

    /// Adds results for the next `choose` draws.
    pub(crate) fn add_choices(&mut self, draws: &[u32]) {
        self.random.scripted_choices.extend(draws);
    }

    pub(crate) fn seed_draws(&mut self, seed: u64) {
        self.random = super::random::HostRandomness::new(Some(seed));
    }

    /// Replaces the scripted draws, interruption and sync outcomes with those of `script`.
    pub(crate) fn script_next(&mut self, script: HandlerScript) {
        let is_uninterrupted = script.interruption == Interruption::Never;
        self.random.scripted_choices = script.choices.into();
        self.random.scripted_times = script.times.into();
        self.planned_interruption = (!is_uninterrupted).then_some(script.interruption);
        self.scripted_syncs = script.syncs.into();
        self.scripted_kept = script.kept;
    }

    /// Returns the faults from [`Self::script_next`] that haven't happened.
    pub(crate) fn unused_faults(&self) -> UnusedFaults {
        UnusedFaults {
            // A node that stops itself drops the plan, along with its handler's effects.
            interruption: self.planned_interruption.is_some() || self.stopped.is_some(),
            sync: !self.scripted_syncs.is_empty(),
        }
    }
}
