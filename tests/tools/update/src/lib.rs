//! `lab update`: a workbook takes this program's release, and its learner loses no line.
//!
//! The workbook's files are replaced, the learner's files stay, and files that both have changed are merged. `plan` decides
//! this for each file, `lab_files` for the files of a lab, and `merge` merges one text. `originals` recognises the files
//! that a release has brought, and `base` is the skeleton that the learner began with. `record` backs up each file before it
//! changes, so that the update can be undone. `points` keeps the earned points, and `short_steps` the finished steps.
//! `starter_code` withholds new given code that does not fit the learner's types, and `lent_code` refreshes the short course.
//! `earlier_labs` keeps the labs of a course's earlier handouts, and joins their `manifests`.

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
mod starter_code;

use lab::bundle::{self, Release};
use lab::command_line::CommandLine;
use lab::error::Error;
use lab::root;
use lab::style::{self, Color, paint};
use lab_core::workbook::checksums::{self, version::Version};
use lab_core::workbook::generated::lock_file;
use lab_core::workbook::{assignments::Assignments, manifest};
use plan::{Action, Plan};
use record::Records;
use std::path::{Path, PathBuf};

/// What `update` reads from its command line.
struct Args {
    dir: Option<PathBuf>,
    undo: bool,
}

impl Args {
    fn parse(line: &CommandLine) -> Result<Args, Error> {
        line.at_most(1)?;
        Ok(Args {
            dir: line.word(0).map(PathBuf::from),
            undo: line.flag("undo"),
        })
    }
}

/// Runs `update`, and returns its exit code.
pub fn run(line: &CommandLine) -> Result<u8, Error> {
    update(&line.read(Args::parse)?).map(|()| lab::error::GOOD)
}

fn update(args: &Args) -> Result<(), Error> {
    let root = find_workbook(args)?;
    let records = Records::open(&root)?;
    if args.undo {
        return undo(&root, &records);
    }

    let mut release = Release::here()?;
    reject_downgrade(&root, &release)?;
    reject_full_release(&root, &release)?;
    if let Some((record, false)) = records.last()? {
        undo_interrupted(&records, &record)?;
    }

    let (kept_labs, cargo_files_merged) = earlier_labs::add(&root, &mut release)?;
    let mut plan = planner::plan(&root, &mut release)?;
    earlier_labs::protect_kept_labs(&mut plan, &kept_labs);
    earlier_labs::ignore_lock_file_changes(&root, &mut plan, cargo_files_merged);
    if plan.values().all(|step| step.action == Action::Kept) {
        print_notes(&plan);
        style::put("this workbook is already up to date, so nothing was changed\n");
        return Ok(());
    }

    let earned = points::earned(&root)?;
    let steps = short_steps::Earlier::read(&root)?;
    let record = records.apply(&plan, || {
        points::keep(&root, &earned)?;
        steps.keep(&root)
    })?;
    if cargo_files_merged
        && plan.contains_key(manifests::LOCK_FILE)
        && lock_file::resolve(&root).is_err()
    {
        lab::notes::say(
            "cargo couldn't check Cargo.lock offline, so it will do that the next time it runs",
        );
    }

    print_summary(&root, &plan, &record);
    style::put(&steps.news(&root)?);
    print_due_assignment(&root)
}

fn print_due_assignment(root: &Path) -> Result<(), Error> {
    let assignments: Assignments = manifest::read_toml(&root.join(earlier_labs::CATALOGUE))?;
    if let Some((description, due)) = assignments.due_in_words().zip(assignments.due) {
        let stage = assignments.current[&due.lab].first();
        style::put(&format!(
            "\n{description}.\nTo start on it, run `cargo lab goto {} {stage}` in your \
             workbook.\n",
            due.lab
        ));
    }
    Ok(())
}

/// The workbook to update: the one that is named, or the one around the current folder.
fn find_workbook(args: &Args) -> Result<PathBuf, Error> {
    if let Some(named) = &args.dir {
        return root::named(named);
    }

    let root = root::around()?.ok_or_else(root::no_workbook)?;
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
    let current = plan::read(root, "Cargo.toml")?.and_then(|bytes| Version::of_manifest(&bytes));
    let new = release.files.get("Cargo.toml");
    match (
        current,
        new.and_then(|file| Version::of_manifest(&file.bytes)),
    ) {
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

/// Takes an interrupted update back, so that the next one begins with whole files. The learner may have worked on since: the lab
/// files that they have changed stay.
fn undo_interrupted(records: &Records, record: &Path) -> Result<(), Error> {
    style::put("the last update was interrupted, so it's being undone first\n");
    let mut plan = records.reverse(record)?;
    for path in records.changed_since(record, &plan)? {
        let shown = style::visible(&path);
        style::put(&format!(
            "  keeping {shown}, because you've changed it since then\n"
        ));
        plan.remove(&path);
    }
    records.apply(&plan, || Ok(())).map(drop)
}

fn undo(root: &Path, records: &Records) -> Result<(), Error> {
    let Some((record, _)) = records.last()? else {
        return Err(Error::Usage(format!(
            "{} has no update to undo",
            root.display()
        )));
    };

    let plan = records.reverse(&record)?;
    let backup = records.apply(&plan, || Ok(()))?;
    style::put(&format!(
        "undid the last update ({}). The files that this replaced are backed up in {}\n",
        style::count(plan.len(), "file"),
        relative_path(root, &backup)
    ));
    Ok(())
}

fn relative_path(root: &Path, dir: &Path) -> String {
    lab::portable::slashed(dir.strip_prefix(root).unwrap_or(dir))
}

/// Names each file in which the learner has a part. The files in doubt can be hundreds, so they are counted.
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
             because this workbook had no list of its original files. The backup has a copy of \
             each.\n",
            style::count(maybe_changed, "file")
        ));
    }
}

/// Says what was done, and how to take it back.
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

Your points and progress are unchanged. Every file that changed is backed up in {record}
and listed there in files.txt. To undo this update, run the same command with --undo.
"
    ));
}
