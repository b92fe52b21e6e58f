//! Plays one [`Plan`]: sets its faults, lets its clients ask, and disturbs its handlers.

use super::Searched;
use super::plan::{Deed, Nodes, Plan};
use super::plans::Plans;
use crate::check::Event;
use crate::disk::Kept;
use crate::judge::Counts;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::trace::Kind;
use crate::world::cause::Why;
use crate::world::queue::Scheduled;
use node::Node;

/// A node that restarts at once is up again within this number of microseconds.
const RESTART: u64 = 1_000;
/// What a scene adds to the count of handlers, for the work of setting it up.
const SETTING_UP: u64 = 10;

/// How far a scene has come.
struct Played {
    key: FaultKey,
    plan: Plan,
    /// The time at which it ends at the latest.
    end: u64,
    /// The operations that it has begun, and the clients that it has chosen for them.
    begun: u32,
    clients: Vec<u32>,
    /// The next operation begins at this time, or when the one before it is answered.
    next_operation: u64,
    /// The handlers so far, and those of them that did what [`Plan::last`] names.
    handlers: u64,
    deeds: u32,
}

/// What all nodes have done so far.
#[derive(Clone, Copy)]
struct Totals {
    handlers: u64,
    counts: Counts,
    successes: u64,
}

impl<N: Node> Searched<N> {
    pub(super) fn play(&mut self, key: FaultKey) {
        let (now, horizon) = (self.world.core.net.now, self.world.horizon());
        if self.world.failed() || now + RESTART >= horizon {
            return;
        }
        let plan = self.plans.of(key, self.active);
        self.set_up(key, &plan);
        let mut scene = Played {
            key,
            plan,
            end: now.saturating_add(plan.time).min(horizon),
            begun: 0,
            clients: Vec::new(),
            next_operation: now,
            deeds: 0,
            handlers: 0,
        };
        let deeds = plan.last.map_or(u32::MAX, |(_, count)| count);
        if plan.restarted.len() > 0 {
            while !self.world.failed() && self.world.advance(now + RESTART) {}
        }
        for i in (0..plan.first_echoes).flat_map(|_| plan.asked.places()) {
            self.try_echo(i, 1.0);
        }
        while !self.world.failed() && scene.deeds < deeds && scene.handlers < plan.handlers {
            let before = self.totals();
            if !self.step(&mut scene) {
                return;
            }
            if let Some((i, weight)) = self
                .note_handler(&mut scene, before)
                .filter(|_| !self.world.failed())
            {
                self.disturb(&mut scene, i, weight);
            }
        }
    }

    fn totals(&self) -> Totals {
        let core = &self.world.core;
        Totals {
            handlers: core.handlers,
            counts: core.net.counts.iter().copied().sum(),
            successes: core.net.successes,
        }
    }

    fn set_up(&mut self, key: FaultKey, plan: &Plan) {
        let (first, core) = (Plans::first_number(key), &mut self.world.core);
        let draw = key.draw(core.net.injector.seed);
        core.handlers += SETTING_UP;
        core.net.injector.record(key);
        core.net.count_from(first);
        let drop = plan.drop.max(core.scenario.faults.drop);
        core.net.set_drop(drop, plan.lost_kinds);
        for (i, host) in core.hosts.iter_mut().enumerate() {
            host.count_from(first);
            host.crash_half_done = match plan.frail.has(i) {
                true => plan.crash_half_done.max(plan.reboot),
                false => plan.crash_half_done,
            };
            self.decisions[i] = first.max(self.decisions[i]);
        }
        let mark = self.world.recorder().map(|recorder| recorder.lines.len());
        self.set_quick(plan.quick);
        if let Some(cut) = plan.cut(self.decisions.len()) {
            self.set_links(cut);
        }
        if plan.loses_in_flight {
            self.world.core.net.lose_on_cut_links();
        }
        self.start_stopped();
        for i in 0..self.decisions.len() {
            let draw = draw.again(100 + i as u64);
            if plan.down.has(i) {
                self.stopped
                    .extend(self.world.core.hosts[i].machine.is_up().then_some(i));
                self.crash(i, draw);
            } else if plan.restarted.has(i) {
                self.restart(i, draw);
            } else if plan.paused.has(i) && self.world.core.hosts[i].is_ready() {
                self.world.pause(i);
                self.stopped.push(i);
            }
        }
        let net = &mut self.world.core.net;
        if let Some(recorder) = &mut net.recorder {
            recorder.lines.fault(key, net.now, mark);
        }
    }

    pub(super) fn set_quick(&mut self, quick: Option<Nodes>) {
        for (i, host) in self.world.core.hosts.iter_mut().enumerate() {
            host.random.is_quick = quick.map(|nodes| nodes.has(i));
        }
    }

    /// Cuts these links, and heals the others that the scene before has cut.
    pub(super) fn set_links(&mut self, cut: Vec<(u16, u16)>) {
        let new = self.world.partition(cut);
        if let Some(old) = self.partition.replace(new) {
            self.world.heal_partition(old);
        }
    }

    /// Resumes or boots the nodes that the scene before has stopped.
    pub(super) fn start_stopped(&mut self) {
        for i in std::mem::take(&mut self.stopped) {
            let host = &self.world.core.hosts[i];
            if host.machine.is_paused() {
                self.world.resume(i);
            } else if !host.machine.is_up() && !host.gone && host.stopped.is_none() {
                self.world.boot(i);
            }
        }
    }

    /// Most crashes keep nothing that was not synced. The others keep a part, which can be torn.
    fn crash(&mut self, i: usize, draw: Draw) -> bool {
        if !self.world.core.hosts[i].machine.is_up() {
            return false;
        }
        match draw.again(1).chance(0.7) {
            true => self.world.crash_keeping(i, |_, _| Kept::SYNCED),
            false => self.world.crash(i, draw),
        }
        self.world.tell(i, Kind::Crash, String::new());
        self.world.after(i, Event::Crash);
        true
    }

    fn restart(&mut self, i: usize, draw: Draw) {
        if self.crash(i, draw) {
            let core = &mut self.world.core;
            let (host, epoch) = (i as u16, core.hosts[i].epoch);
            let at = core.net.now + 1 + draw.again(2).below(RESTART - 1);
            core.net.queue.push(at, Scheduled::Restart { host, epoch });
        }
    }

    /// Begins the next operation, or carries out the next event. False if the scene has ended.
    fn step(&mut self, scene: &mut Played) -> bool {
        let (now, plan) = (self.world.core.net.now, scene.plan);
        let mut until = scene.end;
        if scene.begun < plan.operations {
            let last = scene.clients.last();
            if last.is_some_and(|client| self.world.is_idle(*client)) {
                scene.next_operation = scene.next_operation.min(now);
            }
            if scene.next_operation > now {
                until = until.min(scene.next_operation);
            } else if let Some(idle) = self.world.idle_clients() {
                let draw = scene.key.draw(self.world.core.net.injector.seed);
                let draw = draw.again(1_000 + u64::from(scene.begun));
                let client = self.ask(scene.key, (&plan, scene.begun), &idle, draw);
                scene.clients.extend(client);
                scene.begun += 1;
                scene.next_operation = now + draw.again(9).below(plan.gap);
                return true;
            }
        } else {
            scene.clients.retain(|client| !self.world.is_idle(*client));
            if scene.clients.is_empty() {
                scene.end = scene.end.min(now.saturating_add(plan.linger));
                until = scene.end;
            }
        }
        if self.world.advance(until) {
            return true;
        }
        self.world.skip_to(until);
        until < scene.end
    }

    /// Counts the handler that has run since `before`, if any. Returns its node, and how much it is likely to matter: a handler that
    /// writes is rare among heartbeats.
    fn note_handler(&mut self, scene: &mut Played, before: Totals) -> Option<(usize, f64)> {
        let (now, (i, why)) = (self.totals(), self.world.core.last_handler);
        if now.handlers == before.handlers {
            return None;
        }
        let wrote = now.counts.written > before.counts.written;
        let answered = now.successes > before.successes;
        scene.handlers += 1;
        // A node that the scene has cut off can write too, for a client who retries there.
        let takes_part = scene
            .plan
            .asked
            .and(scene.plan.frail)
            .and(scene.plan.spared)
            .has(i);
        scene.deeds += u32::from(
            takes_part
                && scene.plan.last.is_some_and(|(deed, _)| match deed {
                    Deed::Write => wrote,
                    Deed::WriteForClient => wrote && why == Why::Client,
                    Deed::WriteForTimer => wrote && why == Why::Timer,
                    Deed::Answer => answered,
                }),
        );
        if scene.key.kind == FaultKind::Scene && takes_part && (wrote || answered) {
            (self.active.actor, self.deeds) = (Nodes::one(i), self.deeds + 1);
        }
        if answered {
            self.active.speaker = Nodes::one(i);
        }
        let sent = now.counts.messages > before.counts.messages;
        Some((
            i,
            if wrote || answered || why == Why::Boot {
                1.0
            } else if sent {
                0.3
            } else {
                0.1
            },
        ))
    }

    /// After a handler, node `i` may restart or get echoes, with the chances of the plan times `weight`.
    fn disturb(&mut self, scene: &mut Played, i: usize, mut weight: f64) {
        loop {
            let key = self.next_key(FaultKind::Reboot, i);
            let core = &mut self.world.core;
            let may_restart = scene.plan.frail.has(i) && core.last_handler.1 != Why::Boot;
            if may_restart && core.net.injector.injects(key, scene.plan.reboot * weight) {
                core.net.inject(key);
                let draw = key.draw(core.net.injector.seed);
                return self.restart(i, draw);
            }
            let before = self.totals();
            if !self.try_echo(i, scene.plan.echo * weight) || self.world.failed() {
                return;
            }
            weight = self
                .note_handler(scene, before)
                .map_or(0.0, |(_, weight)| weight);
        }
    }

    /// The key of the search's next decision about node `i`.
    pub(super) fn next_key(&mut self, kind: FaultKind, i: usize) -> FaultKey {
        self.decisions[i] += 1;
        FaultKey::node(kind, self.world.addr(i).0, self.decisions[i])
    }
}
