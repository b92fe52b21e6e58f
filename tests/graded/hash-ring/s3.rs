//! Stage 3 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s3_bounds;

mod support {
    pub mod model;
    pub mod plain;
}
