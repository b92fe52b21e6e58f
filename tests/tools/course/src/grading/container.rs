//! Grades each student in a Podman or Docker container, on machines where bubblewrap isn't
//! available.
//!
//! The image is empty. We mount the host's programs and toolchain read-only, and the student's
//! clean copy read-write. `cargo lab grade` runs inside the container too, so a student's code
//! could tamper with its own report, but not with anyone else's.

use lab::error::Error;
use lab_core::exec::sandbox::{SYSTEM_PATHS, sysroot};
use std::env;
use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

pub struct Engine {
    /// The path of `podman` or `docker`.
    program: PathBuf,
    /// The Rust toolchain's directory.
    sysroot: PathBuf,
}

const IMAGE: &str = "localhost/workbook-sandbox";
/// A tar archive ends with two blocks of zeros, which is all that an empty one has.
const EMPTY_TAR: [u8; 1024] = [0; 1024];

impl Engine {
    /// Returns the first engine that works. If none does, the inner error says why. The outer error
    /// means that we couldn't locate the Rust toolchain.
    pub fn find(root: &Path) -> Result<Result<Engine, String>, Error> {
        let mut problems = Vec::new();
        for name in ["podman", "docker"] {
            let search_path = env::var_os("PATH").unwrap_or_default();
            let mut programs = env::split_paths(&search_path).map(|dir| dir.join(name));
            let Some(program) = programs.find(|program| program.is_file()) else {
                continue;
            };
            let engine = Engine {
                program,
                sysroot: sysroot(root)?,
            };
            match engine.probe() {
                Ok(()) => return Ok(Ok(engine)),
                Err(reason) => problems.push(format!("{name}: {reason}")),
            }
        }

        if problems.is_empty() {
            return Ok(Err("there is no container engine".to_string()));
        }
        Ok(Err(problems.join("; ")))
    }

    /// Creates the empty image, and checks that the host's shell runs in it.
    fn probe(&self) -> Result<(), String> {
        let mut import = Command::new(&self.program);
        import.args(["import", "-", IMAGE]);
        run(import, &EMPTY_TAR)?;

        let mut probe = self.base_command();
        probe.args([IMAGE, "/bin/sh", "-c", "exit 0"]);
        run(probe, &[])
    }

    /// Builds the start of a `run` command that has no network and no capabilities, and mounts the
    /// host's programs.
    fn base_command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.args(["run", "--rm", "--interactive", "--pull", "never"]);
        command.args(["--network", "none", "--read-only", "--cap-drop", "all"]);
        command.args(["--security-opt", "no-new-privileges"]);
        command.args(["--pids-limit", "4096", "--tmpfs", "/tmp"]);
        #[cfg(unix)]
        self.inherit_limits_and_user(&mut command);
        for path in SYSTEM_PATHS.iter().filter(|path| Path::new(path).exists()) {
            mount(&mut command, Path::new(path), "ro");
        }
        command
    }

    /// Overrides two defaults: an engine raises the resource limits, and Docker creates files that
    /// belong to root.
    #[cfg(unix)]
    fn inherit_limits_and_user(&self, command: &mut Command) {
        use rustix::process::{Resource, getgid, getrlimit, getuid};
        let limits = [
            ("nofile", Resource::Nofile, 4096),
            ("nproc", Resource::Nproc, 16384),
        ];
        for (name, resource, cap) in limits {
            let limit = getrlimit(resource)
                .maximum
                .map_or(cap, |limit| limit.min(cap));
            command
                .arg("--ulimit")
                .arg(format!("{name}={limit}:{limit}"));
        }

        if self.program.ends_with("docker") {
            let user = format!("{}:{}", getuid().as_raw(), getgid().as_raw());
            command.args(["--user", &user]);
        }
    }

    /// Returns a command that runs this executable in a container, with the arguments and the
    /// environment of `inner`. `dir` is the only host directory that it can write to. `files` are
    /// additional files that it can read.
    pub fn wrap(&self, inner: &Command, dir: &Path, files: &[&Path]) -> Result<Command, Error> {
        let exe = env::current_exe().map_err(Error::file("find", Path::new("cargo lab")))?;
        let cargo_home = env::var_os("CARGO_HOME")
            .map(PathBuf::from)
            .or_else(|| env::var_os("HOME").map(|home| Path::new(&home).join(".cargo")))
            .unwrap_or_default();

        let mut command = self.base_command();
        mount(&mut command, dir, "rw");
        mount(&mut command, &exe, "ro");
        mount(&mut command, &self.sysroot, "ro");
        for path in files {
            mount(&mut command, path, "ro");
        }
        // Cargo's home also holds credentials, so only these two parts are mounted.
        for name in ["registry", "config.toml"] {
            let path = cargo_home.join(name);
            if path.exists() {
                mount(&mut command, &path, "ro");
            }
        }

        let toolchain_bin = self.sysroot.join("bin");
        let path = format!("{}:/usr/bin:/bin", toolchain_bin.display());
        set_env(&mut command, "PATH", &path);
        set_env(&mut command, "HOME", "/tmp");
        set_env(&mut command, "CARGO_HOME", cargo_home);
        set_env(&mut command, "CARGO", toolchain_bin.join("cargo"));
        set_env(&mut command, "CARGO_NET_OFFLINE", "true");
        for (name, value) in inner.get_envs() {
            if let Some(value) = value {
                set_env(&mut command, &name.to_string_lossy(), value);
            }
        }

        command.arg("--workdir").arg(dir.join("workbook"));
        command.arg(IMAGE).arg(exe).args(inner.get_args());
        Ok(command)
    }
}

/// Mounts a file or directory at the same path in the container. `mode` is `ro` or `rw`.
fn mount(command: &mut Command, path: &Path, mode: &str) {
    let path = path.display();
    command.arg("--volume").arg(format!("{path}:{path}:{mode}"));
}

fn set_env(command: &mut Command, name: &str, value: impl Into<OsString>) {
    let mut assignment = OsString::from(format!("{name}="));
    assignment.push(value.into());
    command.arg("--env").arg(assignment);
}

/// Runs `command` with `input` on its stdin. If it fails, returns its stderr as the error.
fn run(mut command: Command, input: &[u8]) -> Result<(), String> {
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut child = command.spawn().map_err(|error| error.to_string())?;
    if let Some(mut pipe) = child.stdin.take() {
        // If the command closes its input early, its exit status reports the failure.
        let _ = pipe.write_all(input);
    }

    let output = child
        .wait_with_output()
        .map_err(|error| error.to_string())?;
    if output.status.success() {
        Ok(())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).trim().to_string())
    }
}
