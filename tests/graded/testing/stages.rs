//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_checker;
mod s2_workload;
mod s3_blind_spots;

mod support {
    mod common;
    pub use common::*;
}
