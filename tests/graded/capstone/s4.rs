//! Stage 4 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s4_publish;

mod support {
    mod common;
    pub use common::*;
}
