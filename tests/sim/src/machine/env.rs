//! Connects a handler's `Ctx` to the simulated disk and to the driver's randomness.

use super::RandomSource;
use crate::disk::Disk;
use crate::shared::Shared;
use node::driver::{DiskOp, Env, FileName, Origin};
use std::ops::Range;
use std::time::Duration;

/// The parts of a machine that a handler borrows while it runs.
pub(super) struct HandlerEnv<'a, R> {
    pub(super) disk: &'a mut Shared<Disk>,
    pub(super) random: &'a mut R,
    /// Collects the source locations of effects, in a detailed trace only.
    pub(super) origins: &'a mut Option<Vec<Origin>>,
    /// Whether a script has corrupted one of the files.
    pub(super) is_damaged: bool,
}

impl<R: RandomSource> Env for HandlerEnv<'_, R> {
    fn read(&self, file: &str) -> Option<&[u8]> {
        self.disk.read(file)
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        self.disk.list(prefix)
    }

    fn free_bytes(&self) -> u64 {
        self.disk.free_bytes()
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        self.disk.write(file, op);
    }

    fn choose(&mut self, n: u32) -> u32 {
        self.random.choose(n)
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        self.random.within(within)
    }

    fn origins(&mut self) -> Option<&mut Vec<Origin>> {
        self.origins.as_mut()
    }

    fn may_be_damaged(&self) -> bool {
        self.is_damaged
    }
}
