//! Compares a workbook with the new release, and decides what happens to each file. Nothing is
//! written yet.

use crate::lab_files;
use crate::originals::Originals;
use crate::own_labs::OwnLabs;
use crate::plan::{Plan, Step, read, same_contents};
use lab_base::error::Error;
use lab_core::workbook::generated::contents;
use lab_core::workbook::pin::{self, MINIMUM_RUST, Pin};
use lab_source::bundle::Release;
use lab_source::contents::PIN;
use std::path::Path;

/// Plans the update of the workbook at `root`. Any lab whose name clashes with an instructor's own
/// lab is removed from `release`.
pub fn plan(root: &Path, release: &mut Release) -> Result<Plan, Error> {
    let originals = Originals::read(root, release)?;
    let own_labs = OwnLabs::find(root, release)?;
    let is_ours = |path: &String| !release.is_learners(path) && !own_labs.contains(path);

    let mut plan = Plan::new();
    for (path, file) in release.files.iter().filter(|(path, _)| is_ours(path)) {
        let step = match read(root, path)? {
            None => Step::add(file.clone()),
            Some(old) if same_contents(&old, &file.bytes) => continue,
            Some(old) => originals.plan_replacement(path, &old, file),
        };
        plan.insert(path.clone(), step);
    }

    // The file that pins a Rust version has its own rules.
    let is_dropped =
        |path: &&String| is_ours(path) && !release.files.contains_key(*path) && *path != PIN;
    for path in originals.paths().filter(is_dropped) {
        if let Some(old) = read(root, path)? {
            plan.insert(path.clone(), originals.plan_removal(path, &old));
        }
    }
    plan_pin(root, release, &mut plan)?;

    if let Some(step) = own_labs.plan_contents(root, release)? {
        plan.insert(contents::FILE.to_string(), step);
    }
    for lab in &release.labs {
        plan.extend(lab_files::plan(root, release, &originals, lab)?);
    }
    Ok(plan)
}

/// Keeps the workbook's own pinned Rust version, because a class has to stay on one compiler, unless
/// that can't compile the release. Adds a note about that, or about a handout's new version.
fn plan_pin(root: &Path, release: &Release, plan: &mut Plan) -> Result<(), Error> {
    let old = Pin::read(root)?;
    let new = release
        .files
        .get(PIN)
        .map(|file| Pin::parse(PIN, &String::from_utf8_lossy(&file.bytes)));

    match (old, new) {
        (None, None) => {}
        (Some(old), None) => {
            let step = match old.version() {
                Some(version) if pin::is_too_old(&version) => Step::remove().with_note(format!(
                    "it pinned Rust {version}, but this release needs {MINIMUM_RUST} or later"
                )),
                _ => Step::keep()
                    .with_note("your code or your class may depend on the Rust that it pins"),
            };
            plan.insert(old.file.into(), step);
        }
        (old, Some(new)) => {
            if let Some(change) = describe_pin_change(old.as_ref(), &new)
                && let Some(step) = plan.get_mut(PIN)
            {
                step.note = Some(match step.note.take() {
                    Some(note) => format!("{change}; {note}"),
                    None => change,
                });
            }
        }
    }
    Ok(())
}

fn describe_pin_change(old: Option<&Pin>, new: &Pin) -> Option<String> {
    let channel = new.channel.as_ref()?;
    if old.is_some_and(|old| old.channel == new.channel) {
        return None;
    }

    let mut message = format!("your course uses Rust {channel}");
    if let Some(old_version) = old.and_then(Pin::version)
        && new.version().is_some_and(|version| version < old_version)
    {
        message += &format!(
            ", which is older than your {old_version}. Tell your instructor if your code stops \
             compiling"
        );
    }
    Some(message)
}
