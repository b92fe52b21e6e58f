//! Head Count: three doors count the people in a hall, also while they cannot reach each other.

use node::Addr;
use serde::{Deserialize, Serialize};

/// What every door knows from the start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// All doors, this one included, in the same order everywhere.
    pub doors: Vec<Addr>,
}

/// What a door's sensor asks that door.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Op {
    /// One person has passed this door. The sensor reports a new passage only when all its earlier ones are confirmed. It can repeat
    /// any passage, which then counts once, and is confirmed again.
    Pass {
        /// At least 1. It grows with each new passage at this door, and can skip numbers. Other doors use the same numbers.
        seq: u64,
        /// 1 for a person who enters, and -1 for a person who leaves.
        change: i64,
    },
    /// Asks how many people are in the hall.
    Read,
}

/// What the door answers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Ret {
    /// Confirms a passage.
    Counted,
    /// The sum of the changes that this door knows of. It can be negative.
    Inside(i64),
}
