//! The options `--data DIR` and `--in-memory`, and the directory that a server uses without them.

use super::{BadOptions, ShellError, create_directory};
use std::path::{self, PathBuf};
use std::{fs, io};

/// The parent of the default directories, relative to the working directory. The workbook's tools
/// skip hidden directories.
const DEFAULT_PARENT: &str = ".lab/servers";

/// Where the command line tells a server to keep its data.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Storage {
    /// In a directory that's named after the program and its port, such as
    /// `.lab/servers/lock-server-6390`. Several servers can then start from one working directory,
    /// and each finds its own data after a restart.
    #[default]
    Default,
    /// In this directory.
    Directory(PathBuf),
    /// In memory, so that a restart loses it.
    Memory,
}

impl Storage {
    /// Applies an option. Fails if an earlier one made a different choice.
    pub fn choose(&mut self, choice: Storage) -> Result<(), BadOptions> {
        if *self != Storage::Default && *self != choice {
            return Err("pass either one --data or --in-memory".into());
        }
        *self = choice;
        Ok(())
    }

    /// Returns the data directory of `program`, whose `--listen` is `address`, or `None` for
    /// memory. For the default, it also creates the parent, and tells git to ignore it.
    pub fn prepare(self, program: &str, address: &str) -> Result<Option<PathBuf>, ShellError> {
        match self {
            Storage::Memory => Ok(None),
            Storage::Directory(dir) => Ok(Some(dir)),
            Storage::Default => {
                let open_error =
                    |err: io::Error| ShellError::Open(DEFAULT_PARENT.into(), err.to_string());
                let parent = path::absolute(DEFAULT_PARENT).map_err(open_error)?;
                create_directory(&parent)?;
                fs::write(parent.join(".gitignore"), "*\n").map_err(open_error)?;

                let (_, port) = address.rsplit_once(':').unwrap_or_default();
                Ok(Some(parent.join(format!("{program}-{port}"))))
            }
        }
    }
}
