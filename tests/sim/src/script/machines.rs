//! A script's orders for nodes: crashes, pauses, disks, clocks.

use super::Script;
use crate::disk::Kept;
use crate::machine::Interruption;
use node::{Addr, Node};
use std::time::Duration;

impl<N: Node> Script<N> {
    /// The node crashes; its disk keeps what was synced. The test fails if the node is down already, as it can be after
    /// [`Script::crash_at_effect`].
    ///
    /// It loses its timers, its open operations, and whatever waited for a pause or a slow sync to end. Messages that it has already
    /// sent still arrive. A message on its way to the node is lost only if it arrives while the node is down.
    #[track_caller]
    pub fn crash(&mut self, addr: Addr) {
        self.crash_keeping(addr, |_| Kept::SYNCED);
    }

    /// As [`Script::crash`], but `keep` says what the disk keeps of the unsynced writes of each file.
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

    /// In its next handler that asks for more than `count` effects, the node crashes after the first
    /// `count` of them; the disk keeps what was synced. Messages among those `count` effects still arrive.
    #[track_caller]
    pub fn crash_at_effect(&mut self, addr: Addr, count: usize) {
        let i = self.require_up(addr);
        self.world
            .host_mut(i)
            .interrupt_next(Interruption::CrashAfter(count));
    }

    /// The node restarts after a crash. It gets the messages that are still in flight, even those sent before the crash.
    #[track_caller]
    pub fn restart(&mut self, addr: Addr) {
        let i = self.index_of(addr);
        if self.world.host(i).machine().is_up() {
            self.fail(format!("{addr} is up; it should be down here"));
        }
        self.world.boot(i);
        self.unwind_if_failed();
    }

    /// The message with which the node stopped itself (see [`crate::Scenario::stops_on`]); `None` if it did not, or has
    /// restarted since.
    pub fn stopped(&self, addr: Addr) -> Option<String> {
        let host = self.world.host(self.index_of(addr));
        host.stopped().map(str::to_owned)
    }

    /// Damages a file on the disk of a node that is down: the next start reads what `change` made of
    /// it.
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

    /// As [`Script::restart`], but with an empty disk.
    #[track_caller]
    pub fn restart_with_amnesia(&mut self, addr: Addr) {
        self.host(addr).lose_disk();
        self.restart(addr);
    }

    /// The node handles no events from here on: messages wait when they arrive, including those already in flight, and timers fire
    /// late. Messages that it has already sent still arrive.
    #[track_caller]
    pub fn pause(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.pause(i);
        self.unwind_if_failed();
    }

    /// In its next handler that asks for more than `count` effects, the node is paused after the first
    /// `count`; the others leave on resume.
    #[track_caller]
    pub fn pause_at_effect(&mut self, addr: Addr, count: usize) {
        let i = self.require_up(addr);
        self.world
            .host_mut(i)
            .interrupt_next(Interruption::PauseAfter(count));
    }

    /// The node resumes. Its held effects leave, and then it handles the waiting messages and timers in the order in which they came.
    #[track_caller]
    pub fn resume(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.resume(i);
        self.unwind_if_failed();
    }

    /// As [`Script::resume`], but the timers that have come due fire a millisecond later. So the messages and operations that have
    /// waited overtake them, as they can in a real process.
    #[track_caller]
    pub fn resume_with_late_timers(&mut self, addr: Addr) {
        let i = self.require_up(addr);
        self.world.delay_timers(i);
        self.resume(addr);
    }

    /// The node's next sync takes until [`Script::finish_sync`]. The node keeps handling events, but all of its effects after that
    /// sync wait. Messages that it sent before the sync still arrive.
    #[track_caller]
    pub fn slow_sync(&mut self, addr: Addr) {
        self.host(addr).slow_next_sync();
    }

    /// The slow sync succeeds, and the effects that waited for it leave now. If the node is paused, they leave when it resumes.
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

    /// The node's next sync fails. A slow sync that's already in progress isn't affected.
    #[track_caller]
    pub fn fail_next_sync(&mut self, addr: Addr) {
        self.host(addr).fail_next_sync();
    }

    /// Limits the node's disk to `bytes` more bytes. Writes that a handler has already asked for still succeed.
    #[track_caller]
    pub fn leave_room(&mut self, addr: Addr, bytes: u64) {
        let disk = self.host(addr).disk_mut();
        let capacity = disk.used_bytes().saturating_add(bytes);
        disk.set_capacity(capacity);
    }

    /// The wall clock of the node steps by `micros` microseconds. Pending timers don't move.
    #[track_caller]
    pub fn step_wall(&mut self, addr: Addr, micros: i64) {
        let i = self.index_of(addr);
        self.world.step_wall(i, micros);
        self.unwind_if_failed();
    }

    /// The clocks of the node run `ppm` parts per million fast from here on (slow if negative). Pending timers follow the new
    /// rate for the time that they have left.
    #[track_caller]
    pub fn set_rate(&mut self, addr: Addr, ppm: i32) {
        let i = self.index_of(addr);
        self.world.set_rate(i, ppm);
        self.unwind_if_failed();
    }

    /// Sets the results of the node's next `set_timer_within` draws, in order. Each stays within its range. Pending timers
    /// don't move.
    pub fn next_within(&mut self, addr: Addr, draws: &[Duration]) {
        self.host(addr).add_times(draws);
    }

    /// Sets the results of the node's next `choose` draws, in order.
    pub fn next_choices(&mut self, addr: Addr, draws: &[u32]) {
        self.host(addr).add_choices(draws);
    }

    /// Takes the node's later draws from a seed, for a design that needs chance to elect a leader or to choose a peer.
    /// [`Script::next_within`] and [`Script::next_choices`] then have no effect.
    pub fn seed_draws(&mut self, addr: Addr, seed: u64) {
        self.host(addr).seed_draws(seed);
    }

    /// The content of a file on the node's disk, as the node reads it. Only for tests of a file format that is given.
    pub fn file(&self, addr: Addr, file: &str) -> Option<Vec<u8>> {
        let disk = self.world.host(self.index_of(addr)).disk();
        disk.read(file).map(<[u8]>::to_vec)
    }

    /// How many syncs the node has made.
    pub fn count_syncs(&self, addr: Addr) -> usize {
        self.world.host(self.index_of(addr)).syncs() as usize
    }
}
