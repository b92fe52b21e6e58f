//! The optional `[limits]` table in `lab.toml`, which overrides the default resource limits.

use crate::limits::Limits;
use serde::Deserialize;
use std::time::Duration;

const DEFAULT_COMPILER_SECONDS: u64 = 180;
const DEFAULT_COMPILER_MIB: u64 = 4096;
const MAX_COMPILER_FILE_BYTES: u64 = 1 << 30;

#[derive(Debug, Default, Deserialize)]
pub struct LimitsTable {
    wall_seconds: Option<u64>,
    cpu_seconds: Option<u64>,
    memory_mib: Option<u64>,
    output_mib: Option<u64>,
    compiler_seconds: Option<u64>,
    compiler_mib: Option<u64>,
}

impl LimitsTable {
    /// Returns the limits for one test.
    pub fn for_test(&self) -> Limits {
        let default = Limits::default();
        let bytes_or = |mib: Option<u64>, default| mib.map_or(default, |mib| mib << 20);
        Limits {
            wall: self.wall_seconds.map_or(default.wall, Duration::from_secs),
            cpu_seconds: self.cpu_seconds.unwrap_or(default.cpu_seconds),
            memory_bytes: bytes_or(self.memory_mib, default.memory_bytes),
            output_bytes: bytes_or(self.output_mib, default.output_bytes),
        }
    }

    /// Returns the limits for compiling one target. For comparison, the largest target (a stage of
    /// Raft) was measured at 20 s of CPU time and 0.9 GiB of memory.
    pub fn for_compiler(&self) -> Limits {
        let seconds = self.compiler_seconds.unwrap_or(DEFAULT_COMPILER_SECONDS);
        Limits {
            wall: Duration::from_secs(seconds),
            cpu_seconds: seconds,
            memory_bytes: self.compiler_mib.unwrap_or(DEFAULT_COMPILER_MIB) << 20,
            output_bytes: MAX_COMPILER_FILE_BYTES,
        }
    }
}
