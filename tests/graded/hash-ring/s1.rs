//! Stage 1 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_ring;

mod support {
    pub mod compare;
    pub mod model;
}
