//! Implements `lab update`, which moves a workbook to the release that this program contains,
//! without losing any of the learner's work.
//!
//! Our files are replaced, with a backup, and the learner's are kept. A lab's sources are merged if
//! we both changed them. An update has four steps:
//!
//! 1. In a handout, `earlier_labs` adds the labs of the course's earlier handouts to the release,
//!    so that they aren't removed.
//! 2. `planner` decides what happens to each file, without touching any. It asks `originals`
//!    whether the learner changed a file, and leaves the labs to `lab_files` and `merge`.
//! 3. `record` backs up the affected files and carries out the plan. `--undo` restores that backup.
//! 4. `points` and `short_steps` preserve the learner's progress, even if the tests have changed.
//!
//! If an update is interrupted, the next one rolls it back before it looks at the workbook.

mod any_release;
mod base;
mod declarations;
mod earlier_labs;
mod lab_files;
mod lent_code;
mod manifests;
mod merge;
mod originals;
mod own_labs;
mod plan;
mod planner;
mod points;
mod record;
mod short_steps;

use lab_base::error::Error;
use lab_base::root;
use lab_base::style::{self, Color, paint};
use lab_core::workbook::checksums::{self, version::Version};
use lab_core::workbook::generated::lock_file;
use lab_core::workbook::{assignments::Assignments, manifest};
use lab_source::bundle::{self, Release};
use plan::{Action, Plan};
use record::{Direction, Records};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

#[derive(clap::Parser)]
enum CommandLine {
    Update(Args),
}

#[derive(clap::Args)]
struct Args {
    /// From a clone, the older workbook's directory. An installed `lab` updates the one you're in
    #[arg(value_name = "FOLDER")]
    dir: Option<PathBuf>,
    /// Undo the last update
    #[arg(long)]
    undo: bool,
}

/// Runs `update`, and returns its exit code.
pub fn run(arguments: &[OsString]) -> Result<u8, Error> {
    let CommandLine::Update(args) = lab_core::program::parse(arguments);
    update(&args).map(|()| lab_base::error::GOOD)
}

fn update(args: &Args) -> Result<(), Error> {
    let root = find_workbook(args)?;
    let records = Records::open(&root)?;
    let interrupted = roll_back_interrupted(&records)?;
    if args.undo {
        // Rolling an update back is all it takes to undo it.
        return match interrupted {
            Some(Direction::Update) => Ok(()),
            Some(Direction::Undo) | None => undo(&root, &records),
        };
    }

    let mut release = Release::current()?;
    reject_downgrade(&root, &release)?;
    reject_full_release(&root, &release)?;

    let kept = earlier_labs::add(&root, &mut release)?;
    let mut plan = planner::plan(&root, &mut release)?;
    earlier_labs::protect_kept_labs(&mut plan, &kept.labs);
    earlier_labs::ignore_lock_file_changes(&root, &mut plan, &kept);
    if plan.values().all(|step| step.action == Action::Kept) {
        print_notes(&plan);
        style::put("this workbook is already up to date, so nothing was changed\n");
        return Ok(());
    }

    // Read the progress while the workbook still has the tests that it was earned with.
    let scores = points::read(&root)?;
    let short_course = short_steps::OldCourse::read(&root)?;
    let record = records.apply(Direction::Update, &plan, || {
        points::preserve(&root, &scores)?;
        short_course.preserve(&root)?;
        if kept.cargo_files_merged
            && plan.contains_key(manifests::LOCK_FILE)
            && lock_file::resolve(&root).is_err()
        {
            lab_base::notes::say(
                "cargo couldn't check Cargo.lock offline, so it will do that the next time it runs",
            );
        }
        Ok(())
    })?;

    print_summary(&root, &plan, &record);
    style::put(&short_course.describe_changes(&root)?);
    print_due_assignment(&root)
}

fn print_due_assignment(root: &Path) -> Result<(), Error> {
    let assignments: Assignments = manifest::read_toml(&root.join(earlier_labs::CATALOGUE))?;
    if let Some((description, due)) = assignments.describe_due().zip(assignments.due) {
        let stage = assignments.current[&due.lab].first();
        style::put(&format!(
            "\n{description}.\nTo start on it, run `cargo lab goto {} {stage}` in your \
             workbook.\n",
            due.lab
        ));
    }
    Ok(())
}

/// Returns the workbook that the command line names, or else the one that contains the current
/// directory.
fn find_workbook(args: &Args) -> Result<PathBuf, Error> {
    if let Some(named) = &args.dir {
        return root::named(named);
    }

    let root = root::enclosing()?.ok_or_else(root::no_workbook)?;
    if bundle::unpacked().is_none() && !args.undo {
        return Err(Error::Usage(
            "this directory is the new release. Name the workbook that you want to update, as in \
             `cargo lab update ../old-workbook`"
                .into(),
        ));
    }
    Ok(root)
}

/// Refuses a release that is older than the workbook, because it would remove files.
fn reject_downgrade(root: &Path, release: &Release) -> Result<(), Error> {
    let current = plan::read(root, "Cargo.toml")?.and_then(|bytes| Version::from_manifest(&bytes));
    let new_manifest = release.files.get("Cargo.toml");
    let new = new_manifest.and_then(|file| Version::from_manifest(&file.bytes));
    match (current, new) {
        (Some(current), Some(new)) if current > new => Err(Error::Usage(format!(
            "the workbook is at release {current}, but this program contains the older release \
             {new}: update the program first"
        ))),
        _ => Ok(()),
    }
}

/// Refuses to update a handout with a full release, which would add the reference solutions.
fn reject_full_release(root: &Path, release: &Release) -> Result<(), Error> {
    if checksums::is_handed_out(root) && !release.files.contains_key(checksums::HANDED_OUT) {
        return Err(Error::Usage(
            "this workbook is a handout, so its updates come from your course: ask your \
             instructor for the new release, and run `cargo lab update ../my-workbook` in that \
             release's directory"
                .into(),
        ));
    }
    Ok(())
}

/// Takes the workbook back to its state before the first command that didn't finish, and returns
/// what that command was doing. Lab files that the learner has edited since then are kept.
fn roll_back_interrupted(records: &Records) -> Result<Option<Direction>, Error> {
    let mut first = None;
    while let Some(record) = records.last()?
        && !record::is_complete(&record)
    {
        style::put("the last update was interrupted, so it's being rolled back\n");
        first = Some(record::direction(&record));
        for path in records.roll_back(&record)? {
            let shown = style::visible(&path);
            style::put(&format!(
                "  keeping {shown}, because you've changed it since then\n"
            ));
        }
    }
    Ok(first)
}

fn undo(root: &Path, records: &Records) -> Result<(), Error> {
    let Some(record) = records.last()? else {
        return Err(Error::Usage(format!(
            "{} has no update to undo",
            root.display()
        )));
    };

    let plan = records.reverse(&record)?;
    let backup = records.apply(Direction::Undo, &plan, || Ok(()))?;
    style::put(&format!(
        "undid the last update ({}). The files that this replaced are backed up in {}\n",
        style::count(plan.len(), "file"),
        relative_path(root, &backup)
    ));
    Ok(())
}

fn relative_path(root: &Path, dir: &Path) -> String {
    lab_base::portable::slashed(dir.strip_prefix(root).unwrap_or(dir))
}

/// Prints each file that has a note for the learner. The files that they only may have changed are
/// counted instead, because there can be hundreds.
fn print_notes(plan: &Plan) {
    let mut maybe_changed = 0;
    for (path, step) in plan {
        match step.note.as_deref() {
            None => {}
            Some(originals::MAYBE_CHANGED) => maybe_changed += 1,
            Some(note) => {
                let action = paint(Color::Bold, &format!("{:<8}", step.action.as_str()));
                style::put(&format!("  {action}  {}: {note}\n", style::visible(path)));
            }
        }
    }

    if maybe_changed > 0 {
        style::put(&format!(
            "  replaced or removed {} that you may have changed. The update can't tell,\n  \
             because this workbook had no complete list of its files. The backup has a copy of \
             each.\n",
            style::count(maybe_changed, "file")
        ));
    }
}

/// Prints what the update did, and how to undo it.
fn print_summary(root: &Path, plan: &Plan, record: &Path) {
    print_notes(plan);

    // `.lab` holds the state of `cargo lab`, which doesn't count as workbook files.
    let count = |action| {
        plan.iter()
            .filter(|(path, _)| !path.starts_with(".lab/"))
            .filter(|(_, step)| step.action == action && step.note.is_none())
            .count()
    };
    let replaced = count(Action::Replaced);
    let added = count(Action::Added);
    let removed = count(Action::Removed);
    let record = relative_path(root, record);
    style::put(&format!(
        "
  other workbook files: {replaced} replaced, {added} added, {removed} removed

Every file that changed is backed up in {record}
and listed there in files.txt. To undo this update, run the same command with --undo.

Your finished stages count until you test them again. `cargo lab grade` checks them all
against this release's tests.
"
    ));
}
