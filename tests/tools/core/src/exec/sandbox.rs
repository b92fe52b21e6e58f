//! Keeps a student's code away from the solutions, the hidden tests and the rest of the machine.
//!
//! Two kinds of process handle that code: the compiler and the test programs. If the environment
//! variable [`VARIABLE`] describes a sandbox, each of them only gets the files that its `access`
//! lists. Either `bubblewrap` enforces that list, or the file permissions of other `users` do.
//! Cargo and the runner stay outside.

mod access;
mod bubblewrap;
mod users;

use crate::exec::process::End;
use crate::exec::temporary;
use access::Access;
use lab_base::error::Error;
use lab_base::portable::resolved;
use serde::{Deserialize, Serialize};
use std::ffi::OsString;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, io};

pub use access::library_cache;

/// The environment variable that passes the [`Sandbox`] to child processes, as JSON.
pub const VARIABLE: &str = "LAB_SANDBOX";

/// The environment variables that the compiler gets. Any other could hold a secret, which `env!`
/// would be able to read.
const COMPILER_ENV_PREFIXES: [&str; 9] = [
    "CARGO_BIN_",
    "CARGO_CRATE_NAME",
    "CARGO_MANIFEST_",
    "CARGO_PKG_",
    "CARGO_PRIMARY_PACKAGE",
    "CARGO_TARGET_TMPDIR",
    "LD_LIBRARY_PATH",
    "OUT_DIR",
    "PATH",
];

/// The environment variables that a test program gets.
const TEST_ENV_PREFIXES: [&str; 5] = ["LAB_", "RUST_BACKTRACE", "RUST_MIN_STACK", "TMP", "TEMP"];

/// The environment variables that name a file for a test to write, outside its own directory.
const OUTPUT_VARS: [&str; 2] = ["LAB_TRACE", "LAB_FAILURE"];

/// Where a student's code is compiled and run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Sandbox {
    method: Method,
    /// The toolchain's directory.
    sysroot: PathBuf,
    /// The workbook that has the student's code, as a canonical path.
    workbook: PathBuf,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum Method {
    Bubblewrap {
        bwrap: PathBuf,
        linker_dirs: Vec<PathBuf>,
        /// Without symlinks. They may not exist yet.
        secrets: Vec<PathBuf>,
    },
    /// The directory below which we may change permissions.
    Users(PathBuf),
}

impl Sandbox {
    /// Finds bubblewrap, and checks that it works. `root` decides which toolchain is used. The
    /// `secrets` stay hidden even if they're inside the system's or the toolchain's directories.
    pub fn with_bubblewrap(root: &Path, secrets: &[&Path]) -> Result<Sandbox, Error> {
        let bwrap = bubblewrap::find().map_err(|reason| {
            Error::Environment(format!(
                "students' code has to run in a sandbox, but {reason}. Install bubblewrap \
                 (`apt install bubblewrap`) on Linux. The book's page \"Grade a class\" lists the \
                 alternatives"
            ))
        })?;
        let method = Method::Bubblewrap {
            bwrap,
            linker_dirs: bubblewrap::linker_dirs(),
            secrets: secrets
                .iter()
                .map(|path| resolved(path))
                .collect::<Result<_, _>>()?,
        };
        Sandbox::new(method, root)
    }

    /// Prepares to run students' code as other users, and checks that they can use the toolchain
    /// but none of the `secrets`. The caller has to keep every file that it or its children create
    /// private.
    pub fn with_users(root: &Path, secrets: &[&Path]) -> Result<Sandbox, Error> {
        let top = temporary::dir()?;
        let top = fs::canonicalize(&top).map_err(Error::file("find", &top))?;
        let sandbox = Sandbox::new(Method::Users(top), root)?;
        users::check(&sandbox.compiler(), secrets)
            .map_err(|reason| Error::Environment(format!("can't switch users: {reason}")))?;
        Ok(sandbox)
    }

    fn new(method: Method, root: &Path) -> Result<Sandbox, Error> {
        Ok(Sandbox {
            method,
            sysroot: sysroot(root)?,
            workbook: PathBuf::new(),
        })
    }

    pub fn switches_users(&self) -> bool {
        matches!(self.method, Method::Users(_))
    }

    /// Makes the `cargo lab` that `command` starts use this sandbox, for the code in `workbook`.
    ///
    /// If the sandbox switches users, that workbook, its build directory and the command's
    /// temporary directory all have to be below our own temporary directory.
    pub fn apply_to(&self, command: &mut Command, workbook: &Path) -> Result<(), Error> {
        let sandbox = Sandbox {
            workbook: fs::canonicalize(workbook).map_err(Error::file("find", workbook))?,
            ..self.clone()
        };
        let json = serde_json::to_string(&sandbox).map_err(|error| {
            Error::Environment(format!(
                "can't set up the sandbox ({error}): move the workbook to a directory whose path \
                 is valid UTF-8"
            ))
        })?;
        command.env(VARIABLE, json);
        Ok(())
    }

    /// Reads the sandbox from [`VARIABLE`]. An invalid value is an error, so that nothing runs
    /// unprotected by accident.
    fn from_env() -> io::Result<Option<Sandbox>> {
        let text = env::var_os(VARIABLE);
        let sandbox = text.map(|text| serde_json::from_str(&text.to_string_lossy()));
        Ok(sandbox.transpose()?)
    }

    fn compiler(&self) -> PathBuf {
        self.sysroot.join("bin/rustc")
    }

    /// Returns a command for `program` that only has this `access`, and no environment variables.
    fn confine(&self, program: &Path, access: &Access) -> io::Result<Command> {
        let mut command = match &self.method {
            Method::Bubblewrap {
                bwrap,
                linker_dirs,
                secrets,
            } => bubblewrap::command(bwrap, program, access, &self.sysroot, linker_dirs, secrets),
            Method::Users(top) => users::command(program, access, top)?,
        };
        command.env_clear();
        Ok(command)
    }
}

/// Returns the directory of the toolchain that compiles the workbook at `root`.
fn sysroot(root: &Path) -> Result<PathBuf, Error> {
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

/// Wraps a test program in the sandbox, if there is one. Call [`collect_outputs`] once it has
/// ended.
pub fn wrap_test(program: Command) -> io::Result<Command> {
    let Some(sandbox) = Sandbox::from_env()? else {
        return Ok(program);
    };

    // The program can contain hidden tests or the reference, so it must not be able to read itself.
    let executable = Path::new(program.get_program());
    users::make_execute_only(executable)?;

    let access = Access::for_test(&sandbox.workbook);
    let mut command = sandbox.confine(executable, &access)?;
    command.args(program.get_args()).stdin(Stdio::null());
    forward_env(&mut command, env::vars_os(), &TEST_ENV_PREFIXES);
    command.env("PATH", "/usr/bin:/bin");
    for name in OUTPUT_VARS {
        if env::var_os(name).is_some() {
            command.env(name, access.current_dir.join(name));
        }
    }

    // The student's code could read a variable, but not a pipe that the simulator has drained.
    if let Ok(key) = env::var("LAB_SEED_KEY") {
        let (reader, mut writer) = io::pipe()?;
        writer.write_all(key.as_bytes())?;
        command.env("LAB_SEED_KEY", "-").stdin(reader);
    }
    Ok(command)
}

/// Copies the traces that a sandboxed test wrote in its own directory to where the runner asked for
/// them. A trace or a report only counts if it's a regular file, because a link could lead to a
/// file that only we can read, and a pipe would block us.
pub fn collect_outputs() -> io::Result<()> {
    let Some(work) = access::work_dir().filter(|_| env::var_os(VARIABLE).is_some()) else {
        return Ok(());
    };
    let kind_of = |path: &Path| fs::symlink_metadata(path).map(|metadata| metadata.file_type());

    if let Some(report) = env::var_os("LAB_REPORT")
        && kind_of(report.as_ref()).is_ok_and(|kind| !kind.is_file() && !kind.is_dir())
    {
        fs::remove_file(report)?;
    }

    for name in OUTPUT_VARS {
        let written = work.join(name);
        if let Some(destination) = env::var_os(name)
            && kind_of(&written).is_ok_and(|kind| kind.is_file())
        {
            fs::write(destination, fs::read(written)?)?;
        }
    }
    Ok(())
}

/// Wraps the compiler in the sandbox, if there is one and a student's code is involved.
pub fn wrap_compiler(compiler: Command) -> io::Result<Command> {
    let Some(sandbox) = Sandbox::from_env()? else {
        return Ok(compiler);
    };
    let mut arguments: Vec<OsString> = compiler.get_args().map(OsString::from).collect();
    let Some(access) = Access::for_compiler(&mut arguments)? else {
        return Ok(compiler);
    };

    let mut command = sandbox.confine(&sandbox.compiler(), &access)?;
    command.args(arguments);
    forward_env(&mut command, env::vars_os(), &COMPILER_ENV_PREFIXES);
    command.envs(access.write.first().map(|output| ("TMPDIR", output)));
    Ok(command)
}

pub fn describe_error(error: io::Error) -> String {
    format!("the sandbox failed: {error}")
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
            method: Method::Bubblewrap {
                bwrap: "bwrap".into(),
                linker_dirs: Vec::new(),
                secrets: Vec::new(),
            },
            sysroot: "/rust".into(),
            workbook: "/copy".into(),
        };
        let access = Access::for_test(&sandbox.workbook);
        let mut command = sandbox.confine(Path::new("/test"), &access).unwrap();
        assert!(command.get_args().any(|arg| arg == "--unshare-all"));
        let vars = [("LAB_TEST", "a"), ("AWS_SECRET", "b"), (VARIABLE, "c")];
        let vars = vars.map(|(name, value)| (name.into(), value.into()));
        forward_env(&mut command, vars.into_iter(), &TEST_ENV_PREFIXES);
        let forwarded: Vec<_> = command.get_envs().map(|(name, _)| name).collect();
        assert_eq!(forwarded, ["LAB_TEST"]);
    }
}
