//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_retry;
mod s2_table;
mod s3_crashes;
mod s4_overload;
#[cfg(feature = "net")]
mod s5_pool;

mod support {
    mod common;
    #[cfg(feature = "net")]
    pub mod fake_server;
    pub mod load;
    #[allow(unused_imports)]
    use super::support;
    pub use common::*;
}
