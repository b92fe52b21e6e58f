//! The executable that `cargo lab` starts for `site` and `live`.

fn main() -> std::process::ExitCode {
    lab_core::program::main(lab_site::run)
}
