//! A node's two clocks: a monotonic one for durations, and a wall clock for dates. They have
//! separate types so that you can't mix them up.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::{Add, Sub};
use std::time::Duration;

/// A reading of one node's monotonic clock, in microseconds since that node's boot.
///
/// This clock never goes backward, but it may run a little fast or slow (drift), and it starts over
/// at each boot. A reading means nothing on another node or after a restart, so you can't serialize
/// it.
///
/// On a real machine, the clock may stop while a laptop sleeps or a virtual machine is paused,
/// which never happens in the simulator. The node can then wake up and trust a lease that expired
/// long ago. To be safe even then, you need a fencing token.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct LocalTime(u64);

impl LocalTime {
    /// Returns the time `micros` microseconds after boot. This is for drivers. In a node, add a
    /// `Duration` to [`crate::Ctx::now`] instead.
    pub const fn from_micros(micros: u64) -> Self {
        LocalTime(micros)
    }

    /// Microseconds since boot.
    pub const fn as_micros(self) -> u64 {
        self.0
    }

    /// Returns how much time has passed since `earlier`, or zero if `earlier` is actually later.
    pub fn since(self, earlier: LocalTime) -> Duration {
        Duration::from_micros(self.0.saturating_sub(earlier.0))
    }
}

impl Add<Duration> for LocalTime {
    type Output = LocalTime;
    fn add(self, after: Duration) -> LocalTime {
        LocalTime(self.0.saturating_add(micros(after)))
    }
}
impl Sub<LocalTime> for LocalTime {
    type Output = Duration;
    fn sub(self, earlier: LocalTime) -> Duration {
        self.since(earlier)
    }
}
impl fmt::Debug for LocalTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Say which clock this is, or readers would compare it with times from other clocks.
        write!(f, "{}.{:03} ms (own clock)", self.0 / 1000, self.0 % 1000)
    }
}

/// A reading of one node's wall clock, in microseconds since 1970 (UTC). That clock can jump
/// forward or backward at any time, because an operator or NTP can set it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct WallTime(i64);

impl WallTime {
    /// The date `micros` microseconds after the Unix epoch.
    pub const fn from_unix_micros(micros: i64) -> Self {
        WallTime(micros)
    }

    /// Microseconds since the Unix epoch.
    pub const fn as_unix_micros(self) -> i64 {
        self.0
    }
}

/// Converts a duration to whole microseconds, saturating at `u64::MAX`.
pub(crate) fn micros(d: Duration) -> u64 {
    u64::try_from(d.as_micros()).unwrap_or(u64::MAX)
}
