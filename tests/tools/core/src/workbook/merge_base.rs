//! Locates the starter code that a learner began a lab with. `cargo lab update` keeps it as a merge
//! base until it can merge that lab.

use lab_base::error::Error;
use lab_source::skeleton::{self, Sources};
use std::fs;
use std::path::Path;

/// Returns the directory relative to the workbook's root, with a trailing `/`.
pub fn dir(lab: &str) -> String {
    format!(".lab/merge-base/{lab}/")
}

/// Reads the lab's base, or returns `None` if no update has had to save one.
pub fn read(root: &Path, lab: &str) -> Result<Option<Sources>, Error> {
    let base = root.join(dir(lab));
    let is_saved = base.join("src").is_dir();
    is_saved.then(|| skeleton::read_sources(&base)).transpose()
}

/// Makes the current `starter` the base of all files that aren't spared. Call this when they start
/// over from that or from the reference solution.
pub fn restart(
    root: &Path,
    lab: &str,
    mut starter: Sources,
    is_spared: impl Fn(&Path) -> bool,
) -> Result<(), Error> {
    let base = root.join(dir(lab));
    let Some(mut spared) = read(root, lab)? else {
        return Ok(());
    };

    spared.retain(|path, _| is_spared(path));
    if spared.is_empty() {
        // Without a saved base, an update derives it from the reference.
        return fs::remove_dir_all(&base).map_err(Error::file("remove", &base));
    }
    starter.retain(|path, _| !is_spared(path));
    starter.extend(spared);
    skeleton::lay(&base, &starter)
}
