//! Enumerates what a crash can leave of a disk's unsynced writes, so that the explorer can try each
//! case. Torn writes are only sampled, at up to three lengths.

use crate::disk::{Disk, Kept};
use node::driver::{DiskOp, FileName};

/// Returns every combination of the files' outcomes. A combination doesn't list the files that lose
/// all their unsynced writes.
pub(super) fn crash_outcomes(disk: &Disk, allows_torn: bool) -> Vec<Vec<(FileName, Kept)>> {
    let mut outcomes = vec![Vec::new()];
    for (file, pending) in disk.pending() {
        let mut extended = Vec::new();
        for kept in file_outcomes(pending, allows_torn) {
            for outcome in &outcomes {
                let mut outcome: Vec<_> = outcome.clone();
                if kept != Kept::SYNCED {
                    outcome.push((file.clone(), kept));
                }
                extended.push(outcome);
            }
        }
        outcomes = extended;
    }
    outcomes
}

/// Returns every prefix of `pending`. With `allows_torn`, the append after the prefix can also keep
/// its first byte, its first half, or all but its last byte.
fn file_outcomes(pending: &[DiskOp], allows_torn: bool) -> Vec<Kept> {
    let mut outcomes = Vec::new();
    for whole in 0..=pending.len() {
        outcomes.push(Kept { whole, torn: 0 });
        if allows_torn && let Some(DiskOp::Append(bytes)) = pending.get(whole) {
            let mut torn_lens = vec![1, bytes.len() / 2, bytes.len().saturating_sub(1)];
            torn_lens.retain(|torn| (1..bytes.len()).contains(torn));
            torn_lens.dedup();
            outcomes.extend(torn_lens.into_iter().map(|torn| Kept { whole, torn }));
        }
    }
    outcomes
}
