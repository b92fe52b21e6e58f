//! What `cargo lab` runs in `labs/<lab>`. That folder is a workspace of its own, so the alias does not find the runner there. It finds
//! this program, in the package `tests/graded/<lab>/cargo-lab`, which starts the runner in the workbook's workspace.

use std::env;
use std::path::Path;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    let package_dir = env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();
    let root = Path::new(&package_dir).ancestors().nth(4);

    let mut cargo = Command::new(env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo
        .args(["run", "--quiet", "--profile", "runner", "--package", "lab"])
        .arg("--manifest-path")
        .arg(root.unwrap_or(Path::new("")).join("Cargo.toml"))
        .arg("--")
        .args(env::args_os().skip(1))
        // As in the workbook's top folder, so that the runner is not compiled a second time.
        .env("CARGO_BUILD_BUILD_DIR", "{workspace-root}/target");

    // Keys and Ctrl-C are for the runner alone.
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
