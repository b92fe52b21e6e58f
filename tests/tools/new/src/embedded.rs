//! The copy of the workbook that `build.rs` embeds in an installed `lab`.

use lab_base::error::Error;
use lab_source::contents::{File, Files};
use lab_source::file_list::LIST;
use std::fs;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;

/// A file's path, whether it's executable, and its contents.
type Entry = (&'static str, bool, &'static [u8]);

static FILES: &[Entry] = include!(concat!(env!("OUT_DIR"), "/files.rs"));

/// A whole workbook.
#[derive(Clone, Copy)]
pub struct Release(&'static [Entry]);

/// Returns the embedded workbook, or `None` if this program wasn't built by `cargo install`.
pub fn release() -> Option<Release> {
    (!FILES.is_empty()).then_some(Release(FILES))
}

impl Release {
    pub(crate) fn files(self) -> Files {
        let to_file = |&(path, is_executable, bytes): &Entry| {
            let bytes = bytes.to_vec();
            (
                path.to_string(),
                File {
                    bytes,
                    is_executable,
                },
            )
        };
        self.0.iter().map(to_file).collect()
    }

    /// Returns true if the workbook at `root` is from this release. Between releases, a workbook
    /// has no list of checksums, so we compare the tools' sources instead.
    pub fn is_in(self, root: &Path) -> bool {
        let prefix = if root.join(LIST).is_file() {
            LIST
        } else {
            "tests/tools/"
        };
        self.0
            .iter()
            .filter(|(path, _, _)| path.starts_with(prefix))
            .all(|(path, _, bytes)| fs::read(root.join(path)).is_ok_and(|other| other == *bytes))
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
        for (path, file) in self.files() {
            let path = dir.join(path);
            file.put(&path).map_err(Error::file("write", &path))?;
        }
        fs::write(&stamp, hash).map_err(Error::file("write", &stamp))
    }
}
