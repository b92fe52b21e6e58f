//! Confines a process with bubblewrap, which gives it a file system that only has what we mount. It
//! doesn't see the network or any other process either.

use super::access::{Access, Role};
use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The system paths that every program needs. Those that exist are mounted read-only.
const SYSTEM_PATHS: [&str; 13] = [
    "/usr",
    "/bin",
    "/sbin",
    "/lib",
    "/lib32",
    "/lib64",
    "/libx32",
    "/nix/store",
    "/gnu/store",
    "/etc/alternatives",
    "/etc/ld.so.cache",
    "/etc/ld.so.conf",
    "/etc/ld.so.conf.d",
];

/// Returns the path of a `bwrap` that works, or the reason why there is none.
pub fn find() -> Result<PathBuf, String> {
    let search_path = env::var_os("PATH").unwrap_or_default();
    let mut programs = env::split_paths(&search_path).map(|dir| dir.join("bwrap"));
    let bwrap = programs
        .find(|program| program.is_file())
        .ok_or("`bwrap` isn't on the PATH")?;

    let output = base_command(&bwrap)
        .args(["--proc", "/proc", "--", "/bin/sh", "-c", "exit 0"])
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("bubblewrap won't start ({error})"))?;
    if !output.status.success() {
        return Err(format!(
            "bubblewrap doesn't work here ({}; on Ubuntu, an administrator can allow it with \
             `sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`)",
            String::from_utf8_lossy(&output.stderr).trim()
        ));
    }
    Ok(bwrap)
}

fn base_command(bwrap: &Path) -> Command {
    let mut command = Command::new(bwrap);
    command.args(["--unshare-all", "--die-with-parent", "--new-session"]);
    command.args(["--cap-drop", "ALL", "--dev", "/dev"]);
    for path in SYSTEM_PATHS {
        command.args(["--ro-bind-try", path, path]);
    }
    command
}

/// Returns a command that runs `program` with this `access`. A compiler also gets its `sysroot`.
pub fn command(bwrap: &Path, program: &Path, access: &Access, sysroot: &Path) -> Command {
    let mut command = base_command(bwrap);
    // This comes first, because the other mounts may be below it.
    if let Some(dir) = access
        .write
        .first()
        .filter(|_| access.role == Role::RunTest)
    {
        command.arg("--bind").arg(dir).arg("/tmp");
    }

    if access.role == Role::RunTest {
        // A test gets no `/proc`, where safe Rust could read and change its process's memory.
        command.arg("--ro-bind").args([program, program]);
    } else {
        command.args(["--proc", "/proc"]);
        command.arg("--ro-bind").args([sysroot, sysroot]);
    }

    for dir in access.package.iter().chain([&access.current_dir]) {
        command.arg("--dir").arg(dir);
    }
    for path in &access.read {
        command.arg("--ro-bind-try").args([path, path]);
    }
    for path in &access.write {
        command.arg("--bind").args([path, path]);
    }

    command.args(["--remount-ro", "/", "--chdir"]);
    command.arg(&access.current_dir).arg("--").arg(program);
    command
}
