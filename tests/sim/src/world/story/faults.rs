//! A story's orders for links and machines. Each fault has the key `aim:1000@n`, where `n` counts the orders.

use super::Story;
use crate::check::Event;
use crate::disk::Kept;
use crate::trace::Kind;
use crate::world::stream;
use node::{Addr, Node};

impl<N: Node> Story<N> {
    /// Injects a fault, unless shrinking has left it out.
    fn inject(&mut self, is_possible: bool, fault: &dyn Fn(&mut Self)) {
        let key = self.next_fault_key();
        if is_possible && self.allows_faults() && self.world.core.net.injector.allows(key) {
            let first_event = self.world.recorded_events();
            self.world.core.net.injector.record(key);
            fault(self);
            self.world.trace_fault(key, first_event);
        }
    }

    /// The links from each of `senders` to each other node of `receivers`.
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

    /// Loses the messages that `senders` send to `receivers` from now until [`Story::heal`]. Messages that are already in flight
    /// still arrive, and held ones stay held.
    pub fn cut(&mut self, senders: &[Addr], receivers: &[Addr]) {
        self.cut_links(&self.links(senders, receivers));
    }

    /// As [`Story::cut`], in both directions.
    pub fn separate(&mut self, some: &[Addr], others: &[Addr]) {
        self.cut_links(&[self.links(some, others), self.links(others, some)].concat());
    }

    /// Cuts a link in both directions, beyond the time for faults. Messages that are already in flight still arrive.
    pub fn separate_forever(&mut self, a: Addr, b: Addr) {
        let a = self.index_of(a) as u16;
        self.inject(true, &|story| _ = story.world.sever(a, b));
    }

    /// Restores the links that the plot has cut. Lost messages stay lost.
    pub fn heal(&mut self) {
        for partition in std::mem::take(&mut self.partitions) {
            if !self.world.failed() {
                self.world.heal_partition(partition);
            }
        }
    }

    /// The nodes are down until [`Story::start`]. They lose all or a part of what they have not synced.
    ///
    /// Messages that they have already sent still arrive. A message on its way to them is lost only if it arrives while they're down.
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
                if draw.chance(0.5) {
                    story.world.crash_keeping(index, |_, _| Kept::SYNCED);
                } else {
                    story.world.crash(index, draw);
                }
                story.world.trace_event(index, Kind::Crash, String::new());
                story.world.after(index, Event::Crash);
            }
        });
    }

    /// The node crashes, and never restarts. Messages that it has already sent still arrive.
    pub fn stop_forever(&mut self, node: Addr) {
        let index = self.index_of(node);
        self.inject(!self.world.host(index).gone, &|story| {
            story.world.switch_off(index, "it never restarts");
        });
    }

    /// The node handles nothing until [`Story::start`]. Messages to it wait, and those that it has already sent still arrive.
    pub fn pause(&mut self, node: Addr) {
        let index = self.index_of(node);
        let is_ready = self.world.host(index).is_ready();
        self.inject(is_ready, &|story| story.world.pause(index));
    }

    /// From here on, timers can be [late](crate::judge::Search::with_late_timers) after a pause.
    pub fn allow_late_timers(&mut self) {
        self.world.core.chaos.has_late_timers = true;
    }

    /// Those of the nodes that are paused resume, and those that are down restart.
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

    /// The node's wall clock steps by `micros` microseconds. Pending timers don't move.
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
