//! Stage 5 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s5_trip_desk;

mod support {
    mod common;
    pub mod trip_desk;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
