//! Which hunts there are, and how far the learner is with each.

use lab::error::Error;
use lab::style::{self, Color, paint};
use lab_core::hunt::{self, Hunt};
use lab_core::report::readable::say;
use lab_core::workbook::manifest::{Lab, Stage};
use lab_core::workbook::progress::Progress;
use lab_core::workbook::{Workbook, standing};

/// Prints one line for each hunt of these labs.
pub fn print(workbook: &Workbook, labs: &[Lab]) -> Result<(), Error> {
    let progress = standing::load(workbook)?;
    let mut lines = String::new();
    for lab in labs {
        for hunt in hunt::of_lab(workbook, lab)? {
            let status = status_label(workbook, &progress, lab, &hunt).unwrap_or_default();
            lines += &format!(
                "  {status:<7} {:<20} {:>3} min   {}\n",
                hunt.name,
                hunt.minutes,
                hunt.scope()
            );
        }
    }
    style::put(&lines);

    if !lines.is_empty() {
        say("\nStart one with `cargo lab hunt NAME`. It gives away our solution to its stages.\n");
    } else if lab::root::is_handed_out(&workbook.root) {
        say(
            "Hunts give away the reference solution, and your instructor hasn't released any \
             here.\n",
        );
    } else {
        say("There are no hunts here.\n");
    }
    Ok(())
}

/// A word in seven columns, unless the hunt still waits for its stages.
fn status_label(
    workbook: &Workbook,
    progress: &Progress,
    lab: &Lab,
    hunt: &Hunt,
) -> Option<String> {
    if hunt.is_solved(&workbook.root) {
        Some(paint(Color::Green, "solved "))
    } else if hunt.is_started(&workbook.root) {
        Some("started".into())
    } else {
        hunt.is_ready(lab, progress).then(|| "ready  ".into())
    }
}

/// The lines below a lab's stages in `cargo lab list`.
pub fn below_stages(workbook: &Workbook, progress: &Progress, lab: &Lab) -> Result<String, Error> {
    let line = |hunt: &Hunt| {
        let status = status_label(workbook, progress, lab, hunt)?;
        Some(format!("    {status} hunt {}\n", hunt.name))
    };
    let hunts = hunt::of_lab(workbook, lab)?;
    Ok(hunts.iter().filter_map(line).collect())
}

/// The window's line for a hunt that a finished stage has made ready. It is empty if there is none.
pub fn offer(
    workbook: &Workbook,
    progress: &Progress,
    lab: &Lab,
    stage: &Stage,
) -> Result<String, Error> {
    let is_offered = |hunt: &Hunt| {
        hunt.last_stage == stage.number()
            && hunt.is_ready(lab, progress)
            && !hunt.is_solved(&workbook.root)
    };
    let offered = hunt::of_lab(workbook, lab)?.into_iter().find(is_offered);
    Ok(offered.map_or(String::new(), |Hunt { name, .. }| {
        format!("  hunt      Find a bug in our code: `cargo lab hunt {name}`\n")
    }))
}
