//! Takes a copy of the code that a replay is about to run, so that the replay page can show the
//! right lines after an edit.

use crate::portable::slashed;
use crate::stamp;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// Returns the text of each Rust file under `dir`, by its path relative to `root`. A file that
/// can't be read is left out, since the build reports that.
pub fn read(root: &Path, dir: &Path) -> BTreeMap<String, String> {
    stamp::below(vec![dir.into()])
        .into_iter()
        .map(|(path, ..)| path)
        // Reading a pipe could block forever.
        .filter(|path| path.is_file() && path.extension() == Some("rs".as_ref()))
        .filter_map(|path| {
            let name = slashed(path.strip_prefix(root).ok()?);
            Some((name, fs::read_to_string(&path).ok()?))
        })
        .collect()
}
