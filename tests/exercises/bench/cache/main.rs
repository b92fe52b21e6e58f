//! The time that the cache needs to decode a request, to read and store an item, and to evict.

#![allow(clippy::duplicate_mod)] // `cases.rs` is compiled once for each implementation

#[path = "../compare.rs"]
mod compare;

#[cfg(feature = "cache-reference")]
#[path = "."]
mod reference {
    use cache_reference as lab;
    pub mod cases;
}

#[cfg(feature = "cache-yours")]
#[path = "."]
mod yours {
    use cache_yours as lab;
    pub mod cases;
}

fn main() {
    #[allow(unused_mut)] // a handout can lack the reference
    let mut cases = compare::Cases::default();
    #[cfg(feature = "cache-reference")]
    cases.side("reference", reference::cases::add);
    #[cfg(feature = "cache-yours")]
    cases.side("yours", yours::cases::add);
    cases.run();
}
