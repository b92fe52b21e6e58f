//! Jump hash again, of four keys at a time: the same answers, laid out for speed. It stands here and
//! not in the lab, where it would tell how a task is done.

use std::num::NonZeroU32;

/// `jump` of four keys side by side. One key at a time waits, at its last jump, for the processor to notice
/// that it was the last; four that all take as many steps as the longest of them have one such surprise together.
pub fn jump_four(keys: [u64; 4], buckets: NonZeroU32) -> [u32; 4] {
    let buckets = i64::from(buckets.get());
    let mut random = keys;
    let mut at = [0_i64; 4];
    let mut next = [0_i64; 4];
    while next.iter().any(|next| *next < buckets) {
        for i in 0..4 {
            let jumps = next[i] < buckets;
            at[i] = if jumps { next[i] } else { at[i] };
            random[i] = random[i]
                .wrapping_mul(2_862_933_555_777_941_757)
                .wrapping_add(1);
            let part = (1_u64 << 31) as f64 / ((random[i] >> 33) + 1) as f64;
            let there = ((at[i] + 1) as f64 * part) as i64;
            next[i] = if jumps { there } else { next[i] };
        }
    }
    at.map(|bucket| u32::try_from(bucket).expect("a bucket is below their number"))
}
