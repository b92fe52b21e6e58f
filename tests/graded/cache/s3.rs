//! Stage 3 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s3_eviction;

mod support {
    pub mod oracle;
    pub mod policies;
    pub mod traces;
}
