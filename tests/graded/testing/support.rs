//! What the graded tests share, for your own tests and for hidden tests. They include this file by its path.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

#![allow(clippy::module_inception, unused_imports)]

mod support {
    mod common;
    pub use common::*;
}

pub use support::*;
