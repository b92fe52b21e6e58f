//! The interface between a machine and its driver, which is either the simulator or the explorer.
//!
//! The driver supplies randomness and receives the node's effects. The machine reports how far it
//! got.

use node::driver::{DiskOp, FileName};
use node::{Addr, Node, OpId};
use std::ops::Range;
use std::time::Duration;

/// The source of a handler's randomness.
pub trait RandomSource {
    /// Returns a number below `n`, which is at least 1.
    fn choose(&mut self, n: u32) -> u32;

    /// Returns a duration in this range, for a timer.
    fn within(&mut self, within: Range<Duration>) -> Duration;
}

/// The result of one sync effect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SyncOutcome {
    /// The file is durable immediately.
    Durable,
    /// The sync takes until [`crate::machine::Machine::finish_sync`]. The node keeps handling
    /// events, but all of its later effects wait.
    Slow,
    /// The sync fails, and the node's `on_sync_failed` decides whether to stop or to retry.
    Failed,
}

/// Receives a node's effects, in order.
pub trait EffectSink<N: Node> {
    /// Decides what happens to a sync of `file`.
    fn sync_outcome(&mut self, _file: &FileName) -> SyncOutcome {
        SyncOutcome::Durable
    }

    /// Sends a message.
    fn send(&mut self, to: Addr, msg: N::Msg);

    /// Sends a response to a client. `last` says whether it's the final one.
    fn ret(&mut self, id: OpId, ret: N::Ret, last: bool);

    /// Reports that a write is now pending.
    fn wrote(&mut self, _file: &FileName, _op: &DiskOp) {}

    /// Reports that a file is now durable.
    fn synced(&mut self, _file: &FileName) {}

    /// Reports a note that the node wants in the trace.
    fn note(&mut self, _text: String) {}
}

/// A fault partway through a handler's effects. Notes don't count as effects here.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Interruption {
    /// All effects are carried out.
    #[default]
    Never,
    /// The node crashes after this many effects. The driver has to call
    /// [`crate::machine::Machine::crash`].
    CrashAfter(usize),
    /// The node is paused after this many effects. The rest are carried out when it resumes.
    PauseAfter(usize),
}

/// How far a machine got with its effects.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[must_use = "a machine that is at its crash point or has stopped must be crashed"]
pub enum Progress {
    /// All effects were carried out.
    Done,
    /// Some effects are waiting for a pause or a slow sync to end.
    Held,
    /// The machine reached its [`Interruption::CrashAfter`], so the driver has to crash it.
    CrashPoint,
    /// The node stopped itself, so the driver has to crash the machine.
    Stopped(Stop),
}

/// Why a node stopped itself.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Stop {
    /// A write didn't fit on the disk.
    DiskFull(FileName),
    /// A sync failed.
    SyncFailed(FileName),
    /// It panicked with a message that the scenario allows ([`crate::Scenario::stops_on`]).
    Said(String),
}
