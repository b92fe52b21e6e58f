//! Given: numbers that are still unique after a restart.

use node::{Ctx, Node, WallTime, load, save};

/// The file that counts the starts of the node.
const STARTS_FILE: &str = "starts";
/// 1 January 2026, in microseconds since 1970. A simulation begins then, so its numbers are small.
const EPOCH: i64 = 1_767_225_600_000_000;

/// Issues unique numbers. A node that restarts does not issue a number again. Otherwise it could
/// take the answer to a request from before the restart for an answer to a new one.
///
/// A node with an empty disk cannot know whether it has run before. So it begins to count its
/// starts at a number from its wall clock. The clock need not be right: the chance of meeting a
/// certain earlier start is about one in four billion.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Numbers {
    last: u64,
}

impl Numbers {
    /// Counts this start.
    pub fn boot<N: Node>(cx: &mut Ctx<'_, N>) -> Numbers {
        let starts: u32 = load(&cx.disk(), STARTS_FILE).unwrap_or(clock_number(cx.wall()));
        save(&mut cx.disk(), STARTS_FILE, &starts.wrapping_add(1));
        cx.disk().sync(STARTS_FILE);
        Numbers {
            last: u64::from(starts) << 32,
        }
    }

    /// The next number.
    pub fn fresh(&mut self) -> u64 {
        self.last += 1;
        self.last
    }
}

/// A number that changes with each microsecond, and repeats after 71 minutes.
pub(crate) fn clock_number(wall: WallTime) -> u32 {
    wall.as_unix_micros().wrapping_sub(EPOCH) as u32
}
