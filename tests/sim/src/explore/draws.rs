//! [`Branches`]: enumerates a handler's randomness. The handler runs once for each combination of results of its draws.

use super::execution::Drawn;
use crate::key::mix;
use crate::machine::RandomSource;
use std::ops::Range;
use std::time::Duration;

struct Draw {
    value: Drawn,
    chosen: u32,
    outcomes: u32,
}

/// The random source that yields one combination of results after another.
pub(super) struct Branches {
    /// The length of a tick, in tick mode.
    tick: Option<Duration>,
    /// If set, `choose` has only one result, which follows from this number.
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

    /// Call this before each run of the handler.
    pub(super) fn rewind(&mut self) {
        self.next_draw = 0;
    }

    /// Advances to the next combination; false if there is none.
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

    /// The results of the draws, without the minimum values at the end.
    pub(super) fn drawn(&self) -> Vec<Drawn> {
        let len = self
            .draws
            .iter()
            .rposition(|draw| draw.chosen > 0 || matches!(draw.value, Drawn::Number(1..)))
            .map_or(0, |i| i + 1);
        self.draws[..len].iter().map(|draw| draw.value).collect()
    }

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
            Some(seed) => (
                (mix(seed ^ mix(self.next_draw as u64)) % u64::from(n.max(1))) as u32,
                1,
            ),
            None => (0, n),
        };
        match self.draw(outcomes, |chosen| Drawn::Number(first + chosen)) {
            Drawn::Number(n) => n,
            Drawn::Time(_) => 0,
        }
    }

    fn within(&mut self, within: Range<Duration>) -> Duration {
        // Untimed, any timer may fire at any moment whatever was drawn.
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
