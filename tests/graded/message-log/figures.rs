//! Computes stage 1's diagram of a damaged segment.

use dist_message_log::{Batch, LeaderEpoch, Offset, Record, recover};
use live::Figure;
use serde::Deserialize;
use serde_json::{Value, json};

pub fn all() -> Vec<Figure> {
    vec![Figure::new("segment", segment)]
}

#[derive(Deserialize)]
struct Damage {
    byte: usize,
    /// Whether a bit of this byte flips. Otherwise the file ends before it.
    flip: bool,
}

/// Damages a segment of three batches, and returns what recovery finds in it.
fn segment(Damage { byte, flip }: Damage) -> Value {
    // With these values, a batch has the chapter's 152 bytes.
    let batch = Batch::of(&[Record::of(&"a".repeat(38)), Record::of(&"b".repeat(39))]);
    let mut file = Vec::new();
    for offset in [0, 2, 4] {
        file.extend(batch.placed(Offset(offset), LeaderEpoch(1)).bytes());
    }
    if !flip {
        file.truncate(byte);
    } else if let Some(flipped) = file.get_mut(byte) {
        *flipped ^= 1;
    }
    let scan = recover(&file, Offset(0));
    json!({
        "length": file.len(),
        "kept": scan.good_len,
        "batches": scan.batches.len(),
        "refused": scan.damaged,
    })
}
