//! Stage 6 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s6_groups;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
