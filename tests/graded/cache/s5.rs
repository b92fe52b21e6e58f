//! Stage 5 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s5_cluster;

mod invariants;
mod support {
    pub mod cluster;
    mod common;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
