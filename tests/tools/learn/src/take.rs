//! `cargo lab solution --write` copies our solution to a task, some stages or a whole lab into the
//! learner's code, after backing that up.

use crate::args;
use crate::part::change::Change;
use crate::part::reference::{self, Reference};
use crate::part::{Part, confirm, replacement};
use lab_base::error::Error;
use lab_base::portable::slashed;
use lab_base::style;
use lab_core::report::readable::print_wrapped;
use lab_core::source::learner_sources;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::{Workbook, standing};
use lab_source::route::Route;
use std::collections::BTreeSet;

const QUESTION: &str = "We'll save a copy in .lab/backup. Replace your code?";

pub fn take(workbook: &Workbook, args: &args::Part) -> Result<(), Error> {
    reference::require(workbook, &args.lab)?;
    let Some(part) = Part::select(workbook, args)? else {
        return Ok(());
    };
    if !part.can_be_taken() {
        return Err(Error::Usage(format!(
            "on this route, the design is yours, so our code for {} wouldn't fit into it. You can \
             read it with `cargo lab solution {}`, or replace all of your code with `cargo lab \
             solution {} --write`",
            part.title(),
            part.to_args(),
            part.lab.name
        )));
    }

    let reference = Reference::read(workbook, part.lab)?;
    // On the short course, the part only covers the learner's tasks, even for a whole lab.
    if part.is_whole_lab() && part.lab.lent.is_empty() {
        take_lab(workbook, &part, &reference, args.yes)
    } else {
        take_part(workbook, &part, &reference, args.yes)
    }
}

/// Replaces the part's functions, and those of its files that can only be replaced whole.
fn take_part(
    workbook: &Workbook,
    part: &Part,
    reference: &Reference,
    yes: bool,
) -> Result<(), Error> {
    let title = part.title();
    let stages = part.stages();
    let ours = reference.solution(&stages);
    let mut change = Change::new(workbook, part)?;
    let mut warnings = String::new();
    match part.task {
        Some(task) if !reference.stands_alone(task) => {
            return Err(Error::Usage(format!(
                "our solution to {title} is more than one function, so you have to take the whole \
                 stage: `cargo lab solution {} --write`",
                part.stage_args()
            )));
        }
        Some(_) => {}
        None => {
            let whole_files: BTreeSet<_> = stages
                .iter()
                .flat_map(|stage| reference.whole_files(stage))
                .collect();
            for (path, text) in ours.iter().filter(|(path, _)| whole_files.contains(*path)) {
                change.replace_file(path, text)?;
                if reference.solves_more(&stages, path) {
                    warnings += &format!("Our {} also solves later stages.\n", slashed(path));
                }
            }
        }
    }
    change.replace_functions(&ours)?;

    let summary = &change.summary;
    let question = format!("Our solution to {title} replaces:\n{summary}{warnings}{QUESTION}");
    if !yes && !confirm(&question, &format!("solution {} --write", part.to_args()))? {
        return Ok(());
    }

    change.apply(&conflict_advice(part))?;
    part.mark_taken(workbook, &BTreeSet::new())?;
    print_wrapped(&format!("copied our solution to {title} into your lab\n"));
    if yes {
        // The learner hasn't seen the question, which lists these.
        print_wrapped(&format!("{summary}{warnings}"));
    }
    Ok(())
}

/// Replaces all of the lab's `src` with our solution.
fn take_lab(
    workbook: &Workbook,
    part: &Part,
    reference: &Reference,
    yes: bool,
) -> Result<(), Error> {
    let name = &part.lab.name;
    let stages = part.stages();
    let progress = standing::load(workbook)?;
    let unfinished = stages
        .iter()
        .filter(|stage| !progress.is_done(name, stage))
        .count();

    let replaced = if part.lab.has_routes() {
        format!("the {} route in labs/{name}/src", part.lab.route)
    } else {
        format!("labs/{name}/src")
    };
    let mut question = format!("Our solution replaces every file in {replaced}.\n");
    if unfinished > 0 {
        question += &format!(
            "You haven't finished {unfinished} of the {} stages of {name}.",
            stages.len()
        );
        question += match part.lab.route {
            Route::Guided => " To replace less, name a stage or use --task.\n",
            Route::Whole => "\n",
        };
    }
    question += QUESTION;
    // A script doesn't need `--yes` if the lab is finished.
    let must_ask = !yes && (unfinished > 0 || style::interactive());
    if must_ask && !confirm(&question, &format!("solution {name} --write"))? {
        return Ok(());
    }

    let kept = replacement::replace(workbook, part.lab, &reference.solution(&stages), yes)?;
    part.mark_taken(workbook, &kept)?;
    let exceptions = replacement::describe_exceptions(&kept);
    style::put(&format!(
        "replaced {replaced} with our solution{exceptions}\n"
    ));
    Ok(())
}

/// Returns advice for when our code doesn't compile together with the learner's.
fn conflict_advice(part: &Part) -> String {
    let mut advice = format!(
        "Our code doesn't fit with the rest of yours. You can read it with `cargo lab solution {}` \
         and adapt it by hand.",
        part.to_args()
    );
    if part.task.is_none() && !part.lab.independent && !part.has_stage(1) {
        advice += &format!(
            "\nIf it needs our earlier stages, take them too: `cargo lab solution {} --stages 1-{} \
             --write`",
            part.lab.name,
            part.stages().last().map_or(1, |stage| stage.number())
        );
    }
    advice
}

/// Returns the text after the last hint, which says how to see our solution. It's empty in a
/// handout without the reference.
pub fn solution_offer(workbook: &Workbook, lab: &Lab, stage: &Stage) -> Result<String, Error> {
    let name = &lab.name;
    if !workbook.has_reference(name) {
        return Ok(String::new());
    }

    if stage.route == Route::Whole {
        return Ok(format!(
            "\n  Still stuck? See our solution to this stage:\n    cargo lab solution {name} {}\n",
            stage.number()
        ));
    }

    let reference = Reference::read(workbook, lab)?;
    let yours = learner_sources::texts(&workbook.lab_folder(name));
    let is_todo = |task: &&String| {
        let todo = format!("todo!(\"task {task}\")");
        yours.values().any(|text| text.contains(&todo))
    };
    let offer = match stage.tasks.iter().find(is_todo).or(stage.tasks.last()) {
        Some(task) if reference.stands_alone(task) => {
            format!("a single task, for example:\n    cargo lab solution {name} --task {task}")
        }
        _ => format!(
            "this stage:\n    cargo lab solution {name} {}",
            stage.number()
        ),
    };
    Ok(format!(
        "\n  Still stuck? See our solution to {offer}\n  Add --write to copy it into your lab and \
         move on.\n"
    ))
}
