//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_participant;
mod s2_coordinator;
mod s3_recovery;
mod s4_bank;
mod s5_databases;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
