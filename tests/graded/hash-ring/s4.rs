//! Stage 4 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s4_registry;

mod invariants;
mod support {
    mod common;
    pub mod registering;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
