//! The shell's errors, with messages that tell the operator what to do.

use std::fmt;
use std::path::PathBuf;

/// The reason why a node stopped or didn't start, or why an operation failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ShellError {
    /// The data directory, or a file in it, couldn't be opened or read, or has the wrong contents,
    /// such as another cluster's data.
    Open(PathBuf, String),
    /// Another process has locked the data directory.
    InUse(PathBuf),
    /// The disk, or the configured capacity, filled up while writing this file. On a thinly
    /// provisioned volume, that can mean a failed fsync.
    DiskFull(PathBuf),
    /// A write or an fsync failed, so anything written since the last sync may be lost.
    Disk(PathBuf, String),
    /// The node's code panicked. That's also how a node reports a damaged file.
    Panicked(String),
    /// The node was asked to stop.
    Stopped,
    /// A client didn't read its responses fast enough. This only ends that client's operation.
    TooSlow,
}

/// Whether `reason` is the text of `EMFILE`, which has the same number on Linux and macOS.
fn is_out_of_files(reason: &str) -> bool {
    cfg!(unix) && reason.ends_with("(os error 24)")
}

impl fmt::Display for ShellError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ShellError::Open(path, reason) | ShellError::Disk(path, reason)
                if is_out_of_files(reason) =>
            {
                write!(
                    f,
                    "cannot open {}, because this process has too many open files: raise the limit \
                     with `ulimit -n`, and restart the server",
                    path.display()
                )
            }
            ShellError::Open(path, reason) => {
                write!(f, "cannot open {}: {reason}", path.display())
            }
            ShellError::InUse(path) => write!(
                f,
                "another process is using {}: stop it, or give this one its own directory",
                path.display()
            ),
            ShellError::DiskFull(path) => write!(
                f,
                "the disk is full while writing {}: the node has stopped; free up some space, and \
                 reboot the machine before you restart the node, or it may read data that is only \
                 in the page cache",
                path.display()
            ),
            ShellError::Disk(path, reason) => write!(
                f,
                "writing {} failed ({reason}): the node has stopped, because after a failed write \
                 or fsync nobody knows what's on the disk; check the disk, and reboot the machine \
                 before you restart the node, or it may read data that is only in the page cache",
                path.display()
            ),
            ShellError::Panicked(reason) => write!(f, "the node panicked: {reason}"),
            ShellError::Stopped => f.write_str("the node has been stopped"),
            ShellError::TooSlow => {
                f.write_str("the client didn't read its responses in time, so they were dropped")
            }
        }
    }
}
impl std::error::Error for ShellError {}
