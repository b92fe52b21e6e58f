//! The methods with which a plot, the function that directs a [`Story`], cuts links and stops
//! nodes.
//!
//! The `n`th fault that it requests has the key `aim:1000@n`, so shrinking can leave out each one
//! separately.

use super::Story;
use crate::disk::Kept;
use crate::world::stream;
use node::{Addr, Node};

/// The fraction of crashes that lose every unsynced write. The others keep a random prefix.
const LOSES_UNSYNCED_SHARE: f64 = 0.5;

impl<N: Node> Story<N> {
    /// Calls `fault`, unless it's impossible, too late, or left out by shrinking. It uses up a key
    /// either way, so that later keys don't shift.
    fn inject(&mut self, is_possible: bool, fault: &dyn Fn(&mut Self)) {
        let key = self.next_fault_key();
        if is_possible && self.allows_faults() && self.world.core.net.injector.allows(key) {
            let first_event = self.world.recorded_events();
            self.world.core.net.injector.record(key);
            fault(self);
            self.world.trace_fault(key, first_event);
        }
    }

    /// Returns the links from each of `senders` to each of `receivers`, except from a node to
    /// itself.
    pub(super) fn links(&self, senders: &[Addr], receivers: &[Addr]) -> Vec<(u16, u16)> {
        let mut links = Vec::new();
        for from in senders {
            for to in receivers.iter().filter(|to| *to != from) {
                links.push((self.index_of(*from) as u16, self.index_of(*to) as u16));
            }
        }
        links
    }

    fn cut_links(&mut self, links: &[(u16, u16)]) {
        let partitions_before = self.partitions.len();
        self.inject(!links.is_empty(), &|story| {
            let partition = story.world.partition(links.to_vec());
            story.partitions.push(partition);
        });
        if self.partitions.len() > partitions_before {
            self.world.trace_partition(&[]);
        }
    }

    /// Loses the messages that `senders` send to `receivers` from now until [`Story::heal`].
    /// Messages that are already in flight still arrive, and held ones stay held.
    pub fn cut(&mut self, senders: &[Addr], receivers: &[Addr]) {
        self.cut_links(&self.links(senders, receivers));
    }

    /// Like [`Story::cut`], but in both directions.
    pub fn separate(&mut self, some: &[Addr], others: &[Addr]) {
        self.cut_links(&[self.links(some, others), self.links(others, some)].concat());
    }

    /// Cuts a link in both directions, and keeps it cut even after the faults end. Messages that
    /// are already in flight still arrive.
    pub fn separate_forever(&mut self, a: Addr, b: Addr) {
        let a = self.index_of(a) as u16;
        self.inject(true, &|story| _ = story.world.sever(a, b));
    }

    /// Restores the links that the plot has cut, except with [`Story::separate_forever`]. Lost
    /// messages stay lost.
    pub fn heal(&mut self) {
        for partition in std::mem::take(&mut self.partitions) {
            if !self.world.failed() {
                self.world.heal_partition(partition);
            }
        }
    }

    /// Crashes the nodes until [`Story::start`]. Each may lose some or all of its unsynced writes.
    ///
    /// Messages that they've already sent still arrive. A message to one of them is only lost if it
    /// arrives while that node is down.
    pub fn crash(&mut self, nodes: &[Addr]) {
        let draw = self.draw();
        let indices: Vec<usize> = nodes
            .iter()
            .filter(|node| self.is_up(**node))
            .map(|node| self.index_of(*node))
            .collect();

        self.inject(!indices.is_empty(), &|story| {
            for &index in &indices {
                let draw = draw.again(stream::fault::power_cut_of(index));
                if draw.chance(LOSES_UNSYNCED_SHARE) {
                    story.world.crash_keeping(index, |_, _| Kept::SYNCED);
                } else {
                    story.world.crash(index, draw);
                }
                story.world.show_crash(index, "");
            }
        });
    }

    /// Crashes the node for good. Messages that it has already sent still arrive.
    pub fn stop_forever(&mut self, node: Addr) {
        let index = self.index_of(node);
        self.inject(!self.world.host(index).gone, &|story| {
            story.world.switch_off(index, "it never restarts");
        });
    }

    /// Pauses the node until [`Story::start`]. Messages to it wait, and those that it has already
    /// sent still arrive.
    pub fn pause(&mut self, node: Addr) {
        let index = self.index_of(node);
        let is_ready = self.world.host(index).is_ready();
        self.inject(is_ready, &|story| story.world.pause(index));
    }

    /// Allows timers to be [late](crate::judge::Search::with_late_timers) after a pause from now
    /// on.
    pub fn allow_late_timers(&mut self) {
        self.world.core.chaos.has_late_timers = true;
    }

    /// Resumes any of `nodes` that are paused, and restarts any that have crashed, unless they're
    /// down for good or have stopped themselves.
    pub fn start(&mut self, nodes: &[Addr]) {
        for node in nodes {
            let index = self.index_of(*node);
            let host = self.world.host(index);
            if self.world.failed() || host.gone || host.stopped.is_some() {
                continue;
            }
            if host.machine.is_paused() {
                self.world.resume(index);
            } else if !host.machine.is_up() {
                self.world.boot(index);
            }
        }
    }

    /// Moves the node's wall clock by `micros` microseconds. Pending timers aren't affected.
    pub fn step_wall(&mut self, node: Addr, micros: i64) {
        let index = self.index_of(node);
        self.inject(true, &|story| story.world.step_wall(index, micros));
    }

    /// Heals the links, starts all nodes, and releases the held messages.
    pub fn recover(&mut self) {
        self.heal();
        self.start(&self.nodes());
        self.release();
    }
}
