//! Stage 1 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_moving_day;

mod support {
    mod common;
    pub mod moving_day;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
