//! Stage 4 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s4_overload;

mod support {
    mod common;
    pub mod load;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
