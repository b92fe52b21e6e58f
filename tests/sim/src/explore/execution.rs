//! The choices that the explorer makes *inside* a step: the handler's random draws, and the faults
//! that hit its effects.

use crate::disk::Kept;
use crate::machine::Interruption;
use node::driver::FileName;
use std::time::Duration;

/// The result of one random draw.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Drawn {
    /// From `choose`.
    Number(u32),
    /// From `set_timer_within`.
    Time(Duration),
}

/// A way in which a sync can go wrong.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum BadSync {
    /// The sync lasts until a `finish` step.
    Slow,
    /// The sync fails.
    Failed,
}

/// The draws and faults of one handler. The default has no faults, and draws minimum values.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Execution {
    /// The results of the draws, in order. Any further draw returns its minimum.
    pub draws: Vec<Drawn>,
    /// Where a crash or a pause interrupts the effects.
    pub interruption: Interruption,
    /// The index of the handler's sync that goes wrong, and how it does.
    pub sync: Option<(usize, BadSync)>,
    /// Which unsynced writes survive if the node crashes. A file that isn't listed loses all of
    /// them.
    pub kept: Vec<(FileName, Kept)>,
}
