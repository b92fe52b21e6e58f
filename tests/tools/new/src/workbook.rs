//! `lab new FOLDER` creates a workbook, as a git repository with a first commit if git is
//! available. It works offline.
//!
//! Like `cargo new`, it doesn't create a repository in a directory that another one would track,
//! because the outer one would then commit none of the code.

use crate::embedded;
use lab_base::error::Error;
use lab_base::style;
use lab_source::bundle::Release;
use lab_source::contents::Files;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Creates the workbook from the `embedded` release, or else from the current clone.
pub fn command(name: &str, embedded: Option<embedded::Release>) -> Result<(), Error> {
    let dir = PathBuf::from(name);
    require_unused(&dir)?;
    let release = match embedded {
        Some(embedded) => Release::new(embedded.files())?,
        None => Release::current()?,
    };

    let start_history = |staging: &Path| match outer_repository(staging, &dir) {
        Some(outer) => Ok(format!(
            ". It's inside the repository at {outer}, so it doesn't get one of its own. Commit it \
             there"
        )),
        None => commit(staging).map(|()| ", set up as a git repository with a first commit".into()),
    };
    let history = match create(&dir, &release.files, start_history)? {
        Ok(history) => history,
        Err(reason) => format!(
            ". It has no git history, because {reason}. The workbook doesn't need one, but you can \
             run `git init` there later"
        ),
    };

    // Bash, zsh, PowerShell and cmd all understand double quotes.
    let is_plain = name
        .chars()
        .all(|c| c.is_alphanumeric() || "-_./".contains(c));
    let quote = if is_plain { "" } else { "\"" };
    style::put(&format!(
        "{name} is your workbook{history}.

    cd {quote}{name}{quote}
    cargo lab

The first run downloads and compiles the workbook's dependencies, which takes a few minutes.
After that, you can work offline.
"
    ));
    Ok(())
}

/// Creates `dir` with these `files`, and returns the result of `finish`.
///
/// We write to a staging directory, call `finish` on it, and only then rename it. That way a full
/// disk or Ctrl-C can't leave `dir` half written.
pub fn create<T>(dir: &Path, files: &Files, finish: impl FnOnce(&Path) -> T) -> Result<T, Error> {
    let staging = create_staging_dir(dir)?;
    let result = write_files(files, &staging).and_then(|()| {
        let finished = finish(&staging);
        // The destination may exist as an empty directory.
        let _ = fs::remove_dir(dir);
        lab_base::portable::rename(&staging, dir).map_err(Error::file("create", dir))?;
        Ok(finished)
    });
    if result.is_err() {
        let _ = fs::remove_dir_all(&staging);
    }
    result
}

/// Fails unless `dir` is empty or doesn't exist.
pub fn require_unused(dir: &Path) -> Result<(), Error> {
    let is_free = match fs::read_dir(dir) {
        Ok(mut entries) => entries.next().is_none(),
        Err(error) => error.kind() == ErrorKind::NotFound,
    };
    if is_free {
        Ok(())
    } else {
        Err(Error::Usage(format!(
            "{} already exists: choose another name",
            dir.display()
        )))
    }
}

/// Creates a hidden directory next to `dir`.
fn create_staging_dir(dir: &Path) -> Result<PathBuf, Error> {
    let Some(name) = dir.file_name() else {
        return Err(Error::Usage(format!(
            "{} isn't a valid name for a new directory",
            dir.display()
        )));
    };
    let name = format!(".{}.{}", name.to_string_lossy(), std::process::id());
    let staging = dir.with_file_name(name);
    fs::create_dir_all(&staging).map_err(Error::file("create", &staging))?;
    Ok(staging)
}

fn write_files(files: &Files, dir: &Path) -> Result<(), Error> {
    for (path, file) in files {
        let path = dir.join(path);
        file.put(&path).map_err(Error::file("write", &path))?;
    }
    Ok(())
}

/// Returns the root of the git repository that would track `dir`, unless it ignores `dir`.
/// `staging` is an existing directory next to `dir`.
fn outer_repository(staging: &Path, dir: &Path) -> Option<String> {
    let parent = staging.join("..");
    let top = git(&parent, &["rev-parse", "--show-toplevel"]).ok()?;
    let name = format!("./{}/", dir.file_name()?.to_string_lossy());
    let is_ignored = git(&parent, &["check-ignore", "--quiet", &name]).is_ok();
    (!is_ignored).then_some(top)
}

/// Runs git in `dir`, and returns what it prints. The error completes a sentence after "because".
fn git(dir: &Path, args: &[&str]) -> Result<String, String> {
    let mut git = Command::new("git");
    // If a git hook or alias started us, these variables point to another repository.
    for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX"] {
        git.env_remove(name);
    }

    let output = git
        .current_dir(dir)
        .args(args)
        .output()
        .map_err(|error| match error.kind() {
            ErrorKind::NotFound => "git is not installed".to_string(),
            _ => format!("git won't start ({error})"),
        })?;
    if !output.status.success() {
        let stderr = String::from_utf8_lossy(&output.stderr);
        let message = stderr.lines().find(|line| !line.starts_with("hint:"));
        return Err(format!("git said: {}", message.unwrap_or("nothing")));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_string())
}

/// Creates a git repository with a first commit. The error completes a sentence after "because".
fn commit(dir: &Path) -> Result<(), String> {
    let run = |args: &[&str]| git(dir, args).map(drop);
    run(&["init", "--quiet"])?;
    // The directory only has our files, which the user's own ignore rules must not drop.
    run(&["add", "--all", "--force"])?;

    let mut args = Vec::new();
    if run(&["config", "user.email"]).is_err() {
        // A user who hasn't told git who they are should still get a first commit.
        args.extend(["-c", "user.name=lab", "-c", "user.email=lab@localhost"]);
    }
    args.extend(["commit", "--quiet", "--no-verify", "--no-gpg-sign"]);
    args.extend(["--message", "Begin the workbook"]);

    let committed = run(&args);
    if committed.is_err() {
        let _ = fs::remove_dir_all(dir.join(".git"));
    }
    committed
}
