//! What a machine needs from its driver, and what it reports to it.

use node::driver::{DiskOp, FileName};
use node::{Addr, Node, OpId};
use std::ops::Range;
use std::time::Duration;

/// The source of a handler's randomness.
pub trait RandomSource {
    /// A number below `n`; `n` is at least 1.
    fn choose(&mut self, n: u32) -> u32;

    /// A duration in `within`, for a timer.
    fn within(&mut self, within: Range<Duration>) -> Duration;
}

/// The result of one sync effect.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum SyncOutcome {
    /// The file is durable at once.
    Durable,
    /// The sync takes a while: this effect and all later ones of the node wait for
    /// [`crate::machine::Machine::finish_sync`], while the node continues to handle events.
    Slow,
    /// The sync fails: the node stops here, or retries, as its `on_sync_failed` decides.
    Failed,
}

/// Receives a node's effects, in order.
pub trait EffectSink<N: Node> {
    /// Decides on the sync of `file`.
    fn sync_outcome(&mut self, _file: &FileName) -> SyncOutcome {
        SyncOutcome::Durable
    }

    /// A message leaves.
    fn send(&mut self, to: Addr, msg: N::Msg);

    /// A client gets an answer.
    fn ret(&mut self, id: OpId, ret: N::Ret, last: bool);

    /// A write is pending from here on.
    fn wrote(&mut self, _file: &FileName, _op: &DiskOp) {}

    /// A file is durable.
    fn synced(&mut self, _file: &FileName) {}

    /// A note that the learner's code leaves in the trace.
    fn note(&mut self, _text: String) {}
}

/// Where the effects of one handler are interrupted. The count is that of the effects carried out before it, without
/// notes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub enum Interruption {
    /// Nowhere: all effects are carried out.
    #[default]
    Never,
    /// The node crashes after this number of effects (the caller calls [`crate::machine::Machine::crash`]).
    CrashAfter(usize),
    /// The node is paused after this number of effects; the others leave when it resumes.
    PauseAfter(usize),
}

/// How far a machine has carried out its effects.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[must_use = "a machine that is at its crash point or has stopped must be crashed"]
pub enum Progress {
    /// All effects are carried out.
    Done,
    /// Some effects wait, behind a pause or a slow sync.
    Held,
    /// The machine is at the crash point of [`Interruption::CrashAfter`]: crash it.
    CrashPoint,
    /// The node stopped itself at an effect: crash the machine.
    Stopped(Stop),
}

/// Why a node stopped itself.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Stop {
    /// A write did not fit on the disk.
    DiskFull(FileName),
    /// A sync failed.
    SyncFailed(FileName),
    /// It panicked with a message that the scenario allows ([`crate::Scenario::stops_on`]).
    Said(String),
}
