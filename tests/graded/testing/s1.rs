//! Stage 1 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_checker;

mod support {
    mod common;
    pub use common::*;
}
