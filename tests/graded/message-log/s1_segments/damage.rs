//! Stage 1: tests invalid headers with a valid checksum, and damage in the middle of a segment.

use super::{crc32c, found};
use crate::support::batches::*;
use dist_message_log::{Offset, next_batch, recover};
use sim::Test;

/// Updates a batch's checksum to match its contents.
fn sealed(mut bytes: Vec<u8>) -> Vec<u8> {
    let checksum = crc32c(&bytes[21..]);
    bytes[17..21].copy_from_slice(&checksum.to_be_bytes());
    bytes
}

/// Checks batches with a valid checksum, but a wrong magic byte, record count or length.
pub fn a_right_checksum_is_not_enough(t: &mut Test) {
    let two = batch(0, 2).bytes().to_vec();
    for magic in [0, 1, 3] {
        let mut bytes = two.clone();
        bytes[16] = magic;
        is_not_whole(t, &bytes, &format!("a batch with magic byte {magic}"));
    }
    let with = |delta: u32, records: u32| {
        let mut bytes = two.clone();
        bytes[23..27].copy_from_slice(&delta.to_be_bytes());
        bytes[57..61].copy_from_slice(&records.to_be_bytes());
        sealed(bytes)
    };
    for (delta, records) in [(1, 1), (1, 0), (0, 0), (u32::MAX, 2), (u32::MAX / 2, 2), (1, 1 << 31)]
    {
        let text = format!("a batch with last offset delta {delta} and {records} records");
        is_not_whole(t, &with(delta, records), &text);
    }
    // These two numbers are consistent if they're read as signed, so accept anything but a panic.
    next_batch(&with(u32::MAX, 0));
    for length in [9u32, 20, 48] {
        let mut bytes = two[..12 + length as usize].to_vec();
        bytes[8..12].copy_from_slice(&length.to_be_bytes());
        is_not_whole(
            t,
            &sealed(bytes),
            &format!("a batch of length {length} (too short for a header)"),
        );
    }
}

/// Checks that an invalid batch counts as damage if an intact one follows it, no matter what made
/// it invalid.
pub fn an_intact_batch_proves_damage(t: &mut Test) {
    let batches = [batch(10, 1), batch(11, 2), batch(13, 1)];
    let bytes = joined(&batches);
    let ends: Vec<usize> = (0..=3).map(|n| joined(&batches[..n]).len()).collect();
    for bad in 0..2 {
        let wanted = || (batches[..bad].to_vec(), ends[bad] as u64, true);
        // The base offset, each end of the length, the magic, the checksum, a record.
        for at in [7, 8, 10, 11, 16, 17, 70] {
            let mut changed = bytes.clone();
            changed[ends[bad] + at] ^= 0x40;
            let text = format!("byte {at} of batch {} of three has changed", bad + 1);
            found(t, &recover(&changed, Offset(10)), wanted(), &text);
        }
        let mut zeros = bytes.clone();
        zeros[ends[bad]..ends[bad + 1]].fill(0);
        let text = format!("batch {} of three is all zeros", bad + 1);
        found(t, &recover(&zeros, Offset(10)), wanted(), &text);
    }
    let shifted = [&bytes[..ends[2]], &[0], &bytes[ends[2]..]].concat();
    let wanted = (batches[..2].to_vec(), ends[2] as u64, true);
    found(t, &recover(&shifted, Offset(10)), wanted, "a stray byte comes before the last batch");
    let cases = [
        (vec![batch(11, 1)], 0, "its only batch starts at 11"),
        (vec![batch(10, 1), batch(10, 1)], 1, "the same batch is there twice"),
        (vec![batch(10, 1), batch(12, 1)], 1, "offset 11 is missing"),
    ];
    for (all, count, what) in cases {
        let scan = recover(&joined(&all), Offset(10));
        let wanted = (all[..count].to_vec(), joined(&all[..count]).len() as u64);
        let text = format!("the segment starts at 10, and {what}: (batches, good_len)");
        t.check_eq((scan.batches, scan.good_len), wanted, text);
    }
}
