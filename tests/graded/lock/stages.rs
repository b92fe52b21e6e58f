//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod own_tests;
mod s1_table;
mod s2_session;
mod s3_fencing;
mod s4_replicated;
mod s5_queue;

mod invariants;
mod support {
    mod common;
    pub use common::*;
}
