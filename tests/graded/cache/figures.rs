//! Computes stage 3's diagram, which shows what a scan does to a cache under each eviction policy.

use cache::{PolicyKind, Slot};
use live::Figure;
use serde::Deserialize;
use serde_json::{Value, json};

/// The cache begins full, with these items. Each popular one has been read three times.
const POPULAR: [&str; 6] = ["A", "B", "C", "D", "E", "F"];
const UNREAD: [&str; 4] = ["w", "x", "y", "z"];

pub fn all() -> Vec<Figure> {
    vec![Figure::new("scan", scan)]
}

#[derive(Deserialize)]
struct Scan {
    part: PolicyKind,
    length: u8,
    /// How often the scan reads each item. The first read stores it.
    reads: u8,
}

/// Returns the item in each slot after the scan. The scanned items are numbered from 1.
fn scan(scan: Scan) -> Value {
    let mut policy = scan.part.policy();
    let mut items: Vec<String> = POPULAR.into_iter().chain(UNREAD).map(String::from).collect();
    for slot in 0..items.len() {
        // These hashes differ from those of the scan, so the ghost doesn't recognize any item.
        policy.insert(Slot::new(slot), 1_000 + slot as u32);
    }
    for read in 0..3 * POPULAR.len() {
        policy.hit(Slot::new(read % POPULAR.len()));
    }
    let mut refused = 0;
    for number in 1..=scan.length {
        // As in the store, an item for which the policy makes no room is not stored.
        let Some(slot) = policy.evict().filter(|slot| slot.number() < items.len()) else {
            refused += 1;
            continue;
        };
        items[slot.number()] = number.to_string();
        policy.insert(slot, number.into());
        for _ in 1..scan.reads {
            policy.hit(slot);
        }
    }
    let known = Vec::from_iter(policy.slots().into_iter().map(Slot::number));
    json!({ "popular": POPULAR, "items": items, "refused": refused, "known": known })
}
