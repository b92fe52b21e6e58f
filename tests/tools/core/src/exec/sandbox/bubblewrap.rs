//! Confines a process with bubblewrap, which gives it a file system that only has what we mount. It
//! doesn't see the network or any other process either.

use super::access::{Access, Role};
use std::collections::BTreeSet;
use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The system paths that every program needs. Those that exist are mounted read-only. The rest of
/// `/usr` is left out, because people keep their own files there, as in a container's `/usr/src`.
const SYSTEM_PATHS: [&str; 23] = [
    "/usr/bin",
    "/usr/sbin",
    "/usr/lib",
    "/usr/lib32",
    "/usr/lib64",
    "/usr/libx32",
    "/usr/libexec",
    "/usr/local/bin",
    "/usr/local/lib",
    "/usr/local/lib64",
    "/usr/local/libexec",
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

    let mut command = base_command(&bwrap);
    mount_read_only(&mut command, &SYSTEM_PATHS.map(PathBuf::from), &[]);
    let output = command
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

/// Returns the directories of the GCC that links programs, which may be outside of [`SYSTEM_PATHS`],
/// for example if it came from conda. There are none for another compiler.
pub fn linker_dirs() -> Vec<PathBuf> {
    let output = Command::new("cc")
        .arg("-print-search-dirs")
        .env("LC_ALL", "C")
        .output();
    // Without `cc`, the user has configured another linker, or the first build will say so.
    output.map_or(Vec::new(), |output| {
        gcc_dirs(
            &String::from_utf8_lossy(&output.stdout),
            env::home_dir().as_deref(),
        )
    })
}

/// Finds GCC's directories in a line such as `install: PREFIX/lib/gcc/TARGET/16.2.0/`. We never
/// return the prefix itself. If that's the instructor's `home` or its `.local`, their own scripts
/// are next to GCC's programs, so we only return what clearly belongs to GCC.
fn gcc_dirs(search_dirs: &str, home: Option<&Path>) -> Vec<PathBuf> {
    let install = search_dirs
        .lines()
        .find_map(|line| line.strip_prefix("install: ")?.rsplit_once("/lib/gcc/"));
    let Some((prefix, rest)) = install else {
        return Vec::new();
    };

    let prefix = Path::new(prefix.trim_end_matches("/bin/.."));
    let target = rest.split('/').take(1).filter(|target| !target.is_empty());
    let is_personal = home.is_some_and(|home| {
        let dirs = [home.to_path_buf(), home.join(".local")];
        dirs.iter().any(|dir| is_same_dir(dir, prefix))
    });
    let paths: &[&str] = if is_personal {
        &["bin/cc", "bin/gcc", "lib/gcc", "libexec/gcc"]
    } else {
        &["bin", "lib", "lib64", "libexec"]
    };
    paths
        .iter()
        .copied()
        .chain(target)
        .map(|dir| prefix.join(dir))
        .collect()
}

fn is_same_dir(a: &Path, b: &Path) -> bool {
    let resolve = |dir: &Path| dir.canonicalize().unwrap_or_else(|_| dir.into());
    resolve(a) == resolve(b)
}

fn base_command(bwrap: &Path) -> Command {
    let mut command = Command::new(bwrap);
    command.args(["--unshare-all", "--die-with-parent", "--new-session"]);
    command.args(["--cap-drop", "ALL", "--dev", "/dev"]);
    command
}

/// Mounts the `paths` that exist, and covers the `secrets` inside them with something empty. Returns
/// the covers that are directories, which stay writable so that other mounts can go into them.
fn mount_read_only(command: &mut Command, paths: &[PathBuf], secrets: &[PathBuf]) -> Vec<PathBuf> {
    let mut covers = Vec::new();
    for path in paths {
        command.arg("--ro-bind-try").args([path, path]);

        // If `/lib` is a link to `/usr/lib`, a secret in there has two names.
        let Ok(real) = path.canonicalize() else {
            continue;
        };
        let inside: BTreeSet<&Path> = secrets
            .iter()
            .filter_map(|secret| secret.strip_prefix(&real).ok())
            .collect();
        for relative in &inside {
            let is_covered = relative.ancestors().skip(1).any(|dir| inside.contains(dir));
            let secret = path.join(relative);
            if is_covered || !secret.exists() {
                continue;
            }
            if secret.is_dir() {
                command.arg("--tmpfs").arg(&secret);
                covers.push(secret);
            } else {
                command.args(["--ro-bind", "/dev/null"]).arg(secret);
            }
        }
    }
    covers
}

/// Returns a command that runs `program` with this `access`. A compiler also gets its `sysroot`,
/// and the [`linker_dirs`]. Of the `secrets`, it only gets what `access` lists.
pub fn command(
    bwrap: &Path,
    program: &Path,
    access: &Access,
    sysroot: &Path,
    linker_dirs: &[PathBuf],
    secrets: &[PathBuf],
) -> Command {
    let mut command = base_command(bwrap);
    // This comes first, because the other mounts may be below it.
    if let Some(dir) = access
        .write
        .first()
        .filter(|_| access.role == Role::RunTest)
    {
        command.arg("--bind").arg(dir).arg("/tmp");
    }

    let mut shared = SYSTEM_PATHS.map(PathBuf::from).to_vec();
    if access.role != Role::RunTest {
        shared.push(sysroot.into());
        shared.extend_from_slice(linker_dirs);
    }
    let covers = mount_read_only(&mut command, &shared, secrets);

    if access.role == Role::RunTest {
        // A test gets no `/proc`, where safe Rust could read and change its process's memory.
        command.arg("--ro-bind").args([program, program]);
    } else {
        command.args(["--proc", "/proc"]);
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

    for cover in covers {
        command.arg("--remount-ro").arg(cover);
    }
    command.args(["--remount-ro", "/", "--chdir"]);
    command.arg(&access.current_dir).arg("--").arg(program);
    command
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_compiler_gets_gccs_directories_but_not_their_parent() {
        let dirs = gcc_dirs(&search_dirs("/opt/gcc"), Some(Path::new("/home/ann")));
        let expected = ["bin", "lib", "lib64", "libexec", "x86_64-linux"];
        assert_eq!(dirs, expected.map(|dir| Path::new("/opt/gcc").join(dir)));
        assert!(gcc_dirs("programs: =/usr/bin\nlibraries: =/usr/lib/gcc/a", None).is_empty());
    }

    #[test]
    fn a_gcc_in_the_home_directory_does_not_bring_its_neighbors() {
        for prefix in ["/home/ann", "/home/ann/.local"] {
            let dirs = gcc_dirs(&search_dirs(prefix), Some(Path::new("/home/ann")));
            let expected = [
                "bin/cc",
                "bin/gcc",
                "lib/gcc",
                "libexec/gcc",
                "x86_64-linux",
            ];
            assert_eq!(dirs, expected.map(|dir| Path::new(prefix).join(dir)));
        }
    }

    fn search_dirs(prefix: &str) -> String {
        format!("install: {prefix}/bin/../lib/gcc/x86_64-linux/16.2.0/\nprograms: =/")
    }
}
