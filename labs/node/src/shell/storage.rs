//! The options `--data DIR` and `--in-memory`, and the directory that a server uses without them.

use super::{BadOptions, ShellError, create_directory};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

/// The parent of the default directories, relative to the workbook. The workbook's tools skip
/// hidden directories.
const DEFAULT_PARENT: &str = ".lab/servers";
/// The file by which `cargo lab` recognizes a workbook's top directory.
const WORKBOOK_MARKER: &str = "tests/graded/catalogue.toml";

/// Where the command line tells a server to keep its data.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub enum Storage {
    /// In the workbook that contains the working directory, in a directory that's named after the
    /// program and its port, such as `.lab/servers/lock-server-6390`. Each server then finds its
    /// own data after a restart, from anywhere in the workbook.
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
    /// memory. For a new default directory, it also creates the parent, and tells git to ignore it.
    ///
    /// The default fails outside a workbook, or if the workbook has several directories for this
    /// server.
    pub fn prepare(self, program: &str, address: &str) -> Result<Option<PathBuf>, ShellError> {
        match self {
            Storage::Memory => Ok(None),
            Storage::Directory(dir) => Ok(Some(dir)),
            Storage::Default => {
                let (_, port) = address.rsplit_once(':').unwrap_or_default();
                let working_dir = env::current_dir().map_err(open_error(Path::new(".")))?;
                default_directory(&working_dir, &format!("{program}-{port}")).map(Some)
            }
        }
    }
}

fn open_error(path: &Path) -> impl Fn(io::Error) -> ShellError {
    move |err| ShellError::Open(path.into(), err.to_string())
}

fn default_directory(working_dir: &Path, name: &str) -> Result<PathBuf, ShellError> {
    let relative = Path::new(DEFAULT_PARENT).join(name);
    let workbook = working_dir.ancestors().find(|dir| is_workbook(dir));

    // Releases up to 0.8.1 put the data below whichever directory the server was started in. If we
    // overlooked it, a lock server would hand out its tokens again.
    let mut starts = BTreeSet::from([working_dir.to_path_buf()]);
    if let Some(workbook) = workbook {
        add_directories(workbook, &mut starts)?;
    }
    let existing: Vec<PathBuf> = starts
        .iter()
        .map(|start| start.join(&relative))
        .filter(|dir| dir.is_dir())
        .collect();

    match (&existing[..], workbook) {
        ([dir], _) => Ok(dir.clone()),
        ([first, second, ..], _) => Err(ShellError::Open(
            first.clone(),
            format!(
                "this server also has data in {}. Delete the directory that you don't need, or \
                 choose one with --data",
                second.display()
            ),
        )),
        ([], Some(workbook)) => {
            let parent = workbook.join(DEFAULT_PARENT);
            create_directory(&parent)?;
            fs::write(parent.join(".gitignore"), "*\n").map_err(open_error(&parent))?;
            Ok(workbook.join(relative))
        }
        ([], None) => Err(ShellError::Open(
            relative,
            format!(
                "{} isn't in a workbook. Start the server in your workbook, or pass --data",
                working_dir.display()
            ),
        )),
    }
}

fn is_workbook(dir: &Path) -> bool {
    dir.join(WORKBOOK_MARKER).is_file()
}

/// Adds `dir` and the directories below it to `found`. Leaves out hidden directories, other
/// workbooks, and the thousands that cargo keeps below `target/debug` and its siblings.
fn add_directories(dir: &Path, found: &mut BTreeSet<PathBuf>) -> Result<(), ShellError> {
    use io::ErrorKind::{NotFound, PermissionDenied};

    found.insert(dir.into());
    let entries = match fs::read_dir(dir) {
        Ok(entries) => entries,
        // Another program has just deleted it, or it belongs to another user.
        Err(err) if matches!(err.kind(), NotFound | PermissionDenied) => return Ok(()),
        Err(err) => return Err(open_error(dir)(err)),
    };

    for entry in entries {
        let entry = entry.map_err(open_error(dir))?;
        let path = entry.path();
        let is_dir = entry.file_type().is_ok_and(|kind| kind.is_dir());
        let is_hidden = entry.file_name().as_encoded_bytes().starts_with(b".");
        if !is_dir || is_hidden || is_workbook(&path) {
            continue;
        }

        if dir.ends_with("target") {
            found.insert(path);
        } else {
            add_directories(&path, found)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use tempfile::TempDir;

    const NAME: &str = "lock-server-6390";
    const DATA: &str = ".lab/servers/lock-server-6390";

    fn workbook() -> TempDir {
        let root = TempDir::new().unwrap();
        for dir in ["tests/graded", "labs/lock"] {
            fs::create_dir_all(root.path().join(dir)).unwrap();
        }
        fs::write(root.path().join(WORKBOOK_MARKER), "").unwrap();
        root
    }

    #[test]
    fn the_default_is_the_same_from_anywhere_in_the_workbook() {
        let root = workbook();
        for start in ["labs/lock", "tests", ""] {
            let dir = default_directory(&root.path().join(start), NAME);
            assert_eq!(dir, Ok(root.path().join(DATA)));
        }
    }

    #[test]
    fn an_earlier_releases_data_is_found_wherever_it_was_started() {
        for earlier in ["labs/lock", "target/debug"] {
            let root = workbook();
            let data = root.path().join(earlier).join(DATA);
            fs::create_dir_all(&data).unwrap();

            let dir = default_directory(&root.path().join("tests"), NAME);
            assert_eq!(dir, Ok(data));
        }
    }

    #[test]
    fn the_user_has_to_choose_between_two_directories() {
        let root = workbook();
        let both = ["labs/lock", "tests"].map(|start| root.path().join(start).join(DATA));
        for data in &both {
            fs::create_dir_all(data).unwrap();
        }

        let err = default_directory(root.path(), NAME).unwrap_err();
        for data in both {
            assert!(err.to_string().contains(&data.display().to_string()));
        }
    }

    #[test]
    fn outside_a_workbook_only_existing_data_opens() {
        let outside = TempDir::new().unwrap();
        let err = default_directory(outside.path(), NAME).unwrap_err();
        assert!(err.to_string().contains("isn't in a workbook"), "{err}");

        let data = outside.path().join(DATA);
        fs::create_dir_all(&data).unwrap();
        assert_eq!(default_directory(outside.path(), NAME), Ok(data));
    }
}
