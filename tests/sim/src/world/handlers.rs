//! Runs a node's handlers.
//!
//! Every handler goes through four stages, with nothing else in between. `self_check.rs` enforces
//! the order.
//!
//! 1. [`World::step`] or [`World::boot`] calls the handler.
//! 2. [`World::settle`] applies its timers and effects. The machine may crash or pause here.
//! 3. [`World::after`] shows the handler's event to the checkers.
//! 4. [`World::finish`] reports the crash or pause from stage 2, if there was one.

use crate::assumption::too_many_effects;
use crate::check::{Checker, Event};
use crate::machine::{Interruption, Machine, Progress, Stop};
use crate::panics::{self, Panic};
use crate::trace::Kind;
use crate::world::cause::Cause;
use crate::world::crashes::IN_HANDLER;
use crate::world::effects::HostEffects;
use crate::world::host::Waiting;
use crate::world::network::Packet;
use crate::world::self_check::Stage;
use crate::world::stream;
use crate::world::{Core, World};
use node::driver::{Input, Output};
use node::{Node, OpId};
use std::hash::Hash;

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Boots every node, in the scenario's order.
    pub(crate) fn boot_all(&mut self) {
        for i in 0..self.core.hosts.len() {
            if !self.failed() {
                self.boot(i);
            }
        }
    }

    /// Starts a node that is down.
    pub(crate) fn boot(&mut self, i: usize) {
        self.ensure(!self.is_up(i), "only a node that's down boots");
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.begin(Kind::Up, now, addr);
        }

        self.before_handler(i);
        let Core { hosts, out, .. } = &mut self.core;
        let host = &mut hosts[i];
        host.begin_handler(&Cause::Boot);
        host.clock.reset(now);
        host.stopped = None;
        if std::mem::take(&mut host.erased) {
            host.machine.disk.erase();
        }

        let at = host.moment(now);
        let result = host.machine.boot(at, &mut host.random, out);
        let progress = self.settle(i, &Cause::Boot, result);
        self.after(i, Event::Boot);
        self.finish(i, progress);
    }

    pub(super) fn on_message(&mut self, i: usize, packet: Packet<N::Msg>) {
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.record_receive(now, addr, packet.id);
        }

        self.core.net.delivered += 1;
        let Packet { nth, msg, .. } = packet;
        let watched_msg = self.core.net.watched.is_some().then(|| msg.clone());
        let from = self.core.net.addrs[usize::from(packet.from)];
        let cause = Cause::Message { from: from.0, nth };
        let progress = self.step(i, &cause, Input::Message(from, msg));
        let msg = watched_msg.as_ref();
        self.after(i, Event::Message { from, msg });
        self.finish(i, progress);
    }

    pub(super) fn on_timer(&mut self, i: usize, timer: N::Timer) {
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(digest) = &mut self.core.net.digest {
            digest.add(u64::from(addr.0));
            timer.hash(digest);
        }
        if let Some(recorder) = self.recorder() {
            recorder.record_timer(now, addr, &timer);
        }

        let progress = self.step(i, &Cause::Timer(&timer), Input::Timer(timer.clone()));
        self.after(i, Event::Timer(&timer));
        self.finish(i, progress);
    }

    pub(super) fn on_op(&mut self, i: usize, id: OpId) {
        let now = self.core.net.now;
        let addr = self.addr(i);
        let index = id.number() as usize;
        let call = &self.core.net.calls[index];
        let op = call.op.clone();
        let cause = Cause::Op(call.client, self.core.net.turns[index]);
        if let Some(recorder) = &mut self.core.net.recorder {
            recorder.record_request(now, addr, id, &op, call.client, call.retry_of);
        }

        let progress = self.step(i, &cause, Input::Op(id, op.clone()));
        self.after(i, Event::Op { id, op: &op });
        self.finish(i, progress);
    }

    pub(super) fn on_cancel(&mut self, i: usize, id: OpId) {
        let now = self.core.net.now;
        let addr = self.addr(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.record_cancel(now, addr, id.number());
        }

        let index = id.number() as usize;
        let client = self.core.net.calls[index].client;
        let cause = Cause::Cancel(client, self.core.net.turns[index]);
        let progress = self.step(i, &cause, Input::Cancel(id));
        self.after(i, Event::Cancel(id));
        self.finish(i, progress);
    }

    /// Delivers `input` to a node. It waits if the node is paused, and is lost if the node is down.
    pub(super) fn deliver(&mut self, i: usize, input: Waiting<N>) {
        let host = &mut self.core.hosts[i];
        if host.machine.is_paused() {
            let net = &mut self.core.net;
            if let (Waiting::Op(id), Some(recorder)) = (&input, &mut net.recorder) {
                recorder.record_held_call(net.now, &net.calls[id.number() as usize]);
            }
            host.wait(input);
        } else if host.machine.is_up() {
            self.handle(i, input);
        } else if let Waiting::Message(packet) = input {
            self.core.net.lose(&packet);
            self.core.net.remark("the node is down");
        }
    }

    pub(super) fn handle(&mut self, i: usize, input: Waiting<N>) {
        match input {
            Waiting::Message(packet) => self.on_message(i, packet),
            Waiting::Timer(timer) => self.on_timer(i, timer),
            Waiting::Op(id) => self.on_op(i, id),
            Waiting::Cancel(id) => self.on_cancel(i, id),
        }
    }

    /// Handles the input that arrived during a pause, until the node crashes or is paused again.
    pub(super) fn catch_up(&mut self, i: usize) {
        while !self.failed() && self.core.hosts[i].is_ready() {
            let Some(input) = self.core.hosts[i].next_waiting() else {
                return;
            };
            self.handle(i, input);
        }
    }

    /// Runs a handler and settles it. The caller still has to call `after` and `finish`.
    pub(super) fn step(
        &mut self,
        i: usize,
        cause: &Cause<'_, N::Timer>,
        input: Input<N::Msg, N::Timer, N::Op>,
    ) -> Progress {
        let is_ready = self.core.hosts[i].is_ready();
        self.ensure(is_ready, "a node that's down or paused handles nothing");
        self.before_handler(i);

        let Core {
            hosts, out, net, ..
        } = &mut self.core;
        let host = &mut hosts[i];
        host.begin_handler(cause);
        let at = host.moment(net.now);
        let result = host.machine.handle(at, &mut host.random, input, out);
        self.settle(i, cause, result)
    }

    #[inline]
    fn before_handler(&mut self, i: usize) {
        self.enter_handler(i);
        if let Some(recorder) = self.recorder() {
            recorder.lines.before_handler();
        }
    }

    /// Applies the timers and then the effects of the handler that just returned, or deals with its
    /// panic.
    pub(super) fn settle(
        &mut self,
        i: usize,
        cause: &Cause<'_, N::Timer>,
        result: Result<(), Panic>,
    ) -> Progress {
        self.enter(Stage::Handled(i), Stage::Settled(i));
        self.core.handlers += 1;
        self.core.last_handler = (i, cause.kind());
        let core = &mut self.core;
        if let Some(recorder) = &mut core.net.recorder {
            let out = result.is_ok().then_some(&core.out);
            recorder.after_handler(core.net.now, &mut core.hosts[i], out);
        }

        if let Err(panic) = result {
            return self.handle_panic(i, panic);
        }

        if self.core.out.effects.len() > self.core.scenario.max_effects {
            let addr = self.addr(i);
            self.fail(addr, too_many_effects(addr, self.core.out.effects.len()));
        }
        let interruption = if self.core.out.effects.is_empty() {
            Interruption::Never
        } else {
            self.choose_interruption(i, cause)
        };

        let Core {
            hosts, out, net, ..
        } = &mut self.core;
        if !out.timers.is_empty() {
            hosts[i].change_timers(i as u16, net.now, &mut out.timers, &mut net.queue);
        }
        if out.effects.is_empty() {
            return Progress::Done;
        }

        let mut effects = std::mem::take(&mut out.effects);
        let progress = self.execute(i, &mut effects, interruption);
        effects.clear();
        self.core.out.effects = effects;
        self.core.paused_in_handler = matches!(interruption, Interruption::PauseAfter(_));
        self.crash_if_stopped(i, &progress);
        progress
    }

    /// Calls `run` with a node's machine and the sink for its effects.
    pub(super) fn with_sink<T>(
        &mut self,
        i: usize,
        run: impl FnOnce(&mut Machine<N>, &mut HostEffects<'_, N>) -> T,
    ) -> T {
        self.ensure(self.is_up(i), "only a node that's up has effects");
        let Core {
            hosts,
            net,
            scenario,
            ..
        } = &mut self.core;
        let host = &mut hosts[i];
        let mut sink = HostEffects {
            net,
            from: i as u16,
            epoch: host.epoch,
            syncs: &mut host.syncs,
            next_slow_sync: &mut host.next_slow_sync,
            fail_next: &mut host.fail_next_sync,
            scripted_syncs: &mut host.scripted_syncs,
            postponement: &mut host.postponement,
            faults: &scenario.faults,
        };
        run(&mut host.machine, &mut sink)
    }

    /// Discards the output of a handler that panicked. The node crashes if it stopped on purpose,
    /// and otherwise the run fails.
    fn handle_panic(&mut self, i: usize, panic: Panic) -> Progress {
        self.core.out = Output::default();
        if !self.core.scenario.is_stop(&panic) {
            self.fail_with_panic(i, panic);
            return Progress::Done;
        }

        panics::forgive(&panic);
        self.core.hosts[i].stopped = Some(panic.message.clone());
        let progress = Progress::Stopped(Stop::Said(panic.message));
        self.crash_if_stopped(i, &progress);
        progress
    }

    pub(super) fn fail_with_panic(&mut self, i: usize, panic: Panic) {
        let addr = self.addr(i);
        // Only a traced run looks up the callers, because that is slow.
        let context = match self.recorder() {
            Some(recorder) if panic.is_in_library() => format!(
                "{}, while it handled {}",
                panic.describe_callers(),
                recorder.lines.describe_input()
            ),
            _ => String::new(),
        };
        self.fail(addr, panic.violation(addr, &context));
        self.core.panic.get_or_insert(panic);
    }

    /// Crashes the machine if it reached a crash point or stopped itself. `finish` reports the
    /// crash later.
    pub(super) fn crash_if_stopped(&mut self, i: usize, progress: &Progress) {
        if matches!(progress, Progress::CrashPoint | Progress::Stopped(_)) {
            let draw = self
                .mid_handler_draw(i)
                .again(stream::fault::UNSYNCED_WRITES);
            self.crash(i, draw);
        }
    }

    /// Reports the crash or pause that interrupted a handler. The checkers must have seen the
    /// handler's own event first.
    pub(super) fn finish(&mut self, i: usize, progress: Progress) {
        self.enter(Stage::Shown(i), Stage::Idle);
        let is_shown = self.core.net.unchecked_rets.is_empty();
        self.ensure(is_shown, "the checkers see every response");

        match progress {
            Progress::Done | Progress::Held => {}
            Progress::CrashPoint => self.show_crash_in_handler(i, IN_HANDLER),
            Progress::Stopped(Stop::DiskFull(file)) => {
                self.show_crash_in_handler(i, &format!("at a write to {file}: the disk is full"));
            }
            Progress::Stopped(Stop::SyncFailed(file)) => {
                self.show_crash_in_handler(i, &format!("at the failed sync of {file}"));
            }
            Progress::Stopped(Stop::Said(message)) => {
                self.show_crash_in_handler(i, &format!("it stops itself and says: {message}"));
            }
        }

        if std::mem::take(&mut self.core.paused_in_handler) {
            self.show_pause_in_handler(i);
        }
        self.try_take_over();
    }

    /// Takes held effects that were just carried out through the last two stages, as an
    /// [`Event::Resume`].
    pub(super) fn show_resumed(&mut self, i: usize, progress: Progress) {
        self.enter(Stage::Idle, Stage::Settled(i));
        self.crash_if_stopped(i, &progress);
        self.after(i, Event::Resume);
        self.finish(i, progress);
    }
}
