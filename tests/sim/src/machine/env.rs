//! [`HandlerEnv`]: the disk and the randomness that a handler reaches through its context.

use super::RandomSource;
use crate::disk::Disk;
use crate::shared::Shared;
use node::driver::{DiskOp, Env, FileName, Origin};
use std::ops::Range;
use std::time::Duration;

pub(super) struct HandlerEnv<'a, R> {
    pub(super) disk: &'a mut Shared<Disk>,
    pub(super) random: &'a mut R,
    pub(super) origins: &'a mut Option<Vec<Origin>>,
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
