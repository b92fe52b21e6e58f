//! Stage 11 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s11_closing_time;

mod support {
    pub mod closing_time;
    mod common;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
