//! How a page reaches `cargo lab`.

use super::Site;
use std::env;
use std::process::Command;

/// The runner that has started this server, or else `cargo lab`.
pub fn command(site: &Site) -> Command {
    let runner = env::var_os("LAB_RUNNER");
    let first = runner.is_none().then_some("lab");
    let mut command = Command::new(
        runner
            .or_else(|| env::var_os("CARGO"))
            .unwrap_or("cargo".into()),
    );
    command.args(first).current_dir(&site.root);
    command
}
