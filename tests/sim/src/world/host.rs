//! A simulated computer: a [`Machine`], plus its clock, timers, randomness and planned faults.
//!
//! Resetting or canceling a timer leaves its event in the queue. An event only means that a timer
//! *may* be due, and [`Host::poll_timer`] checks whether it really is.

use crate::clock::Clock;
use crate::disk::Kept;
use crate::machine::{Interruption, Machine, SyncOutcome};
use crate::small::Map;
use crate::world::cause::{Cause, HandlerKey};
use crate::world::network::Packet;
use crate::world::queue::{Queue, Scheduled};
use crate::world::random::HostRandomness;
use crate::world::triggers::Postponement;
use node::driver::{FileName, Moment, TimerChange};
use node::{Addr, LocalTime, Node, OpId};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

const NOT_QUEUED: u64 = u64::MAX;

/// A timer that is or was pending. Its slot stays reserved as long as the queue refers to it.
#[derive(Clone)]
pub(super) struct TimerSlot<T> {
    pub(super) timer: T,
    pub(super) active: bool,
    /// When it's due, on the node's own clock.
    pub(super) due: LocalTime,
    /// The true time of its next event in the queue, or [`NOT_QUEUED`].
    queued_at: u64,
}

/// Input for a node's handler. It waits in the host while the node is paused.
pub(super) enum Waiting<N: Node> {
    Message(Packet<N::Msg>),
    Timer(N::Timer),
    Op(OpId),
    Cancel(OpId),
}

impl<N: Node> Clone for Waiting<N> {
    fn clone(&self) -> Self {
        match self {
            Waiting::Message(packet) => Waiting::Message(packet.clone()),
            Waiting::Timer(timer) => Waiting::Timer(timer.clone()),
            Waiting::Op(id) => Waiting::Op(*id),
            Waiting::Cancel(id) => Waiting::Cancel(*id),
        }
    }
}

/// How long a slow sync takes.
#[derive(Clone, Copy)]
pub(super) enum SlowSync {
    Micros(u64),
    /// Until the script or the reader finishes it.
    UntilFinished,
}

#[derive(Clone)]
pub(crate) struct Host<N: Node> {
    pub(super) machine: Machine<N>,
    pub(super) clock: Clock,
    pub(super) timers: Vec<TimerSlot<N::Timer>>,
    pub(super) waiting: VecDeque<Waiting<N>>,
    /// The number of timers in `waiting`. It's usually 0, which saves searching `waiting` whenever
    /// a timer changes.
    overdue_timers: usize,
    pub(super) random: HostRandomness,
    /// The key of the current or latest handler.
    pub(super) handler_key: HandlerKey,
    /// How many times each timer has fired and the node has booted, by [`HandlerKey::input_id`].
    firings: Map<u32, u64>,
    /// The minimum for those counts. See [`Host::count_from`].
    first_firing: u64,
    /// The number of pauses during which a timer became due. It's only counted if timers can be
    /// late.
    pub(super) overdue_pauses: u64,
    /// The number of the latest sync.
    pub(super) syncs: u64,
    /// Applies to the next handler that has more effects than the interruption's count.
    pub(super) planned_interruption: Option<Interruption>,
    /// In a search, the chance of a crash in a handler that writes after it has synced or sent.
    pub(super) mid_update_crash_rate: f64,
    /// Set if the next sync will be slow.
    pub(super) next_slow_sync: Option<SlowSync>,
    pub(super) fail_next_sync: bool,
    /// The outcomes of the next syncs, from one of the explorer's schedules.
    pub(super) scripted_syncs: VecDeque<SyncOutcome>,
    /// What the disk keeps in the next crash, from that schedule.
    pub(super) scripted_kept: Vec<(FileName, Kept)>,
    /// Counts crashes, so that an event that was scheduled before a crash has no effect after it.
    pub(super) epoch: u16,
    /// Whether the node will find an empty disk when it next boots.
    pub(super) erased: bool,
    /// Whether the node is down for good.
    pub(super) gone: bool,
    pub(super) postponement: Postponement,
    /// The disk's capacity when no fault has filled it up.
    pub(super) disk_capacity: u64,
    /// The panic message with which the node stopped itself, until it restarts.
    pub(super) stopped: Option<String>,
}

impl<N: Node> Host<N> {
    pub(super) fn new(addr: Addr, cfg: Arc<N::Config>, capacity: u64, seed: Option<u64>) -> Self {
        let mut machine = Machine::new(addr, cfg);
        machine.disk.set_capacity(capacity);
        Host {
            machine,
            clock: Clock::default(),
            timers: Vec::new(),
            waiting: VecDeque::new(),
            overdue_timers: 0,
            random: HostRandomness::new(seed),
            handler_key: HandlerKey::default(),
            firings: Map::new(),
            first_firing: 0,
            overdue_pauses: 0,
            syncs: 0,
            planned_interruption: None,
            mid_update_crash_rate: 0.0,
            next_slow_sync: None,
            fail_next_sync: false,
            scripted_syncs: VecDeque::new(),
            scripted_kept: Vec::new(),
            epoch: 0,
            erased: false,
            gone: false,
            postponement: Postponement::default(),
            disk_capacity: capacity,
            stopped: None,
        }
    }

    /// Computes the key of the handler that's about to run, which determines its random draws.
    #[inline]
    pub(super) fn begin_handler(&mut self, cause: &Cause<'_, N::Timer>) {
        let mut handler_key = cause.handler_key(self.machine.addr().0);
        if let Cause::Boot | Cause::Timer(_) = cause {
            let firings = self.firings.entry(handler_key.input_id()).or_default();
            *firings = self.first_firing.max(*firings);
            handler_key = handler_key.with_count(*firings);
            *firings += 1;
        }

        self.handler_key = handler_key;
        match cause {
            Cause::Op(..) | Cause::Cancel(..) => self.random.begin_try(handler_key),
            _ => self.random.begin(handler_key),
        }
    }

    /// Makes the numbers of future firings, boots, syncs and pauses at least `first`.
    pub(super) fn count_from(&mut self, first: u64) {
        self.first_firing = first;
        self.syncs = self.syncs.max(first);
        self.overdue_pauses = self.overdue_pauses.max(first);
    }

    #[inline]
    pub(super) fn moment(&self, now: u64) -> Moment {
        Moment {
            me: self.machine.addr(),
            now: self.clock.local(now),
            wall: self.clock.wall(now),
        }
    }

    /// Drains and applies a handler's timer changes. `index` is this host's index.
    ///
    /// A timer that became due during a pause hasn't fired yet, so it can still be canceled or
    /// reset.
    pub(super) fn change_timers(
        &mut self,
        index: u16,
        now: u64,
        changes: &mut Vec<TimerChange<N::Timer>>,
        queue: &mut Queue,
    ) {
        for change in changes.drain(..) {
            if self.overdue_timers > 0 {
                let (TimerChange::Set(timer, _) | TimerChange::Cancel(timer)) = &change;
                let before = self.waiting.len();
                self.waiting
                    .retain(|input| !matches!(input, Waiting::Timer(overdue) if overdue == timer));
                self.overdue_timers -= before - self.waiting.len();
            }
            match change {
                TimerChange::Set(timer, after) => self.set_timer(index, now, timer, after, queue),
                TimerChange::Cancel(timer) => {
                    if let Some(pending) = self
                        .timers
                        .iter_mut()
                        .find(|pending| pending.timer == timer)
                    {
                        pending.active = false;
                    }
                }
            }
        }
    }

    fn set_timer(
        &mut self,
        index: u16,
        now: u64,
        timer: N::Timer,
        after: Duration,
        queue: &mut Queue,
    ) {
        let due = self.clock.local(now) + after;
        let entry = self.slot_for(timer);
        let pending = &mut self.timers[entry];
        pending.active = true;
        pending.due = due;

        // A timer that only moves later, as an election timer does on every heartbeat, keeps its
        // old event. `poll_timer` requeues it when that event comes up.
        let at = self.clock.true_time(due).as_micros().max(now);
        if at < pending.queued_at {
            pending.queued_at = at;
            let entry = entry as u16;
            queue.push(at, Scheduled::Timer { host: index, entry });
        }
    }

    /// Returns the index of the timer's slot. A new timer reuses a free slot if there is one.
    fn slot_for(&mut self, timer: N::Timer) -> usize {
        let mut free = None;
        for (i, pending) in self.timers.iter().enumerate() {
            if pending.timer == timer {
                return i;
            }
            if !pending.active && pending.queued_at == NOT_QUEUED {
                free = Some(i);
            }
        }

        let slot = TimerSlot {
            timer,
            active: false,
            due: LocalTime::default(),
            queued_at: NOT_QUEUED,
        };
        match free {
            Some(i) => self.timers[i] = slot,
            None => self.timers.push(slot),
        }
        free.unwrap_or(self.timers.len() - 1)
    }

    /// Handles a timer's event from the queue. Returns the timer if it really fires now.
    #[inline]
    pub(super) fn poll_timer(
        &mut self,
        index: u16,
        entry: u16,
        now: u64,
        queue: &mut Queue,
    ) -> Option<N::Timer> {
        let at = self
            .clock
            .true_time(self.timers.get(usize::from(entry))?.due);
        let pending = self.timers.get_mut(usize::from(entry))?;
        if pending.queued_at != now {
            return None; // This event is stale: the timer is queued for another time.
        }

        pending.queued_at = NOT_QUEUED;
        if !pending.active {
            return None;
        }
        if at.as_micros() > now {
            pending.queued_at = at.as_micros();
            queue.push(at.as_micros(), Scheduled::Timer { host: index, entry });
            return None;
        }
        pending.active = false;
        Some(pending.timer.clone())
    }

    /// Queues every pending timer again, for example because the clock's rate has changed.
    pub(super) fn requeue_timers(&mut self, index: u16, now: u64, queue: &mut Queue) {
        for (entry, pending) in self.timers.iter_mut().enumerate() {
            if pending.active {
                let at = self.clock.true_time(pending.due).as_micros().max(now);
                pending.queued_at = at;
                let entry = entry as u16;
                queue.push(at, Scheduled::Timer { host: index, entry });
            }
        }
    }

    /// Notes that the queue has dropped its events up to `until`. A canceled timer mustn't rely on
    /// one of them when it's set again.
    pub(super) fn unqueue_timers(&mut self, until: u64) {
        for pending in self
            .timers
            .iter_mut()
            .filter(|pending| pending.queued_at <= until)
        {
            pending.queued_at = NOT_QUEUED;
        }
    }

    pub(super) fn reset_after_crash(&mut self) {
        self.epoch = self.epoch.wrapping_add(1);
        for pending in &mut self.timers {
            pending.active = false;
        }
        self.waiting.clear();
        self.overdue_timers = 0;
        self.postponement.is_waiting = false;
        self.planned_interruption = None;
    }

    /// Queues input that arrived while the node is paused.
    pub(super) fn wait(&mut self, input: Waiting<N>) {
        self.overdue_timers += usize::from(matches!(input, Waiting::Timer(_)));
        self.waiting.push_back(input);
    }

    pub(super) fn next_waiting(&mut self) -> Option<Waiting<N>> {
        let input = self.waiting.pop_front()?;
        self.overdue_timers -= usize::from(matches!(input, Waiting::Timer(_)));
        Some(input)
    }

    pub(super) fn has_overdue_timers(&self) -> bool {
        self.overdue_timers > 0
    }

    /// Resets the timers that became due during a pause, so that they fire after `after`, in the
    /// same order.
    pub(super) fn delay_overdue_timers(
        &mut self,
        index: u16,
        now: u64,
        after: Duration,
        queue: &mut Queue,
    ) {
        for input in self.take_waiting() {
            match input {
                Waiting::Timer(timer) => self.set_timer(index, now, timer, after, queue),
                other => self.wait(other),
            }
        }
    }

    /// Removes all waiting input and returns it.
    pub(super) fn take_waiting(&mut self) -> VecDeque<Waiting<N>> {
        self.overdue_timers = 0;
        std::mem::take(&mut self.waiting)
    }

    /// Corrupts a file, or returns false if it has no durable contents.
    pub(crate) fn damage(&mut self, file: &str, change: impl FnOnce(&mut Vec<u8>)) -> bool {
        self.machine.is_damaged = true;
        self.machine.disk.damage(file, change)
    }

    pub(super) fn is_ready(&self) -> bool {
        self.machine.is_up() && !self.machine.is_paused()
    }
}

/// The conditions that `World::check_everything` verifies.
impl<N: Node> Host<N> {
    /// Returns true if the host has none of the state that a crash destroys.
    pub(super) fn is_blank(&self) -> bool {
        let machine = &self.machine;
        let is_stalled = machine.is_paused() || machine.is_syncing() || machine.is_mid_step();
        !is_stalled && self.waiting.is_empty() && self.timers.iter().all(|pending| !pending.active)
    }

    pub(super) fn counts_its_overdue_timers(&self) -> bool {
        let is_timer = |input: &&Waiting<N>| matches!(input, Waiting::Timer(_));
        self.overdue_timers == self.waiting.iter().filter(is_timer).count()
    }

    /// Returns true if every pending timer has an event by the time it's due. `is_queued` says
    /// whether the queue has an event for a given time and slot.
    pub(super) fn has_queued_its_timers(
        &self,
        now: u64,
        is_queued: &dyn Fn(u64, u16) -> bool,
    ) -> bool {
        (0..).zip(&self.timers).all(|(entry, pending)| {
            let due = || self.clock.true_time(pending.due).as_micros().max(now);
            let is_in_time = !pending.active || pending.queued_at <= due();
            is_in_time && (pending.queued_at == NOT_QUEUED || is_queued(pending.queued_at, entry))
        })
    }
}
