//! Carries out a node's effects in order, with group commit.
//!
//! Effects run immediately until one of them is a *barrier*, which usually means a sync. The
//! barrier and everything after it wait in the machine's queue. The disk task, [`run`], takes the
//! queue up to its last barrier as one [`Batch`]. For example, `sync, send A, write, sync, send B`
//! becomes the disk steps `sync, write, sync`, and both messages leave when those are done.

use super::answers::{End, slot};
use super::files::{Step, Writer};
use super::machine::Machine;
use super::{Shell, ShellError};
use crate::driver::{Effect, Input};
use crate::{Node, OpId};
use std::path::PathBuf;
use std::rc::Rc;
use tokio::time::Instant;

/// Buffered writes are handed to the disk task once they exceed this size, even without a `sync`.
const MAX_UNSYNCED_BYTES: usize = 1 << 20;

/// Steps for the disk, and the effects that wait for them.
pub(super) struct Batch<N: Node> {
    pub steps: Vec<Step>,
    pub release: Vec<Effect<N::Msg, N::Ret>>,
}

impl<N: Node> Machine<N> {
    /// Carries out an effect that isn't waiting for any earlier one. A barrier is queued instead,
    /// which holds back all later effects.
    pub(super) fn execute(&mut self, effect: Effect<N::Msg, N::Ret>) {
        match effect {
            Effect::Send { to, msg } if to == self.me => {
                self.deferred.push_back(Input::Message(to, msg));
                self.wakeups.clock = true;
            }
            Effect::Send { to, msg } => match self.routes.get(&to) {
                Some(route) => route(msg),
                None => self.peers.send(to, &msg),
            },
            Effect::Ret { id, ret, last } => self.respond(id, ret, last),
            Effect::Note(_) => {}
            Effect::Disk {
                file, fits: false, ..
            } => {
                self.fail(ShellError::DiskFull(PathBuf::from(&*file)));
            }
            Effect::Disk { .. } if self.durable && self.write_through => {
                self.queue.push_back(effect);
            }
            Effect::Disk { file, op, .. } if self.durable => {
                let step = Step::Write(file, op);
                self.unsynced_bytes += step.len();
                self.writes.push(step);
                self.wakeups.disk |= self.unsynced_bytes > MAX_UNSYNCED_BYTES;
            }
            Effect::Sync { .. } if self.durable => self.queue.push_back(effect),
            // Without a data directory, files only live in memory, where the change was already
            // made.
            Effect::Disk { .. } | Effect::Sync { .. } => {}
        }
    }

    /// Hands a response to the operation's client, or fails the operation if the client is too far
    /// behind.
    fn respond(&mut self, id: OpId, ret: N::Ret, last: bool) {
        // This is the first response, and `Machine::ask` is still running. It only needs a slot if
        // more may follow.
        if self.current_op == Some(id) && self.current_slot.is_none() {
            if last {
                self.immediate = Some(ret);
                return;
            }
            let shared = slot();
            self.waiters.insert(id, Rc::clone(&shared));
            self.current_slot = Some(shared);
        }

        let Some(shared) = self.waiters.get(&id) else {
            return; // The client is gone.
        };
        let mut slot = shared.borrow_mut();
        if slot.has_room() {
            slot.push(ret);
            slot.end = last.then_some(End::Last);
        } else {
            slot.end = Some(End::Failed(ShellError::TooSlow));
            // After its last response, the node has nothing left to cancel.
            if !last {
                self.deferred.push_back(Input::Cancel(id));
                self.wakeups.clock = true;
            }
        }

        if let Some(waker) = slot.waker.take() {
            waker.wake();
        }
        if slot.end.is_some() {
            drop(slot);
            self.waiters.remove(&id);
        }
    }

    /// Returns true if later effects have to wait until the disk has completed `effect`.
    fn is_barrier(&self, effect: &Effect<N::Msg, N::Ret>) -> bool {
        match effect {
            Effect::Sync { .. } => true,
            Effect::Disk { .. } => self.write_through,
            _ => false,
        }
    }

    /// Takes the buffered writes, and the queue up to its last barrier. The caller must call
    /// [`Self::finish_batch`] once the disk is done.
    ///
    /// Returns `None` if there's nothing to do yet, a batch is in progress, or the node has
    /// stopped.
    pub fn take_batch(&mut self) -> Option<Batch<N>> {
        if self.in_batch || self.failed.is_some() {
            return None;
        }

        // A write that doesn't fit will stop the node, so nothing after it may reach the disk.
        let last_barrier = self
            .queue
            .iter()
            .take_while(|effect| !matches!(effect, Effect::Disk { fits: false, .. }))
            .enumerate()
            .filter(|(_, effect)| self.is_barrier(effect))
            .map(|(index, _)| index)
            .last();
        let must_flush = self.closing || self.unsynced_bytes > MAX_UNSYNCED_BYTES;
        if last_barrier.is_none() && (!must_flush || self.writes.is_empty()) {
            return None;
        }

        let mut steps = std::mem::take(&mut self.writes);
        let mut release = Vec::new();
        for effect in self.queue.drain(..last_barrier.map_or(0, |last| last + 1)) {
            match effect {
                Effect::Disk { file, op, .. } => steps.push(Step::Write(file, op)),
                Effect::Sync { file } => steps.push(Step::Sync(file)),
                other => release.push(other),
            }
        }

        self.unsynced_bytes = 0;
        self.appended_bytes = 0;
        self.in_batch = true;
        self.batch_started = Instant::now();
        Some(Batch { steps, release })
    }

    /// Runs the effects that waited for a batch, and then the queued ones up to the next barrier.
    pub fn finish_batch(&mut self, release: Vec<Effect<N::Msg, N::Ret>>, fsyncs: u64) {
        self.in_batch = false;
        self.fsyncs += fsyncs;
        for effect in release {
            self.execute(effect);
        }

        while self.failed.is_none() {
            if self
                .queue
                .front()
                .is_none_or(|effect| self.is_barrier(effect))
            {
                break;
            }
            if let Some(effect) = self.queue.pop_front() {
                self.execute(effect);
            }
        }
        self.wakeups.settled = true;
    }
}

/// The disk task. It writes one batch at a time on a blocking thread, until the node stops.
pub(super) async fn run<N: Node>(shell: Shell<N>, writer: Writer) {
    let mut writer = Some(writer);
    loop {
        // Let other ready tasks run first, so that their syncs join this batch.
        tokio::task::yield_now().await;
        let batch = shell.inner.machine.borrow_mut().take_batch();
        let Some(batch) = batch else {
            if shell.failure().is_some() {
                return;
            }
            shell.inner.disk.notified().await;
            continue;
        };

        let Some(mut moved) = writer.take() else {
            return;
        };
        let result = tokio::task::spawn_blocking(move || {
            let result = moved.write_batch(batch.steps);
            (moved, result)
        })
        .await;
        match result {
            Ok((returned, Ok(fsyncs))) => {
                writer = Some(returned);
                let mut machine = shell.inner.machine.borrow_mut();
                machine.finish_batch(batch.release, fsyncs);
            }
            Ok((_, Err(err))) => shell.fail(err),
            Err(err) => shell.fail(ShellError::Panicked(err.to_string())),
        }
        shell.after_step();
    }
}
