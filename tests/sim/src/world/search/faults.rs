//! The faults of a phase: cut links, biased timeouts, pauses, crashes and restarts.

use super::SearchRun;
use super::node_set::NodeSet;
use super::phase::Phase;
use super::plan::Plan;
use crate::check::Event;
use crate::disk::Kept;
use crate::key::Draw;
use crate::trace::Kind;
use crate::world::outages::RESTART_MICROS;
use crate::world::queue::Scheduled;
use crate::world::random::TimeoutBias;
use crate::world::stream;
use node::Node;

/// The share of the crashes that keep nothing that was not synced. The others keep a part, which can be torn.
const LOSES_UNSYNCED_SHARE: f64 = 0.7;

impl<N: Node> SearchRun<N> {
    /// Replaces the faults of the previous phase with those of `plan`. A trace lists them as one fault.
    pub(super) fn begin_faults(&mut self, phase: Phase, plan: &Plan) {
        let first_event = self.world.recorded_events();
        self.world.core.net.injector.record(phase.key());
        self.set_rates(plan);
        self.bias_timeouts(plan.short_timeouts);
        if let Some(links) = plan.cut_links(self.world.addrs().len()) {
            self.replace_partition(links);
        }
        if plan.loses_in_flight {
            self.world.core.net.lose_on_cut_links();
        }
        self.start_stopped_nodes();
        self.stop_nodes(phase, plan);
        self.world.trace_fault(phase.key(), first_event);
    }

    /// Ends the faults of the last phase, and allows no further ones.
    pub(super) fn end_faults(&mut self) {
        self.world.core.net.injector.disabled = true;
        self.world.core.net.outbox = None;
        self.bias_timeouts(None);
        self.replace_partition(Vec::new());
        self.start_stopped_nodes();
    }

    /// Sets the rates of the faults that the world injects by itself.
    fn set_rates(&mut self, plan: &Plan) {
        let core = &mut self.world.core;
        let loss_rate = plan.loss_rate.max(core.scenario.faults.drop);
        core.net.set_drop(loss_rate, plan.lost_kinds);
        for (node, host) in core.hosts.iter_mut().enumerate() {
            host.mid_update_crash_rate = if plan.crash_prone.contains(node) {
                plan.mid_update_crash_rate.max(plan.crash_rate)
            } else {
                plan.mid_update_crash_rate
            };
        }
    }

    /// See [`Plan::short_timeouts`].
    pub(super) fn bias_timeouts(&mut self, short: Option<NodeSet>) {
        for (node, host) in self.world.core.hosts.iter_mut().enumerate() {
            host.random.timeout_bias = match short {
                None => TimeoutBias::Uniform,
                Some(nodes) if nodes.contains(node) => TimeoutBias::Short,
                Some(_) => TimeoutBias::Long,
            };
        }
    }

    /// Cuts these links, and then heals the others that the previous phase has cut.
    fn replace_partition(&mut self, links: Vec<(u16, u16)>) {
        let new = self.world.partition(links);
        if let Some(old) = self.partition.replace(new) {
            self.world.heal_partition(old);
        }
    }

    /// Resumes or boots the nodes that the previous phase has stopped.
    fn start_stopped_nodes(&mut self) {
        for node in std::mem::take(&mut self.stopped) {
            let host = self.world.host(node);
            let may_boot = !host.gone && host.stopped.is_none();
            if host.machine.is_paused() {
                self.world.resume(node);
            } else if !host.machine.is_up() && may_boot {
                self.world.boot(node);
            }
        }
    }

    fn stop_nodes(&mut self, phase: Phase, plan: &Plan) {
        for node in 0..self.world.addrs().len() {
            let draw = self.draw(phase.key()).again(stream::phase::crash_of(node));
            if plan.down.contains(node) {
                if self.crash(node, draw) {
                    self.stopped.push(node);
                }
            } else if plan.restarted.contains(node) {
                self.restart(node, draw);
            } else if plan.paused.contains(node) && self.world.host(node).is_ready() {
                self.world.pause(node);
                self.stopped.push(node);
            }
        }
    }

    /// Returns false if the node is down already.
    fn crash(&mut self, node: usize, draw: Draw) -> bool {
        if !self.world.host(node).machine.is_up() {
            return false;
        }
        let disk_draw = draw.again(stream::crash::LOSES_UNSYNCED);
        if disk_draw.chance(LOSES_UNSYNCED_SHARE) {
            self.world.crash_keeping(node, |_, _| Kept::SYNCED);
        } else {
            self.world.crash(node, draw);
        }
        self.world.tell(node, Kind::Crash, String::new());
        self.world.after(node, Event::Crash);
        true
    }

    /// Crashes a node that is up, and schedules its boot within [`RESTART_MICROS`].
    pub(super) fn restart(&mut self, node: usize, draw: Draw) {
        if !self.crash(node, draw) {
            return;
        }
        let time_draw = draw.again(stream::crash::RESTART_TIME);
        let at = self.world.now() + 1 + time_draw.below(RESTART_MICROS - 1);
        let restart = Scheduled::Restart {
            host: node as u16,
            epoch: self.world.host(node).epoch,
        };
        self.world.core.net.queue.push(at, restart);
    }
}
