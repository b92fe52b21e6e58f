//! Stage 4 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s4_leases;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
