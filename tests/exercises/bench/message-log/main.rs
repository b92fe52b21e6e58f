//! The time that the message log needs to check a batch, to append it, and to find an offset. The files are in memory.

#![allow(clippy::duplicate_mod)] // `cases.rs` is compiled once for each implementation

#[path = "../compare.rs"]
mod compare;

#[cfg(feature = "message-log-reference")]
#[path = "."]
mod reference {
    use log_reference as lab;
    pub mod cases;
}

#[cfg(feature = "message-log-yours")]
#[path = "."]
mod yours {
    use log_yours as lab;
    pub mod cases;
}

fn main() {
    #[allow(unused_mut)] // a handout can lack the reference
    let mut cases = compare::Cases::default();
    #[cfg(feature = "message-log-reference")]
    cases.side("reference", reference::cases::add);
    #[cfg(feature = "message-log-yours")]
    cases.side("yours", yours::cases::add);
    cases.run();
}
