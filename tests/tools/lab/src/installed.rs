//! The copy of the workbook that `build.rs` embeds in an installed `lab`.

use crate::archive::{self, Files};
use crate::error::Error;
use crate::file_list::LIST;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

/// A whole workbook as a tar archive.
#[derive(Clone, Copy)]
pub struct EmbeddedRelease(pub &'static [u8]);

impl EmbeddedRelease {
    pub fn files(self) -> Result<Files, Error> {
        archive::read(self.0, |_| true).ok_or_else(|| {
            Error::Environment(
                "the workbook bundled with this program is damaged: reinstall the program".into(),
            )
        })
    }

    /// Returns true if the workbook at `root` is from this release. Between releases, a workbook
    /// has no list of checksums, so we compare the tools' sources instead.
    pub fn is_release_of(self, root: &Path) -> bool {
        let prefix = if root.join(LIST).is_file() {
            LIST
        } else {
            "tests/tools/"
        };
        let is_same = |(path, file): (String, archive::File)| {
            fs::read(root.join(path)).is_ok_and(|bytes| bytes == file.bytes)
        };
        archive::read(self.0, |path| path.starts_with(prefix))
            .is_some_and(|files| files.into_iter().all(is_same))
    }

    /// Replaces the contents of `dir` with the release. Does nothing if it's already there, because
    /// rewriting the files would make cargo recompile the updater.
    pub fn unpack(self, dir: &Path) -> Result<(), Error> {
        let mut hasher = DefaultHasher::new();
        self.0.hash(&mut hasher);
        let hash = hasher.finish().to_string();
        let stamp = dir.join(".unpacked");
        if fs::read_to_string(&stamp).is_ok_and(|text| text == hash) {
            return Ok(());
        }

        if dir.exists() {
            fs::remove_dir_all(dir).map_err(Error::file("remove", dir))?;
        }
        for (path, file) in self.files()? {
            let path = dir.join(path);
            file.put(&path).map_err(Error::file("write", &path))?;
        }
        fs::write(&stamp, hash).map_err(Error::file("write", &stamp))
    }
}
