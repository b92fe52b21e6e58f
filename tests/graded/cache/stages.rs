//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_codec;
mod s2_store;
mod s3_eviction;
mod s4_leases;
mod s5_cluster;

mod invariants;
mod support {
    pub mod cluster;
    mod common;
    pub mod oracle;
    pub mod policies;
    pub mod streams;
    pub mod traces;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
