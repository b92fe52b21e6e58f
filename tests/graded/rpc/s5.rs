//! Stage 5 as a program of its own.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s5_pool;

mod support {
    pub mod fake_server;
}
