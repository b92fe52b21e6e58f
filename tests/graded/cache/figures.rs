//! The figure of stage 3.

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
    length: u8,
    twice: bool,
}

fn scan(scan: Scan) -> Value {
    json!({
        "popular": POPULAR,
        "policies": [
            { "name": "LRU", "items": items_after(&scan, PolicyKind::Lru) },
            { "name": "SIEVE", "items": items_after(&scan, PolicyKind::Sieve) },
            { "name": "S3-FIFO", "items": items_after(&scan, PolicyKind::S3Fifo) },
        ],
    })
}

/// The item in each slot after the scan, whose own items are numbered from 1.
fn items_after(scan: &Scan, kind: PolicyKind) -> Vec<String> {
    let mut policy = kind.policy();
    let mut items: Vec<String> = POPULAR.into_iter().chain(UNREAD).map(String::from).collect();
    for slot in 0..items.len() {
        // These hashes differ from those of the scan, so the ghost recognises no item.
        policy.insert(Slot::new(slot), 1_000 + slot as u32);
    }
    for read in 0..3 * POPULAR.len() {
        policy.hit(Slot::new(read % POPULAR.len()));
    }
    for number in 1..=scan.length {
        // As in the store, an item for which the policy makes no room is not stored.
        let Some(slot) = policy.evict().filter(|slot| slot.number() < items.len()) else {
            continue;
        };
        items[slot.number()] = number.to_string();
        policy.insert(slot, number.into());
        if scan.twice {
            policy.hit(slot);
        }
    }
    items
}
