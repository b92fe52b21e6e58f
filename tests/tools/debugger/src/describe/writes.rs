//! Describes a write to disk: what was written, and whether it became durable. For example: `saves
//! "vote", changing: term: 1 → 2, and syncs it`.

use super::{Describer, Line, MAX_CHANGES};
use crate::format::{Change, Event, Kind};
use crate::words::pluralize;

impl Describer<'_> {
    /// Describes the write at event `index`. `sync` is the sync of its file, if that comes next.
    pub(super) fn write_line(&self, step: usize, index: usize, sync: Option<&Event>) -> Line {
        let write = self.run.event(index);
        let mut line = self.line(write, self.write_text(step, index));
        line.whole = self.full_write_text(write);

        if let Some(sync) = sync {
            line.text += ", and syncs it";
            line.kind = Kind::Sync;
            line.at = sync.location().into();
        } else if write.details().is_unsynced {
            line.text += ", without a sync";
        } else if write.file().is_some() && !self.is_synced_in(step, index) {
            line.text += "; its sync does not end in this step";
        }
        line
    }

    /// Returns true if `step` syncs the file at some point after the event at index `write`.
    fn is_synced_in(&self, step: usize, write: usize) -> bool {
        let run = self.run;
        let file = run.event(write).file();
        run.steps[step]
            .events
            .iter()
            .filter(|index| **index > write)
            .map(|index| run.event(*index))
            .any(|event| event.kind() == Kind::Sync && event.file() == file)
    }

    fn write_text(&self, step: usize, index: usize) -> String {
        let write = self.run.event(index);
        let file = write.file().unwrap_or_default();
        if let Some(record) = appended_record(write) {
            format!("appends {} to {file:?}", self.abridge(record))
        } else if write.details().is_save || !write.changes().is_empty() {
            self.save_text(file, write.changes(), self.run.head(step).changes())
        } else if let Some(truncation) = self.run.truncation(index) {
            let size = pluralize(truncation.length as usize, "byte");
            format!("truncates the file {} to {size}", truncation.file)
        } else {
            format!("writes {}", write.label())
        }
    }

    /// Describes the `changes` to a saved value. The step already lists its `field_changes`, so
    /// this avoids repeating their values.
    fn save_text(&self, file: &str, changes: &[Change], field_changes: &[Change]) -> String {
        let is_shown = |change: &Change| {
            field_changes
                .iter()
                .any(|field| field.was == change.was && field.now == change.now)
        };

        if changes.is_empty() {
            return format!("saves {file:?}, which is unchanged");
        }
        if let [change] = changes
            && let Some(value) = initial_value(change)
            && !is_shown(change)
        {
            return format!("saves {file:?} with {}", self.abridge(value));
        }
        if changes.len() == field_changes.len() && changes.iter().all(is_shown) {
            return format!("saves {file:?} with these changes");
        }

        let mut texts = Vec::new();
        for change in changes.iter().take(MAX_CHANGES) {
            if is_shown(change) && !change.path.is_empty() {
                texts.push(self.with_names(&change.path));
            } else {
                texts.push(self.change(change));
            }
        }
        texts.dedup();
        if changes.len() > MAX_CHANGES {
            texts.push("…".into());
        }
        format!("saves {file:?}, changing: {}", texts.join("; "))
    }

    /// Lists all of a write's changes, one per line. Returns an empty string for an appended record
    /// that's short enough to be shown in full anyway.
    fn full_write_text(&self, write: &Event) -> String {
        if appended_record(write)
            .is_some_and(|record| self.abridge(record) == self.with_names(record))
        {
            return String::new();
        }

        let describer = Describer::verbose(self.run, self.subject);
        let changes: Vec<String> = write
            .changes()
            .iter()
            .map(|change| describer.change(change))
            .collect();
        changes.join("\n")
    }
}

/// Returns the record, if `write` came from `node::append_record`.
fn appended_record(write: &Event) -> Option<&str> {
    match write.changes() {
        [change] if !write.details().is_save => change.now.as_deref(),
        _ => None,
    }
}

/// Returns the saved value, if it's the first one in its file.
fn initial_value(change: &Change) -> Option<&str> {
    if change.path.is_empty() && change.was.is_none() {
        change.now.as_deref()
    } else {
        None
    }
}
