//! The time of one lookup in each map of the hash-ring lab, and the time to build the map. A lookup includes the hash of its key.

#![allow(clippy::duplicate_mod)] // `cases.rs` is compiled once for each implementation

#[path = "../compare.rs"]
mod compare;

#[cfg(feature = "hash-ring-reference")]
#[path = "."]
mod reference {
    use ring_reference as lab;
    pub mod cases;
}

#[cfg(feature = "hash-ring-yours")]
#[path = "."]
mod yours {
    use ring_yours as lab;
    pub mod cases;
}

fn main() {
    #[allow(unused_mut)] // a handout can lack the reference
    let mut cases = compare::Cases::default();
    #[cfg(feature = "hash-ring-reference")]
    cases.side("reference", reference::cases::add);
    #[cfg(feature = "hash-ring-yours")]
    cases.side("yours", yours::cases::add);
    cases.run();
}
