//! Your own tests. `cargo lab test hash-ring --mine` runs them on the reference solution, where they must pass, and then on
//! versions with bugs, which they should catch. The book's page "How to work" explains how they're scored. You don't need
//! the simulator here, because a ring doesn't use a clock or a network. Call its functions and check the results.

use hash_ring::{Member, Ring, Space, hash_key};
use sim::grade;
use std::num::NonZeroU32;

// ANCHOR: world
/// Builds a ring where these members join in this order, with 40 points each. If you replace `Space::FULL` with
/// `Space::new(8)`, the circle has only 256 positions, so points often collide.
fn ring_of(names: &[&str]) -> Ring {
    let mut ring = Ring::new(Space::FULL, NonZeroU32::new(40).expect("not zero"));
    for name in names {
        ring.insert(Member::from(*name), 1);
    }
    ring
}

/// The hashes of 1,000 keys.
fn keys() -> Vec<u64> {
    (0..1_000)
        .map(|number| hash_key(format!("user:{number}").as_bytes()))
        .collect()
}
// ANCHOR_END: world

// ANCHOR: b1
#[test]
fn a_new_member_takes_keys_only_for_itself() {
    grade("B-I2 MinimalDisruption", |test| {
        let before = ring_of(&["anna", "bert", "cleo"]);
        let after = ring_of(&["anna", "bert", "cleo", "dora"]);
        for key in keys() {
            let (old, new) = (before.owner(key), after.owner(key));
            let dora = Member::from("dora");
            let stays = new == old || new == Some(&dora);
            test.check(
                stays,
                format!("dora joins, but a key moves from {old:?} to {new:?}"),
            );
        }
    });
}
// ANCHOR_END: b1
