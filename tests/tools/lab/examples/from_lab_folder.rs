//! Makes `cargo lab` work inside `labs/<lab>`.
//!
//! That directory is a separate workspace, so the alias can't find the real `lab` package there.
//! Instead it finds this program, in `tests/graded/<lab>/cargo-lab`, which runs the real one in the
//! workbook's workspace.

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    let package_dir = env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();
    let root = Path::new(&package_dir).ancestors().nth(4);

    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo
        .args(["run", "--quiet", "--profile", "runner", "--package", "lab"])
        .args(["--no-default-features", "--manifest-path"])
        .arg(root.unwrap_or(Path::new("")).join("Cargo.toml"))
        .arg("--")
        .args(env::args_os().skip(1))
        // Use the same directory as at the workbook's root, or `lab` would be compiled twice.
        .env("CARGO_BUILD_BUILD_DIR", "{workspace-root}/target");

    // Replace this process where we can, so that only `lab` receives keys and Ctrl-C.
    #[cfg(unix)]
    let result: std::io::Result<std::process::ExitStatus> =
        Err(std::os::unix::process::CommandExt::exec(&mut cargo));
    #[cfg(not(unix))]
    let result = cargo.status();

    match result {
        Ok(status) => {
            let code = status.code().and_then(|code| u8::try_from(code).ok());
            ExitCode::from(code.unwrap_or(3))
        }
        Err(error) => {
            eprintln!("error: cannot start cargo: {error}");
            ExitCode::from(3)
        }
    }
}
