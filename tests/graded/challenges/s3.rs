//! Stage 3 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s3_vouchers;

mod support {
    mod common;
    pub mod vouchers;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
