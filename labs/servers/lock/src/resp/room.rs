//! Enforces the limit on the table's size in bytes, without scanning the table for every command.

use dist_lock::LockTable;
use node::LocalTime;
use std::time::Duration;

/// After this long, a table that seems full is worth counting again.
const RECOUNT_INTERVAL: Duration = Duration::from_secs(1);

/// An upper bound on the size of the table, in bytes.
///
/// Every insertion is added right away. Leases can disappear in many ways, including by expiring,
/// so removals only show up in the next full count.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct TableUsage {
    counted: usize,
    counted_at: LocalTime,
    /// The bytes reserved since the last count.
    added: usize,
}

impl TableUsage {
    /// Purges the expired leases from `table`, and measures the rest.
    pub fn count(table: &mut LockTable, now: LocalTime) -> TableUsage {
        TableUsage {
            counted: table.purge(now),
            counted_at: now,
            added: 0,
        }
    }

    /// Reserves `bytes` and returns true, unless that would exceed `limit`.
    pub fn try_reserve(
        &mut self,
        bytes: usize,
        limit: usize,
        table: &mut LockTable,
        now: LocalTime,
    ) -> bool {
        let fits = |usage: &TableUsage| usage.counted + usage.added + bytes <= limit;
        // Counting scans the whole table, so we can't do it for every command that finds the table
        // full.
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
