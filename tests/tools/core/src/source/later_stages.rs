//! Cuts a reference solution back to one of its stages, so that it doesn't reveal the later ones.
//!
//! In most files, each later task gets its `todo!` back. A file that uses [`markers`] to derive its
//! starter code can only be kept or reset as a whole.

use crate::workbook::manifest::Lab;
use lab_source::markers;
use lab_source::skeleton::{self, Sources};
use std::path::Path;

/// Returns `reference` with the tasks after `stage` unsolved, except in [`inseparable`] files.
pub fn remove(reference: &Sources, lab: &Lab, stage: u32) -> Sources {
    reference
        .iter()
        .map(|(path, text)| {
            let text = remove_from_file(path, text, lab, stage).unwrap_or_else(|| text.clone());
            (path.clone(), text)
        })
        .collect()
}

/// Returns the file's new text, or `None` to leave it as it is. That includes a file that we can't
/// parse, which `cargo lab check` reports.
fn remove_from_file(path: &Path, text: &str, lab: &Lab, stage: u32) -> Option<String> {
    if !markers::any(text) {
        let is_later = |label: &String| {
            lab.stages
                .iter()
                .any(|other| other.number() > stage && other.tasks.contains(label))
        };
        let tasks = skeleton::tasks(text).ok()?;
        return Some(skeleton::empty(text, &tasks, |task| is_later(&task.label)));
    }

    // Markers don't say which stage an item belongs to, so the file is complete from its first
    // stage on.
    let first_stage = lab.stages_of(path).into_iter().min()?;
    if first_stage <= stage {
        return None;
    }

    // If the skeleton doesn't have this file, keep an empty one, because a `mod` may refer to it.
    Some(skeleton::derive_file(text).ok()?.unwrap_or_default())
}

/// Finds a file that [`remove`] leaves complete even though it may solve a later stage.
pub fn inseparable<'s>(reference: &'s Sources, lab: &Lab, stage: u32) -> Option<&'s Path> {
    let is_shared = |path: &&Path| match lab.stages_of(path)[..] {
        [] => lab.stage(stage + 1).is_some(),
        [_] => false,
        [first, .., last] => (first..last).contains(&stage),
    };
    reference
        .iter()
        .filter(|(_, text)| markers::any(text))
        .map(|(path, _)| path.as_path())
        .find(is_shared)
}
