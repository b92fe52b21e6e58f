//! Plans the update of `labs/LAB`, the directory in which the learner works.
//!
//! The sources get a three-way merge between `base` (the skeleton that the learner started from),
//! `yours` (the learner's files) and `new` (the release's skeleton). If any file has a conflict,
//! all of the lab's sources are left as they are.

use crate::base;
use crate::lent_code;
use crate::merge::{Conflict, merge};
use crate::originals::Originals;
use crate::plan::{self, Plan, Step, same_contents};
use lab_base::error::Error;
use lab_core::workbook::unknown_route;
use lab_source::bundle::Release;
use lab_source::contents::{self, File, Files};
use lab_source::file_list::GENERATED;
use lab_source::modules::LIBRARY;
use lab_source::route::Route;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::path::Path;

/// How a generated `README.md` starts: its title is a link.
const README_PREFIX: &[u8] = b"# [";

pub fn plan(
    root: &Path,
    release: &Release,
    originals: &Originals,
    lab: &str,
) -> Result<Plan, Error> {
    let dir = format!("labs/{lab}");
    if let Some(link) = find_symlink(root, release, &dir) {
        let kept = Step::keep().with_note(format!(
            "this is a symlink, so {dir} wasn't updated. Replace the link with a copy and update \
             again"
        ));
        let mut plan = Plan::from([(link, kept)]);
        if let Ok(base) = base::read(root, lab) {
            plan.extend(base::save(root, lab, &base)?);
        }
        return Ok(plan);
    }

    let yours =
        contents::read_paths(root, &[&dir]).map_err(Error::file("read", &root.join(&dir)))?;
    let mut planner = LabPlanner {
        root,
        release,
        originals,
        lab,
        plan: Plan::new(),
        yours,
    };
    planner.plan_own_tests()?;
    planner.plan_generated_files();
    planner.plan_sources()?;
    Ok(planner.plan)
}

/// Finds a symbolic link on the path to a file of the release in `dir`. Writing through it could
/// change files outside the workbook.
fn find_symlink(root: &Path, release: &Release, dir: &str) -> Option<String> {
    let prefix = format!("{dir}/");
    let link = release
        .files
        .keys()
        .filter(|path| path.starts_with(&prefix))
        .flat_map(|path| Path::new(path).ancestors())
        .find(|path| root.join(path).is_symlink())?;
    Some(link.display().to_string())
}

struct LabPlanner<'u> {
    root: &'u Path,
    release: &'u Release,
    originals: &'u Originals,
    lab: &'u str,
    plan: Plan,
    /// The files that are in the lab's directory now, keyed by their paths in the workbook.
    yours: Files,
}

impl LabPlanner<'_> {
    /// Replaces `tests/mine.rs`, unless the learner has edited it.
    fn plan_own_tests(&mut self) -> Result<(), Error> {
        let path = format!("labs/{}/tests/mine.rs", self.lab);
        let Some(new) = self.release.files.get(&path) else {
            return Ok(());
        };

        let original = plan::read(self.root, &format!("tests/graded/{}/mine.rs", self.lab))?;
        let is_untouched = |file: &File| {
            original
                .as_ref()
                .is_some_and(|original| same_contents(original, &file.bytes))
                || self.originals.is_unmodified(&path, &file.bytes)
        };
        let step = match self.yours.get(&path) {
            None => Step::add(new.clone()),
            Some(yours) if same_contents(&yours.bytes, &new.bytes) => return Ok(()),
            Some(yours) if is_untouched(yours) => Step::replace(new.clone()),
            Some(_) => Step::keep().with_note("your own tests"),
        };
        self.plan.insert(path, step);
        Ok(())
    }

    /// Takes the manifest, the lock file and (unless the learner wrote their own) the README from
    /// the release.
    fn plan_generated_files(&mut self) {
        for name in GENERATED {
            let path = format!("labs/{}/{name}", self.lab);
            let Some(new) = self.release.files.get(&path) else {
                continue;
            };
            let step = match self.yours.get(&path) {
                None => Step::add(new.clone()),
                Some(yours) if same_contents(&yours.bytes, &new.bytes) => continue,
                // If it doesn't start like ours, it may be the learner's own notes.
                Some(yours) if name == "README.md" && !yours.bytes.starts_with(README_PREFIX) => {
                    Step::keep().with_note("yours")
                }
                Some(yours) => self.originals.plan_replacement(&path, &yours.bytes, new),
            };
            self.plan.insert(path, step);
        }
    }

    fn plan_sources(&mut self) -> Result<(), Error> {
        let prefix = format!("labs/{}/", self.lab);
        let yours = source_files(&self.yours, &prefix);
        let new = source_files(&self.release.files, &prefix);

        let base = base::read(self.root, self.lab);
        let merged = match &base {
            _ if yours.is_empty() => Ok(all_added(&new)),
            Ok(base) => match Route::detect(&library(&yours), &library(base)) {
                Some(route) => merge_sources(
                    &on_route(route, base.clone()),
                    &yours,
                    &on_route(route, new),
                ),
                None => Err(unknown_route(self.lab).to_string()),
            },
            Err(error) => Err(format!(
                "can't work out your starter code from solutions/{} ({error})",
                self.lab
            )),
        };

        let steps = match merged {
            Ok(mut steps) => {
                lent_code::refresh(self.release, self.lab, &yours, &mut steps)?;
                self.plan.extend(base::discard_saved(self.root, self.lab)?);
                steps
            }
            // A half-updated lab wouldn't compile, so don't touch any of it.
            Err(reason) => {
                if let Ok(base) = &base {
                    self.plan.extend(base::save(self.root, self.lab, base)?);
                }
                let kept = Step::keep().with_note(format!("not updated: {reason}"));
                Plan::from([("src".to_string(), kept)])
            }
        };
        for (path, step) in steps {
            self.plan.insert(prefix.clone() + &path, step);
        }
        Ok(())
    }
}

/// Returns the files in a lab's `src`, with the lab's `prefix` removed from their paths.
fn source_files(files: &Files, prefix: &str) -> Files {
    files
        .iter()
        .filter_map(|(path, file)| Some((path.strip_prefix(prefix)?, file)))
        .filter(|(path, _)| path.starts_with("src/"))
        .map(|(path, file)| (path.to_string(), file.clone()))
        .collect()
}

/// Switches `starter` to the learner's route, so that the merge never changes it unless the release
/// no longer has that route.
fn on_route(route: Route, mut starter: Files) -> Files {
    if let Some(switched) = route.switch_on(&library(&starter))
        && let Some(library) = starter.get_mut(LIBRARY)
    {
        library.bytes = switched.into_bytes();
    }
    starter
}

/// Returns the text of `lib.rs`, which is empty if the file is missing.
fn library(files: &Files) -> Cow<'_, str> {
    String::from_utf8_lossy(files.get(LIBRARY).map_or(&[], |file| &file.bytes))
}

fn all_added(new: &Files) -> Plan {
    new.iter()
        .map(|(path, file)| (path.clone(), Step::add(file.clone())))
        .collect()
}

/// Decides what happens to each source file. An error tells the learner why the lab can't be
/// merged.
fn merge_sources(
    base_files: &Files,
    your_files: &Files,
    new_files: &Files,
) -> Result<Plan, String> {
    let mut plan = Plan::new();
    let paths: BTreeSet<&String> = base_files
        .keys()
        .chain(your_files.keys())
        .chain(new_files.keys())
        .collect();
    for path in paths {
        let base = base_files.get(path);
        let yours = your_files.get(path);
        let new = new_files.get(path);
        let is_untouched = match (base, yours) {
            (Some(base), Some(yours)) => same_contents(&base.bytes, &yours.bytes),
            _ => false,
        };

        let step = match (base, yours, new) {
            // The learner already has what the release has.
            (_, Some(yours), Some(new)) if same_contents(&yours.bytes, &new.bytes) => continue,
            (_, None, None) => continue,
            // Only the release changed the file.
            (_, Some(_), Some(new)) if is_untouched => Step::replace(new.clone()),
            (_, Some(_), None) if is_untouched => Step::remove(),
            // Only the learner changed it.
            (Some(base), Some(_), Some(new)) if same_contents(&base.bytes, &new.bytes) => {
                Step::keep().with_note("yours")
            }
            // Both sides changed or added it.
            (Some(base), Some(yours), Some(new)) => merge_file(path, base, yours, new)?,
            (None, Some(_), Some(_)) => {
                return Err(format!(
                    "you and the new release both added {path}. Rename yours and update again"
                ));
            }
            // The learner changed or added a file that isn't in the release.
            (Some(_), Some(_), None) => {
                Step::keep().with_note("yours; the release no longer has this file")
            }
            (None, Some(_), None) => Step::keep().with_note("yours"),
            // The learner moved the module into a directory of its own.
            (Some(_), None, Some(_))
                if your_files.contains_key(&path.replace(".rs", "/mod.rs")) =>
            {
                continue;
            }
            (_, None, Some(new)) => Step::add(new.clone()),
        };
        plan.insert(path.clone(), step);
    }
    Ok(plan)
}

fn merge_file(path: &str, base: &File, yours: &File, new: &File) -> Result<Step, String> {
    let text = |file| String::from_utf8(File::clone(file).bytes).ok();
    let (Some(base_text), Some(your_text), Some(new_text)) = (text(base), text(yours), text(new))
    else {
        return Err(format!(
            "{path} isn't valid UTF-8. Save it as UTF-8 and update again"
        ));
    };

    let merged = merge(&base_text, &your_text, &new_text).map_err(|Conflict(line)| {
        format!("you and the new release both changed the same code in {path}, at `{line}`")
    })?;
    let file = File {
        bytes: merged.into_bytes(),
        is_executable: yours.is_executable,
    };
    Ok(Step::merge(file).with_note("your code, plus this release's changes"))
}
