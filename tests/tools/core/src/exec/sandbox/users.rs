//! Confines a process with file permissions, for root in a container that can't run bubblewrap.
//!
//! Every file of the grader's copy starts out private to root. Each [`Role`] has a user ID, and
//! before a process starts, we give the files that it needs to that user. The rest of the machine,
//! including the network, is as open as it is to any other user.

#![cfg_attr(not(unix), allow(unused, reason = "only Unix has user IDs"))]

use super::access::{Access, Role};
use std::io::{self, ErrorKind};
#[cfg(unix)]
use std::os::unix::{fs::PermissionsExt, fs::lchown, process::CommandExt};
use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs};

/// The first role's ID. Distributions don't assign IDs this high, but a container that only maps
/// 65,536 of them still has it.
const FIRST_USER_ID: u32 = 60_600;

fn user_id(role: Role) -> u32 {
    FIRST_USER_ID + role as u32
}

/// Checks that other users can run the `compiler` and reach the temporary directory, but none of
/// the `secrets`.
pub fn check(compiler: &Path, secrets: &[&Path]) -> Result<(), String> {
    let is_open = |path: &Path| {
        let path = std::path::absolute(path).map_err(|error| error.to_string())?;
        as_user(Path::new("/bin/sh"), Role::RunTest)
            .and_then(|mut shell| {
                shell.args(["-c", r#"test -r "$0" || test -x "$0""#]);
                shell.arg(path).stdin(Stdio::null()).status()
            })
            .map(|status| status.success())
            .map_err(|error| format!("that takes root, on Linux ({error})"))
    };

    for (path, variable) in [(compiler, "RUSTUP_HOME"), (&env::temp_dir(), "TMPDIR")] {
        if !is_open(path)? {
            return Err(format!(
                "they can't reach {}. Set {variable} to a directory that everyone can read",
                path.display()
            ));
        }
    }
    for path in secrets {
        if is_open(path)? {
            return Err(format!(
                "they could read {}. Make it private with `chmod go=`",
                path.display()
            ));
        }
    }
    Ok(())
}

/// Gives the files in `access` to its role's user, and returns a command that runs `program` as
/// that user. Only directories below `top` are opened on the way to those files.
pub fn command(program: &Path, access: &Access, top: &Path) -> io::Result<Command> {
    let listed = || access.read.iter().chain(&access.write);
    for path in listed() {
        give(path, user_id(access.role))?;
    }

    let parents = listed().filter_map(|path| path.parent());
    let entered = parents
        .chain(program.parent())
        .chain(access.package.as_deref())
        .chain([access.current_dir.as_path()]);
    for dir in entered.flat_map(Path::ancestors) {
        if dir.starts_with(top) && dir != top {
            // Others can pass through it, but not list it.
            set_mode(dir, 0o711)?;
        }
    }

    let mut command = as_user(program, access.role)?;
    command.current_dir(&access.current_dir);
    Ok(command)
}

/// Changes the owner of a file or a directory tree, if it exists.
fn give(path: &Path, user: u32) -> io::Result<()> {
    let give_tree = || {
        #[cfg(unix)]
        lchown(path, Some(user), None)?;
        if fs::symlink_metadata(path)?.is_dir() {
            for entry in fs::read_dir(path)? {
                give(&entry?.path(), user)?;
            }
        }
        io::Result::Ok(())
    };
    match give_tree() {
        // Another compiler may have just removed one of its temporary files.
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Lets everyone run `program`, but nobody read it. Linux then also closes its memory in `/proc`.
pub fn make_execute_only(program: &Path) -> io::Result<()> {
    set_mode(program, 0o311)
}

fn set_mode(path: &Path, mode: u32) -> io::Result<()> {
    #[cfg(unix)]
    return fs::set_permissions(path, fs::Permissions::from_mode(mode));
    #[cfg(not(unix))]
    Err(ErrorKind::Unsupported.into())
}

fn as_user(program: &Path, role: Role) -> io::Result<Command> {
    #[cfg(unix)]
    {
        let mut command = Command::new(program);
        command.uid(user_id(role)).gid(user_id(role));
        Ok(command)
    }
    #[cfg(not(unix))]
    Err(ErrorKind::Unsupported.into())
}
