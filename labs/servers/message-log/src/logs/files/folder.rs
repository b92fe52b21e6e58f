//! The parts of [`Files`] that run when a partition is opened: preparing its directory, listing the
//! files in it, and cutting off a segment that a power failure left with a gap.

use super::Files;
use crate::logs::content::Content;
use crate::logs::disk::{
    TOPIC_FILE, delete, has_segments, instant_ago, is_segment, read_topic_id, set_aside, sync,
    truncate, unused_path,
};
use node::shell::ShellError;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use tokio::time::Instant;

/// The suffix of a file that's being written to replace another one.
pub(super) const TEMPORARY_SUFFIX: &str = ".new~";

impl Files {
    /// Opens the files in `dir` for the topic with the ID `topic`, and creates the directory if
    /// necessary. Without a directory, the files only exist in memory.
    ///
    /// Files with another topic ID are deleted, because they're from an earlier topic with the same
    /// name. Records without a topic ID are set aside.
    pub fn open(dir: Option<PathBuf>, topic: u64) -> Result<Files, ShellError> {
        let mut files = Files {
            dir,
            ..Files::default()
        };
        if let Some(dir) = files.dir.clone() {
            files
                .prepare(&dir, topic)
                .and_then(|()| files.scan(&dir))
                .map_err(|err| ShellError::Open(dir, err.to_string()))?;
        }
        Ok(files)
    }

    /// Makes sure that `dir` exists and belongs to `topic`.
    fn prepare(&mut self, dir: &Path, topic: u64) -> io::Result<()> {
        match read_topic_id(dir) {
            Some(id) if id == topic => {}
            None if has_segments(dir)? => set_aside(dir)?,
            _ => delete(dir)?,
        }

        if !dir.is_dir() {
            let parents = dir
                .ancestors()
                .take_while(|ancestor| !ancestor.is_dir())
                .filter_map(Path::parent)
                .map(Path::to_path_buf);
            self.unsynced.extend(parents);
            fs::create_dir_all(dir)?;

            let topic_file = dir.join(TOPIC_FILE);
            fs::write(&topic_file, topic.to_string())?;
            self.unsynced.extend([topic_file, dir.to_path_buf()]);
        }
        Ok(())
    }

    /// Records the size and timestamps of each file in `dir`, without reading it.
    fn scan(&mut self, dir: &Path) -> io::Result<()> {
        for entry in fs::read_dir(dir)? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.ends_with(".log") && !is_segment(&name) {
                // This isn't our file, and we'd mistake it for the last segment.
                continue;
            }
            if name.ends_with(TEMPORARY_SUFFIX) {
                // We crashed before renaming it, so it never took effect.
                fs::remove_file(entry.path())?;
                continue;
            }

            let metadata = entry.metadata()?;
            let modified = instant_ago(metadata.modified()?.elapsed());
            let created = metadata
                .created()
                .map_or(modified, |created| instant_ago(created.elapsed()));
            let content = Content::stored(metadata.len(), created, modified);
            self.files.insert(name, content);
        }
        Ok(())
    }

    /// Returns the file name of the last segment.
    pub fn last_segment(&self) -> Option<String> {
        self.files
            .keys()
            .rev()
            .find(|name| name.ends_with(".log"))
            .cloned()
    }

    /// Copies `file`, truncates the original to `len` bytes, and returns the copy's path. The file
    /// must not have any pending changes.
    pub fn back_up_and_truncate(&mut self, file: &str, len: u64) -> io::Result<PathBuf> {
        let backup = unused_path(&self.path(&format!("{file}.gap")));
        fs::copy(self.path(file), &backup)?;
        sync(&backup)?;

        truncate(&self.path(file), len)?;
        let now = Instant::now();
        self.files
            .insert(file.to_owned(), Content::stored(len, now, now));
        Ok(backup)
    }
}
