//! What the tests of a whole lab share. Each lab has such a test in its `everything.rs`.
//!
//! A graded swarm switches off what its stage does not teach. These tests switch everything on: each run has its own mix of
//! roles, settings and fault rates. `tests/docs/bugs.md` says how to run one, and how to replay a failure.

use node::Node;
use sim::{Draw, Faults, ms};
use std::ops::Range;
use std::time::Duration;

/// The number of mixes under one seed key, and the number of runs unless `LAB_SEEDS` asks for more.
pub const RUNS: u64 = 300;

/// One scenario for each of the [`RUNS`] mixes. Another `LAB_SEED_KEY` gives other mixes, and not only other seeds.
pub fn scenarios<S>(mut build: impl FnMut(&mut Mix) -> S) -> Vec<S> {
    let key = std::env::var("LAB_SEED_KEY").unwrap_or_default();
    let fold = |sum, byte| Draw::new(sum, u64::from(byte)).bits();
    let key = key.bytes().fold(0, fold);
    let mixes = (0..RUNS).map(|number| Mix(Draw::new(key, number)));
    mixes.map(|mut mix| build(&mut mix)).collect()
}

/// The random choices that make one scenario.
pub struct Mix(Draw);

impl Mix {
    /// One of the options, each with the same probability.
    pub fn one_of<T: Clone>(&mut self, options: &[T]) -> T {
        self.0 = self.0.again(1);
        options[self.0.below(options.len() as u64) as usize].clone()
    }

    /// True in half of the mixes.
    pub fn either(&mut self) -> bool {
        self.one_of(&[false, true])
    }

    /// A fault's rate, from 0 to `most`. Some mixes lack the fault, because a frequent fault hides the bugs that need a calm system.
    pub fn rate(&mut self, most: f64) -> f64 {
        most * self.one_of(&[0.0, 0.1, 0.3, 1.0])
    }

    /// The length of a delay or an outage. It stays well below one of the `timeouts`, or reaches it, or goes well beyond it.
    pub fn outage(&mut self, timeouts: &[Duration]) -> Range<Duration> {
        let longest = self.one_of(timeouts).mul_f64(self.one_of(&[0.3, 1.2, 3.0]));
        ms(1)..longest.max(ms(2))
    }

    /// The faults of a network, of processes, of clocks and of disks that keep what was synced. The lab's `timeouts` set their
    /// lengths. A lab adds the other faults of its world, such as a lost disk.
    pub fn faults<N: Node>(&mut self, timeouts: &[Duration]) -> Faults<N> {
        Faults {
            slot: self.one_of(timeouts).mul_f64(self.one_of(&[0.1, 0.3, 1.0])),
            drop: self.rate(0.2),
            duplicate: self.rate(0.2),
            late: self.rate(0.2),
            late_by: self.outage(timeouts),
            partition: self.rate(0.1),
            partition_for: self.outage(timeouts),
            crash: self.rate(0.05),
            crash_in_handler: self.rate(0.01),
            power_cut: self.rate(0.005),
            down_for: self.outage(timeouts),
            pause: self.rate(0.05),
            pause_in_handler: self.rate(0.01),
            pause_for: self.outage(timeouts),
            wall_step: self.rate(0.02),
            drift: 0.5,
            slow_sync: self.rate(0.1),
            slow_for: self.outage(timeouts),
            postponed_syncs: self.rate(0.3),
            bad_sync: self.rate(0.005),
            full_disk: self.rate(0.005),
            cancel: self.rate(0.1),
            ..Faults::none()
        }
    }
}
