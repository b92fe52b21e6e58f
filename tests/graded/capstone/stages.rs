//! All stages as one program, so that the reference and its changed copies compile the simulator once.
//! Generated from `lab.toml` by `cargo lab check generated --write`.

mod s1_pay;
mod s2_sell;
mod s3_sweep;
mod s4_publish;
mod s5_list;
mod s6_flash_sale;

mod support {
    mod common;
    pub use common::*;
}
