//! Stage 4 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s4_group_chat;

mod support {
    mod common;
    pub mod group_chat;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
