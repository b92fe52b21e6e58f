//! Stage 10 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s10_head_count;

mod support {
    mod common;
    pub mod head_count;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
