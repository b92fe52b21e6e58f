//! Large-scale and lasting faults: power cuts, and permanent failures of nodes and links. Immediate
//! restarts and planned shutdowns are here too.

use crate::check::Checker;
use crate::disk::Kept;
use crate::key::{Draw, FaultKey, FaultKind};
use crate::world::World;
use crate::world::crashes::DiskFate;
use crate::world::stream;
use node::{Addr, Node};

/// How a trace describes each crash in a power cut.
const POWER_CUT: &str = "the power fails, and what was not synced may be lost";

/// The maximum downtime of a node that restarts immediately.
pub(super) const RESTART_MICROS: u64 = 1_000;

impl<N: Node, C: Checker<N>> World<N, C> {
    /// Decides whether a node or a link fails for good, and which nodes postpone their syncs.
    pub(super) fn plan_outages(&mut self) {
        let scenario = self.core.scenario.clone();
        let faults = &scenario.faults;
        let seed = self.core.net.injector.seed;
        let addrs = self.core.net.addrs.clone();
        let targets = |kind| -> Vec<u32> {
            addrs
                .iter()
                .filter(|addr| faults.may_strike(kind, **addr))
                .map(|addr| addr.0)
                .collect()
        };
        let pick = |kind, candidates: &[u32], which| {
            let draw = FaultKey::node(kind, u32::MAX, which).draw(seed);
            candidates
                .get(draw.below(candidates.len() as u64) as usize)
                .copied()
        };

        if faults.node_gone > 0.0
            && let Some(node) = pick(FaultKind::NodeGone, &targets(FaultKind::NodeGone), 0)
        {
            self.plan_once(
                FaultKey::node(FaultKind::NodeGone, node, 0),
                faults.node_gone,
            );
        }

        if faults.link_gone > 0.0 {
            let mut ends = targets(FaultKind::LinkGone);
            let a = pick(FaultKind::LinkGone, &ends, 0);
            ends.retain(|end| Some(*end) != a);
            if let (Some(a), Some(b)) = (a, pick(FaultKind::LinkGone, &ends, 1)) {
                let key = FaultKey::link(FaultKind::LinkGone, a, b, 0);
                self.plan_once(key, faults.link_gone);
            }
        }

        for (i, addr) in addrs.iter().enumerate() {
            let key = FaultKey::node(FaultKind::PostponedSyncs, addr.0, 0);
            let injector = &self.core.net.injector;
            if injector.should_inject(key, faults.postponed_syncs)
                && faults.may_strike(key.kind, *addr)
            {
                self.core.net.record_fault(key);
                self.core.hosts[i].postponement.is_on = true;
            }
        }
    }

    /// With probability `rate`, schedules the fault for a random time before the faults end.
    fn plan_once(&mut self, key: FaultKey, rate: f64) {
        let injector = &self.core.net.injector;
        if injector.should_inject(key, rate) {
            let at = key
                .draw(injector.seed)
                .again(stream::fault::START)
                .below(self.horizon());
            self.schedule_fault(key, None, at);
        }
    }

    /// Crashes all the nodes that a power cut may hit. Returns false if none of them was up.
    pub(super) fn power_cut(&mut self, draw: Draw) -> bool {
        let keeps_nothing = draw.again(stream::fault::UNSYNCED_WRITES).bits() & 1 == 0;
        let mut has_crashed = false;
        for i in 0..self.core.hosts.len() {
            let faults = &self.core.scenario.faults;
            if !faults.may_strike(FaultKind::PowerCut, self.addr(i)) || !self.is_up(i) {
                continue;
            }

            let draw = draw.again(stream::fault::power_cut_of(i));
            if keeps_nothing {
                self.crash_keeping(i, |_, _| Kept::SYNCED);
            } else {
                self.crash(i, draw);
            }
            if let Some(recorder) = self.recorder() {
                recorder.lines.record_power_cut();
            }
            self.show_crash(i, POWER_CUT);
            self.plan_restart(i, draw);
            has_crashed = true;
        }
        has_crashed
    }

    /// Crashes a node and restarts it within a millisecond. Returns false if it can't crash now.
    pub(super) fn crash_and_restart(&mut self, i: usize, draw: Draw) -> bool {
        let crashed = self.try_crash(i, draw, DiskFate::Survives);
        if crashed {
            // The crash has also scheduled an ordinary restart, which does nothing if the node is
            // already up.
            let time_draw = draw.again(stream::fault::RESTART_TIME);
            self.schedule_restart(i, self.now() + 1 + time_draw.below(RESTART_MICROS));
        }
        crashed
    }

    /// Shuts down a node that the system no longer needs.
    pub(super) fn retire(&mut self, i: usize) {
        let first_event = self.recorded_events();
        self.switch_off(i, "it is retired, and never restarts");
        if let Some(recorder) = self.recorder() {
            recorder.lines.record_retirement(first_event);
        }
    }

    /// Shuts down a node for good. `reason` appears in the trace.
    pub(super) fn switch_off(&mut self, i: usize, reason: &str) {
        if std::mem::replace(&mut self.core.hosts[i].gone, true) {
            return;
        }
        self.crash_keeping(i, |_, _| Kept::SYNCED);
        self.show_crash(i, reason);
    }

    /// Cuts a link for good, in both directions. Returns false if there's no node `b`.
    pub(super) fn sever(&mut self, a: u16, b: Addr) -> bool {
        let Some(b) = self.core.net.index_of(b) else {
            return false;
        };
        self.cut_link(a, b);
        self.cut_link(b, a);
        true
    }

    pub(super) fn is_up(&self, i: usize) -> bool {
        self.core.hosts[i].machine.is_up()
    }
}
