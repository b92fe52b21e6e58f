//! Lists the bug hunts and the learner's progress on them, for `hunt`, `list` and the screen after
//! a finished stage.

use lab_base::error::Error;
use lab_base::style::{self, Color, paint};
use lab_core::hunt::{self, Hunt};
use lab_core::report::readable::print_wrapped;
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
        print_wrapped(
            "\nStart one with `cargo lab hunt NAME`. It gives away our solution to its stages.\n",
        );
    } else if lab_base::root::is_handed_out(&workbook.root) {
        print_wrapped(
            "Hunts give away the reference solution, and your instructor hasn't released any \
             here.\n",
        );
    } else {
        print_wrapped("There are no hunts here.\n");
    }
    Ok(())
}

/// Returns the hunt's status, padded to seven columns. Returns `None` if the learner has neither
/// started it nor finished the stages that it gives away.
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

/// Returns the lines that `cargo lab list` shows below a lab's stages.
pub fn below_stages(workbook: &Workbook, progress: &Progress, lab: &Lab) -> Result<String, Error> {
    let line = |hunt: &Hunt| {
        let status = status_label(workbook, progress, lab, hunt)?;
        Some(format!("    {status} hunt {}\n", hunt.name))
    };
    let hunts = hunt::of_lab(workbook, lab)?;
    Ok(hunts.iter().filter_map(line).collect())
}

/// Returns a line that suggests an unsolved hunt unlocked by `stage`, or an empty string.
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
