//! A minimal [`Env`] for unit tests.

use super::{DiskOp, Env, FileName};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// A node's files in memory, for tests that call handlers without a simulator.
///
/// The disk never fills up or loses a write, and every random choice returns the smallest value.
#[derive(Clone, PartialEq, Eq, Hash, Default, Debug)]
pub struct Files(pub BTreeMap<String, Arc<Vec<u8>>>);

impl Env for Files {
    fn read(&self, file: &str) -> Option<&[u8]> {
        self.0.get(file).map(|content| content.as_slice())
    }

    fn list(&self, prefix: &str) -> Vec<String> {
        let names = self.0.keys().filter(|name| name.starts_with(prefix));
        names.cloned().collect()
    }

    fn free_bytes(&self) -> u64 {
        u64::MAX
    }

    fn apply(&mut self, file: &FileName, op: &DiskOp) {
        let mut content = self.0.remove(&**file);
        op.apply(&mut content);
        if let Some(content) = content {
            self.0.insert(file.to_string(), content);
        }
    }

    fn choose(&mut self, _: u32) -> u32 {
        0
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        within.start
    }
}
