//! `cargo lab short` starts the short course, and `cargo lab short --leave` ends it.
//!
//! Starting *lends* our code to the learner's labs, which means filling in the tasks that aren't
//! part of a step. Leaving takes that code back. A `view` is the workbook cut down to the learner's
//! tasks. [`lab_core::short`] has the design.
//!
//! Each file is replaced atomically, and both commands only do what's still missing, so it's safe
//! to repeat one that was interrupted.

pub mod ending;
pub mod fingerprint;
pub mod texts;

use crate::test_run::{self, Selection};
use crate::untested::{Untested, has_no_todo};
use crate::{args, list, part};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_base::{notes, style};
use lab_core::report::readable::print_wrapped;
use lab_core::report::screen;
use lab_core::run::testing::Settings;
use lab_core::short::lending::{self, Originals};
use lab_core::short::{self, Step};
use lab_core::source::{backup, learner_sources};
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, results, standing};
use lab_source::route::Route;
use lab_source::skeleton::{self, Sources};
use std::sync::atomic::AtomicBool;

const QUESTION: &str = "In the short course, you write the key functions of all six patterns in \
    about 15 hours. We fill in the other tasks, so the course doesn't earn points. You keep any \
    code you've already written. Start now?";

/// Starts or leaves the course. `workbook` has to be the full one, not a view.
pub fn command(workbook: &Workbook, args: &args::Short) -> Result<(), Error> {
    workbook.require_routes()?;
    if args.leave {
        return leave(workbook);
    }

    let has_lent_code = |lab| !short::lent(workbook, lab).is_empty();
    let is_confirmed = args.yes || workbook.labs.iter().any(has_lent_code);
    require_steps(workbook)?;
    if !is_confirmed && !part::confirm(QUESTION, "short")? {
        return Ok(());
    }

    print_wrapped(&begin(workbook)?);
    let view = &short::view(Workbook::open()?)?;
    test_written_steps(view)?;
    let (lab, stage) = go_to_open_step(view)?;

    let totals = standing::totals(view, &standing::load(view)?);
    print_wrapped(&format!(
        "{totals} · {} {}: {}\nRun `cargo lab` to see your task. To switch to the full course, run \
         {}.\n",
        lab.name,
        stage.number(),
        stage.title,
        short::LEAVE
    ));
    Ok(())
}

fn require_steps(workbook: &Workbook) -> Result<Vec<Step>, Error> {
    let steps = short::steps(&workbook.root)?;
    if steps.is_empty() {
        Err(Error::Usage(
            "this workbook has no short course. That course fills in tasks with our solutions, \
             which an instructor's handout doesn't include"
                .into(),
        ))
    } else {
        Ok(steps)
    }
}

/// Lends our code to the course's labs, and fails if none has any of it afterward. Returns a line
/// for each lab that now mixes our code with a task that we would have lent.
pub fn begin(workbook: &Workbook) -> Result<String, Error> {
    let steps = require_steps(workbook)?;
    workbook.require_routes()?;
    if let Some(lab) = workbook.labs.iter().find(|lab| lab.route == Route::Whole) {
        return Err(Error::Usage(format!(
            "the short course only has the guided route: run `cargo lab route {} guided` first",
            lab.name
        )));
    }

    let mut notices = String::new();
    let mut has_lent = false;
    for lab in &workbook.labs {
        let Some(own_tasks) = lend(workbook, lab, &steps)? else {
            continue;
        };
        let lent = short::lent(workbook, lab);
        let written = lab
            .stages
            .iter()
            .flat_map(|stage| &stage.tasks)
            .filter(|task| !own_tasks.contains(task) && !lent.contains(*task))
            .count();
        if written > 0 && !lent.is_empty() {
            notices += &format!(
                "{0}: kept your code in {1}. If it doesn't work with ours, `cargo lab reset {0}` \
                 backs it up and starts over.\n",
                lab.name,
                style::count(written, "other task")
            );
        }
        has_lent |= !lent.is_empty();
    }

    if has_lent {
        Ok(notices)
    } else {
        Err(Error::Usage(
            "you've already started every task, so the short course has nothing to fill in".into(),
        ))
    }
}

/// Lends our code to one lab's untouched tasks. Returns the tasks that are left for the learner, or
/// `None` if the course doesn't lend anything in this lab.
pub fn lend(workbook: &Workbook, lab: &Lab, steps: &[Step]) -> Result<Option<Vec<String>>, Error> {
    let Some(own_tasks) = short::own_tasks(steps, lab) else {
        return Ok(None);
    };
    let changed = with_sources(workbook, lab, |yours, ours| {
        lending::lend(yours, ours, &own_tasks)
    })?;
    write(workbook, lab, &changed)?;
    Ok(Some(own_tasks))
}

/// Prints a note if the lent tasks aren't the ones that the course lends, as after an interrupted
/// command or a `git pull` that changed the steps.
pub fn note_open_tasks(view: &Workbook) {
    for lab in &view.labs {
        let Some(own_tasks) = short::own_tasks(&view.steps, lab) else {
            continue;
        };
        if own_tasks.iter().any(|task| lab.lent.contains(task)) {
            return notes::say("the course has new steps: run `cargo lab short` to open them");
        }
        let yours = learner_sources::texts(&view.lab_folder(&lab.name));
        let untouched = lending::untouched(&yours);
        let Some(task) = untouched.iter().find(|task| !own_tasks.contains(task)) else {
            continue;
        };
        let lent = with_sources(view, lab, |yours, ours| {
            lending::lend(yours, ours, &own_tasks)
        });
        return notes::say(&if lent.is_ok_and(|files| files.is_empty()) {
            format!(
                "our code for task {task} of {0} doesn't fit its changed signature: change that \
                 back (see `git diff labs/{0}`), and run `cargo lab short`",
                lab.name
            )
        } else {
            format!(
                "only some of our tasks are filled in: run `cargo lab short` to fill in the rest, \
                 or {} to remove our code",
                short::LEAVE
            )
        });
    }
}

/// Tests the steps that are written but not done, which restores the progress on a new computer.
fn test_written_steps(view: &Workbook) -> Result<(), Error> {
    let progress = standing::load(view)?;
    if !Untested::any(view, &progress) {
        return Ok(());
    }
    for (lab, stage) in standing::short_course_stages(view) {
        if progress.is_done(&lab.name, stage) || !has_no_todo(&view.lab_folder(&lab.name), stage) {
            continue;
        }
        test_step(view, lab, stage)?;
    }
    Ok(())
}

/// Tests each step that was finished without its extra tests, in the full course or in an earlier
/// release.
pub fn test_unchecked_steps(view: &Workbook) -> Result<(), Error> {
    let progress = standing::load(view)?;
    for (lab, stage) in standing::short_course_stages(view) {
        if progress.is_unchecked(&lab.name, stage) {
            test_step(view, lab, stage)?;
        }
    }
    Ok(())
}

fn test_step(view: &Workbook, lab: &Lab, stage: &Stage) -> Result<(), Error> {
    let selection = Selection::stage(lab, stage);
    let print_results = false;
    let never_cancel = AtomicBool::new(false);
    let (results, _) = test_run::run(
        view,
        &selection,
        &Settings::default(),
        print_results,
        &never_cancel,
    )?;
    for result in &results {
        print_wrapped(&format!("{}\n", screen::heading(&lab.name, result)));
    }
    Ok(())
}

/// Runs [`test_unchecked_steps`], and then moves to the first unfinished step, unless the current
/// stage is a step that doesn't pass.
pub fn go_to_open_step(view: &Workbook) -> Result<(&Lab, &Stage), Error> {
    test_unchecked_steps(view)?;
    let mut progress = standing::load(view)?;
    let (lab, stage) = standing::current(view, &progress)?;
    let is_open_step = standing::short_course_step(view, lab, stage).is_some()
        && !progress.is_passing(&lab.name, stage);
    if !is_open_step {
        // Without a chosen stage, `standing::current` picks the first unfinished one.
        progress.current = None;
    }

    let (lab, stage) = standing::current(view, &progress)?;
    list::set_current(view, lab, stage)?;
    results::reset(view, lab, stage, &progress)?;
    Ok((lab, stage))
}

fn leave(workbook: &Workbook) -> Result<(), Error> {
    let mut labs = Vec::new();
    // Read every lab before we write to any of them.
    for lab in &workbook.labs {
        let count = short::lent(workbook, lab).len();
        if count > 0 {
            let taken = with_sources(workbook, lab, lending::take_back)?.map_err(|problem| {
                Error::Usage(format!("{}: {problem}. Fix that first", lab.name))
            })?;
            labs.push((lab, count, taken));
        }
    }
    if labs.is_empty() {
        print_wrapped("you aren't taking the short course, so nothing was changed\n");
        return Ok(());
    }

    for (lab, count, taken) in &labs {
        if !taken.edited.is_empty() {
            backup::create_and_report(workbook, &lab.name, &workbook.lab_folder(&lab.name))?;
        }
        write(workbook, lab, &taken.files)?;
        let count = style::count(*count, "task");
        print_wrapped(&format!("{}: removed our code from {count}\n", lab.name));
        for task in &taken.edited {
            print_wrapped(&format!(
                "  you had edited our code for task {task}, so your lines are still there as \
                 comments\n"
            ));
        }
    }

    let progress = standing::warn(Progress::update(workbook, |progress| {
        progress.current = None
    })?);
    let (lab, stage) = standing::current(workbook, &progress)?;
    results::reset(workbook, lab, stage, &progress)?;
    print_wrapped(&format!(
        "Your own functions are unchanged. You're taking the full course, {}\n",
        list::set_current(workbook, lab, stage)?
    ));
    Ok(())
}

/// Calls `change` with the learner's files and with ours.
fn with_sources<T>(
    workbook: &Workbook,
    lab: &Lab,
    change: impl FnOnce(&Sources, &Originals<'_>) -> T,
) -> Result<T, Error> {
    workbook.require_lib(&lab.name)?;
    let solution = workbook.solution_folder(&lab.name);
    let originals = Originals {
        skeleton: &skeleton::derive(&solution)?,
        reference: &skeleton::read_sources(&solution)?,
    };
    let yours = learner_sources::try_texts(&workbook.lab_folder(&lab.name))?;
    Ok(change(&yours, &originals))
}

/// Writes `files` to the lab. Fails if one wasn't valid UTF-8 when we read it, because writing it
/// back would corrupt it.
fn write(workbook: &Workbook, lab: &Lab, files: &Sources) -> Result<(), Error> {
    let is_damaged = |text: &String| text.contains(char::REPLACEMENT_CHARACTER);
    if let Some((path, _)) = files.iter().find(|(_, text)| is_damaged(text)) {
        return Err(Error::Usage(format!(
            "labs/{}/{} isn't valid UTF-8. Save it as UTF-8 and try again",
            lab.name,
            slashed(path)
        )));
    }

    let dir = workbook.lab_folder(&lab.name);
    let remove_others = false;
    learner_sources::write(&dir, &learner_sources::to_files(files), remove_others)
}
