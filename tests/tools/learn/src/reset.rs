//! `cargo lab reset` restores the starter code of a lab, some of its stages, or one task.
//!
//! We derive that code from the reference solution. It can't come from git, because learners commit
//! their work.

use crate::part::change::Change;
use crate::part::reference::Reference;
use crate::part::{Part, confirm, finished, replacement};
use crate::{args, short};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_base::style;
use lab_core::report::readable::print_wrapped;
use lab_core::source::backup;
use lab_core::workbook::Workbook;
use lab_core::workbook::generated::{self, lock_file};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_source::modules;
use lab_source::skeleton::{self, Sources};
use std::collections::BTreeSet;
use std::fs;

const STARTER_CODE: &str = "the starter code";

pub fn reset(workbook: &Workbook, args: &args::Part) -> Result<(), Error> {
    let Some(part) = Part::select(workbook, args)? else {
        return Ok(());
    };

    let name = args.lab.as_str();
    let starter = skeleton::derive(&workbook.solution_folder(name))?;
    let skeletons = part.lab.route.select(starter);
    let mut kept = BTreeSet::new();
    if part.is_whole_lab() {
        kept = replacement::replace(workbook, part.lab, &skeletons, args.yes)?;
        if !workbook.lab_folder(name).join("Cargo.toml").exists() {
            restore_manifest(workbook, part.lab)?;
        }
    } else if !reset_part(workbook, &part, &skeletons, args.yes)? {
        return Ok(());
    }
    part.start_over(workbook)?;

    // The short course fills in ("lends") some of our tasks, which the reset may have removed.
    let is_lent = !part.lab.lent.is_empty();
    if is_lent {
        short::lend(workbook, part.lab, &workbook.steps)?;
    }

    let summary = match part.task {
        Some(_) => format!("reset {}", part.title()),
        None if part.is_whole_lab() && !is_lent && part.lab.has_routes() => {
            format!("reset the {} route of {name}", part.lab.route)
        }
        None if part.is_whole_lab() && !is_lent => {
            format!("reset labs/{name}/src to the starter code")
        }
        None => format!("reset the tasks of {}", part.title()),
    };
    let restored_own_tests = restore_own_tests(workbook, name)?;
    let unchanged = if restored_own_tests {
        "restored the missing tests/mine.rs; your points and hints"
    } else if is_lent {
        "the tasks we filled in and your hints"
    } else {
        "tests/mine.rs, points and hints"
    };
    let exceptions = replacement::describe_exceptions(&kept);
    style::put(&format!(
        "{summary}{exceptions}; {unchanged} are unchanged\n"
    ));
    Ok(())
}

/// Resets some stages or a task. If that would affect another stage or route, it asks first unless
/// `yes` is set, and returns false if the learner declines.
fn reset_part(
    workbook: &Workbook,
    part: &Part,
    skeletons: &Sources,
    yes: bool,
) -> Result<bool, Error> {
    let mut change = Change::new(workbook, part)?;
    let restored_to = match part.task {
        Some(_) => STARTER_CODE.to_string(),
        None => reset_whole_files(workbook, part, skeletons, &mut change)?,
    };
    change.replace_functions(skeletons)?;
    let stage_command = format!("reset {}", part.stage_args());
    if part.task.is_some() && change.summary.is_empty() {
        return Err(part.not_a_function(&stage_command));
    }

    let question = format!(
        "Resetting {} to {restored_to} replaces:\n\
         {}We'll save a copy in .lab/backup. Replace your code?",
        part.title(),
        change.summary
    );
    let must_ask = change.touches_other_work && !yes;
    if must_ask && !confirm(&question, &format!("reset {}", part.to_args()))? {
        return Ok(false);
    }

    let name = &part.lab.name;
    let first = part.first_stage().number();
    let wider_command = match part.lab.stages.last().map(Stage::number) {
        _ if part.task.is_some() => stage_command,
        Some(last) if !part.has_stage(last) => format!("reset {name} --stages {first}-{last}"),
        _ => format!("reset {name}"),
    };
    change.apply(&format!(
        "The rest of your code depends on this part. Change that code first, or reset more: \
         `cargo lab {wider_command}`"
    ))?;
    if change.touches_other_work && yes {
        // The learner hasn't seen the question, which lists these.
        print_wrapped(&format!("replaced:\n{}", change.summary));
    }
    Ok(true)
}

/// Adds the files with markers to `change`, as they were before the part's first stage. Returns a
/// description of that version, such as "our solution to stage 2".
fn reset_whole_files(
    workbook: &Workbook,
    part: &Part,
    skeletons: &Sources,
    change: &mut Change,
) -> Result<String, Error> {
    let name = &part.lab.name;
    let reference = Reference::read(workbook, part.lab)?;
    let previous = part.first_stage().number() - 1;
    let snapshot = finished::read(workbook, part.lab, previous);
    let paths: BTreeSet<_> = part
        .stages()
        .iter()
        .flat_map(|stage| reference.whole_files(stage))
        .collect();

    let mut restored_to = STARTER_CODE.to_string();
    for path in paths {
        if !skeletons.contains_key(&path) && !workbook.lab_folder(name).join(&path).exists() {
            continue;
        }
        let stages_of_file = part.lab.stages_of(&path);
        let has_earlier_work = stages_of_file.iter().any(|stage| *stage <= previous);
        let text = if !has_earlier_work {
            // If the skeleton doesn't have this file, empty it, because a `mod` may still refer to
            // it.
            skeletons.get(&path).map_or("", String::as_str)
        } else if let Some(text) = snapshot.get(&path) {
            restored_to = format!("your code from when you first passed stage {previous}");
            // The learner may have split the file into submodules.
            for (other, text) in &snapshot {
                if *other != path && modules::is_within(other, &path) {
                    change.replace_file(other, text)?;
                }
            }
            text
        } else if let Some(text) = reference.after_stage(previous, &path) {
            restored_to = format!("our solution to stage {previous}");
            text
        } else {
            return Err(Error::Usage(format!(
                "{} shares {} with other stages, so it can't be reset on its own. To reset the \
                 whole lab, run `cargo lab reset {name}`",
                part.title(),
                slashed(&path)
            )));
        };
        change.replace_file(&path, text)?;
    }
    Ok(restored_to)
}

/// Restores the lab's generated files, such as `Cargo.toml`, and leaves its code alone.
pub fn restore_manifest(workbook: &Workbook, lab: &Lab) -> Result<(), Error> {
    let name = &lab.name;
    for file in generated::for_learner(workbook, lab)? {
        let (relative_path, _) = &file;
        let path = workbook.root.join(relative_path);
        if path.is_file() && !generated::is_current(&workbook.root, &file) {
            let backup_dir =
                backup::create_timestamped_dir(&workbook.own_folder().join("backup").join(name))?;
            let copy = backup_dir.join(path.file_name().unwrap_or_default());
            fs::copy(&path, &copy).map_err(Error::file("copy", &path))?;
            let display_path = slashed(copy.strip_prefix(&workbook.root).unwrap_or(&copy));
            style::put(&format!("your version is backed up in {display_path}\n"));
        }
        generated::write(&workbook.root, &file)?;
    }
    lock_file::write(workbook, name)?;

    style::put(&format!(
        "restored Cargo.toml, Cargo.lock and README.md in labs/{name}\n"
    ));
    Ok(())
}

/// Recreates `tests/mine.rs` if it's missing, and returns whether it did.
fn restore_own_tests(workbook: &Workbook, lab: &str) -> Result<bool, Error> {
    let starter = workbook.graded_folder(lab).join("mine.rs");
    let own_tests = workbook.lab_folder(lab).join("tests/mine.rs");
    if own_tests.exists() || own_tests.is_symlink() || !starter.is_file() {
        return Ok(false);
    }

    let dir = own_tests.with_file_name("");
    fs::create_dir_all(&dir).map_err(Error::file("create", &dir))?;
    fs::copy(&starter, &own_tests).map_err(Error::file("copy", &starter))?;
    Ok(true)
}
