//! How much may stand in the table: its names are counted, their bytes now and then.

use dist_lock::LockTable;
use node::LocalTime;
use std::time::Duration;

/// After so long it is worth counting again what may have been taken away.
const RECOUNT_INTERVAL: Duration = Duration::from_secs(1);

/// The bytes in the table, at most. Every way to put a lease there passes here; of the many ways to take one away,
/// its own end among them, the next count tells.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct TableUsage {
    counted: usize,
    counted_at: LocalTime,
    /// Put there since.
    added: usize,
}

impl TableUsage {
    pub fn count(table: &mut LockTable, now: LocalTime) -> TableUsage {
        TableUsage {
            counted: table.purge(now),
            counted_at: now,
            added: 0,
        }
    }

    /// Whether `bytes` more fit below `limit`; if so, they are taken to be there.
    pub fn try_reserve(
        &mut self,
        bytes: usize,
        limit: usize,
        table: &mut LockTable,
        now: LocalTime,
    ) -> bool {
        let fits = |usage: &TableUsage| usage.counted + usage.added + bytes <= limit;
        // A count costs as much as the table is long: not for every command that finds it full.
        let recount_is_due = self.added >= limit / 16 || now - self.counted_at >= RECOUNT_INTERVAL;
        if !fits(self) && recount_is_due {
            *self = TableUsage::count(table, now);
        }

        let fits = fits(self);
        if fits {
            self.added += bytes;
        }
        fits
    }
}
