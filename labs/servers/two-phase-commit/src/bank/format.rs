//! Keeps the lab's two routes out of each other's data directories.
//!
//! They use the same file names, but each has its own format, and postcard can mistake one for the
//! other. A directory of the whole route has an empty marker file. Any other is the guided route's.

use dist_commit::Participant;
use node::shell::{ShellError, create_directory, sync_path};
use std::fs::File;
use std::path::Path;

const MARKER: &str = "whole-route";

/// Returns the route that we were compiled with, which is `guided` or `whole`.
pub fn route() -> &'static str {
    if std::any::type_name::<Participant>().contains("::whole::") {
        "whole"
    } else {
        "guided"
    }
}

/// Checks that `dir` is new or belongs to the route that we were compiled with, and marks a new
/// one. The directory is new if it doesn't have `first_file`, which the caller creates afterward.
pub fn claim_directory(dir: &Path, first_file: &str) -> Result<(), ShellError> {
    claim_for(route(), dir, first_file)
}

pub(crate) fn claim_for(route: &str, dir: &Path, first_file: &str) -> Result<(), ShellError> {
    let marker = dir.join(MARKER);
    let owner = if marker.exists() {
        "whole"
    } else if dir.join(first_file).exists() || route == "guided" {
        "guided"
    } else {
        create_directory(dir)?;
        return File::create(&marker)
            .and_then(|_| sync_path(dir))
            .map_err(|err| ShellError::Open(marker, err.to_string()));
    };

    if owner == route {
        return Ok(());
    }
    let reason = format!(
        "it was written on the route `{owner}`, and this server was built on the route `{route}`, \
         which stores its data differently. Switch back with `cargo lab route two-phase-commit \
         {owner}`, or choose another directory with --data"
    );
    Err(ShellError::Open(dir.to_path_buf(), reason))
}
