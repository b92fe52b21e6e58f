//! Random numbers from a seed, so that a run can be repeated.

use rand::rngs::Xoshiro256PlusPlus;
use rand::{RngExt, SeedableRng};

/// A stream of random numbers.
pub struct Draw(pub Xoshiro256PlusPlus);

impl Draw {
    /// The stream of this seed.
    pub fn new(seed: u64) -> Draw {
        Draw(Xoshiro256PlusPlus::seed_from_u64(seed))
    }
    /// The next number.
    pub fn next(&mut self) -> u64 {
        self.0.random()
    }
    /// A number below `n`, which is at least 1.
    pub fn below(&mut self, n: u64) -> u64 {
        self.0.random_range(0..n)
    }
}
