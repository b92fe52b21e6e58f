//! The randomness behind a node's `cx.choose` and `cx.set_timer_within`.
//!
//! In a random run, each result depends on the seed, the handler's key, and how many draws that
//! handler has made. Adding or removing other handlers doesn't shift it.

use crate::key::Draw;
use crate::machine::RandomSource;
use crate::small::Map;
use crate::time::micros;
use crate::world::cause::HandlerKey;
use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

// The kinds of draws that aren't faults. Their numbers mustn't collide with those of `FaultKind`.
const WITHIN: u8 = 100;
const CHOOSE: u8 = 101;
pub(super) const MESSAGE: u8 = 102;
pub(super) const CLIENT: u8 = 103;
pub(super) const HANDLER: u8 = 104;
pub(super) const SEARCH: u8 = 105;
pub(super) const RUN: u8 = 106;

/// How close to the start or end of its range a biased timeout is.
const BIAS_WINDOW_MICROS: u64 = 2_000;

/// Where in its range a random timeout falls.
#[derive(Clone, Copy, Default)]
pub(super) enum TimeoutBias {
    /// Anywhere.
    #[default]
    Uniform,
    /// Near the start.
    Short,
    /// Near the end.
    Long,
}

#[derive(Clone, Default)]
pub(super) struct HostRandomness {
    seed: u64,
    /// If set, draws come from the scripted queues, and return the minimum once those are empty.
    is_scripted: bool,
    handler_key: HandlerKey,
    draws: u64,
    /// For each client, the key of its latest operation at this node and the number of tries so
    /// far.
    tries: Map<u32, (HandlerKey, u64)>,
    /// Only a search changes it.
    pub(super) timeout_bias: TimeoutBias,
    pub(super) scripted_times: VecDeque<Duration>,
    pub(super) scripted_choices: VecDeque<u32>,
}

impl HostRandomness {
    pub(super) fn new(seed: Option<u64>) -> Self {
        HostRandomness {
            seed: seed.unwrap_or(0),
            is_scripted: seed.is_none(),
            ..HostRandomness::default()
        }
    }

    pub(super) fn begin(&mut self, handler_key: HandlerKey) {
        self.handler_key = handler_key;
        self.draws = 0;
    }

    /// Like `begin`, for a client's request. All tries of an operation have the same key, but each
    /// has to get different numbers, because a node may use them as IDs.
    pub(super) fn begin_try(&mut self, handler_key: HandlerKey) {
        let (last, tries) = self.tries.entry(handler_key.input_id()).or_default();
        let earlier_tries = if *last == handler_key { *tries } else { 0 };
        *last = handler_key;
        *tries = earlier_tries + 1;

        self.handler_key = handler_key;
        self.draws = earlier_tries << 32;
    }

    fn draw(&mut self, kind: u8) -> Draw {
        self.draws += 1;
        self.handler_key.draw(kind, self.seed).again(self.draws)
    }
}

impl RandomSource for HostRandomness {
    fn choose(&mut self, n: u32) -> u32 {
        if self.is_scripted {
            return self.scripted_choices.pop_front().unwrap_or(0).min(n - 1);
        }
        self.draw(CHOOSE).below(u64::from(n)) as u32
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        if self.is_scripted {
            let time = self.scripted_times.pop_front().unwrap_or(within.start);
            return time.max(within.start).min(within.end);
        }

        let span = micros(within.end.saturating_sub(within.start));
        let window = span.clamp(1, BIAS_WINDOW_MICROS);
        let draw = self.draw(WITHIN);
        let drawn = match self.timeout_bias {
            TimeoutBias::Uniform => draw.below(span.max(1)),
            TimeoutBias::Short => draw.below(window),
            TimeoutBias::Long => span.max(1) - 1 - draw.below(window),
        };
        within.start + Duration::from_micros(drawn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::cause::Cause;

    #[test]
    fn retries_get_fresh_draws_without_affecting_later_operations() {
        let draws = |operations: &[u32]| -> Vec<u32> {
            let mut random = HostRandomness::new(Some(7));
            let draw = |nth: &u32| {
                random.begin_try(Cause::<()>::Op(Some(0), *nth).handler_key(1));
                random.choose(u32::MAX)
            };
            operations.iter().map(draw).collect()
        };
        let retried = draws(&[0, 0, 0, 1]);
        assert!(retried[0] != retried[1] && retried[1] != retried[2]);
        assert_eq!(draws(&[0, 1]), [retried[0], retried[3]]);
    }
}
