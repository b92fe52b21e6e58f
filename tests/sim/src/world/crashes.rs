//! Crashes, pauses and slow syncs, both between handlers and partway through a handler's effects.
//!
//! A crash has two parts. [`World::crash`] changes the state, and [`World::show_crash`] reports it.
//! If it interrupts a handler, the checkers see the handler's own event in between.

use crate::check::{Checker, Event};
use crate::disk::{Kept, kept_for, size};
use crate::key::{Draw, FaultKind, Tag};
use crate::machine::{Interruption, count_effects};
use crate::trace::Kind;
use crate::world::World;
use crate::world::cause::Cause;
use crate::world::injector::draw_within;
use crate::world::queue::Scheduled;
use crate::world::random::HANDLER;
use crate::world::stream;
use node::Node;
use node::driver::{DiskOp, Effect};
use std::time::Duration;

/// How a trace describes a crash or a pause that interrupts a handler.
pub(super) const IN_HANDLER: &str = "between two effects of one handler";
/// How long after a pause a late timer fires.
pub(super) const TIMER_LAG: Duration = Duration::from_millis(1);
/// The fraction of pauses after which timers are late, if the test enables that.
const LATE_TIMERS_SHARE: f64 = 0.5;

/// Whether a node still has its disk after a crash.
#[derive(Clone, Copy)]
pub(super) enum DiskFate {
    Survives,
    Erased,
}

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Returns whether [`crate::Faults::max_down`] allows one more node to be down or paused.
    pub(super) fn may_take_down(&self) -> bool {
        let stopped = self
            .core
            .hosts
            .iter()
            .filter(|host| !host.is_ready())
            .count();
        stopped < self.core.scenario.faults.max_down
    }

    /// Crashes node `i` for a random time. Returns false if it's already down, or if too many nodes
    /// are.
    pub(super) fn try_crash(&mut self, i: usize, draw: Draw, disk: DiskFate) -> bool {
        let was_up = self.core.hosts[i].machine.is_up();
        let was_ready = self.core.hosts[i].is_ready();
        if !was_up || (was_ready && !self.may_take_down()) {
            return false;
        }

        let description = match disk {
            DiskFate::Survives => "",
            DiskFate::Erased => {
                self.core.hosts[i].erased = true;
                self.core.chaos.erased_disks += 1;
                "and its disk is lost"
            }
        };
        self.crash(i, draw);
        self.show_crash(i, description);
        self.plan_restart(i, draw);
        true
    }

    /// Pauses node `i` for a random time. Returns false if it isn't running, or if too many nodes
    /// are down.
    pub(super) fn try_pause(&mut self, i: usize, draw: Draw) -> bool {
        if !self.core.hosts[i].is_ready() || !self.may_take_down() {
            return false;
        }
        self.pause(i);
        self.schedule_resume(i, draw);
        true
    }

    pub(super) fn schedule_resume(&mut self, i: usize, draw: Draw) {
        let time = draw_within(
            draw.again(stream::fault::PAUSE_TIME),
            &self.core.scenario.faults.pause_for,
        );
        let host = i as u16;
        let epoch = self.core.hosts[i].epoch;
        let at = self.core.net.now + time;
        self.core
            .net
            .queue
            .push(at, Scheduled::Resume { host, epoch });
    }

    pub(crate) fn pause(&mut self, i: usize) {
        self.ensure(self.is_up(i), "only a node that's up is paused");
        self.core.hosts[i].machine.pause();
        self.show_pause(i, "");
    }

    pub(super) fn show_pause(&mut self, i: usize, description: &str) {
        self.trace_event(i, Kind::Pause, description.into());
        self.after(i, Event::Pause);
    }

    /// Reports a pause between two effects. In a random run, also schedules its end.
    pub(super) fn show_pause_in_handler(&mut self, i: usize) {
        self.show_pause(i, IN_HANDLER);
        if !self.core.net.scripted {
            let draw = self.mid_handler_draw(i);
            self.schedule_resume(i, draw);
        }
    }

    /// Lets the input that's waiting at a paused node overtake its overdue timers.
    pub(crate) fn delay_timers(&mut self, i: usize) {
        let net = &mut self.core.net;
        self.core.hosts[i].delay_overdue_timers(i as u16, net.now, TIMER_LAG, &mut net.queue);
    }

    /// Randomly delays the overdue timers of a node that's about to resume, if the test allows it.
    fn draw_late_timers(&mut self, i: usize) {
        let host = &mut self.core.hosts[i];
        if !self.core.chaos.has_late_timers || !host.has_overdue_timers() {
            return;
        }

        host.overdue_pauses += 1;
        let key = Tag::LateTimers.key(host.addr().0, &[], host.overdue_pauses);
        if self.core.net.injector.should_inject(key, LATE_TIMERS_SHARE) {
            self.core.net.record_fault(key);
            self.delay_timers(i);
        }
    }

    pub(crate) fn resume(&mut self, i: usize) {
        self.draw_late_timers(i);
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.begin(Kind::Resume, now, addr);
        }
        let progress = self.with_sink(i, |machine, sink| machine.resume(sink));
        self.show_resumed(i, progress);
        self.catch_up(i);
    }

    pub(crate) fn finish_sync(&mut self, i: usize) {
        self.trace_event(i, Kind::Note, "its slow sync has ended".into());
        self.core.hosts[i].postponement.is_waiting = false;
        let progress = self.with_sink(i, |machine, sink| machine.finish_sync(sink));
        self.show_resumed(i, progress);
    }

    /// Returns the draw for a crash or a pause in the node's latest handler.
    pub(super) fn mid_handler_draw(&self, i: usize) -> Draw {
        let handler_key = self.core.hosts[i].handler_key;
        handler_key.draw(FaultKind::CrashInHandler as u8, self.core.net.injector.seed)
    }

    /// Decides whether the current handler's effects are interrupted, and where.
    pub(super) fn choose_interruption(
        &mut self,
        i: usize,
        cause: &Cause<'_, N::Timer>,
    ) -> Interruption {
        let effects = self.core.effect_count();
        // Other nodes may have crashed since the interruption was planned, so check the limit
        // again. A script's interruption always happens.
        if let Some(Interruption::CrashAfter(count) | Interruption::PauseAfter(count)) =
            self.core.hosts[i].planned_interruption
            && count < effects
            && (self.core.net.scripted || self.may_take_down())
        {
            return self.core.hosts[i]
                .planned_interruption
                .take()
                .unwrap_or_default();
        }
        self.draw_interruption(i, cause, effects)
    }

    /// Decides whether a random fault interrupts a handler with this many effects, and records it
    /// if so.
    fn draw_interruption(
        &mut self,
        i: usize,
        cause: &Cause<'_, N::Timer>,
        effects: usize,
    ) -> Interruption {
        let faults = &self.core.scenario.faults;
        let host = &self.core.hosts[i];
        let injector = &self.core.net.injector;
        let crash_rate = faults.crash_in_handler;
        let pause_rate = faults.pause_in_handler;
        let mid_update_rate = host.mid_update_crash_rate;
        if self.core.net.scripted
            || injector.disabled
            || crash_rate + pause_rate + mid_update_rate <= 0.0
        {
            return Interruption::Never;
        }

        // This runs for nearly every handler, so we split a single draw into two 32-bit rolls.
        let addr = host.machine.addr();
        let handler_key = host.handler_key;
        let draw = handler_key.draw(HANDLER, injector.seed);
        let hits = |roll: u64, rate: f64| (roll as f64) < rate * (1u64 << 32) as f64;
        let crash_roll = draw.bits() & 0xffff_ffff;
        let pause_roll = draw.bits() >> 32;
        let mid_update = if hits(crash_roll, mid_update_rate) {
            mid_update_point(&self.core.out.effects, draw)
        } else {
            None
        };
        let kind = if mid_update.is_some() || hits(crash_roll, crash_rate) {
            FaultKind::CrashInHandler
        } else if hits(pause_roll, pause_rate) {
            FaultKind::PauseInHandler
        } else {
            return Interruption::Never;
        };

        let key = cause.fault_key(kind, handler_key);
        let may_strike = faults.may_strike(kind, addr);
        if !injector.allows(key) || !may_strike || !self.may_take_down() {
            return Interruption::Never;
        }

        self.core.net.record_fault(key);
        let draw = key.draw(self.core.net.injector.seed);
        let count = mid_update.unwrap_or(
            draw.again(stream::fault::INTERRUPTION)
                .below(effects as u64 + 1) as usize,
        );
        match kind {
            FaultKind::CrashInHandler => Interruption::CrashAfter(count),
            _ => Interruption::PauseAfter(count),
        }
    }

    /// Crashes a machine. `draw` decides which unsynced writes survive, unless a script does.
    pub(super) fn crash(&mut self, i: usize, draw: Draw) {
        let scripted = self.core.net.scripted;
        let mut file = 0;
        let scripted_kept = std::mem::take(&mut self.core.hosts[i].scripted_kept);
        self.crash_keeping(i, |name, pending| {
            if scripted {
                return kept_for(&scripted_kept, name);
            }

            file += 1;
            let whole = draw
                .again(stream::fault::whole_writes(file))
                .below(pending.len() as u64 + 1) as usize;
            let next = pending.get(whole).map_or(0, size) as u64;
            let torn = draw.again(stream::fault::torn_bytes(file)).below(next + 1) as usize;
            Kept { whole, torn }
        });
    }

    /// Crashes a machine, and makes its clients stop waiting. The caller still has to report the
    /// crash.
    pub(crate) fn crash_keeping(
        &mut self,
        i: usize,
        mut keep: impl FnMut(&str, &[DiskOp]) -> Kept,
    ) {
        let host = &mut self.core.hosts[i];
        let addr = host.machine.addr();
        let recorder = &mut self.core.net.recorder;
        host.machine.crash(|name, pending| {
            let kept = keep(name, pending);
            if let Some(recorder) = recorder {
                recorder.lines.record_disk_damage(addr, name, pending, kept);
            }
            kept
        });
        host.reset_after_crash();
        self.core.net.note_fault();

        let now = self.core.net.now;
        for call in &mut self.core.net.calls {
            if call.node == addr && !call.done && !call.gone {
                call.gone = true;
                if let Some(client) = call.client {
                    self.core.net.queue.push(now, Scheduled::Turn(client));
                }
            }
        }
    }

    /// Reports a crash to the trace and the checkers, without scheduling a restart.
    pub(crate) fn show_crash(&mut self, i: usize, description: &str) {
        self.trace_event(i, Kind::Crash, description.into());
        self.after(i, Event::Crash);
    }

    /// Reports a crash during a handler or its effects, and plans the restart.
    pub(super) fn show_crash_in_handler(&mut self, i: usize, description: &str) {
        self.show_crash(i, description);
        self.plan_restart(i, self.mid_handler_draw(i));
    }

    /// Schedules a restart after a random downtime, which ends early if the faults do. Does nothing
    /// in a script, or if the node stopped on purpose.
    pub(super) fn plan_restart(&mut self, i: usize, draw: Draw) {
        let now = self.core.net.now;
        let stopped = self.core.hosts[i].stopped.is_some();
        if !self.core.net.scripted && !stopped {
            let time = draw_within(
                draw.again(stream::fault::DOWN_TIME),
                &self.core.scenario.faults.down_for,
            );
            self.schedule_restart(i, (now + time).min(self.horizon().max(now)));
        }
    }

    /// Schedules a crashed node's boot for the true time `at`.
    pub(super) fn schedule_restart(&mut self, i: usize, at: u64) {
        let restart = Scheduled::Restart {
            host: i as u16,
            epoch: self.core.hosts[i].epoch,
        };
        self.core.net.queue.push(at, restart);
    }
}

/// Picks a crash point at which the handler has already synced or sent something, but hasn't done
/// its last write or sync. Returns the number of effects before that point.
///
/// Most handlers write once, sync, and only then send, so they have no such point.
fn mid_update_point<M, R>(effects: &[Effect<M, R>], draw: Draw) -> Option<usize> {
    let is_write = |effect: &Effect<M, R>| matches!(effect, Effect::Disk { .. });
    let is_sync = |effect: &Effect<M, R>| matches!(effect, Effect::Sync { .. });
    let last_write = effects.iter().rposition(is_write)?;
    let last = effects
        .iter()
        .rposition(is_sync)
        .unwrap_or(0)
        .max(last_write);

    let is_irreversible = |index: &usize| match &effects[*index] {
        Effect::Send { .. } | Effect::Ret { .. } => true,
        other => is_sync(other) && *index < last_write,
    };
    let candidates = (0..last).filter(is_irreversible);
    let index =
        candidates.min_by_key(|index| draw.again(stream::handler::crash_point(*index)).bits())?;
    Some(count_effects(&effects[..=index]))
}
