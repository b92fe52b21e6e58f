//! Converts a duration on a node's clock to bounds in true time, assuming that no clock drifts by
//! more than [`DRIFT_PPM`].

use std::time::Duration;

/// The default limit on how fast or slow a clock may run, in parts per million.
pub const DRIFT_PPM: u32 = 10_000;

const MILLION: u32 = 1_000_000;
/// Clocks count whole microseconds, so the difference of two readings is off by less than this.
const ROUNDING: Duration = Duration::from_micros(2);

/// Returns the most true time that can pass while a node's clock advances by `time`.
pub fn longest(time: Duration) -> Duration {
    time * MILLION / (MILLION - DRIFT_PPM) + ROUNDING
}

/// Returns the least true time that can pass while a node's clock advances by `time`.
pub fn shortest(time: Duration) -> Duration {
    (time * MILLION / (MILLION + DRIFT_PPM)).saturating_sub(ROUNDING)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::Clock;
    use node::LocalTime;

    #[test]
    fn no_clock_leaves_the_bounds() {
        let bound = DRIFT_PPM as i32;
        for ppm in [-bound, 1 - bound, -1, 0, 1, bound - 1, bound] {
            let mut clock = Clock::with_ppm(ppm);
            clock.reset(1_234);
            for (from, time) in
                (1_234..1_434).flat_map(|from| [1, 99, 100, 1_000_000].map(|time| (from, time)))
            {
                let until = LocalTime::from_micros(clock.local(from).as_micros() + time);
                let took = Duration::from_micros(clock.true_time(until).as_micros() - from);
                let time = Duration::from_micros(time);
                assert!(
                    (shortest(time)..=longest(time)).contains(&took),
                    "{ppm} ppm: {time:?} took {took:?}"
                );
            }
        }
    }
}
