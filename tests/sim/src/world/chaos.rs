//! Plans and injects the timed faults of a random run, such as crashes and partitions.
//!
//! Time is divided into slots. At the start of each slot, we decide which faults it has, and queue
//! each one for a random time within it. A fault only counts if it's still possible when that time
//! comes. For example, a node that's already down can't crash.

use crate::check::{Checker, Event};
use crate::fault::Strike;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::machine::Interruption;
use crate::time::micros;
use crate::trace::{Kind, clock_text};
use crate::world::World;
use crate::world::crashes::DiskFate;
use crate::world::fault_words::FollowUp;
use crate::world::host::SlowSync;
use crate::world::injector::draw_within;
use crate::world::queue::Scheduled;
use crate::world::stream;
use node::Node;

/// The state of a run's timed faults.
#[derive(Clone, Default)]
pub(super) struct Chaos {
    /// The faults that have been queued. A triggered fault comes with the index of its target.
    pub(super) planned: Vec<(FaultKey, Option<u16>)>,
    /// The links that each partition cuts. The list is emptied when it heals.
    pub(super) partitions: Vec<Vec<(u16, u16)>>,
    pub(super) erased_disks: usize,
    /// Whether a drifting clock always drifts at the scenario's maximum rate.
    pub(super) drifts_to_the_bound: bool,
    /// See [`Search::with_late_timers`](crate::judge::Search::with_late_timers).
    pub(super) has_late_timers: bool,
    /// The later consequence of the fault that's being injected, for the trace.
    follow_up: Option<FollowUp>,
}

/// An aimed fault interrupts a handler after fewer effects than this.
const AIMED_CRASH_POINTS: u64 = 4;

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Decides the faults that apply to the entire run, and schedules the first slot and the end of
    /// the faults. Call this before the nodes boot.
    pub(super) fn begin_chaos(&mut self) {
        self.inject_drift();
        self.plan_outages();

        self.core.net.queue.push(0, Scheduled::Slot(0));
        let horizon = self.horizon();
        self.core.net.queue.push(horizon, Scheduled::Quiet);
    }

    /// Decides which clocks run fast or slow, and by how much.
    fn inject_drift(&mut self) {
        let scenario = self.core.scenario.clone();
        let bound = u64::from(scenario.drift_ppm);
        for i in 0..self.core.hosts.len() {
            let key = FaultKey::node(FaultKind::Drift, self.addr(i).0, 0);
            let may_strike = scenario.faults.may_strike(FaultKind::Drift, self.addr(i));
            let injector = &self.core.net.injector;
            if may_strike && bound > 0 && injector.should_inject(key, scenario.faults.drift) {
                let draw = key.draw(injector.seed).again(stream::fault::DRIFT);
                let mut ppm = draw.below(2 * bound + 1) as i64 - bound as i64;
                if self.core.chaos.drifts_to_the_bound {
                    ppm = ppm.signum() * bound as i64;
                }
                self.core.net.record_fault(key);
                self.core.hosts[i].clock.set_ppm(0, ppm as i32);
                self.trace_event(i, Kind::Clock, rate_text(ppm as i32));
            }
        }
    }

    /// Carries out any event other than a message or a timer.
    pub(super) fn handle_scheduled(&mut self, event: Scheduled) {
        match event {
            Scheduled::Deliver(_) | Scheduled::Timer { .. } => {}
            Scheduled::Slot(slot) => self.plan_slot(slot),
            Scheduled::Fault(index) => {
                let (key, host) = self.core.chaos.planned[index as usize];
                let first_event = self.recorded_events();
                let partitions = self.core.chaos.partitions.len();
                if !self.core.net.injector.disabled && self.inject(key, host) {
                    self.core.net.injector.record(key);
                    self.trace_fault(key, first_event);
                    if self.core.chaos.partitions.len() > partitions {
                        self.trace_partition(&[]);
                    }
                }
            }
            Scheduled::Heal(index) => self.heal_partition(index as usize),
            Scheduled::Restart { host, epoch } => {
                let target = &self.core.hosts[usize::from(host)];
                if target.epoch == epoch && !target.machine.is_up() && !target.gone {
                    self.boot(host.into());
                }
            }
            Scheduled::Resume { host, epoch } => {
                let target = &self.core.hosts[usize::from(host)];
                if target.epoch == epoch && target.machine.is_paused() {
                    self.resume(host.into());
                }
            }
            Scheduled::SyncDone { host, epoch } => {
                let target = &self.core.hosts[usize::from(host)];
                if target.epoch == epoch && target.machine.is_syncing() {
                    self.finish_sync(host.into());
                }
            }
            Scheduled::Room(host) => {
                let host = &mut self.core.hosts[usize::from(host)];
                host.machine.disk.set_capacity(host.disk_capacity);
            }
            Scheduled::Turn(client) => self.take_turn(client),
            Scheduled::Ask(client) => self.send_request(client),
            Scheduled::GiveUp(call) => self.give_up(call as usize),
            Scheduled::Retire(host) => self.retire(host.into()),
            Scheduled::Quiet => self.end_faults(),
        }
    }

    /// Plans the faults of a slot, and schedules the next slot.
    fn plan_slot(&mut self, slot: u32) {
        let scenario = self.core.scenario.clone();
        let faults = &scenario.faults;
        let n = u64::from(slot);
        let per_node_faults = [
            (FaultKind::Crash, faults.crash),
            (FaultKind::Amnesia, faults.amnesia),
            (FaultKind::Step, faults.wall_step),
            (FaultKind::Pause, faults.pause),
            (FaultKind::FullDisk, faults.full_disk),
        ];
        for (kind, rate) in per_node_faults {
            if rate <= 0.0 {
                continue;
            }
            for i in 0..self.core.hosts.len() {
                let addr = self.addr(i);
                if faults.may_strike(kind, addr) {
                    self.plan_fault(FaultKey::node(kind, addr.0, n), rate);
                }
            }
        }

        self.plan_fault(FaultKey::node(FaultKind::Partition, 0, n), faults.partition);
        self.plan_fault(FaultKey::node(FaultKind::PowerCut, 0, n), faults.power_cut);
        for (i, aim) in faults.aimed.iter().enumerate() {
            self.plan_fault(FaultKey::node(FaultKind::Aimed, i as u32, n), aim.rate);
        }

        let next = self.core.net.now + micros(faults.slot).max(1);
        if next < self.horizon() {
            self.core.net.queue.push(next, Scheduled::Slot(slot + 1));
        }
    }

    fn plan_fault(&mut self, key: FaultKey, rate: f64) {
        if !self.core.net.injector.should_inject(key, rate) {
            return;
        }

        let slot = micros(self.core.scenario.faults.slot).max(1);
        let draw = key.draw(self.core.net.injector.seed);
        let at = self.core.net.now + draw.again(stream::fault::START).below(slot);
        self.schedule_fault(key, None, at);
    }

    pub(super) fn schedule_fault(&mut self, key: FaultKey, host: Option<u16>, at: u64) {
        self.core.chaos.planned.push((key, host));
        let n = self.core.chaos.planned.len() - 1;
        self.core.net.queue.push(at, Scheduled::Fault(n as u32));
    }

    /// Carries out a planned fault. Returns false if it can't happen now.
    fn inject(&mut self, key: FaultKey, host: Option<u16>) -> bool {
        let draw = key.draw(self.core.net.injector.seed);
        let named = self.core.net.index_of(node::Addr(key.a));
        let node = host.or(named).map(usize::from);
        let scenario = self.core.scenario.clone();
        let faults = &scenario.faults;

        match (key.kind, node) {
            (FaultKind::Partition, _) => {
                let links = self.draw_partition(draw);
                let time = draw_within(
                    draw.again(stream::fault::PARTITION_TIME),
                    &faults.partition_for,
                );
                self.partition_for(links, time)
            }
            (FaultKind::Aimed, _) => self.inject_aimed(key, draw),
            (FaultKind::AfterAnswer | FaultKind::AfterSync, Some(i)) => {
                self.apply_strike(i, faults.triggered[key.b as usize].with, draw)
            }
            (FaultKind::PowerCut, _) => self.power_cut(draw),
            (FaultKind::NodeGone, Some(i)) => {
                self.switch_off(i, "it never restarts");
                true
            }
            (FaultKind::LinkGone, Some(i)) => self.sever(i as u16, node::Addr(key.b)),
            (FaultKind::Crash, Some(i)) => self.try_crash(i, draw, DiskFate::Survives),
            (FaultKind::Amnesia, Some(i)) => {
                self.core.chaos.erased_disks < faults.max_amnesia
                    && self.try_crash(i, draw, DiskFate::Erased)
            }
            (FaultKind::Pause, Some(i)) => self.try_pause(i, draw),
            (FaultKind::Step, Some(i)) => self.step_wall_randomly(i, draw),
            (FaultKind::FullDisk, Some(i)) => {
                let disk = &mut self.core.hosts[i].machine.disk;
                let used = disk.used_bytes();
                disk.set_capacity(used);
                self.trace_event(i, Kind::Note, "its disk is full".to_string());
                let at = self.core.net.now + micros(faults.slot);
                self.core.net.queue.push(at, Scheduled::Room(i as u16));
                self.core.chaos.follow_up = Some(FollowUp::EndsAt(at.min(self.horizon())));
                true
            }
            _ => false,
        }
    }

    fn inject_aimed(&mut self, key: FaultKey, draw: Draw) -> bool {
        let scenario = self.core.scenario.clone();
        let aim = &scenario.faults.aimed[key.a as usize];
        let n = self.core.hosts.len();
        let start = draw.again(stream::fault::AIMED_NODE).below(n as u64) as usize;
        let has_role = |i: &usize| {
            let host = &self.core.hosts[*i];
            let view = host.machine.view(host.clock.local(self.core.net.now));
            view.is_some_and(|view| (aim.who)(&view))
                && scenario.faults.may_strike(key.kind, host.addr())
        };
        let found = (0..n).map(|k| (start + k) % n).find(has_role);
        found.is_some_and(|i| self.apply_strike(i, aim.with, draw))
    }

    /// Applies an aimed or triggered fault to node `i`. Returns false if it can't happen now.
    fn apply_strike(&mut self, i: usize, with: Strike, draw: Draw) -> bool {
        let scenario = self.core.scenario.clone();
        let n = self.core.hosts.len();
        let others: Vec<u16> = (0..n as u16).filter(|j| usize::from(*j) != i).collect();
        let outgoing: Vec<_> = others.iter().map(|j| (i as u16, *j)).collect();
        let incoming: Vec<_> = others.iter().map(|j| (*j, i as u16)).collect();
        let time = draw_within(
            draw.again(stream::fault::PARTITION_TIME),
            &scenario.faults.partition_for,
        );
        let effects = draw
            .again(stream::fault::AIMED_INTERRUPTION)
            .below(AIMED_CRASH_POINTS) as usize;

        match with {
            Strike::Crash => self.try_crash(i, draw, DiskFate::Survives),
            Strike::Pause => self.try_pause(i, draw),
            Strike::CrashInHandler => {
                self.may_take_down() && self.plan_interruption(i, Interruption::CrashAfter(effects))
            }
            Strike::PauseInHandler => {
                self.may_take_down() && self.plan_interruption(i, Interruption::PauseAfter(effects))
            }
            Strike::Isolate => self.partition_for([outgoing, incoming].concat(), time),
            Strike::Mute => self.partition_for(outgoing, time),
            Strike::Deafen => self.partition_for(incoming, time),
            Strike::SlowSync => {
                let time = draw_within(
                    draw.again(stream::fault::AIMED_SYNC_TIME),
                    &scenario.faults.slow_for,
                );
                self.core.hosts[i].next_slow_sync = Some(SlowSync::Micros(time));
                self.core.chaos.follow_up = Some(FollowUp::SlowSync(self.addr(i).0));
                true
            }
            Strike::Step => self.step_wall_randomly(i, draw),
            Strike::Restart => self.crash_and_restart(i, draw),
            Strike::PowerCut => self.power_cut(draw),
        }
    }

    fn plan_interruption(&mut self, i: usize, interruption: Interruption) -> bool {
        self.core.hosts[i].planned_interruption = Some(interruption);
        self.core.chaos.follow_up = Some(match interruption {
            Interruption::CrashAfter(_) => FollowUp::Interruption(self.addr(i).0, Kind::Crash),
            _ => FollowUp::Interruption(self.addr(i).0, Kind::Pause),
        });
        true
    }

    fn step_wall_randomly(&mut self, i: usize, draw: Draw) -> bool {
        let by = draw_within(
            draw.again(stream::fault::STEP_SIZE),
            &self.core.scenario.faults.wall_by,
        ) as i64;
        let back = draw.again(stream::fault::STEP_DIRECTION).bits() & 1 == 1;
        self.step_wall(i, if back { -by } else { by });
        true
    }

    pub(crate) fn step_wall(&mut self, i: usize, by: i64) {
        self.core.hosts[i].clock.step_wall(by);
        let direction = if by < 0 { "back" } else { "ahead" };
        let by = clock_text(by.unsigned_abs());
        self.show_clock_change(i, format!("the date steps {direction} by {by}"));
    }

    pub(crate) fn set_rate(&mut self, i: usize, ppm: i32) {
        let now = self.core.net.now;
        let host = &mut self.core.hosts[i];
        host.clock.set_ppm(now, ppm);
        host.requeue_timers(i as u16, now, &mut self.core.net.queue);
        self.show_clock_change(i, rate_text(ppm));
    }

    fn show_clock_change(&mut self, i: usize, text: String) {
        self.trace_event(i, Kind::Clock, text);
        self.after(i, Event::Clock);
    }

    /// Adds an event to the trace, without showing it to the checkers.
    pub(super) fn trace_event(&mut self, i: usize, kind: Kind, text: String) {
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.begin_text(kind, now, addr, text);
        }
    }

    /// Returns the number of events in the trace so far, or 0 if there is no trace.
    pub(super) fn recorded_events(&self) -> usize {
        let recorder = self.core.net.recorder.as_ref();
        recorder.map_or(0, |recorder| recorder.lines.len())
    }

    /// Records that the fault `key` caused all of the trace's events from `first_event` on.
    pub(super) fn trace_fault(&mut self, key: FaultKey, first_event: usize) {
        let now = self.now();
        let follow_up = self.core.chaos.follow_up.take();
        if let Some(recorder) = self.recorder() {
            recorder
                .lines
                .record_fault(key, now, Some(first_event))
                .follow_up = follow_up;
        }
    }

    /// Starts the quiet time: heals partitions, frees up disks, finishes slow syncs and resumes
    /// paused nodes.
    fn end_faults(&mut self) {
        self.core.net.injector.disabled = true;
        for n in 0..self.core.chaos.partitions.len() {
            self.heal_partition(n);
        }

        for i in 0..self.core.hosts.len() {
            let host = &mut self.core.hosts[i];
            host.machine.disk.set_capacity(host.disk_capacity);
            host.planned_interruption = None;
            host.next_slow_sync = None;
            if self.failed() {
                return;
            }
            if self.core.hosts[i].machine.is_syncing() {
                self.finish_sync(i);
            }
            if self.core.hosts[i].machine.is_paused() {
                self.resume(i);
            }
        }
    }
}

fn rate_text(ppm: i32) -> String {
    let direction = if ppm < 0 { "slow" } else { "fast" };
    let percent = f64::from(ppm.unsigned_abs()) / 10_000.0;
    format!("it runs {percent} % too {direction} from here on")
}
