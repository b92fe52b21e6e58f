//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_segments;
mod s2_producer;
mod s3_replication;
mod s4_epochs;
mod s5_idempotence;
mod s6_groups;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
