//! Runs git to read a workbook's history.

use lab_base::error::Error;
use std::path::Path;
use std::process::Command;

/// Runs git in `root`, and returns its trimmed standard output.
pub fn run(root: &Path, args: &[&str]) -> Result<String, Error> {
    let stdout = output(root, args)?;
    Ok(String::from_utf8_lossy(&stdout).trim().to_string())
}

/// Returns true if `root` is the top of a repository. Being inside one isn't enough, because a
/// download may have been unpacked there.
pub fn is_repository(root: &Path) -> bool {
    root.join(".git").exists()
}

/// Returns the checked-out commit, if `root` is a clone and git is installed.
pub fn head(root: &Path) -> Option<String> {
    if !is_repository(root) {
        return None;
    }
    run(root, &["rev-parse", "--verify", "HEAD"]).ok()
}

/// Like [`run`], but returns the output as it is.
pub fn output(root: &Path, args: &[&str]) -> Result<Vec<u8>, Error> {
    let git_error = |reason: &str| Error::Environment(format!("git {}: {reason}", args.join(" ")));
    let output = Command::new("git")
        .current_dir(root)
        .args(args)
        .output()
        .map_err(|error| git_error(&error.to_string()))?;
    if output.status.success() {
        Ok(output.stdout)
    } else {
        Err(git_error(String::from_utf8_lossy(&output.stderr).trim()))
    }
}
