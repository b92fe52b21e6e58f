//! Isolates a student's code from other files, the network and other processes during grading.
//!
//! Two kinds of process handle that code: the compiler and the test programs. If the environment
//! variable [`VARIABLE`] describes a sandbox, we start both through bubblewrap. Cargo and the
//! runner stay outside. Of the files that a test can write, only its own report affects its
//! verdict.

use crate::exec::process::End;
use crate::workbook::{LAB_PROOFS, PROOFS};
use lab::build_folder;
use lab::error::Error;
use serde::{Deserialize, Serialize};
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The environment variable that passes the [`Sandbox`] to child processes, as JSON.
pub const VARIABLE: &str = "LAB_SANDBOX";

/// The system paths that every program needs. Those that exist are mounted read-only.
pub const SYSTEM_PATHS: [&str; 13] = [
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

/// The environment variables that the compiler gets. Any other could hold a secret, which `env!`
/// would be able to read.
const COMPILER_ENV_PREFIXES: [&str; 11] = [
    "CARGO_BIN_",
    "CARGO_CRATE_NAME",
    "CARGO_MANIFEST_",
    "CARGO_PKG_",
    "CARGO_PRIMARY_PACKAGE",
    "CARGO_TARGET_TMPDIR",
    "LD_LIBRARY_PATH",
    "OUT_DIR",
    "PATH",
    "TMP",
    "TEMP",
];

/// The environment variables that a test program gets.
const TEST_ENV_PREFIXES: [&str; 5] = ["LAB_", "RUST_BACKTRACE", "RUST_MIN_STACK", "TMP", "TEMP"];

/// Where a student's code is compiled and run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sandbox {
    bubblewrap: PathBuf,
    /// The toolchain's directory.
    sysroot: PathBuf,
    /// The clean copy of the workbook.
    pub workbook: PathBuf,
    /// Where cargo builds.
    pub target: PathBuf,
    pub lab: String,
}

impl Sandbox {
    /// Finds bubblewrap and checks that it works. If it doesn't, the inner error says why.
    ///
    /// `workbook` and `target` start out as `root`. The caller has to point them at its clean copy.
    pub fn find(root: &Path, lab: &str) -> Result<Result<Sandbox, String>, Error> {
        let search_path = env::var_os("PATH").unwrap_or_default();
        let mut programs = env::split_paths(&search_path).map(|dir| dir.join("bwrap"));
        let Some(bubblewrap) = programs.find(|program| program.is_file()) else {
            return Ok(Err("`bwrap` isn't on the PATH".into()));
        };
        let sandbox = Sandbox {
            bubblewrap,
            sysroot: sysroot(root)?,
            workbook: root.to_path_buf(),
            target: root.to_path_buf(),
            lab: lab.to_string(),
        };

        let mut probe = sandbox.command();
        probe.args(["--", "/bin/sh", "-c", "exit 0"]);
        Ok(match probe.stdin(Stdio::null()).output() {
            Ok(output) if output.status.success() => Ok(sandbox),
            Ok(output) => {
                let stderr = String::from_utf8_lossy(&output.stderr);
                Err(format!(
                    "bubblewrap doesn't work here ({}; on Ubuntu, an administrator can allow it \
                     with `sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`)",
                    stderr.trim()
                ))
            }
            Err(error) => Err(format!("bubblewrap won't start ({error})")),
        })
    }

    /// Serializes the sandbox for [`VARIABLE`].
    pub fn to_json(&self) -> Result<String, Error> {
        serde_json::to_string(self).map_err(|error| {
            Error::Environment(format!(
                "can't set up the sandbox ({error}): move the workbook to a directory whose path \
                 is valid UTF-8"
            ))
        })
    }

    /// Reads the sandbox from [`VARIABLE`]. An invalid value is an error, so that nothing runs
    /// unprotected by accident.
    fn from_env() -> Result<Option<Sandbox>, String> {
        let Some(text) = env::var_os(VARIABLE) else {
            return Ok(None);
        };
        serde_json::from_str(&text.to_string_lossy())
            .map(Some)
            .map_err(|error| format!("{VARIABLE} cannot be read: {error}"))
    }

    /// Returns a bubblewrap command that exposes the [`SYSTEM_PATHS`], but no network, other
    /// processes or environment variables.
    fn command(&self) -> Command {
        let mut command = Command::new(&self.bubblewrap);
        command.args(["--unshare-all", "--die-with-parent", "--new-session"]);
        command.args(["--cap-drop", "ALL"]);
        for path in SYSTEM_PATHS {
            command.args(["--ro-bind-try", path, path]);
        }
        command.args(["--proc", "/proc", "--dev", "/dev"]);
        command.env_clear();
        command
    }

    /// Returns the paths that reveal the reference solution, which `include!` could read.
    fn spoiler_paths(&self) -> Vec<PathBuf> {
        let graded = self.workbook.join("tests/graded").join(&self.lab);
        let mut paths = vec![
            self.workbook.join("solutions"),
            self.workbook.join(PROOFS),
            build_folder::for_workbook(&self.workbook).join("mutants"),
            graded.join("bugs"),
        ];
        paths.extend(LAB_PROOFS.map(|name| graded.join(name)));
        paths.retain(|path| path.exists());
        paths
    }
}

/// Returns the directory of the toolchain that compiles the workbook at `root`.
pub fn sysroot(root: &Path) -> Result<PathBuf, Error> {
    let rustc = env::var_os("RUSTC").unwrap_or_else(|| "rustc".into());
    let output = Command::new(rustc)
        .args(["--print", "sysroot"])
        .current_dir(root)
        .output()
        .map_err(Error::file("start", Path::new("rustc")))?;
    let path = String::from_utf8_lossy(&output.stdout).trim().to_string();
    if output.status.success() && !path.is_empty() {
        Ok(path.into())
    } else {
        Err(Error::Environment(
            "rustc didn't report where its toolchain is: run `cargo lab doctor`".into(),
        ))
    }
}

/// Mounts a file or directory at the same path inside the sandbox.
fn mount(command: &mut Command, option: &str, path: &Path) {
    command.arg(option).args([path, path]);
}

/// Passes on the variables whose names start with one of the `prefixes`, except for [`VARIABLE`].
fn forward_env(
    command: &mut Command,
    vars: impl Iterator<Item = (OsString, OsString)>,
    prefixes: &[&str],
) {
    for (name, value) in vars {
        let text = name.to_string_lossy();
        if text != VARIABLE && prefixes.iter().any(|prefix| text.starts_with(prefix)) {
            command.env(&name, value);
        }
    }
}

/// Wraps a test program in the sandbox, if there is one. The program can read the system paths,
/// itself and the lab's recorded failures. Of the host's files, it can only write to its own
/// directory.
pub fn wrap_test(program: Command) -> Result<Command, String> {
    let Some(sandbox) = Sandbox::from_env()? else {
        return Ok(program);
    };

    let mut command = sandbox.command();
    let report = env::var_os("LAB_REPORT").map(PathBuf::from);
    let test_dir = report.as_deref().and_then(Path::parent);
    if let Some(test_dir) = test_dir {
        command.arg("--bind").arg(test_dir.join("work")).arg("/tmp");
        mount(&mut command, "--bind", test_dir);
    }

    // The simulator starts with the failures that we recorded for the lab.
    if let Some(package) = env::var_os("LAB_FOLDER") {
        command.arg("--dir").arg(package);
    }
    let graded = sandbox.workbook.join("tests/graded").join(&sandbox.lab);
    mount(
        &mut command,
        "--ro-bind-try",
        &graded.join("regressions.json"),
    );
    mount(&mut command, "--ro-bind", Path::new(program.get_program()));

    command.args(["--remount-ro", "/", "--chdir"]);
    match test_dir {
        Some(test_dir) => command.arg(test_dir.join("work")),
        None => command.arg("/"),
    };
    command.arg("--").arg(program.get_program());
    command.args(program.get_args());
    forward_env(&mut command, env::vars_os(), &TEST_ENV_PREFIXES);
    command.env("PATH", "/usr/bin:/bin");
    Ok(command)
}

/// Wraps the compiler in the sandbox, if there is one. The compiler can read the toolchain and the
/// workbook, except for what `hide_secrets` covers. It can write to the build directory and the
/// temporary directory.
pub fn wrap_compiler(compiler: Command) -> Result<Command, String> {
    let Some(sandbox) = Sandbox::from_env()? else {
        return Ok(compiler);
    };

    let mut command = sandbox.command();
    let temporary = env::temp_dir();
    command.arg("--bind").arg(&temporary).arg("/tmp");
    mount(&mut command, "--bind", &temporary);
    mount(&mut command, "--ro-bind", &sandbox.sysroot);
    mount(&mut command, "--ro-bind", &sandbox.workbook);
    mount(&mut command, "--bind", &sandbox.target);

    hide_secrets(&mut command, &sandbox, &compiler)?;

    let dir = env::current_dir().unwrap_or_else(|_| "/".into());
    command.arg("--dir").arg(&dir);
    command.args(["--remount-ro", "/", "--chdir"]).arg(dir);
    command.arg("--").arg(sandbox.sysroot.join("bin/rustc"));
    command.args(compiler.get_args());
    forward_env(&mut command, env::vars_os(), &COMPILER_ENV_PREFIXES);
    Ok(command)
}

/// Adds mounts to `command` that cover the files that this run of the `compiler` must not read.
fn hide_secrets(
    command: &mut Command,
    sandbox: &Sandbox,
    compiler: &Command,
) -> Result<(), String> {
    let package = env::var("CARGO_PKG_NAME").unwrap_or_default();
    let crate_name = env::var("CARGO_CRATE_NAME").unwrap_or_default();
    let is_student_package = package.ends_with("-lab");
    // A student's own tests are compiled in a copy of the reference's package.
    let is_student_test = crate_name == "mine";

    if is_student_package || is_student_test {
        for spoiler in sandbox.spoiler_paths() {
            if spoiler.is_dir() {
                command.arg("--tmpfs").arg(spoiler);
            } else {
                command.args(["--ro-bind", "/dev/null"]).arg(spoiler);
            }
        }
    }

    let is_library = compiler.get_args().all(|arg| arg != "--test");
    if is_student_package && is_library {
        // The incremental cache can contain parts of the reference.
        let caches = compiler
            .get_args()
            .filter_map(|arg| arg.to_str()?.strip_prefix("incremental="));
        for cache in caches {
            command.arg("--tmpfs").arg(cache);
        }
    }

    // Only the test programs that contain the hidden tests may read them. The student's code could
    // `include_str!` them.
    let contains_hidden_tests = crate_name == "submission" || crate_name.ends_with("_hidden");
    let graded = sandbox.workbook.join("tests/graded");
    let read_error = |error| {
        format!(
            "cannot look for hidden tests in {}: {error}",
            graded.display()
        )
    };
    for lab in std::fs::read_dir(&graded).map_err(read_error)? {
        let hidden = lab.map_err(read_error)?.path().join("hidden");
        if hidden.is_dir() && !contains_hidden_tests {
            command.arg("--tmpfs").arg(hidden);
        }
    }
    Ok(())
}

/// Works out how the program inside the sandbox ended. Like a shell, bubblewrap reports signal N as
/// exit code 128 + N.
pub fn translate_end(end: End) -> End {
    match end {
        End::Exited(code @ 129..=192) if env::var_os(VARIABLE).is_some() => match code - 128 {
            24 => End::CpuLimit,    // SIGXCPU
            25 => End::OutputLimit, // SIGXFSZ
            signal => End::Signalled(signal),
        },
        end => end,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sandbox_blocks_the_network_and_unlisted_variables() {
        let sandbox = Sandbox {
            bubblewrap: "bwrap".into(),
            sysroot: "/rust".into(),
            workbook: "/copy".into(),
            target: "/target".into(),
            lab: "toy".into(),
        };
        let mut command = sandbox.command();
        assert!(command.get_args().any(|arg| arg == "--unshare-all"));
        let vars = [("LAB_TEST", "a"), ("AWS_SECRET", "b"), (VARIABLE, "c")];
        let vars = vars.map(|(name, value)| (name.into(), value.into()));
        forward_env(&mut command, vars.into_iter(), &TEST_ENV_PREFIXES);
        let forwarded: Vec<_> = command.get_envs().map(|(name, _)| name).collect();
        assert_eq!(forwarded, ["LAB_TEST"]);
    }
}
