//! Stage 2 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s2_price_tag;

mod support {
    mod common;
    pub mod price_tag;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
