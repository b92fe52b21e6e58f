//! Stage 6 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s6_first_come;

mod support {
    mod common;
    pub mod first_come;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
