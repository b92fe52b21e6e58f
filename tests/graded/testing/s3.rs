//! Stage 3 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s3_blind_spots;

mod support {
    mod common;
    pub use common::*;
}
