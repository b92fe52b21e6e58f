//! Stage 2 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s2_workload;

mod support {
    mod common;
    pub use common::*;
}
