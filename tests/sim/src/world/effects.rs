//! Applies a host's effects to the rest of the world. Messages and responses go to the [`Network`],
//! disk operations are counted and traced, and each sync is given its outcome.

use crate::disk::size;
use crate::fault::Faults;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::machine::{EffectSink, SyncOutcome};
use crate::world::host::SlowSync;
use crate::world::injector::draw_within;
use crate::world::network::Network;
use crate::world::queue::Scheduled;
use crate::world::stream;
use crate::world::triggers::Postponement;
use node::driver::{DiskOp, FileName};
use node::{Addr, Node, OpId};
use std::collections::VecDeque;
use std::hash::Hash;

/// The sink for one machine's effects. Most fields are borrowed from its [`Host`](super::Host),
/// which documents them.
pub(super) struct HostEffects<'a, N: Node> {
    pub(super) net: &'a mut Network<N>,
    /// The host's index.
    pub(super) from: u16,
    pub(super) epoch: u16,
    pub(super) syncs: &'a mut u64,
    pub(super) next_slow_sync: &'a mut Option<SlowSync>,
    pub(super) fail_next: &'a mut bool,
    pub(super) scripted_syncs: &'a mut VecDeque<SyncOutcome>,
    pub(super) postponement: &'a mut Postponement,
    pub(super) faults: &'a Faults<N>,
}

impl<N: Node> HostEffects<'_, N> {
    fn addr(&self) -> Addr {
        self.net.addrs[usize::from(self.from)]
    }

    /// Decides whether a fault hits the current sync. If so, records it and returns its draw.
    fn try_inject(&mut self, kind: FaultKind, rate: f64) -> Option<Draw> {
        let key = FaultKey::node(kind, self.addr().0, *self.syncs);
        if !self.net.injector.should_inject(key, rate) || !self.faults.may_strike(kind, self.addr())
        {
            return None;
        }
        self.net.record_fault(key);
        Some(key.draw(self.net.injector.seed))
    }

    fn finish_sync_after(&mut self, time: u64) -> SyncOutcome {
        let host = self.from;
        let epoch = self.epoch;
        let at = self.net.now + time;
        self.net.queue.push(at, Scheduled::SyncDone { host, epoch });
        SyncOutcome::Slow
    }
}

impl<N: Node> EffectSink<N> for HostEffects<'_, N> {
    fn sync_outcome(&mut self, _file: &FileName) -> SyncOutcome {
        *self.syncs += 1;
        self.net.counts[usize::from(self.from)].syncs += 1;

        // Outcomes that a script or an aimed fault arranged take precedence over random ones.
        if let Some(outcome) = self.scripted_syncs.pop_front() {
            return outcome;
        }
        if std::mem::take(self.fail_next) {
            return SyncOutcome::Failed;
        }
        match self.next_slow_sync.take() {
            Some(SlowSync::Micros(time)) => return self.finish_sync_after(time),
            Some(SlowSync::UntilFinished) => return SyncOutcome::Slow,
            None => {}
        }

        if self.net.scripted || self.net.injector.disabled {
            return SyncOutcome::Durable;
        }
        if self.postponement.try_postpone(*self.syncs) {
            return SyncOutcome::Slow;
        }
        if self
            .try_inject(FaultKind::BadSync, self.faults.bad_sync)
            .is_some()
        {
            return SyncOutcome::Failed;
        }
        if let Some(draw) = self.try_inject(FaultKind::SlowSync, self.faults.slow_sync) {
            let time = draw_within(draw.again(stream::fault::SYNC_TIME), &self.faults.slow_for);
            return self.finish_sync_after(time);
        }
        SyncOutcome::Durable
    }

    #[inline]
    fn send(&mut self, to: Addr, msg: N::Msg) {
        self.net.send(self.from, to, msg);
    }

    fn ret(&mut self, id: OpId, ret: N::Ret, last: bool) {
        self.net.respond(self.from, id, ret, last);
    }

    fn wrote(&mut self, file: &FileName, op: &DiskOp) {
        self.net.counts[usize::from(self.from)].written += size(op) as u64;
        if let Some(digest) = &mut self.net.digest {
            file.hash(digest);
            op.hash(digest);
        }
        let addr = self.addr();
        if let Some(recorder) = &mut self.net.recorder {
            recorder.lines.record_write(self.net.now, addr, file, op);
        }
    }

    fn synced(&mut self, file: &FileName) {
        if let Some(digest) = &mut self.net.digest {
            file.hash(digest);
        }
        let addr = self.addr();
        if let Some(recorder) = &mut self.net.recorder {
            recorder.lines.record_sync(self.net.now, addr, file);
        }
    }

    fn note(&mut self, text: String) {
        let addr = self.addr();
        if let Some(recorder) = &mut self.net.recorder {
            recorder.lines.record_note(self.net.now, addr, text);
        }
    }
}
