//! Stage 7 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s7_own_consensus;

mod support {
    mod common;
    pub mod own_consensus;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
