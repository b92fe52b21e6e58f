//! Enumerates the outcomes of a handler's random draws.
//!
//! The explorer reruns the handler once for each combination, counting like an odometer. For
//! example, a handler that calls `choose(2)` twice gets (0, 0), (0, 1), (1, 0) and (1, 1).

use super::execution::Drawn;
use crate::key::mix;
use crate::machine::RandomSource;
use std::ops::Range;
use std::time::Duration;

struct Draw {
    value: Drawn,
    /// The index of the outcome in the current combination.
    chosen: u32,
    outcomes: u32,
}

/// A random source that yields one combination of outcomes after another.
pub(super) struct Branches {
    /// The length of a tick, in tick mode.
    tick: Option<Duration>,
    /// If set, `choose` has a single outcome, which is derived from this seed.
    seed: Option<u64>,
    draws: Vec<Draw>,
    next_draw: usize,
}

impl Branches {
    pub(super) fn new(tick: Option<Duration>, seed: Option<u64>) -> Self {
        Branches {
            tick,
            seed,
            draws: Vec::new(),
            next_draw: 0,
        }
    }

    /// Goes back to the first draw. Call this before each run of the handler.
    pub(super) fn rewind(&mut self) {
        self.next_draw = 0;
    }

    /// Moves on to the next combination. Returns false if there are no more.
    pub(super) fn advance(&mut self) -> bool {
        while let Some(last) = self.draws.last_mut() {
            last.chosen += 1;
            if last.chosen < last.outcomes {
                return true;
            }
            self.draws.pop();
        }
        false
    }

    /// Returns the current combination. Trailing minimum values are left out, since a replay
    /// defaults to those.
    pub(super) fn drawn(&self) -> Vec<Drawn> {
        let len = self
            .draws
            .iter()
            .rposition(|draw| draw.chosen > 0 || matches!(draw.value, Drawn::Number(1..)))
            .map_or(0, |i| i + 1);
        self.draws[..len].iter().map(|draw| draw.value).collect()
    }

    /// Makes the next draw. `value` maps the index of an outcome to its value.
    fn draw(&mut self, outcomes: u32, value: impl FnOnce(u32) -> Drawn) -> Drawn {
        if self.next_draw == self.draws.len() {
            let value = Drawn::Number(0);
            self.draws.push(Draw {
                value,
                chosen: 0,
                outcomes,
            });
        }

        let draw = &mut self.draws[self.next_draw];
        self.next_draw += 1;
        draw.value = value(draw.chosen);
        draw.value
    }
}

impl RandomSource for Branches {
    fn choose(&mut self, n: u32) -> u32 {
        let (first, outcomes) = match self.seed {
            Some(seed) => {
                let bits = mix(seed ^ mix(self.next_draw as u64));
                let only_outcome = (bits % u64::from(n.max(1))) as u32;
                (only_outcome, 1)
            }
            None => (0, n),
        };
        match self.draw(outcomes, |chosen| Drawn::Number(first + chosen)) {
            Drawn::Number(n) => n,
            Drawn::Time(_) => 0,
        }
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        // In untimed mode, a timer can fire at any point, so its duration doesn't matter.
        let Some(tick) = self.tick else {
            return within.start;
        };

        let span = within.end.saturating_sub(within.start).as_micros();
        let outcomes = span.div_ceil(tick.as_micros().max(1)).max(1) as u32;
        match self.draw(outcomes, |i| Drawn::Time(within.start + tick * i)) {
            Drawn::Time(time) => time,
            Drawn::Number(_) => within.start,
        }
    }
}
