//! The environment of a job's steps, and which programs it has.

use crate::table::{Job, Table};
use lab_base::error::Error;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Prefixes of the variables that rustup and `cargo run` set for this program. If a step inherited
/// them, cargo would run some build scripts again, and rustup would ignore the version that an
/// earlier release pins.
const OWN_VARIABLES: [&str; 3] = ["CARGO_PKG_", "CARGO_MANIFEST_", "RUSTUP_TOOLCHAIN"];

/// Where jobs run.
pub struct Machine {
    /// The repository.
    pub root: PathBuf,
    /// Cargo's target folder.
    pub target: PathBuf,
    /// The toolchain that the caller asked for, as in `cargo +1.100.0 jobs`, unless it's the
    /// compiler that rustup would use anyway.
    pub chosen_toolchain: Option<String>,
    search_path: OsString,
}

impl Machine {
    /// For the repository at `root`.
    pub fn new(root: &Path) -> Result<Machine, Error> {
        let mut folders: Vec<PathBuf> =
            env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect();
        // The table's `install` lines write here. It comes first, because some of them replace a
        // program that's too old.
        folders.insert(0, root.join("target/tools/bin"));
        // Debian has haproxy here, but only root has this folder in `PATH`.
        folders.push("/usr/sbin".into());
        let search_path = env::join_paths(folders)
            .map_err(|error| Error::Environment(format!("cannot extend PATH: {error}")))?;
        let mut machine = Machine {
            root: root.into(),
            target: root.join(env::var_os("CARGO_TARGET_DIR").unwrap_or("target".into())),
            chosen_toolchain: None,
            search_path,
        };
        // Rustup sets this variable even if the caller didn't choose anything.
        machine.chosen_toolchain = env::var("RUSTUP_TOOLCHAIN")
            .ok()
            .filter(|name| machine.rustc_version(Some(name)) != machine.rustc_version(None));
        Ok(machine)
    }

    fn rustc_version(&self, toolchain: Option<&str>) -> Option<Vec<u8>> {
        let mut rustc = self.command("rustc");
        rustc.envs(toolchain.map(|name| ("RUSTUP_TOOLCHAIN", name)));
        Some(rustc.arg("--version").output().ok()?.stdout)
    }

    /// A command that starts in the repository, without input.
    pub fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(&self.root).stdin(Stdio::null());
        command.env("PATH", &self.search_path).env_remove("CARGO");
        for (name, _) in env::vars_os() {
            if OWN_VARIABLES
                .iter()
                .any(|start| name.to_string_lossy().starts_with(start))
            {
                command.env_remove(name);
            }
        }
        if let Some(name) = &self.chosen_toolchain {
            command.env("RUSTUP_TOOLCHAIN", name);
        }
        command
    }

    /// The names of the programs that the job needs and that are not installed.
    pub fn missing<'j>(&self, table: &Table, job: &'j Job) -> Vec<&'j str> {
        let is_installed = |name: &str| {
            let lookup = format!("command -v {name}");
            let probe = table.programs[name].probe.as_ref().unwrap_or(&lookup);
            let output = self.command("sh").args(["-c", probe]).output();
            output.is_ok_and(|output| output.status.success())
        };
        job.needs
            .iter()
            .map(String::as_str)
            .filter(|name| !is_installed(name))
            .collect()
    }

    /// Names each missing program with the command that installs it; `None` if nothing is missing.
    pub fn complaint(&self, table: &Table, job: &Job) -> Option<String> {
        let describe = |name: &str| {
            let program = &table.programs[name];
            match (&program.apt, &program.install) {
                (Some(packages), Some(line)) => {
                    format!("{name} (apt-get install {packages}, and if that's too old: {line})")
                }
                (Some(packages), None) => format!("{name} (apt-get install {packages})"),
                (None, Some(line)) => format!("{name} ({line})"),
                (None, None) => name.to_string(),
            }
        };
        let missing: Vec<String> = self.missing(table, job).into_iter().map(describe).collect();
        (!missing.is_empty()).then(|| format!("missing: {}", missing.join(", ")))
    }
}
