//! [`ShellError`]: why a node stopped.

use std::fmt;
use std::path::PathBuf;

/// Why a node stopped, or did not start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ShellError {
    /// The data folder or a file in it could not be opened or read.
    Open(PathBuf, String),
    /// Another process has the data folder.
    InUse(PathBuf),
    /// The disk is full; the file is named. On a thin volume, this is a failed fsync.
    DiskFull(PathBuf),
    /// A write or an fsync failed; what was written since the last sync may be lost.
    Disk(PathBuf, String),
    /// The node's own code panicked; a damaged file is reported like this, with its name.
    Panicked(String),
    /// The node was asked to stop.
    Stopped,
    /// A client did not take its answers in time.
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
