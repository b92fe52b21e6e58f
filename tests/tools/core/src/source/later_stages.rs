//! Cuts a reference back to one of its stages.

use crate::workbook::manifest::Lab;
use lab::markers;
use lab::skeleton::{self, Sources};
use std::path::Path;

/// The reference with the tasks after `stage` still to do, except in files that are [`inseparable`].
pub fn remove(reference: &Sources, lab: &Lab, stage: u32) -> Sources {
    let later = |label: &String| {
        let mut stages = lab.stages.iter();
        stages.any(|other| other.number() > stage && other.tasks.contains(label))
    };
    let emptied = |path: &Path, text: &String| {
        if !markers::any(text) {
            let tasks = skeleton::tasks(text).ok()?;
            return Some(skeleton::empty(text, &tasks, |task| later(&task.label)));
        }
        // No label says to which stage a marked item belongs, so the file stays whole from its first stage on.
        let first = lab.stages_of(path).into_iter().min();
        first.filter(|first| *first > stage)?;
        // A `mod` line may name a file that the skeleton lacks.
        Some(skeleton::derive_file(text).ok()?.unwrap_or_default())
    };
    let files = reference.iter().map(|(path, text)| {
        // `check LAB` reports a file that cannot be read.
        let text = emptied(path, text).unwrap_or_else(|| text.clone());
        (path.clone(), text)
    });
    files.collect()
}

/// A file that [`remove`] leaves whole although it may solve a later stage.
pub fn inseparable<'s>(reference: &'s Sources, lab: &Lab, stage: u32) -> Option<&'s Path> {
    let is_shared = |path: &&Path| match lab.stages_of(path)[..] {
        [] => lab.stage(stage + 1).is_some(),
        [_] => false,
        [first, .., last] => (first..last).contains(&stage),
    };
    let marked = reference.iter().filter(|(_, text)| markers::any(text));
    marked.map(|(path, _)| path.as_path()).find(is_shared)
}
