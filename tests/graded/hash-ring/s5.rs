//! Stage 5 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s5_watch;

mod invariants;
mod support {
    mod common;
    pub mod waiting;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
