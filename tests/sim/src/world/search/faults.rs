//! Applies the faults in a phase's plan: cut links, biased timeouts, pauses, crashes and restarts.

use super::SearchRun;
use super::node_set::NodeSet;
use super::phase::Phase;
use super::plan::Plan;
use crate::disk::Kept;
use crate::key::{Draw, FaultKind, Tag};
use crate::world::outages::RESTART_MICROS;
use crate::world::random::TimeoutBias;
use crate::world::stream;
use node::Node;

/// The fraction of crashes that lose every unsynced write. The others keep a random prefix, which
/// may be torn.
const LOSES_UNSYNCED_SHARE: f64 = 0.7;

impl<N: Node> SearchRun<N> {
    /// Replaces the faults of the previous phase with those of `plan`.
    pub(super) fn begin_faults(&mut self, phase: Phase, plan: &Plan) {
        self.set_rates(plan);
        self.bias_timeouts(plan.short_timeouts);
        if let Some(links) = plan.cut_links(self.world.addrs().len()) {
            self.cut(phase, links);
        }
        if plan.loses_in_flight {
            self.world.core.net.lose_on_cut_links();
        }

        self.start_stopped_nodes();
        for node in 0..self.world.addrs().len() {
            self.stop_node(phase, plan, node);
        }
    }

    /// Ends the last phase's faults, and disables any new ones.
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
            let may_crash = core
                .scenario
                .faults
                .may_strike(FaultKind::Crash, host.addr());
            host.mid_update_crash_rate = if !may_crash {
                0.0
            } else if plan.crash_prone.contains(node) {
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

    /// Cuts the `planned` links, except those that shrinking has left out. `planned` has to be
    /// sorted.
    fn cut(&mut self, phase: Phase, mut planned: Vec<(u16, u16)>) {
        planned.retain(|link| self.world.may_cut(*link));
        let mut links = Vec::new();
        let mut keys = Vec::new();
        for &(from, to) in &planned {
            // Both directions of a link share one key, so the second follows the decision for the
            // first.
            if from > to && planned.binary_search(&(to, from)).is_ok() {
                if links.binary_search(&(to, from)).is_ok() {
                    links.push((from, to));
                }
                continue;
            }

            let [sender, receiver] = [from, to].map(|node| self.world.addr(node.into()).0);
            let key = || Tag::Cut.key(sender, &[receiver], phase.code().into());
            if self.keep_fault(&key) {
                links.push((from, to));
                if self.world.recorder().is_some() {
                    keys.push(key());
                }
            }
        }

        let first_event = self.world.recorded_events();
        self.replace_partition(links);
        if let Some((first, others)) = keys.split_first() {
            self.world.trace_fault(*first, first_event);
            self.world.trace_partition(others);
        }
    }

    /// Cuts `links` before healing the previous partition, so that a link in both stays cut
    /// throughout.
    fn replace_partition(&mut self, links: Vec<(u16, u16)>) {
        let new = self.world.partition(links);
        if let Some(old) = self.partition.replace(new) {
            self.world.heal_partition(old);
        }
    }

    /// Resumes or boots the nodes that the previous phase stopped.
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

    /// Crashes or pauses the node, if the plan says so and the scenario allows it.
    fn stop_node(&mut self, phase: Phase, plan: &Plan, node: usize) {
        let host = self.world.host(node);
        let (tag, is_possible) = if plan.down.union(plan.restarted).contains(node) {
            (
                Tag::Crash,
                host.machine.is_up() && self.may_stop(node, FaultKind::Crash),
            )
        } else if plan.paused.contains(node) {
            (
                Tag::Pause,
                host.is_ready() && self.may_stop(node, FaultKind::Pause),
            )
        } else {
            return;
        };

        let addr = self.world.addr(node);
        let key = || tag.key(addr.0, &[], phase.code().into());
        if !is_possible || !self.keep_fault(&key) {
            return;
        }

        let first_event = self.world.recorded_events();
        let draw = self.draw(phase.key()).again(stream::phase::crash_of(node));
        if tag == Tag::Pause {
            self.world.pause(node);
            self.stopped.push(node);
        } else if plan.down.contains(node) {
            self.crash(node, draw);
            self.stopped.push(node);
        } else {
            self.restart(node, draw);
        }
        if self.world.recorder().is_some() {
            self.world.trace_fault(key(), first_event);
        }
    }

    /// Returns whether [`Faults::only`](crate::Faults::only) allows this fault on the node.
    pub(super) fn may_strike(&self, node: usize, kind: FaultKind) -> bool {
        self.world
            .scenario()
            .faults
            .may_strike(kind, self.world.addr(node))
    }

    /// Returns whether both `only` and `max_down` allow this fault to stop the node.
    pub(super) fn may_stop(&self, node: usize, kind: FaultKind) -> bool {
        let is_already_stopped = !self.world.host(node).is_ready();
        self.may_strike(node, kind) && (is_already_stopped || self.world.may_take_down())
    }

    /// Crashes the node, or returns false if it's already down.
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
        self.world.show_crash(node, "");
        true
    }

    /// Crashes a node that is up, and schedules its boot within [`RESTART_MICROS`].
    pub(super) fn restart(&mut self, node: usize, draw: Draw) {
        if !self.crash(node, draw) {
            return;
        }

        let time_draw = draw.again(stream::crash::RESTART_TIME);
        let at = self.world.now() + 1 + time_draw.below(RESTART_MICROS - 1);
        self.world.schedule_restart(node, at);
    }
}
