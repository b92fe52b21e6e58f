//! The made-up histories that an instructor's seed key adds. They expose a checker that has
//! memorized the public ones.
//!
//! They come from the same generators as the public histories, so they don't ask anything new of a
//! checker, and a key can't change a correct checker's result. Catches don't count if the checker
//! raises a false alarm about a run or a history that the key adds, or if it finds every wrong
//! response in the public histories but misses one in these.

use super::{long, small};
use dist_testing::{Call, Outcome};
use sim::Draw;

const SMALL_HISTORIES: u64 = 1_000;
/// Each of these comes with [`long::COPIES`] changed copies.
const LONG_HISTORIES: u64 = 3;

#[derive(Clone, Copy)]
pub struct Key(pub u64);

impl Key {
    /// Returns the key that the test was started with, or `None` for the public seeds, whose key
    /// is zero.
    pub fn from_env() -> Option<Key> {
        let digits = sim::internal::seed_key::get()?.as_bytes();
        let fold = |key, digit: &u8| Draw::new(key, u64::from(*digit)).bits();
        digits.iter().any(|digit| *digit != b'0').then(|| Key(digits.iter().fold(0, fold)))
    }

    /// Some of these histories keep every promise, and some don't.
    pub fn histories(self, with_claims: bool) -> impl Iterator<Item = Vec<Call>> {
        let seed = move |nth| Draw::new(self.0, nth).bits();
        // There are so few shorter histories that the public ones include most of them.
        let small = move |nth| small::history(seed(nth), 4 + nth % 3, with_claims);
        let long = move |nth| long::with_copies(seed(SMALL_HISTORIES + nth), with_claims);
        (0..SMALL_HISTORIES).map(small).chain((0..LONG_HISTORIES).flat_map(long))
    }

    /// Moves every start and end to a new position, but keeps their order. That's all a position
    /// means, so the same responses are wrong.
    pub fn retime(self, history: &[Call]) -> Vec<Call> {
        const STRETCH: u64 = 4;
        let moved = |position| STRETCH * position + Draw::new(self.0, position).below(STRETCH);

        let mut history = history.to_vec();
        for call in &mut history {
            call.start = moved(call.start);
            if let Outcome::Done { end } | Outcome::Rejected { end } | Outcome::Listed { end, .. } =
                &mut call.outcome
            {
                *end = moved(*end);
            }
        }
        history
    }
}
