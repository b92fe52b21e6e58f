//! A node's monotonic clock and wall clock, as functions of true time.
//!
//! All plain integers that stand for times are in microseconds, and `now` is always true time.

use crate::time::SimTime;
use node::{LocalTime, WallTime};

/// Where the wall clocks of every run start: 2026-01-01, as a Unix time.
const EPOCH: i64 = 1_767_225_600_000_000;
const MILLION: i64 = 1_000_000;

/// A monotonic clock that can drift, and a wall clock that can jump.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Clock {
    /// The true time of the last boot or change of rate.
    base_true: u64,
    /// What the monotonic clock read at that time.
    base_local: u64,
    /// How fast the monotonic clock runs, in parts per million. A slow clock has a negative value.
    ppm: i32,
    /// The sum of the wall clock's jumps.
    wall_offset: i64,
}

impl Clock {
    #[cfg(test)]
    pub(crate) fn with_ppm(ppm: i32) -> Self {
        Clock {
            ppm,
            ..Clock::default()
        }
    }

    /// Restarts the monotonic clock from zero, as a boot does.
    pub(crate) fn reset(&mut self, now: u64) {
        self.base_true = now;
        self.base_local = 0;
    }

    /// Changes the rate of the monotonic clock without changing its current reading.
    pub(crate) fn set_ppm(&mut self, now: u64, ppm: i32) {
        self.base_local = self.local(now).as_micros();
        self.base_true = now;
        self.ppm = ppm;
    }

    pub(crate) fn step_wall(&mut self, offset: i64) {
        self.wall_offset = self.wall_offset.saturating_add(offset);
    }

    #[inline]
    pub(crate) fn local(&self, now: u64) -> LocalTime {
        let elapsed = now.saturating_sub(self.base_true);
        if self.ppm == 0 {
            return LocalTime::from_micros(self.base_local + elapsed);
        }

        let drift = (elapsed as i64)
            .saturating_mul(i64::from(self.ppm))
            .div_euclid(MILLION);
        LocalTime::from_micros((self.base_local + elapsed).saturating_add_signed(drift))
    }

    pub(crate) fn wall(&self, now: u64) -> WallTime {
        WallTime::from_unix_micros(
            EPOCH
                .saturating_add(now as i64)
                .saturating_add(self.wall_offset),
        )
    }

    /// Returns the earliest true time at which the monotonic clock reads at least `local`, at its
    /// current rate. It may be in the past.
    #[inline]
    pub(crate) fn true_time(&self, local: LocalTime) -> SimTime {
        // We need 128 bits because a timer that's set to "never" is due at `u64::MAX`, which would
        // be in the past as an `i64`.
        let mut elapsed = i128::from(local.as_micros()) - i128::from(self.base_local);
        if self.ppm != 0 {
            let scaled = elapsed * i128::from(MILLION);
            let rate = i128::from(MILLION + i64::from(self.ppm));
            elapsed = scaled.div_euclid(rate) + i128::from(scaled.rem_euclid(rate) != 0);
        }

        let at = i128::from(self.base_true) + elapsed;
        SimTime(at.clamp(0, i128::from(u64::MAX)) as u64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_maximum_local_time_stays_in_the_future() {
        for ppm in [-50_000, 0, 10_000] {
            let mut clock = Clock::with_ppm(ppm);
            clock.reset(1_234);
            let never = clock.true_time(LocalTime::from_micros(u64::MAX));
            assert!(never.as_micros() > u64::MAX / 2, "{ppm} {never:?}");
        }
    }

    #[test]
    fn true_time_is_the_earliest_time_with_that_reading() {
        for ppm in [-50_000, -9_999, -1, 0, 1, 777, 10_000] {
            let mut clock = Clock::with_ppm(ppm);
            clock.reset(1_234);
            for local in [0, 1, 999, 10_007, 123_456_789] {
                let local = LocalTime::from_micros(local);
                let at = clock.true_time(local).as_micros();
                assert!(clock.local(at) >= local, "{ppm} {local:?}");
                if at > 1_234 {
                    assert!(clock.local(at - 1) < local, "{ppm} {local:?}");
                }
            }
        }
    }
}
