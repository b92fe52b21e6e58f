//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_ring;
mod s2_maps;
mod s3_bounds;
mod s4_registry;
mod s5_watch;
mod s6_balancer;

mod invariants;
mod support {
    mod common;
    pub mod compare;
    pub mod model;
    pub mod plain;
    pub mod registering;
    pub mod serving;
    pub mod waiting;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
