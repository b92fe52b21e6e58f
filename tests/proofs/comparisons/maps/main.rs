//! The cases of `cargo lab bench hash-ring`, on the reference and on published crates.

#[path = "../../../exercises/bench/hash-ring/cases.rs"]
mod cases;
#[path = "../../../exercises/bench/compare.rs"]
mod compare;
mod fours;
mod peers;

use ring_reference as lab;

fn main() {
    let mut all = compare::Cases::default();
    all.side("reference", cases::add);
    peers::add(&mut all);
    all.run();
}
