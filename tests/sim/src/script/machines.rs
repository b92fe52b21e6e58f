//! The methods with which a script controls nodes: crashes, pauses, disks, clocks and randomness.

use super::Script;
use crate::disk::Kept;
use crate::machine::Interruption;
use node::{Addr, Node};
use std::time::Duration;

impl<N: Node> Script<N> {
    /// Crashes the node, keeping only what it has synced. Fails the test if the node is already
    /// down, which it can be after [`Script::crash_at_effect`].
    ///
    /// The node loses its timers, its open operations, and anything that was waiting for a pause or
    /// a slow sync to end. Messages that it has already sent still arrive. A message to the node is
    /// only lost if it arrives while the node is down.
    #[track_caller]
    pub fn crash(&mut self, addr: Addr) {
        self.crash_keeping(addr, |_| Kept::SYNCED);
    }

    /// Like [`Script::crash`], but `keep` decides which of each file's unsynced writes survive.
    #[track_caller]
    pub fn crash_keeping(&mut self, addr: Addr, mut keep: impl FnMut(&str) -> Kept) {
        let i = self.index_of(addr);
        if !self.world.host(i).machine().is_up() {
            self.fail(format!(
                "{addr} is down; it should be up here, because the script crashes it. After \
                 `crash_at_effect`, crash a node only if `world.view(node).is_some()`"
            ));
        }
        self.world.crash_keeping(i, |file, _| keep(file));
        self.world.show_crash(i, "");
        self.unwind_if_failed();
    }

    /// Makes the node crash after `count` effects, in its next handler that has more than that. The
    /// disk keeps what was synced, and messages among those first effects still arrive.
    #[track_caller]
    pub fn crash_at_effect(&mut self, addr: Addr, count: usize) {
        let i = self.require_up(addr);
        self.world
            .host_mut(i)
            .interrupt_next(Interruption::CrashAfter(count));
    }

    /// Restarts a crashed node. It receives any messages that are still in flight, even those sent
    /// before the crash.
    #[track_caller]
    pub fn restart(&mut self, addr: Addr) {
        let i = self.index_of(addr);
        if self.world.host(i).machine().is_up() {
            self.fail(format!("{addr} is up; it should be down here"));
        }
        self.world.boot(i);
        self.unwind_if_failed();
    }

    /// Returns the message with which the node [stopped itself](crate::Scenario::stops_on), unless
    /// it has restarted since.
    pub fn stopped(&self, addr: Addr) -> Option<String> {
        let host = self.world.host(self.index_of(addr));
        host.stopped().map(str::to_owned)
    }

    /// Corrupts a file by applying `change` to its contents. Fails the test if the node is up or
    /// the file doesn't exist.
    #[track_caller]
    pub fn damage(&mut self, addr: Addr, file: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let i = self.index_of(addr);
        if self.world.host(i).machine().is_up() {
            self.fail(format!("{addr} is up; crash it before you damage its disk"));
        }
        if !self.world.host_mut(i).damage(file, change) {
            self.fail(format!("{addr} has no file {file:?} to damage"));
        }
    }

    /// Like [`Script::restart`], but with an empty disk.
    #[track_caller]
    pub fn restart_with_amnesia(&mut self, addr: Addr) {
        self.host(addr).lose_disk();
        self.restart(addr);
    }

    /// Pauses the node. Its timers and incoming messages, including those already in flight, wait
    /// until it resumes. Messages that it has already sent still arrive.
    #[track_caller]
    pub fn pause(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.pause(i);
        self.unwind_if_failed();
    }

    /// Makes the node pause after `count` effects, in its next handler that has more than that. The
    /// remaining effects happen when it resumes.
    #[track_caller]
    pub fn pause_at_effect(&mut self, addr: Addr, count: usize) {
        let i = self.require_up(addr);
        self.world
            .host_mut(i)
            .interrupt_next(Interruption::PauseAfter(count));
    }

    /// Resumes a paused node. It carries out its held effects, and then handles the waiting
    /// messages and timers in the order they arrived.
    #[track_caller]
    pub fn resume(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.resume(i);
        self.unwind_if_failed();
    }

    /// Like [`Script::resume`], but overdue timers fire a millisecond later. Waiting messages and
    /// operations then overtake them, as they can in a real process.
    #[track_caller]
    pub fn resume_with_late_timers(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.delay_timers(i);
        self.resume(addr);
    }

    /// Makes the node's next sync take until [`Script::finish_sync`]. The node keeps handling
    /// events, but all of its effects after that sync wait. Messages that it sent before the sync
    /// still arrive.
    #[track_caller]
    pub fn slow_sync(&mut self, addr: Addr) {
        self.host(addr).slow_next_sync();
    }

    /// Completes the slow sync, and carries out the effects that were waiting for it. If the node
    /// is paused, they wait until it resumes.
    #[track_caller]
    pub fn finish_sync(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        if !self.world.host(i).machine().is_syncing() {
            self.fail(format!(
                "{addr} has no sync in progress; it should have one here"
            ));
        }
        self.world.finish_sync(i);
        self.unwind_if_failed();
    }

    /// Makes the node's next sync fail. A slow sync that's already in progress isn't affected.
    #[track_caller]
    pub fn fail_next_sync(&mut self, addr: Addr) {
        self.host(addr).fail_next_sync();
    }

    /// Limits the node's disk to `bytes` more bytes. Writes that a handler has already asked for
    /// still succeed.
    #[track_caller]
    pub fn leave_room(&mut self, addr: Addr, bytes: u64) {
        let disk = self.host(addr).disk_mut();
        let capacity = disk.used_bytes().saturating_add(bytes);
        disk.set_capacity(capacity);
    }

    /// Moves the node's wall clock by `micros` microseconds. Pending timers aren't affected.
    #[track_caller]
    pub fn step_wall(&mut self, addr: Addr, micros: i64) {
        let i = self.index_of(addr);
        self.world.step_wall(i, micros);
        self.unwind_if_failed();
    }

    /// Makes the node's clock run `ppm` parts per million fast, or slow if that's negative. Pending
    /// timers use the new rate for their remaining time.
    #[track_caller]
    pub fn set_rate(&mut self, addr: Addr, ppm: i32) {
        let i = self.index_of(addr);
        self.world.set_rate(i, ppm);
        self.unwind_if_failed();
    }

    /// Queues results for the node's next calls to `set_timer_within`. Each is clamped to the
    /// requested range. Pending timers aren't affected.
    pub fn next_within(&mut self, addr: Addr, draws: &[Duration]) {
        self.host(addr).add_times(draws);
    }

    /// Queues results for the node's next calls to `choose`.
    pub fn next_choices(&mut self, addr: Addr, draws: &[u32]) {
        self.host(addr).add_choices(draws);
    }

    /// Makes the node's draws pseudorandom from now on, for a design that needs randomness to elect
    /// a leader or pick a peer. [`Script::next_within`] and [`Script::next_choices`] then have no
    /// effect.
    pub fn seed_draws(&mut self, addr: Addr, seed: u64) {
        self.host(addr).seed_draws(seed);
    }

    /// Returns a file's contents as the node would read them. Only use this to test a file format
    /// that the lab prescribes.
    pub fn file(&self, addr: Addr, file: &str) -> Option<Vec<u8>> {
        let disk = self.world.host(self.index_of(addr)).disk();
        disk.read(file).map(<[u8]>::to_vec)
    }

    /// Returns how many syncs the node has made.
    pub fn count_syncs(&self, addr: Addr) -> usize {
        self.world.host(self.index_of(addr)).syncs() as usize
    }
}
