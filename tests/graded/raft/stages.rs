//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_election;
mod s2_replication;
mod s3_persistence;
mod s4_kv;
mod s5_snapshots;
mod s6_membership;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
