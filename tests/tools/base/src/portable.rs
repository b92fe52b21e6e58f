//! File system helpers that behave the same on Windows as on Linux and macOS.

use crate::error::Error;
use std::path::{Component, MAIN_SEPARATOR, Path, PathBuf, Prefix};
use std::time::Duration;
use std::{fs, io, thread};

/// Formats `path` with `/` as its separator, the way the book writes paths.
pub fn slashed(path: &Path) -> String {
    path.to_string_lossy().replace(MAIN_SEPARATOR, "/")
}

/// Reads a UTF-8 file. The error names it.
pub fn read_text(path: &Path) -> Result<String, Error> {
    fs::read_to_string(path).map_err(Error::file("read", path))
}

/// Like [`fs::canonicalize`], but returns `C:\work` instead of `\\?\C:\work`. Many programs can't
/// use the second form, and it doesn't compare equal to the first.
pub fn canonicalize(path: &Path) -> io::Result<PathBuf> {
    let path = fs::canonicalize(path)?;
    let mut parts = path.components();
    if let Some(Component::Prefix(prefix)) = parts.next()
        && let Prefix::VerbatimDisk(letter) = prefix.kind()
    {
        let mut plain = PathBuf::from(format!("{}:", char::from(letter)));
        plain.extend(parts);
        return Ok(plain);
    }
    Ok(path)
}

/// Makes `path` absolute, and resolves its symlinks and `..` components. It doesn't have to exist.
pub fn resolved(path: &Path) -> Result<PathBuf, Error> {
    let absolute = std::path::absolute(path).map_err(Error::file("find", path))?;
    let mut resolved = PathBuf::new();
    for part in absolute.components() {
        match part {
            Component::ParentDir => {
                resolved.pop();
            }
            part => resolved.push(part),
        }
        if resolved.is_symlink() {
            resolved = canonicalize(&resolved).map_err(Error::file("find", &resolved))?;
        }
    }
    Ok(resolved)
}

/// Like [`fs::rename`], but retries for two seconds on Windows, where a rename fails while a virus
/// scanner or an editor has the file open.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    rename_with_pauses(from, to, || thread::sleep(RETRY_DELAY))
}

const RETRY_DELAY: Duration = Duration::from_millis(20);
const MAX_RETRIES: u32 = 100;

fn rename_with_pauses(from: &Path, to: &Path, mut pause: impl FnMut()) -> io::Result<()> {
    for _ in 0..MAX_RETRIES {
        match fs::rename(from, to) {
            Err(error) if may_be_in_use(&error) => pause(),
            result => return result,
        }
    }
    fs::rename(from, to)
}

/// Returns true if `error` is one that Windows reports when another program has the file open.
pub(crate) fn may_be_in_use(error: &io::Error) -> bool {
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_SHARING_VIOLATION: i32 = 32;
    cfg!(windows)
        && matches!(
            error.raw_os_error(),
            Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION)
        )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_joined_path_is_shown_with_slashes() {
        assert_eq!(slashed(&Path::new("labs/rpc").join("src")), "labs/rpc/src");
    }

    #[test]
    fn a_canonical_path_has_the_form_of_the_current_folder() {
        let here = std::env::current_dir().unwrap();
        assert_eq!(canonicalize(Path::new(".")).unwrap(), here);
    }

    #[test]
    fn a_rename_waits_only_while_the_file_is_in_use() {
        let from = std::env::temp_dir().join(format!("lab-rename-{}", std::process::id()));
        let to = from.with_extension("json");
        fs::write(&from, "new").unwrap();
        fs::write(&to, "old").unwrap();
        let mut options = fs::File::options();
        #[cfg(windows)]
        std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, 0);
        let mut scanner = Some(options.read(true).open(&to).unwrap());
        if cfg!(windows) {
            assert!(rename_with_pauses(&from, &to, || ()).is_err());
        }

        rename_with_pauses(&from, &to, || drop(scanner.take())).unwrap();
        assert_eq!(fs::read_to_string(&to).unwrap(), "new");

        let missing = rename_with_pauses(&from, &to, || panic!("waiting cannot help"));
        assert_eq!(missing.unwrap_err().kind(), io::ErrorKind::NotFound);
        fs::remove_file(to).unwrap();
    }
}
